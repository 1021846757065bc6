"""A response that breaks off is described in words, without the Python objects of aiohttp."""

import asyncio

import pytest

from kube32.client.http import HttpTransport
from kube32.client.transport import TransportError


@pytest.mark.parametrize(
    ("sent", "cause"),
    [
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", "the body is incomplete"),
        (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n9\r\nhalf", "the body is incomplete"),
        (b"HTTP/1.1 200 OK\r\nContent-Le", "Server disconnected"),
        (b"K32_ERR:commands begin with\r\n\r\n", "the response is not valid HTTP"),
    ],
)
async def test_the_cause_has_no_python_object(sent, cause):
    async def respond(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.write(sent)
        writer.close()

    async def request(transport):
        response = await transport.send("GET", "/")
        await response.read()

    async with await asyncio.start_server(respond, "127.0.0.1", 0) as server:
        transport = HttpTransport(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}")
        with pytest.raises(TransportError, match=cause) as raised:
            await request(transport)
        await transport.close()
    assert not set("<>()=") & set(str(raised.value))
