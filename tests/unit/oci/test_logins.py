"""Docker's configuration gives a push and a pull secret the same login."""

import asyncio
import base64
import json
import os
from urllib.parse import parse_qs

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from tests.unit.oci.mock_registry import AUTH, LOGIN, MODULE, secret

from kube32.oci import registry
from kube32.oci.credentials import Login, login_in
from kube32.oci.docker_config import docker_login
from kube32.oci.reference import OciError, Reference

pytestmark = pytest.mark.tier("medium")


ENTRY, OTHER = {"auth": AUTH}, {"username": "other", "password": "x"}
APP = Reference.parse("oci://r.example/team/app")


@pytest.fixture
def config(tmp_path, monkeypatch):
    """Writes Docker's configuration. The helper "good" knows LOGIN for r.example and Docker Hub."""
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    helpers = {
        "good": """case $(cat) in r.example|https://index.docker.io/v1/) echo '{"Username":"ci","Secret":"a:b"}';;
            *) echo credentials not found in native keychain; exit 1;; esac""",
        "token": """echo '{"Username":"<token>","Secret":"refresh"}'""",
        "locked": "echo the keychain is locked; exit 1",
        "garbled": "echo hunter2",
    }
    for name, script in helpers.items():
        (tmp_path / f"docker-credential-{name}").write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / f"docker-credential-{name}").chmod(0o755)

    def write(content, encoding="utf-8"):
        text = content if isinstance(content, str) else json.dumps(content)
        (tmp_path / "config.json").write_text(text, encoding=encoding)

    return write


@pytest.mark.parametrize(
    ("auths", "image", "expected"),
    [
        ({"https://r.example/": ENTRY}, "r.example/app", LOGIN),
        ({"http://R.example:5000/v2/": ENTRY}, "r.example:5000/app", LOGIN),
        ({"r.example": {"Username": "ci", "Password": "a:b"}}, "r.example/app", LOGIN),
        ({"r.example": {"auth": "YTpi"}}, "r.example/app", Login("a", "b")),
        ({"r.example": {"auth": "YTpiYw"}}, "r.example/app", Login("a", "bc")),
        ({"https://index.docker.io/v1/": ENTRY}, "docker.io/team/app", LOGIN),
        ({"localhost:5000": ENTRY}, "127.0.0.1:5000/app", LOGIN),
        ({"[::1]:5000": ENTRY}, "[::1]:5000/app", LOGIN),
        ({"*.example.com": ENTRY}, "r.example.com/app", LOGIN),
        ({"eu-*.example.com/team": ENTRY}, "eu-1.example.com/team/app", LOGIN),
        ({"*.example.com": ENTRY}, "a.b.example.com/app", None),
        ({"*.example.com": ENTRY}, "example.com/app", None),
        ({"*.example.com": ENTRY}, "r.example.com:444/app", None),
        ({"r.example.*": ENTRY}, "r.example.com:444/app", None),
        ({"*.example.com": OTHER, "r.example.com": ENTRY}, "r.example.com/app", LOGIN),
        ({"r.example": OTHER, "r.example/team": ENTRY}, "r.example/team/app", LOGIN),
        ({"r.example": {}, "https://r.example": ENTRY}, "r.example/app", LOGIN),
        (None, "r.example/app", None),
    ],
)
def test_both_find_the_same_entry(config, auths, image, expected):
    config(content := {"auths": auths})
    reference = Reference.parse(f"oci://{image}")
    assert login_in(secret(content), reference) == docker_login(reference) == expected


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_file_from_windows_is_read(config, encoding):
    config({"auths": {"r.example": ENTRY}}, encoding)
    assert docker_login(APP) == LOGIN


@pytest.mark.parametrize(
    ("content", "image", "expected"),
    [
        ({"credsStore": "good", "auths": {"r.example": {}}}, "r.example/app", LOGIN),
        ({"credsStore": "good"}, "docker.io/team/app", LOGIN),
        ({"credsStore": "good"}, "other.example/app", None),
        ({"credsStore": "locked", "credHelpers": {"r.example": "good"}}, "r.example/app", LOGIN),
        ({"credsStore": "good", "auths": {"r.example": OTHER}}, "r.example/app", LOGIN),
        ({"credsStore": "absent", "auths": {"r.example": ENTRY}}, "r.example/app", LOGIN),
        ("", "r.example/app", None),
    ],
)
def test_a_push_asks_the_credential_helper(config, content, image, expected):
    config(content)
    assert docker_login(Reference.parse(f"oci://{image}")) == expected


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ({"credsStore": "absent"}, "docker-credential-absent is not on PATH"),
        ({"credsStore": "locked"}, "the keychain is locked"),
        ({"credsStore": "garbled"}, "did not return valid credentials$"),
        ('{"auths": ', "config.json: .*line 1"),
        ({"auths": {"r.example": {"auth": "eA=="}}}, 'config.json: the entry "r.example"'),
        ({"auths": []}, 'config.json: "auths"'),
    ],
)
def test_an_unusable_configuration_is_named(config, content, cause):
    config(content)
    with pytest.raises(OciError, match=cause):
        docker_login(APP)


def test_a_pull_secret_never_runs_a_helper(config):
    with pytest.raises(OciError, match="credential helper"):
        login_in(secret({"credsStore": "good", "auths": {"r.example": {}}}), APP)


@pytest.mark.parametrize("form", ["identitytoken", "registrytoken", "helper", "anonymous"])
async def test_a_push_uses_the_token_of_a_login(config, form):
    async def handle(request):
        if request.path == "/token":
            given = parse_qs(await request.text())
            valid = (given.get("grant_type"), given.get("refresh_token")) == (["refresh_token"], ["refresh"])
            return web.json_response({"access_token": "t"}, status=200 if valid else 401)
        if form != "anonymous" and request.headers.get("Authorization") != "Bearer t":
            challenge = f'Bearer realm="http://{request.host}/token",service="mock"'
            return web.Response(status=401, headers={"WWW-Authenticate": challenge})
        pushed.append(request.method)
        return web.Response()

    pushed = []
    async with RawTestServer(handle) as server:
        host = f"127.0.0.1:{server.port}"
        placeholder = base64.b64encode(b"00000000-0000-0000-0000-000000000000:").decode()
        forms = {
            "identitytoken": {"auths": {host: {"auth": placeholder, "identitytoken": "refresh"}}},
            "registrytoken": {"auths": {host: {"registrytoken": "t"}}},
            "helper": {"credsStore": "token"},
            "anonymous": {"credsStore": "locked"},
        }
        config(forms[form])
        await asyncio.to_thread(registry.publish, Reference.parse(f"oci://{host}/app"), MODULE)
    assert pushed[-1] == "PUT"
