"""The sockets of one run of a container, by the ids that its program chose."""

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from kube32.contract import ABI, Limits, text
from kube32.kubelet._sockets import tls_report
from kube32.kubelet._sockets.connection import AGAIN, READABLE, RESET, Address, Connection
from kube32.kubelet._sockets.datagrams import Exchange
from kube32.kubelet._sockets.host_ports import TcpPort, UdpPort
from kube32.kubelet._sockets.outgoing import Outgoing, Reviews, Target
from kube32.kubelet._sockets.reply_wait import ReplyWait
from kube32.kubelet._sockets.requests import Request, RequestPort
from kube32.kubelet._sockets.stream import Stream
from kube32.net.outside_tls import is_board
from kube32.wasm.sockets import TlsRequest

_ERRORS = ABI.errors
_EXIST, _MFILE, _PERM = _ERRORS["K32_ERR_EXIST"], _ERRORS["K32_ERR_MFILE"], _ERRORS["K32_ERR_PERM"]
Port = RequestPort | TcpPort | UdpPort


@dataclass(frozen=True, slots=True)
class Allowance:
    """What a container has requested. Its `host_ports` count among its `sockets`."""

    sockets: int
    host_ports: int
    tls_sessions: int
    charged_bytes: int


class SocketTable:
    """Implements kube32.wasm.sockets.Sockets. `on_ready` is called when the pod should get an early tick."""

    def __init__(
        self, allowance: Allowance, reviews: Reviews, limits: Limits, log: Callable[[str], None]
    ) -> None:
        self.loop = asyncio.get_running_loop()
        self.charged_bytes = allowance.charged_bytes
        self.on_ready: Callable[[], None] = lambda: None
        self.requests: RequestPort | None = None
        self.cleanup = ExitStack()
        self._allowance = allowance
        self._reviews = reviews
        self._limits = limits
        self._write_log = log
        self._last_line = ""
        self._ports: dict[tuple[int, bool], list[Port]] = defaultdict(list)
        self._connections: dict[int, Connection] = {}
        self._outgoing: dict[int, Outgoing] = {}
        self._waits: dict[int, ReplyWait] = {}
        self._lingering: list[Stream] = []

    def wake(self) -> None:
        self.on_ready()

    def add_port(self, number: int, port: Port) -> None:
        """Of several ports with one number, the first has priority."""
        self._ports[number, isinstance(port, UdpPort)].append(port)
        self.cleanup.callback(port.close)

    def connect(self, id_: int, host: str, port: int, is_udp: bool) -> int:
        if id_ in self._connections:
            return _EXIST
        if not self._has_free_socket():
            return self._none_left()
        connection = Exchange(self.wake, self._limits) if is_udp else Stream(self.wake, self._limits)
        self._connections[id_] = connection
        self._outgoing[id_] = Outgoing(connection, Target(host, port, is_udp), self._reviews, self.log)
        self._waits[id_] = ReplyWait(self._limits)
        self._waits[id_].note_opening()
        return 0

    def awaited_since_s(self) -> float:
        return min((wait.since_s for wait in self._waits.copy().values()), default=math.inf)

    def end_awaited(self) -> None:
        for id_ in [id_ for id_, wait in self._waits.items() if wait.since_s < math.inf]:
            del self._waits[id_]
            self._connections[id_].fail(RESET)

    def accept(self, id_: int, port: int, is_udp: bool) -> Address | int:
        if id_ in self._connections:
            return _EXIST
        if (port, is_udp) not in self._ports:
            return self._undeclared(port, is_udp)
        waiting = [one for one in self._ports[port, is_udp] if one.has_peer()]
        if not waiting:
            return AGAIN
        ready = next(filter(self._is_ready, waiting), None)
        if ready is None:
            is_expected = is_udp or waiting == [self.requests]  # a UDP server then forgets an older peer
            return _MFILE if is_expected else self._none_left()
        self._connections[id_] = ready.accept()
        return self._connections[id_].peer

    def port_status(self, port: int, is_udp: bool) -> int:
        if (port, is_udp) not in self._ports:
            return self._undeclared(port, is_udp)
        ports = self._ports[port, is_udp]
        if any(map(self._is_ready, ports)):
            return READABLE
        if any(isinstance(one, TcpPort) and one.has_peer() for one in ports):
            self._none_left()
        return 0

    def status(self, id_: int, flags: int) -> int:
        result = self._error(id_) or self._connections[id_].status()
        if wait := self._waits.get(id_):
            wait.note_status(result, flags)
        return result

    def send(self, id_: int, data: bytes) -> int:
        if not (result := self._error(id_)):
            result = self._connections[id_].send(data)
            self._connections[id_].refresh()
        if wait := self._waits.get(id_):
            wait.note_send(result)
        return result

    def recv(self, id_: int, capacity: int) -> bytes | int:
        result: bytes | int = self._error(id_)
        if not result:
            result = self._connections[id_].recv(capacity)
            self._connections[id_].refresh()
        if wait := self._waits.get(id_):
            wait.note_receive(result)
        return result

    def tls(self, id_: int, request: TlsRequest) -> int:
        if error := self._error(id_):
            return error
        if not self._limits.node_tls_sessions:
            return _ERRORS["K32_ERR_NOTSUP"]
        stream, outgoing = self._connections[id_], self._outgoing.get(id_)
        if not isinstance(stream, Stream) or outgoing is None or outgoing.has_tls:
            return _ERRORS["K32_ERR_INVAL"]
        if sum(one.has_tls for one in self._outgoing.values()) >= self._allowance.tls_sessions:
            self.log(text.sockets.no_session())
            return _MFILE
        outgoing.start_tls(stream, request, is_board(self._limits))
        self._waits[id_].note_opening()
        return 0

    def report_tls(self, id_: int, report: int, index: int) -> bytes | int:
        if not self._limits.node_tls_sessions:
            return _ERRORS["K32_ERR_NOTSUP"]
        if report == ABI.constants["K32_NET_TLS_SUITES"]:
            return tls_report.suite_at(index, is_board(self._limits))
        if id_ not in self._connections:
            return RESET
        outgoing = self._outgoing.get(id_)
        return outgoing.report_tls(report, index) if outgoing and outgoing.has_tls else b""

    def close(self, id_: int) -> int:
        connection = self._connections.pop(id_, None)
        if connection is None:
            return RESET
        self._waits.pop(id_, None)
        if outgoing := self._outgoing.pop(id_, None):
            outgoing.cancel()
        connection.close()
        if isinstance(connection, Stream):
            self._linger(connection)
        if any(self._is_ready(port) for ports in self._ports.values() for port in ports):
            self.wake()
        return 0

    def release(self) -> None:
        with suppress(RuntimeError):  # the loop is closed
            self.loop.call_soon_threadsafe(self.close_all)

    def close_all(self) -> None:
        """Closes the ports first, so that an unfinished response does not count as complete."""
        self.on_ready = lambda: None
        self.cleanup.close()
        for id_ in list(self._connections):
            self.close(id_)

    def _error(self, id_: int) -> int:
        return self._connections[id_].error if id_ in self._connections else RESET

    def _count_requests(self) -> int:
        return sum(isinstance(connection, Request) for connection in self._connections.values())

    def _has_free_socket(self) -> bool:
        used = len(self._connections) - self._count_requests() + self._allowance.host_ports
        return used < self._allowance.sockets

    def _is_ready(self, port: Port) -> bool:
        if port is self.requests:
            return port.has_peer() and self._count_requests() < ABI.limits["net_requests"]
        return port.has_peer() and self._has_free_socket()

    def _linger(self, stream: Stream) -> None:
        """No more closed sockets wait for their peers than the container may have open."""
        self._lingering = [one for one in (*self._lingering, stream) if one.is_connected]
        if len(self._lingering) > self._allowance.sockets:
            self._lingering.pop(0).abort()

    def _none_left(self) -> int:
        self.log(text.sockets.none_left(count=self._allowance.sockets))
        return _MFILE

    def _undeclared(self, port: int, is_udp: bool) -> int:
        self.log(text.sockets.undeclared(port=f"{port}/udp" if is_udp else port))
        return _PERM

    def log(self, line: str) -> None:
        if line != self._last_line:
            self._last_line = line
            self._write_log(line)
