"""A registry decides neither which host gets a login nor what a terminal does with an error."""

import asyncio
from contextlib import AsyncExitStack

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from tests.unit.oci.mock_registry import AUTH, LAYER, LOGIN, MODULE

from kube32.oci import registry
from kube32.oci.reference import OciError, Reference

pytestmark = pytest.mark.tier("medium")


MODULE_LAYER = registry.Layer(LAYER["digest"].removeprefix("sha256:"), len(MODULE))


@pytest.fixture
async def serve():
    """Starts a server. Returns its address, and the list of Authorization headers that it receives."""
    async with AsyncExitStack() as stack:

        async def start(answer):
            received = []

            async def handle(request):
                received.extend(request.headers.getall("Authorization", ()))
                return answer(request)

            server = await stack.enter_async_context(RawTestServer(handle))
            return f"127.0.0.1:{server.port}", received

        yield start


def private(answer):
    def checked(request):
        if request.headers.get("Authorization") != f"Basic {AUTH}":
            return web.Response(status=401, headers={"WWW-Authenticate": 'Basic realm="mock"'})
        return answer(request)

    return checked


def redirect(location):
    return web.Response(status=307, headers={"Location": location})


def challenge(request):
    return web.Response(status=401, headers={"WWW-Authenticate": f'Bearer realm="http://{request.host}/t"'})


def download(address):
    return asyncio.to_thread(registry.download, Reference.parse(f"oci://{address}/app"), LOGIN, MODULE_LAYER)


@pytest.fixture(autouse=True)
def netrc(tmp_path, monkeypatch):
    (tmp_path / "netrc").write_text("default login owner password secret\n")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))


async def test_the_host_behind_a_redirect_gets_no_login(serve):
    storage, received = await serve(lambda _: web.Response(body=MODULE))
    address, _ = await serve(private(lambda _: redirect(f"http://{storage}/blob")))
    assert (await download(address), received) == (MODULE, [])


async def test_a_redirect_within_the_registry_keeps_its_login(serve):
    address, received = await serve(
        private(lambda request: web.Response(body=MODULE) if request.path == "/blob" else redirect("/blob"))
    )
    assert (await download(address), set(received)) == (MODULE, {f"Basic {AUTH}"})


async def test_a_challenge_behind_a_redirect_is_not_answered(serve):
    storage, received = await serve(challenge)
    address, _ = await serve(lambda _: redirect(f"http://{storage}/blob"))
    with pytest.raises(OciError, match="401 Unauthorized"):
        await download(address)
    assert received == []


async def test_an_upload_to_another_host_carries_no_login(serve):
    storage, received = await serve(challenge)

    def answer(request):
        status = 404 if request.method == "HEAD" else 202
        return web.Response(status=status, headers={"Location": f"http://{storage}/upload"})

    address, _ = await serve(private(answer))
    with pytest.raises(OciError, match="401 Unauthorized"):
        await asyncio.to_thread(registry.publish, Reference.parse(f"oci://{address}/app"), MODULE, LOGIN)
    assert received == []


async def test_a_status_line_stays_short_text():
    async def answer(reader, writer):
        await reader.read(4096)
        writer.write(
            b"HTTP/1.1 500 \x1b]0;title\x07\x9b2J{x}" + b"x" * 9000 + b"\r\nContent-Length: 0\r\n\r\n"
        )
        writer.close()

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        with pytest.raises(OciError) as raised:
            await download(f"127.0.0.1:{server.sockets[0].getsockname()[1]}")
    message = str(raised.value)
    assert message.isprintable() and "]0;title" in message and "2J{x}" in message and len(message) <= 1000
