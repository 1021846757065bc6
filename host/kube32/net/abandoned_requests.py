"""How the clients of the API server and of kubelets abandon a request, and how a server notices that."""

import asyncio
import socket
from contextlib import suppress

import aiohttp
from aiohttp.connector import Connection

from kube32.system.sockets import NO_LINGER


def was_reset(transport: asyncio.BaseTransport | None) -> bool:
    """Whether a client has abandoned its request. The kernel still delivers one that arrived before the reset."""
    if transport is None or transport.is_closing():
        return True
    if (sock := transport.get_extra_info("socket")) is None:  # the transport below TLS is gone
        return True
    # Not SO_ERROR, which the event loop may have read already. uvloop's own socket object caches the peer's name.
    try:
        probe = socket.socket(sock.family, sock.type, 0, sock.fileno())
        try:
            probe.getpeername()
        finally:
            probe.detach()
    except OSError, ValueError:
        return True
    return False


class ResettingResponse(aiohttp.ClientResponse):
    """Resets the connection of an abandoned request. After an ordinary close, TCP would still deliver it."""

    async def start(self, connection: Connection) -> aiohttp.ClientResponse:
        """Waits for the headers."""
        transport = connection.transport
        try:
            return await super().start(connection)
        except BaseException:
            if transport is not None and not transport.is_closing():
                with suppress(OSError):
                    sock = transport.get_extra_info("socket")
                    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
                transport.abort()
            raise
