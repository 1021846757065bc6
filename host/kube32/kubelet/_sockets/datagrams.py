"""UDP: a socket of the computer, and the exchange with one peer through it."""

import asyncio
import socket
from collections import deque
from collections.abc import Callable
from contextlib import suppress

from kube32.contract import ABI, Limits
from kube32.kubelet._sockets.connection import AGAIN, Address, Connection

_MOST_BYTES = ABI.limits["net_datagram_bytes"]
_RECORD_BYTES = 8  # so that empty datagrams fill a queue too


class Endpoint:
    """A UDP socket that passes each datagram to `deliver`. ICMP errors are ignored."""

    def __init__(self, deliver: Callable[[bytes, Address], None]) -> None:
        self._deliver = deliver
        self._loop = asyncio.get_running_loop()
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.setblocking(False)
        self._is_connected = False

    def open(self, address: Address, *, connects: bool) -> None:
        """Connects to the address, or binds it. After an OSError it is closed."""
        self._is_connected = connects
        try:
            (self._socket.connect if connects else self._socket.bind)(address)
        except OSError:
            self._socket.close()
            raise
        self._loop.add_reader(self._socket.fileno(), self._read)

    def send(self, data: bytes, peer: Address) -> None:
        with suppress(OSError):
            if self._is_connected:
                self._socket.send(data)
            else:
                self._socket.sendto(data, peer)

    def close(self) -> None:
        self._loop.remove_reader(self._socket.fileno())
        self._socket.close()

    def _read(self) -> None:
        try:
            data, peer = self._socket.recvfrom(_MOST_BYTES + 1)
        except OSError:
            return
        if len(data) <= _MOST_BYTES:
            self._deliver(data, peer)


class Queue:
    """Datagrams with their senders. Those that do not fit are dropped."""

    def __init__(self, limits: Limits) -> None:
        self._datagrams: deque[tuple[bytes, Address]] = deque()
        self._free_bytes = limits.pod_socket_bytes

    def __len__(self) -> int:
        return len(self._datagrams)

    def add(self, data: bytes, peer: Address) -> None:
        if len(data) + _RECORD_BYTES <= self._free_bytes:
            self._free_bytes -= len(data) + _RECORD_BYTES
            self._datagrams.append((data, peer))

    def pop(self) -> tuple[bytes, Address]:
        data, peer = self._datagrams.popleft()
        self._free_bytes += len(data) + _RECORD_BYTES
        return data, peer


class Exchange(Connection):
    """The datagrams to and from one peer."""

    def __init__(self, wake: Callable[[], None], limits: Limits) -> None:
        super().__init__(wake)
        self._received = Queue(limits)
        self._endpoint: Endpoint | None = None
        self._on_close: Callable[[], object] = lambda: None

    async def connect(self, address: Address) -> None:
        """Opens an endpoint of its own. Raises OSError."""
        endpoint = Endpoint(self.deliver)
        endpoint.open(address, connects=True)
        self.attach(endpoint, address, endpoint.close)

    def attach(self, endpoint: Endpoint, peer: Address, on_close: Callable[[], object]) -> None:
        self._endpoint = endpoint
        self._on_close = on_close
        self.peer = peer

    def deliver(self, data: bytes, peer: Address) -> None:
        self._received.add(data, peer)
        self.refresh()

    def is_readable(self) -> bool:
        return bool(self._received)

    def is_writable(self) -> bool:
        return self._endpoint is not None

    def send(self, data: bytes) -> int:
        if self._endpoint is None:
            return AGAIN
        if len(data) > _MOST_BYTES:
            return ABI.errors["K32_ERR_TOOBIG"]
        self._endpoint.send(data, self.peer)
        return len(data)

    def recv(self, capacity: int) -> bytes | int:
        if not self._received:
            return AGAIN
        data, _ = self._received.pop()
        return data[:capacity]

    def close(self) -> None:
        self._on_close()
