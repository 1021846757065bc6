"""What the listener uses of aiohttp's inside is still there. A new aiohttp fails here, not in a cluster."""

import asyncio
import inspect

import pytest
from aiohttp import ClientSession, web
from tests.patience import PATIENCE_S

from kube32.api.listener import internals

pytestmark = pytest.mark.tier("medium")


async def _unused(request: web.BaseRequest) -> web.StreamResponse:
    raise AssertionError("nobody asks")


async def test_a_connection_tells_whether_it_waits_and_what_came() -> None:
    server = web.Server(_unused)
    listening = await asyncio.get_running_loop().create_server(server, "127.0.0.1", 0)
    _, writer = await asyncio.open_connection(*listening.sockets[0].getsockname())
    try:
        async with asyncio.timeout(PATIENCE_S):
            while internals.open_count(server) == 0:  # noqa: ASYNC110 - aiohttp has no event for it
                await asyncio.sleep(0.01)
            (connection,) = internals.open_connections(server)
            while not internals.waits_for_request(connection):  # noqa: ASYNC110
                await asyncio.sleep(0.01)
        assert not internals.has_request(connection)
        assert internals.loop_of(connection) is internals.loop_of(server) is asyncio.get_running_loop()
        await internals.drained(connection)
    finally:
        writer.close()
        listening.close()
        await server.shutdown()


async def test_a_client_can_be_kept_from_repeating_requests() -> None:
    async with ClientSession() as session:
        assert session._retry_connection is True
        internals.never_repeat(session)
        assert session._retry_connection is False
        assert "self._retry_connection" in inspect.getsource(ClientSession._request)
