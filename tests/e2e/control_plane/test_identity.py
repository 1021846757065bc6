"""Joins, invitations and users on the firmware's control plane."""

import http.client
import signal
import ssl
import time
from contextlib import closing

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.api.identity import pki
from kube32.contract import LIMITS, VERSIONS
from kube32.formats.join_secrets import join_secret
from tests.e2e.support.devkit import CONFIG_MAPS
from tests.e2e.support.joins import join, join_token

USERS = "/apis/kube32.io/v1/users"
PEM = serialization.Encoding.PEM


def csr(subject, curve=None, algorithm=None):
    key = ec.generate_private_key(curve or ec.SECP256R1())
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name.from_rfc4514_string(subject))
    return pki.key_pem(key), builder.sign(key, algorithm or hashes.SHA256()).public_bytes(PEM).decode()


def add_user(devkit, name, code=201, **spec):
    user = {"apiVersion": "kube32.io/v1", "kind": "User", "metadata": {"name": name}, "spec": spec}
    return devkit.world.json("POST", USERS, user, code)


def add_admin(devkit):
    key, request = csr("CN=operator,O=system:masters", algorithm=hashes.SHA384())
    return (
        key
        + add_user(devkit, "operator", groups=["system:masters"], request=request)["status"]["certificate"]
    )


def status_with(devkit, key_and_certificate, path=CONFIG_MAPS):
    file = devkit.folder / "client.pem"
    file.write_text(key_and_certificate)
    context = ssl.create_default_context(cadata=devkit.http("GET", "/cacerts", token="")[2].decode())
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_cert_chain(file)
    with closing(devkit.connection(context)) as connection:
        connection.request("GET", path)
        return connection.getresponse().status


def test_workers_of_every_kind_join_and_are_reached_after_a_power_cut(devkit):
    invitation = (
        "--join",
        f"https://127.0.0.1:{devkit.port}",
        "--token",
        devkit.join("any", invite=True)[1]["status"]["token"],
    )
    devkit.start("laptop", "--worker", *invitation)
    devkit.board("secure", *invitation)
    devkit.plain_board("plain")
    devkit.until("the Nodes are durable", lambda: devkit.journal.read_bytes().count(b"/registry/nodes/plain"))
    kubeconfig = devkit.kubeconfig.read_text()
    devkit.processes["control"].stop(signal.SIGKILL)
    devkit.boot()
    assert devkit.kubeconfig.read_text() == kubeconfig
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    devkit.until("all renew their Leases", lambda: len(devkit.world.json("GET", leases)["items"]) == 4)
    for node in ("control", "laptop", "secure", "plain"):
        assert devkit.http("GET", f"/api/v1/nodes/{node}/proxy/healthz")[0] == 200, node
    assert (
        devkit.kubectl("get", "nodes", "-o", "name", "-l", "node-role.kubernetes.io/control-plane")
        == "node/control\n"
    )


def test_a_sixth_node_is_refused_with_the_limit(devkit):
    tokens = [join(devkit, name)[1]["status"]["token"] for name in "abcd"]
    for status, answer in (join(devkit, "e"), devkit.join("e", plain=True)):
        full = "5 nodes have joined, which is the limit; remove one: kube32-cli node remove NAME"
        assert (status, answer["message"]) == (429, full)
    assert join(devkit, "a", tokens[0])[1]["status"]["token"] == tokens[0]


def test_a_name_belongs_to_one_node(devkit):
    token = join(devkit, "a", join_token(devkit))[1]["status"]["token"]
    assert [join(devkit, name, join_token(devkit))[0] for name in ("a", "control")] == [409, 409]
    assert join(devkit, "b", token)[0] == 403
    for credential in (token, join_token(devkit)):
        assert (
            devkit.join("b", credential, invite=True)[0] == devkit.join("b", credential, plain=True)[0] == 403
        )


def test_an_invitation_expires_and_cannot_be_extended(devkit):
    now = int(time.time())
    expired = join_secret(join_token(devkit), now - 1)
    for refused in (expired, expired.replace(str(now - 1), str(now + 3600)), "join-0-", " "):
        assert join(devkit, "a", refused)[0] == 401
    assert join(devkit, "a", join_secret(join_token(devkit), now + 3600))[0] == 201
    assert join(devkit, "b", join_secret(join_token(devkit), 0))[0] == 201


