"""Watches and logs as messages of a WebSocket, as browsers ask for them (Headlamp, for example).

An event of a watch is a text. A log comes as it arrives: as bytes, or in base64 with the protocol base64.binary.k8s.io.
"""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import suppress

from kube32.api.http import BodyCut, Request, Response
from kube32.api.listener.channel import Channel, Upgrade

_BASE64 = "base64.binary.k8s.io"
_PROTOCOLS = ("binary.k8s.io", _BASE64)


def as_messages(request: Request, response: Response, *, events: bool) -> Response:
    """Returns the response for a client that wants a WebSocket; others get it as it is."""
    body = response.body
    if isinstance(body, bytes) or request.headers.get("Upgrade", "").lower() != "websocket":
        return response
    offered = [name.strip() for name in request.headers.get("Sec-WebSocket-Protocol", "").split(",")]
    protocol = next((name for name in offered if name in _PROTOCOLS), "")

    async def send(channel: Channel) -> None:
        with suppress(BodyCut):
            if events:
                async for event in _lines(body):
                    await channel.write_text(event.decode())
                return
            async for piece in body:
                if protocol == _BASE64:
                    await channel.write_text(b64encode(piece).decode())
                else:
                    await channel.write(bytes(piece))

    async def serve(channel: Channel) -> None:
        # Nothing is expected from the client but that it leaves, which may be long before there is more to send.
        tasks = [asyncio.create_task(send(channel)), asyncio.create_task(_left(channel))]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    close = getattr(body, "aclose", None)
    return Upgrade(101, b"", kind="websocket", protocol=protocol, serve=serve, close=close)


async def _left(channel: Channel) -> None:
    while await channel.read():
        pass


async def _lines(body: AsyncIterator[bytes | memoryview]) -> AsyncIterator[bytes]:
    """Events that are ready at one time come together."""
    async for piece in body:
        for line in bytes(piece).splitlines():
            yield line
