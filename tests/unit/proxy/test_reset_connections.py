"""A server can tell that a TLS client has reset its connection, however many turns of the loop later it asks."""

import asyncio
import socket
import ssl
import struct
from contextlib import suppress

import pytest

from kube32.conformance.broker import self_signed
from kube32.net.abandoned_requests import was_reset


@pytest.mark.parametrize("turns", range(4))
async def test_a_reset_that_follows_a_request_is_noticed(tmp_path, turns):
    verdicts = asyncio.Queue()

    async def serve(reader, writer):
        transport, sock = writer.transport, writer.get_extra_info("socket")
        for _ in range(2):
            try:
                await reader.readexactly(1)
            except ConnectionError:  # the request is not delivered at all
                verdicts.put_nowait(True)
                break
            for _ in range(turns):
                await asyncio.sleep(0)
            with suppress(OSError, ValueError):  # any read or write of the loop may clear the error like this
                sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            verdicts.put_nowait(was_reset(transport))
        transport.abort()

    certificate, key = self_signed("localhost")
    (tmp_path / "server.pem").write_text(certificate + key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "server.pem")
    async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context) as server:
        plain = socket.create_connection(server.sockets[0].getsockname())
        wrap = ssl.create_default_context(cadata=certificate).wrap_socket
        with await asyncio.to_thread(wrap, plain, server_hostname="localhost") as client:
            client.send(b"1")
            assert not await verdicts.get()
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.send(b"2")
        assert await verdicts.get()
