"""Downloads trust the system's CAs, as a user behind a TLS proxy needs."""

import asyncio
import hashlib

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from kube32.api.identity.credentials import Credentials
from kube32.conformance.broker import self_signed
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.python.builder import source
from kube32.python.source import packages


@pytest.fixture(params=["source", "package"])
async def download(request, tmp_path, monkeypatch):
    """From a server whose CA is in private.pem."""

    async def respond(_):
        return web.Response(body=b"content")

    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    credentials = Credentials.create(tmp_path, LIMITS, advertise=[])
    (tmp_path / "private.pem").write_text(credentials.ca_pem)
    app = web.Application()
    app.router.add_get("/", respond)
    server = TestServer(app, scheme="https")
    await server.start_server(ssl=credentials.server_ssl_context())
    url = f"https://127.0.0.1:{server.port}/"
    monkeypatch.setattr(source, "URLS", [url])
    monkeypatch.setattr(source, "SHA256", hashlib.sha256(b"content").hexdigest())
    call = (source._download,) if request.param == "source" else (packages._fetched, url)
    yield lambda: asyncio.to_thread(*call)
    await server.close()


async def test_a_ca_is_trusted_once_the_system_has_it(download, tmp_path, monkeypatch):
    with pytest.raises(UserError, match="certificate verify failed"):
        await download()
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "private.pem"))
    assert await download() == b"content"


async def test_an_explicit_bundle_replaces_the_systems_cas(download, tmp_path, monkeypatch):
    (tmp_path / "other.pem").write_text(self_signed("other")[0])
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "private.pem"))
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(tmp_path / "other.pem"))
    with pytest.raises(UserError, match="certificate verify failed"):
        await download()
