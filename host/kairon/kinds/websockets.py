"""Connects two byte streams, for the consoles' way from the guest to the user."""

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any

import aiohttp
from aiohttp import web

Socket = aiohttp.ClientWebSocketResponse | web.WebSocketResponse


async def until_one_ends(*directions: Coroutine[Any, Any, None]) -> None:
    """Runs all, and cancels the others when the first returns or fails."""
    tasks = [asyncio.create_task(direction) for direction in directions]
    try:
        await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _pass_on(source: Socket, target: Socket) -> None:
    async for message in source:
        if message.type is aiohttp.WSMsgType.BINARY:
            await target.send_bytes(message.data)
        elif message.type is aiohttp.WSMsgType.TEXT:
            await target.send_bytes(message.data.encode())


async def splice(
    request: web.Request, upstream: Socket, heartbeat_s: float | None = 20
) -> web.WebSocketResponse:
    """Accepts a WebSocket and connects it to `upstream` until either closes."""
    client = web.WebSocketResponse(heartbeat=heartbeat_s)
    await client.prepare(request)
    try:
        await until_one_ends(_pass_on(upstream, client), _pass_on(client, upstream))
    finally:
        await client.close()
    return client


async def tunnel(socket: Socket, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Connects a WebSocket to a stream until either closes."""

    async def receive() -> None:
        while data := await reader.read(65536):
            await socket.send_bytes(data)

    async def send() -> None:
        async for message in socket:
            if message.type is aiohttp.WSMsgType.BINARY and not writer.is_closing():
                with suppress(ConnectionError):  # a server may respond without reading the whole request
                    writer.write(message.data)
                    await writer.drain()

    await until_one_ends(receive(), send())