def test_certificate_requests_are_refused_in_the_simulators_words(devkit, tmp_path):
    good = pki.make_request("a")[1]
    der = x509.load_pem_x509_csr(good.encode()).public_bytes(serialization.Encoding.DER)

    def pem(content):
        return ssl.DER_cert_to_PEM_cert(content).replace("CERTIFICATE", "CERTIFICATE REQUEST")

    authority = pki.Authority.open(tmp_path, LIMITS)
    for request in (
        "",
        pem(der[:-20]),
        pem(der[:-1] + bytes([der[-1] ^ 1])),
        pki.make_request("b")[1],
        csr("CN=system:node:a,O=system:nodes,O=system:masters")[1],
        csr("CN=system:node:a,O=system:nodes", ec.SECP384R1())[1],
        pki.make_request("a", ["kubernetes"])[1],
        pki.make_request("a", ["127.0.0.1", "127.0.0.9"])[1],
    ):
        for field, sign, more in (
            ("request", authority.sign_client, []),
            ("servingRequest", authority.sign_serving, [["127.0.0.1"]]),
        ):
            with pytest.raises(pki.RequestRefused) as expected:
                sign(request, "a", *more)
            status, answer = join(devkit, "a", **{field: request})
            assert (status, answer["message"]) == (
                422,
                f"the certificate request is not valid: {expected.value}",
            )
    for changes in (
        {"addresses": ["0.0.0.0"]},
        {"addresses": ["kubernetes"]},
        {"versions": {**VERSIONS, "k32s": 9}},
    ):
        assert join(devkit, "a", **changes)[0] == 422
    assert join(devkit, "../ca.pem")[0] == 422
    assert join(devkit, "a")[0] == 201


def test_only_the_current_certificate_of_a_user_is_accepted(devkit):
    first = add_admin(devkit)
    assert status_with(devkit, first) == 200
    second = add_admin(devkit)
    devkit.processes["control"].stop(signal.SIGKILL)
    devkit.boot()
    assert (status_with(devkit, first), status_with(devkit, second)) == (401, 200)
    devkit.world.json("DELETE", f"{USERS}/operator")
    assert status_with(devkit, second) == 401


@pytest.mark.parametrize("issuer", ["subject", "issuer"])
def test_a_self_signed_copy_of_a_certificate_is_refused(devkit, issuer):
    real = x509.load_pem_x509_certificate(add_admin(devkit).encode())
    key = ec.generate_private_key(ec.SECP256R1())
    copy = x509.CertificateBuilder(
        getattr(real, issuer),
        real.subject,
        key.public_key(),
        real.serial_number,
        real.not_valid_before_utc,
        real.not_valid_after_utc,
    ).sign(key, hashes.SHA256())
    assert status_with(devkit, pki.key_pem(key) + copy.public_bytes(PEM).decode()) == 401


def test_only_the_current_client_certificate_of_a_node_is_accepted(devkit):
    key, request = pki.make_request("a")
    first = join(devkit, "a", request=request)[1]["status"]
    second = join(devkit, "a", first["token"], request=request, servingRequest=request)[1]["status"]
    certificates = (second["certificate"], first["certificate"], second["servingCertificate"])
    assert [status_with(devkit, key + pem, "/api") for pem in certificates] == [200, 401, 401]


def test_a_user_has_the_rights_of_its_groups(devkit):
    token = add_user(devkit, "reader", groups=["kube32:view"])["status"]["token"]
    assert devkit.http("GET", CONFIG_MAPS, token=token)[0] == 200
    assert [devkit.http("POST", path, b"{}", token=token)[0] for path in (CONFIG_MAPS, USERS)] == [403, 403]
    assert token.encode() not in devkit.journal.read_bytes()
    add_user(devkit, "a/b", 422)
    add_user(devkit, "node", 422, groups=["system:nodes"])
    (listed,) = devkit.world.json("GET", USERS)["items"]
    assert (listed["spec"], listed["status"]) == ({"groups": ["kube32:view"]}, {"credential": "token"})


def test_the_plaintext_listener_serves_only_plaintext_nodes(devkit):
    def status(token):
        with closing(http.client.HTTPConnection("127.0.0.1", devkit.plain_port)) as connection:
            connection.request("GET", "/version", headers={"Authorization": f"Bearer {token}"})
            return connection.getresponse().status

    old, new = (devkit.join("tiny", plain=True)[1]["status"]["token"].split(".")[0] for _ in range(2))
    assert status(new) == 200
    for token in (old, "", devkit.access[2], join_token(devkit), join(devkit, "a")[1]["status"]["token"]):
        assert status(token) == 403
