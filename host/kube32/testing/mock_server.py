"""Serves a test's mocks to a board's control plane, which sends the calls of its pods itself.

Before each call, the firmware requests /HOST. Status 200 means that the host has a mock, and it then sends the call
here with the whole URL, as to a proxy. With 403 it refuses the call, and with 404 it calls the real host.

For a socket, it requests /peers/HOST:PORT[/udp]. The response is the review's verdict, or {} for a real host.
"""

import asyncio
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from pathlib import Path

import orjson

from kube32.net import mock_log
from kube32.net.service_call import ServiceCall

VARIABLE = "KUBE32_MOCKS_PORT"
_PEERS = "/peers/"


async def start(mocks_file: Path) -> asyncio.Server:
    """Listens on a free port of 127.0.0.1."""
    return await asyncio.start_server(partial(_serve, mocks_file), "127.0.0.1", 0)


async def _serve(mocks_file: Path, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        with suppress(OSError, ValueError, EOFError, asyncio.LimitOverrunError):
            status, body = _response(mocks_file, await _read(reader))
            writer.write(b"HTTP/1.1 %d Mock\r\nContent-Length: %d\r\n" % (status, len(body)))
            writer.write(b"Connection: close\r\n\r\n" + body)
            await writer.drain()
    finally:
        writer.close()


async def _read(reader: asyncio.StreamReader) -> ServiceCall:
    head = (await reader.readuntil(b"\r\n\r\n")).decode(errors="replace")
    request_line, *lines = head.rstrip("\r\n").split("\r\n")
    method, target, _ = request_line.split(" ")
    headers = [(name.lower(), value.strip()) for name, _, value in (line.partition(":") for line in lines)]
    body = await reader.readexactly(int(dict(headers).get("content-length", 0)))
    return ServiceCall(method, target, tuple(headers), body, 0, 0)


def _response(mocks_file: Path, call: ServiceCall) -> tuple[int, bytes]:
    if not call.url.startswith("/"):
        return mock_log.respond(mocks_file, call)
    if call.url.startswith(_PEERS):
        verdict = mock_log.review_peer(mocks_file, call.url.removeprefix(_PEERS))
        return HTTPStatus.OK, orjson.dumps(verdict)
    return mock_log.admit(mocks_file, call.url.removeprefix("/")), b""
