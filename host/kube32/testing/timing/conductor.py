"""Owns the virtual clock of one cluster, and lets its nodes and the test run one at a time.

It is the selector of the test's event loop: when that loop has nothing to do, the nodes get their turns, and the clock
jumps to the earliest timer of any of them.
"""

import secrets
import socket
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from kube32.console.errors import UserError
from kube32.system.virtual_time import protocol
from kube32.system.virtual_time.loop import DELIVERY_S, ClockSelector, Ready
from kube32.system.virtual_time.protocol import NEVER, Fault, Report, Turn

_FIRST_MS = 1_000_000  # as on a computer that has run for a while
_PACE_MS = 10
_LOOK_S = 0.2
_TURN_S = 600
_RECEIVE_BYTES = 4096
_ADVICE = "Time passes only while a pod waits, so let it sleep or return"
_FAULTS = {
    Fault.BUSY_WAIT: f"pod {{}} is in a busy wait or an endless loop. {_ADVICE}",
    Fault.COMPUTING: f"the clock is stuck, because pod {{}} computes without end. {_ADVICE}",
    Fault.CALLS: f"the clock is stuck, because pod {{}} is called again and again at one instant. {_ADVICE}",
}


class Listener(Protocol):
    """Takes the entries of the nodes' reports."""

    stops_at: int

    def take(self, trailer: bytes) -> bool:
        """Returns whether the test must run before the clock moves on."""


class Responder(Protocol):
    """Answers the transfers of the test's parts, and gives the nodes orders (protocol.Order)."""

    @property
    def due_ms(self) -> int:
        """The time of the next order, or NEVER."""

    def take_orders(self) -> bytes:
        """Returns the orders that are due, for all nodes."""

    def first_orders(self) -> bytes:
        """Returns the orders for a node that has just joined."""

    def answer(self, transfer: bytes) -> bytes:
        """Returns the order that answers a node's transfer."""


@dataclass(slots=True, eq=False)
class _Node:
    """It `may_have_input` if another process has sent something since its last turn, and gets `orders` in its next."""

    link: socket.socket
    pid: int
    due_ms: int = NEVER
    may_have_input: bool = True
    may_exit: bool = False
    orders: bytes = b""


