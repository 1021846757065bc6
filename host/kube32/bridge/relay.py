"""What the bridge's HTTP listeners share: binding a port, and streaming a response of the site."""

import ipaddress
import socket
from contextlib import suppress

from aiohttp import web

from kube32.client.transport import ClientResponse
from kube32.net.headers import HOP_BY_HOP


def listen(address: str, port: int) -> socket.socket:
    """Returns a listening socket. Raises OSError."""
    family = socket.AF_INET6 if ipaddress.ip_address(address).version == 6 else socket.AF_INET
    return socket.create_server((address, port), family=family)


async def relay(request: web.BaseRequest, response: ClientResponse) -> web.StreamResponse:
    """Streams `response` to the client. If it is cut off, so is the client's connection."""
    headers = [(name, value) for name, value in response.headers.items() if name.lower() not in HOP_BY_HOP]
    stream = web.StreamResponse(status=response.status, headers=headers)
    with suppress(OSError):
        await stream.prepare(request)
        async for chunk in response.chunks():
            await stream.write(chunk)
        return stream
    if request.transport is not None:
        request.transport.abort()
    return stream
