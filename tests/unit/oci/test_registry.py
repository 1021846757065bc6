"""Pulls from a mock registry that uses bearer tokens and can serve wrong content."""

import pytest
from tests.unit.oci.mock_registry import AUTH, LAYER, LOGIN, MANIFEST, MODULE, secret
from tests.unit.oci.mock_registry import mock as mock

from kube32.oci.credentials import Login, login_in
from kube32.oci.reference import OciError, Reference

pytestmark = pytest.mark.tier("medium")


async def test_a_login_is_exchanged_for_a_token(mock):
    assert await mock.pull() == MODULE


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"login": None}, "401 Unauthorized"),
        ({"login": Login("ci", "wrong")}, "401 Unauthorized"),
        ({"blob": b"tampered"}, "digest mismatch: the module"),
        ({"blob": MODULE * 9999}, "larger than 8 bytes"),
        ({"suffix": f"@sha256:{'0' * 64}"}, "digest mismatch: the manifest"),
        ({"manifest": {"manifests": []}}, "container image"),
        (
            {"manifest": {"config": {"mediaType": "application/vnd.oci.image.config.v1+json"}}},
            "container image",
        ),
        ({"manifest": MANIFEST | {"layers": [LAYER, LAYER]}}, "exactly one layer"),
        (
            {"manifest": MANIFEST | {"layers": [LAYER | {"size": 101}]}},
            r"\(101 bytes\) exceeds the limit of 100 bytes",
        ),
        ({"manifest": MANIFEST | {"layers": [LAYER | {"digest": "../x"}]}}, "no SHA-256"),
        ({"manifest": ["x" * 300_000]}, "manifest is larger"),
        ({"manifest": 7}, "malformed"),
    ],
)
async def test_a_failed_pull_names_its_cause(mock, change, cause):
    vars(mock).update(change)
    with pytest.raises(OciError, match=cause):
        await mock.pull()


@pytest.mark.parametrize(
    "image", ["oci://app", "oci://r/App", "oci://r/../x", "oci://u:p@r/x", "oci://r/x@md5:0", "r/x"]
)
def test_a_malformed_reference_is_refused(image):
    with pytest.raises(OciError, match="is not of the form"):
        Reference.parse(image)


@pytest.mark.parametrize(
    ("host", "plain"),
    [("localhost:5000", True), ("[::1]:1", True), ("192.0.2.1", False), ("localhost.example", False)],
)
def test_only_loopback_may_use_plain_http(host, plain):
    assert Reference.parse(f"oci://{host}/app").is_loopback is plain


@pytest.mark.parametrize(
    ("scope", "image", "matches"),
    [
        ("r.example", "r.example/team/app", True),
        ("https://r.example/team", "r.example/team/app", True),
        ("https://index.docker.io/v1/", "docker.io/team/app", True),
        ("r.example", "r.example.org/team/app", False),
        ("r.example", "r.example:444/team/app", False),
        ("r.example/te", "r.example/team/app", False),
    ],
)
def test_a_login_goes_to_its_own_registry_only(scope, image, matches):
    found = login_in(secret({"auths": {scope: {"auth": AUTH}}}), Reference.parse(f"oci://{image}"))
    assert found == (LOGIN if matches else None)


@pytest.mark.parametrize("config", [[], {"auths": 1}, {"auths": {"r": {"auth": "eA=="}}}])
def test_a_malformed_secret_is_named(config):
    with pytest.raises(OciError, match='Secret "s"'):
        login_in(secret(config), Reference.parse("oci://r/app"))
