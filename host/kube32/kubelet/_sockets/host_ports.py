"""The ports of the node at which a container accepts peers. The constructors raise OSError."""

import asyncio
import socket
from collections.abc import Callable

from kube32.contract import Limits
from kube32.kubelet._sockets.connection import Address, Connection
from kube32.kubelet._sockets.datagrams import Endpoint, Exchange, Queue
from kube32.kubelet._sockets.stream import Stream
from kube32.system.sockets import bind_as_server, check_no_overlap

_BACKLOG = 8
_RETRY_S = 0.1
# Whether NetworkPolicy lets this address reach the port.
Admits = Callable[[str], bool]


class TcpPort:
    """Holds one connection for the pod. Further ones wait in the system's backlog."""

    def __init__(self, address: Address, wake: Callable[[], None], limits: Limits, admits: Admits) -> None:
        check_no_overlap(*address)
        self._socket = socket.socket()
        try:
            bind_as_server(self._socket, address)
            self._socket.listen(_BACKLOG)
        except OSError:
            self._socket.close()
            raise
        self._socket.setblocking(False)
        self._wake = wake
        self._limits = limits
        self._admits = admits
        self._waiting: asyncio.Queue[Stream] = asyncio.Queue()
        self._task = asyncio.create_task(self._listen())
        self._task.add_done_callback(lambda _: self._socket.close())

    def has_peer(self) -> bool:
        return not self._waiting.empty()

    def accept(self) -> Connection:
        self._waiting.task_done()
        return self._waiting.get_nowait()

    def close(self) -> None:
        self._task.cancel()
        if self.has_peer():
            self._waiting.get_nowait().abort()

    async def _listen(self) -> None:
        while True:
            try:
                self._waiting.put_nowait(await self._next())
            except OSError:  # the peer has left, or the process has no free descriptor
                await asyncio.sleep(_RETRY_S)
                continue
            self._wake()
            await self._waiting.join()

    async def _next(self) -> Stream:
        loop = asyncio.get_running_loop()
        stream = Stream(self._wake, self._limits)
        while True:
            sock, stream.peer = await loop.sock_accept(self._socket)
            if self._admits(stream.peer[0]):
                break
            sock.close()
            await asyncio.sleep(0)  # sock_accept does not suspend while peers wait
        await loop.connect_accepted_socket(lambda: stream, sock)
        stream.is_open = True
        return stream


class UdpPort:
    """Passes each datagram to the exchange with its sender, or keeps it until the pod accepts that sender."""

    def __init__(self, address: Address, wake: Callable[[], None], limits: Limits, admits: Admits) -> None:
        self._admits = admits
        self._wake = wake
        self._limits = limits
        self._waiting = Queue(limits)
        self._exchanges: dict[Address, Exchange] = {}
        self._endpoint = Endpoint(self._deliver)
        self._endpoint.open(address, connects=False)

    def has_peer(self) -> bool:
        return bool(self._waiting)

    def accept(self) -> Connection:
        waiting = [self._waiting.pop() for _ in range(len(self._waiting))]
        _, peer = waiting[0]
        exchange = self._exchanges[peer] = Exchange(self._wake, self._limits)
        exchange.attach(self._endpoint, peer, lambda: self._exchanges.pop(peer))
        for data, sender in waiting:
            self._deliver(data, sender)
        return exchange

    def close(self) -> None:
        self._endpoint.close()

    def _deliver(self, data: bytes, peer: Address) -> None:
        if peer in self._exchanges:
            self._exchanges[peer].deliver(data, peer)
            return
        if not self._admits(peer[0]):
            return
        if not self._waiting:
            self._wake()
        self._waiting.add(data, peer)
