"""Who a request comes from: tokens, certificates, and what is kept of them on disk."""

import stat
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509

from kube32.api.http import Request, UserInfo
from kube32.api.identity import pki
from kube32.api.identity.access import Access
from kube32.api.identity.credentials import (
    NODES_FILE,
    TOKENS_FILE,
    Credentials,
    TooManyNodes,
)
from kube32.api.status import ApiFailure
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.model.join_secrets import NO_END, join_secret
from kube32.store import Store

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
def credentials(tmp_path: Path) -> Credentials:
    return Credentials.create(tmp_path, LIMITS, advertise=[])


def who(credentials: Credentials, request: Request) -> UserInfo:
    """Who asks, in a cluster that is empty."""
    return Access(credentials, Store(LIMITS), LIMITS).authenticate(request)


def bearer(token: str) -> Request:
    return Request("GET", "/api", headers={"Authorization": f"Bearer {token}"})


def shown(certificate_pem: str) -> dict[str, Any]:
    """A certificate as ssl.SSLSocket.getpeercert tells it."""
    certificate = x509.load_pem_x509_certificate(certificate_pem.encode())
    names = {x509.NameOID.COMMON_NAME: "commonName", x509.NameOID.ORGANIZATION_NAME: "organizationName"}
    subject = tuple(((names[a.oid], str(a.value)),) for a in certificate.subject)
    return {"subject": subject, "serialNumber": f"{certificate.serial_number:040X}"}


def with_certificate(pem: str) -> Request:
    return Request("GET", "/api", peer_certificate=shown(pem))


def join(credentials: Credentials, name: str, token: str = "") -> tuple[str, str]:
    """A node's client certificate and token."""
    _, client = pki.make_request(name)
    _, serving = pki.make_request(name, ["127.0.0.1"])
    issued = credentials.issue_node(name, client, serving, ["127.0.0.1"], token)
    return issued.certificate, issued.token


def test_each_token_tells_its_user(credentials: Credentials) -> None:
    for token, name, group in (
        (credentials.admin_token, "kubernetes-admin", "system:masters"),
        (credentials.join_token, "system:kube32:join", "system:authenticated"),
        (credentials.controller_token, "system:kube32:controllers", "system:kube32:controllers"),
    ):
        user = who(credentials, bearer(token))
        assert user is not None
        assert user.name == name
        assert group in user.groups


def test_tokens_are_long_random_and_stay_the_same(credentials: Credentials, tmp_path: Path) -> None:
    tokens = {credentials.admin_token, credentials.join_token, credentials.controller_token}
    assert len(tokens) == 3
    assert all(len(token) >= 43 for token in tokens)
    again = Credentials.create(tmp_path, LIMITS, advertise=[])
    assert {again.admin_token, again.join_token, again.controller_token} == tokens


