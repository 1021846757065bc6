"""The test's ends of TCP connections and UDP exchanges with a pod. They keep what arrives until a step matches it."""

import asyncio
import socket
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import cast

from kube32.system.sockets import NO_LINGER

_KEPT_BYTES = 1 << 20
_KEPT_DATAGRAMS = 1024
Address = tuple[str, int]


class Connection(asyncio.Protocol):
    """Calls `on_open` once, and `on_data` for each part of the stream."""

    def __init__(
        self,
        on_open: Callable[["Connection"], None] = lambda _: None,
        on_data: Callable[["Connection", bytes], None] = lambda _, __: None,
    ) -> None:
        self.unmatched = b""
        self._on_open = on_open
        self._on_data = on_data
        self._transport: asyncio.Transport | None = None
        self._has_ended = False

    @property
    def is_open(self) -> bool:
        """Whether it can send."""
        return self._transport is not None and not (self._has_ended or self._transport.is_closing())

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._on_open(self)

    def data_received(self, data: bytes) -> None:
        self.unmatched = (self.unmatched + data)[-_KEPT_BYTES:]
        self._on_data(self, data)

    def take(self, wanted: bytes) -> bool:
        """If the bytes have arrived, it drops them and all before them."""
        _, found, rest = self.unmatched.partition(wanted)
        if found:
            self.unmatched = rest
        return bool(found)

    def send(self, data: bytes) -> None:
        if self._transport and self.is_open:
            self._transport.write(data)

    def close(self) -> None:
        """Ends the stream, but reads until the pod closes too, whose further writes would otherwise be reset."""
        if self._transport and self.is_open:
            self._has_ended = True
            with suppress(OSError):  # the pod has reset it
                self._transport.write_eof()

    def reset(self) -> None:
        if self._transport:
            with suppress(OSError):  # it is closed already
                sock = self._transport.get_extra_info("socket")
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
            self._transport.abort()


class Datagrams(asyncio.DatagramProtocol):
    """`remote` is where `send` sends: the last sender, once there is one."""

    def __init__(
        self, remote: Address | None = None, on_data: Callable[[bytes], None] = lambda _: None
    ) -> None:
        self.remote = remote
        self._received: deque[bytes] = deque(maxlen=_KEPT_DATAGRAMS)
        self._on_data = on_data
        self._transport: asyncio.DatagramTransport | None = None

    @property
    def is_open(self) -> bool:
        return self._transport is not None and not self._transport.is_closing()

    @property
    def unmatched(self) -> bytes:
        """The last datagram that no step has matched."""
        return self._received[-1] if self._received else b""

    async def open(self, host: str) -> int:
        """Returns the port."""
        loop = asyncio.get_running_loop()
        self._transport, _ = await loop.create_datagram_endpoint(lambda: self, local_addr=(host, 0))
        return int(self._transport.get_extra_info("sockname")[1])

    def datagram_received(self, data: bytes, addr: Address) -> None:
        self.remote = addr
        self._received.append(data)
        self._on_data(data)

    def take(self, wanted: bytes) -> bool:
        """Drops the first datagram that contains the bytes, if there is one."""
        found = next((data for data in self._received if wanted in data), None)
        if found is not None:
            self._received.remove(found)
        return found is not None

    def send(self, data: bytes) -> None:
        if self._transport and self.remote:
            self._transport.sendto(data, self.remote)

    def close(self) -> None:
        if self._transport:
            self._transport.abort()

    reset = close