class Conductor(ClockSelector):
    """The callbacks run on the loop's thread, and end the present wait of the loop."""

    def __init__(self, on_fault: Callable[[UserError], None]) -> None:
        super().__init__(_FIRST_MS)
        self.unix_offset_ms = time.time_ns() // 1_000_000 - _FIRST_MS
        self.pod_offset_ms = 0
        self.holds_pods = False
        self.is_abandoned = False
        """Set by any thread to end the nodes, even in the middle of a turn."""
        self.listener: Listener | None = None
        self.responder: Responder | None = None
        self.standstills = 0
        """While there are any, the loop waits for another thread, and the clock stands."""
        self.pace_from_joins: int | None = None
        """While a process starts a node, the clock stands until so many have joined, and then runs in real time."""
        self.joins = 0
        self._on_fault = on_fault
        self._has_called_back = False
        self._paced_until_ms = 0
        self._nodes: list[_Node] = []
        self._token = secrets.randbits(63)
        self._listener = socket.create_server((protocol.HOST, 0))
        self._listener.setblocking(False)
        self.address = f"{self._listener.getsockname()[1]}:{self._token}"

    @property
    def pids(self) -> set[int]:
        """Those of the nodes that follow the clock."""
        return {node.pid for node in self._nodes}

    def expect_exit(self, pid: int) -> None:
        for node in self._nodes:
            node.may_exit |= node.pid == pid

    def wake_loop(self) -> None:
        """Lets the test run before the clock moves on. Call it during a transfer."""
        self._has_called_back = True

    def close(self) -> None:
        """The nodes exit."""
        for node in self._nodes:
            node.link.close()
        self._listener.close()
        super().close()

    def run_until(self, timer_ms: int) -> Ready:
        self._note_traffic(None)
        if timer_ms <= self.now_ms:
            return self.sockets.select(0)
        self._has_called_back = False
        delivery_s = DELIVERY_S
        while True:
            if delivery_s and (ready := self.sockets.select(delivery_s)):
                return ready
            self._finish_instant()
            ready = self.sockets.select(0)
            if ready or self._has_called_back or self.now_ms >= timer_ms:
                return ready
            delivery_s = 0
            limit_ms = self._limit_ms(timer_ms)
            if limit_ms > self.now_ms:
                self._move_toward(limit_ms)
            elif ready := self._wait_in_real_time():
                return ready

    def _limit_ms(self, timer_ms: int) -> int:
        if self.responder:
            timer_ms = min(timer_ms, self.responder.due_ms)
        if self.standstills:
            return self.now_ms
        if self.pace_from_joins is not None:
            have_joined = self.joins >= self.pace_from_joins
            return min(timer_ms, self._paced_until_ms) if have_joined else self.now_ms
        return self.now_ms if timer_ms == NEVER and not self._nodes else timer_ms

    def _finish_instant(self) -> None:
        while waiting := self._waiting_nodes():
            for node in waiting:
                self._give_turn(node, self.now_ms)

    def _waiting_nodes(self) -> list[_Node]:
        self._distribute_orders()
        return [
            node for node in self._nodes if node.may_have_input or node.orders or node.due_ms <= self.now_ms
        ]

    def _distribute_orders(self) -> None:
        if self.responder and (orders := self.responder.take_orders()):
            for node in self._nodes:
                node.orders += orders

    def _move_toward(self, limit_ms: int) -> None:
        """The node with the earliest timer runs by itself, until it sends or another one is due."""
        by_time = sorted(self._nodes, key=lambda node: node.due_ms)
        if not by_time or by_time[0].due_ms > limit_ms:
            self.now_ms = limit_ms
            return
        self.now_ms = by_time[0].due_ms
        self._give_turn(by_time[0], min(limit_ms, by_time[1].due_ms) if by_time[1:] else limit_ms)

    def _wait_in_real_time(self) -> Ready:
        if self.pace_from_joins is None:
            return self.sockets.select(_LOOK_S)
        ready = self.sockets.select(_PACE_MS / 1000)
        self._admit()
        self._note_traffic(None)  # the process may talk to the nodes
        if self.joins >= self.pace_from_joins:
            self._paced_until_ms = self.now_ms + _PACE_MS
        return ready

    def _admit(self) -> None:
        try:
            link, _ = self._listener.accept()
        except OSError:
            return
        link.settimeout(_LOOK_S)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            token, pid = protocol.HELLO.unpack_from(self._receive(link, protocol.HELLO.size))
        except OSError:
            token = pid = -1
        if token == self._token:
            orders = self.responder.first_orders() if self.responder else b""
            self._nodes.append(_Node(link, pid, orders=orders))
            self.joins += 1
        else:
            link.close()

    def _note_traffic(self, sender: _Node | None) -> None:
        for node in self._nodes:
            node.may_have_input = node is not sender

    def _give_turn(self, node: _Node, until_ms: int) -> None:
        try:
            report, trailer = self._exchange(node, until_ms)
            while report.transfer_bytes and self.responder:
                self.now_ms = report.now_ms
                self._take_entries(trailer[: -report.transfer_bytes])
                node.orders += self.responder.answer(trailer[-report.transfer_bytes :])
                self._distribute_orders()
                until_ms = self.now_ms if self._has_called_back else min(until_ms, self.responder.due_ms)
                report, trailer = self._exchange(node, until_ms)
        except TimeoutError:
            self._drop(node, f"the clock is stuck: a node has been busy for {_TURN_S // 60} minutes")
            return
        except OSError:
            self._drop(
                node, "" if node.may_exit or self.pace_from_joins is not None else "a node has crashed"
            )
            return
        self.now_ms, node.due_ms, node.may_have_input = report.now_ms, report.due_ms, False
        if report.fault:
            self._drop(node, _FAULTS[Fault(report.fault)].format(trailer.decode(errors="replace")))
            return
        if report.has_traffic:
            self._note_traffic(node)
        self._take_entries(trailer)

    def _exchange(self, node: _Node, until_ms: int) -> tuple[Report, bytes]:
        """Sends a Turn with the node's orders. Returns the next Report and its trailer. Raises OSError."""
        stops_at = self.listener.stops_at if self.listener else 0
        offsets = self.unix_offset_ms, self.pod_offset_ms
        turn = Turn(self.now_ms, until_ms, *offsets, self.holds_pods, stops_at, len(node.orders))
        node.link.sendall(protocol.TURN.pack(*turn) + node.orders)
        node.orders = b""
        data = self._receive(node.link, protocol.REPORT.size)
        report = Report(*protocol.REPORT.unpack_from(data))
        trailer = data[protocol.REPORT.size :]
        return report, trailer + self._receive(node.link, report.trailer_bytes - len(trailer))

    def _take_entries(self, entries: bytes) -> None:
        if entries and self.listener and self.listener.take(entries):
            self._has_called_back = True

    def _drop(self, node: _Node, fault: str) -> None:
        node.link.close()
        self._nodes.remove(node)
        self._note_traffic(None)  # its sockets close
        if fault:
            self._has_called_back = True
            self._on_fault(UserError(fault, 1))

    def _receive(self, link: socket.socket, size: int) -> bytes:
        """Returns at least `size` bytes. Any others belong to the same message. Raises OSError."""
        data, looks = b"", 0
        while len(data) < size:
            if self.is_abandoned:
                raise ConnectionAbortedError
            try:
                piece = link.recv(max(size - len(data), _RECEIVE_BYTES))
            except TimeoutError:
                looks += 1
                if looks * _LOOK_S > _TURN_S:
                    raise
                continue
            if not piece:
                raise ConnectionResetError
            data += piece
        return data