def test_a_join_secret_joins_until_it_ends(
    credentials: Credentials, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    now = time.time()
    secrets = [join_secret(credentials.join_token, int(end)) for end in (now + 60, NO_END)]
    after_a_restart = Credentials.create(tmp_path, LIMITS, advertise=[])
    for secret in secrets:
        assert who(after_a_restart, bearer(secret)).name == "system:kube32:join"
    monkeypatch.setattr(time, "time", lambda: now + 61)
    with pytest.raises(ApiFailure):
        who(credentials, bearer(secrets[0]))
    assert who(credentials, bearer(secrets[1])).name == "system:kube32:join"


def test_nobody_makes_or_changes_a_join_secret(credentials: Credentials) -> None:
    secret = join_secret(credentials.join_token, 4_000_000_000)
    forged = (
        join_secret("x", 4_000_000_000),
        secret.replace("4000000000", "4000000001"),
        secret.replace("4000000000", "04000000000"),
        secret.replace("4000000000", "0"),
        secret[:-1],
    )
    for wrong in forged:
        with pytest.raises(ApiFailure):
            who(credentials, bearer(wrong))


def test_no_credential_is_system_anonymous(credentials: Credentials) -> None:
    user = who(credentials, Request("GET", "/api"))
    assert (user.name, user.groups) == ("system:anonymous", ("system:unauthenticated",))


@pytest.mark.parametrize(
    "header",
    [
        "",
        "Bearer",
        "Bearer ",
        "Bearer x",
        "Basic YWRtaW46YWRtaW4=",
        "Bearer \udcff",
        "{token}",
        "Bearer {token}x",
    ],
)
def test_a_credential_that_is_not_valid_is_401(credentials: Credentials, header: str) -> None:
    header = header.replace("{token}", credentials.admin_token)
    with pytest.raises(ApiFailure) as failure:
        who(credentials, Request("GET", "/api", headers={"Authorization": header}))
    assert failure.value.status()["reason"] == "Unauthorized"
    assert failure.value.code == 401


def test_the_scheme_is_read_in_any_case(credentials: Credentials) -> None:
    headers = {"authorization": f"bEaReR  {credentials.admin_token}"}
    request = Request("GET", "/api", headers={"Authorization": headers["authorization"]})
    assert who(credentials, request) is not None


def test_a_node_is_known_by_its_token_and_by_its_certificate_after_a_restart(
    credentials: Credentials, tmp_path: Path
) -> None:
    certificate, token = join(credentials, "devkit")
    for found in (credentials, Credentials.create(tmp_path, LIMITS, advertise=[])):
        for request in (bearer(token), with_certificate(certificate)):
            user = who(found, request)
            assert user is not None
            assert user.name == "system:node:devkit"
            assert "system:nodes" in user.groups


def test_a_node_that_joins_anew_ends_its_older_credentials(credentials: Credentials) -> None:
    certificate, token = join(credentials, "devkit")
    new_certificate, new_token = join(credentials, "devkit")
    for request in (bearer(token), with_certificate(certificate)):
        with pytest.raises(ApiFailure):
            who(credentials, request)
    assert who(credentials, bearer(new_token)) is not None
    assert who(credentials, with_certificate(new_certificate)) is not None


def test_a_node_that_joins_with_its_token_keeps_it(credentials: Credentials) -> None:
    _, token = join(credentials, "devkit")
    assert join(credentials, "devkit", token)[1] == token
    assert who(credentials, bearer(token)) is not None


def test_a_forgotten_node_is_nobody(credentials: Credentials) -> None:
    certificate, token = join(credentials, "devkit")
    credentials.forget_nodes(["devkit", "never-joined"])
    for request in (bearer(token), with_certificate(certificate)):
        with pytest.raises(ApiFailure):
            who(credentials, request)


def test_the_local_nodes_credentials_are_those_of_its_node(credentials: Credentials) -> None:
    local = credentials.local_node_credentials("main")
    for request in (bearer(local.token), with_certificate(local.cert_pem)):
        user = who(credentials, request)
        assert user is not None
        assert user.name == "system:node:main"


def test_the_api_servers_own_certificate_gives_no_rights_in_the_api(
    credentials: Credentials, tmp_path: Path
) -> None:
    pair = pki.read_pair(tmp_path / "pki" / "apiserver-kubelet-client.pem")
    assert pair is not None
    user = who(credentials, with_certificate(pair.cert_pem))
    assert user is not None
    assert user.groups == ("system:authenticated",)


def test_a_certificate_without_one_name_is_401(credentials: Credentials) -> None:
    for subject in ((), ((("commonName", "a"),), (("commonName", "b"),))):
        with pytest.raises(ApiFailure):
            who(credentials, Request("GET", "/", peer_certificate={"subject": subject}))


def test_what_is_on_disk_is_private_and_holds_no_nodes_token(
    credentials: Credentials, tmp_path: Path
) -> None:
    _, token = join(credentials, "devkit")
    directory = tmp_path / "pki"
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700
    for path in directory.iterdir():
        assert stat.S_IMODE(path.stat().st_mode) == 0o600
        assert token.encode() not in path.read_bytes()


@pytest.mark.parametrize("name", [TOKENS_FILE, NODES_FILE])
@pytest.mark.parametrize("damage", [b"", b"{", b"[]", b'{"admin": 1}', b'{"admin": "short"}', b"\xff\xfe"])
def test_a_damaged_file_is_named_and_left_alone(tmp_path: Path, name: str, damage: bytes) -> None:
    join(Credentials.create(tmp_path, LIMITS, advertise=[]), "devkit")
    path = tmp_path / "pki" / name
    path.write_bytes(damage)
    with pytest.raises(UserError) as error:
        Credentials.create(tmp_path, LIMITS, advertise=[])
    assert str(path) in str(error.value)
    assert "\n" not in str(error.value)
    assert path.read_bytes() == damage


def test_no_more_nodes_are_taken_than_the_limit(tmp_path: Path) -> None:
    credentials = Credentials.create(tmp_path, LIMITS.replace(join_nodes=2), advertise=[])
    join(credentials, "a")
    join(credentials, "b")
    with pytest.raises(TooManyNodes):
        join(credentials, "c")
    join(credentials, "a")


@pytest.mark.parametrize("breakage", ["client", "serving", "disk"])
def test_a_join_that_fails_changes_nothing(
    credentials: Credentials, monkeypatch: pytest.MonkeyPatch, breakage: str
) -> None:
    _, token = join(credentials, "devkit")
    _, good = pki.make_request("devkit")
    _, bad = pki.make_request("other")
    if breakage == "disk":
        monkeypatch.setattr(pki, "write_private", _full_disk)
    with pytest.raises((pki.RequestRefused, OSError)):
        credentials.issue_node(
            "devkit",
            bad if breakage == "client" else good,
            bad if breakage == "serving" else good,
            ["127.0.0.1"],
        )
    assert who(credentials, bearer(token)) is not None


def _full_disk(*_: object) -> None:
    raise OSError(28, "No space left on device")


def test_the_serving_certificate_covers_localhost_and_what_is_advertised(tmp_path: Path) -> None:
    Credentials.create(tmp_path, LIMITS, advertise=["192.168.4.1", "cluster.local"])
    pair = pki.read_pair(tmp_path / "pki" / pki.SERVER_FILE)
    assert pair is not None
    names = pair.cert.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    addresses = {str(a) for a in names.get_values_for_type(x509.IPAddress)}
    assert {"127.0.0.1", "::1", "192.168.4.1"} <= addresses
    assert {"localhost", "kubernetes.default.svc", "cluster.local"} <= set(
        names.get_values_for_type(x509.DNSName)
    )


@pytest.mark.parametrize("make", [Credentials.server_ssl_context, Credentials.kubelet_client_ssl_context])
def test_tls_contexts_can_be_made(credentials: Credentials, make: Callable[[Credentials], object]) -> None:
    assert make(credentials) is not None
