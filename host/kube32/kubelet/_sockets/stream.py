"""A TCP connection, with or without TLS."""

import asyncio
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from typing import cast

from kube32.contract import ABI, Limits
from kube32.kubelet._sockets.connection import AGAIN, RESET, Address, Connection, take


class Stream(Connection, asyncio.Protocol):
    """It is neither readable nor writable unless `is_open`."""

    def __init__(self, wake: Callable[[], None], limits: Limits) -> None:
        super().__init__(wake)
        self.is_open = False
        self._limits = limits
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self._received = bytearray()
        self._has_ended = False
        self._is_congested = False
        self._is_closed = False
        self._is_secure = False

    async def connect(self, address: Address) -> None:
        """Raises OSError."""
        await self._loop.create_connection(lambda: self, *address, family=socket.AF_INET)

    async def secure(self, context: ssl.SSLContext, name: str) -> ssl.SSLObject:
        """Makes the TLS handshake. Raises OSError."""
        # Unread plaintext must not pass for data of the verified peer.
        if self._transport is None or self._received or self._has_ended:
            raise ssl.SSLError("the peer has sent data or closed before the handshake")
        self._is_secure = True
        secured = await self._loop.start_tls(self._transport, self, context, server_hostname=name or None)
        if secured is None:
            raise ssl.SSLError("the peer has closed the connection")
        self._use(secured)
        return cast(ssl.SSLObject, secured.get_extra_info("ssl_object"))

    def is_readable(self) -> bool:
        return self.is_open and (bool(self._received) or self._has_ended)

    def is_writable(self) -> bool:
        return self.is_open and not self._is_congested

    def send(self, data: bytes) -> int:
        if not self.is_writable():
            return AGAIN if data or not self.is_open else 0
        if self._transport is None or self._transport.is_closing():
            self.fail(RESET)
            return RESET
        piece = data[: self._limits.pod_socket_send_bytes]
        self._transport.write(piece)
        return len(piece)

    def recv(self, capacity: int) -> bytes | int:
        if not self.is_readable():
            return AGAIN if capacity or not self.is_open else 0
        data = take(self._received, capacity)
        self._limit_reading()
        return data

    def close(self) -> None:
        """Reads on for a while, because closing with unread data would reset the connection and lose sent data."""
        self._is_closed = True
        self._received.clear()
        transport = self._transport
        if transport is None or not self.is_open:
            self.abort()
            return
        self._loop.call_later(ABI.limits["net_linger_ms"] / 1000, self.abort)
        self._limit_reading()
        if self._has_ended or self._is_secure or transport.is_closing():
            transport.close()
            return
        with suppress(OSError):
            transport.write_eof()

    @property
    def is_connected(self) -> bool:
        """Whether it holds a socket of the computer."""
        return self._transport is not None

    def abort(self) -> None:
        """Frees that socket now."""
        transport, self._transport = self._transport, None
        if transport is not None:
            transport.abort()

    def _use(self, transport: asyncio.Transport) -> None:
        self._transport = transport
        transport.set_write_buffer_limits(self._limits.pod_socket_send_bytes)

    def _limit_reading(self) -> None:
        transport = self._transport
        if transport is None or self._has_ended or transport.is_closing():
            return
        if self._is_secure and not self.is_open:  # the handshake owns the transport
            return
        if len(self._received) < self._limits.pod_socket_bytes:
            transport.resume_reading()
        else:
            transport.pause_reading()

    # --- asyncio.Protocol ---

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._use(cast(asyncio.Transport, transport))
        sock = transport.get_extra_info("socket")
        with suppress(OSError):  # macOS refuses it after a reset
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, self._limits.pod_socket_bytes)

    def data_received(self, data: bytes) -> None:
        if not self._is_closed:
            self._received += data
            self._limit_reading()
            self.refresh()

    def eof_received(self) -> bool:
        self._has_ended = True
        self.refresh()
        return not (self._is_closed or self._is_secure)

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        self._is_congested = False
        self._has_ended = True
        is_in_handshake = self._is_secure and not self.is_open
        if exc is not None and not is_in_handshake:
            self.fail(RESET)
        self.refresh()

    def pause_writing(self) -> None:
        self._is_congested = True

    def resume_writing(self) -> None:
        self._is_congested = False
        self.refresh()
