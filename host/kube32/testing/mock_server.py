"""Serves a test's mocks to a board's control plane, which sends the calls of its pods itself.

Before each call, the firmware requests /HOST. Status 200 means that the host has a mock, and it then sends the call
here with the whole URL, as to a proxy. With 403 it refuses the call, and with 404 it calls the real host.
Without a response, it takes the host to be unreachable.

For a socket, it requests /peers/HOST:PORT[/udp]. The response is the review's verdict, or {} for a real host.
"""

import asyncio
from functools import partial
from http import HTTPStatus
from pathlib import Path

import orjson
from aiohttp import web

from kube32.net import mock_log
from kube32.net.service_call import ServiceCall

VARIABLE = "KUBE32_MOCKS_PORT"
_PEERS = "/peers/"


async def start(mocks_file: Path) -> asyncio.Server:
    """Listens on a free port of 127.0.0.1."""
    server = web.Server(partial(_serve, mocks_file), access_log=None, auto_decompress=False)
    return await asyncio.get_running_loop().create_server(server, "127.0.0.1", 0)


async def _serve(mocks_file: Path, request: web.BaseRequest) -> web.Response:
    call = ServiceCall(
        request.method, request.raw_path, tuple(request.headers.items()), await request.read(), 0, 0
    )
    reply = _reply(mocks_file, call)
    await asyncio.sleep(reply.delay_s)
    is_unreachable = call.url.startswith("/") and reply.status == HTTPStatus.BAD_GATEWAY
    if request.transport is not None:  # aiohttp would add headers that the simulator's mocks lack
        request.transport.write(b"" if is_unreachable else reply.head() + reply.body)
        request.transport.close()
    return web.Response()


def _reply(mocks_file: Path, call: ServiceCall) -> mock_log.Reply:
    if not call.url.startswith("/"):
        return mock_log.respond(mocks_file, call)
    if call.url.startswith(_PEERS):
        verdict = mock_log.review_peer(mocks_file, call.url.removeprefix(_PEERS))
        return mock_log.Reply(HTTPStatus.OK, orjson.dumps(verdict))
    return mock_log.Reply(mock_log.admit(mocks_file, call.url.removeprefix("/")))
