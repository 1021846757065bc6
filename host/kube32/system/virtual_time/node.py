"""A simulator node's end of a test's clock. firmware/platform/posix/node/test_clock.cpp is that of k32node."""

import asyncio
import os
import random
import socket
from collections.abc import Callable, Coroutine
from contextlib import suppress
from contextvars import Context
from typing import Any, NoReturn

from kube32.system import virtual_time
from kube32.system.virtual_time import protocol
from kube32.system.virtual_time.loop import DELIVERY_S, ClockSelector, Ready, VirtualLoop
from kube32.system.virtual_time.protocol import Bus, Entry, Fault, Kind, Order, Report, Turn
from kube32.system.virtual_time.threads import Rules, Threads

_SENDING_METHODS = ("send", "sendall", "sendmsg", "sendto", "connect", "connect_ex", "shutdown", "close")
_WORD = (1 << 64) - 1


class NodeClock(ClockSelector):
    """It has the first turn once it is made. The process exits when the test has ended. Raises OSError."""

    def __init__(self, port: int, token: int, rules: Rules) -> None:
        super().__init__(0)
        self.threads = Threads(self, rules, self._fail, self._limit_ms)
        self.before_reports: list[Callable[[], object]] = []
        """For models that catch up with the clock only when they are asked."""
        self.after_shifts: list[Callable[[], object]] = []
        """Called when the test has shifted the wall clock of the pods."""
        self.has_traffic = False
        self.has_callbacks = False
        self._board = ""
        self._receive_on_uart: Callable[[int, bytes], None] = lambda _port, _data: None
        self._parts: dict[str, set[tuple[int, int]]] = {}
        """The Bus and the number of each part of the test, by the name of its node."""
        self._rules = rules
        self._entries = bytearray()
        self._must_report = False
        self._timer_ms = 0
        self._draws = self._draws_at_ms = 0
        runner = socket.create_connection((protocol.HOST, port))
        runner.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._send = runner.sendall  # bound before `run` replaces the method
        self._read = runner.makefile("rb").read
        self._send(protocol.HELLO.pack(token, os.getpid()))
        self._take_turn()

    @property
    def unix_ms(self) -> int:
        return self.now_ms + self._turn.unix_offset_ms

    @property
    def pod_unix_ms(self) -> int:
        return self.now_ms + self._turn.pod_offset_ms

    @property
    def holds_pods(self) -> bool:
        return self._turn.holds_pods

    def wait_for_start(self, is_stopping: Callable[[], bool]) -> None:
        """For a container's thread. The containers of both kinds of node thus start at the same times."""
        step_ms = self._rules.start_step_ms
        while True:
            self.threads.park(step_ms - self.now_ms % step_ms)
            if not self._turn.holds_pods or is_stopping():
                return

    def random(self) -> int:
        """32 bits: SplitMix64 of the pods' time and the number of the draw at this instant."""
        self._draws = self._draws + 1 if self._draws_at_ms == self.now_ms else 0
        self._draws_at_ms = self.now_ms
        bits = ((self.pod_unix_ms << 20) + self._draws) * 0x9E3779B97F4A7C15 & _WORD
        bits = (bits ^ bits >> 30) * 0xBF58476D1CE4E5B9 & _WORD
        bits = (bits ^ bits >> 27) * 0x94D049BB133111EB & _WORD
        return (bits ^ bits >> 31) & 0xFFFFFFFF

    def note_line(self, pod: str, line: bytes, *, is_failure: bool) -> None:
        """`pod` is NAMESPACE/NAME."""
        self._note(Kind.LINE, pod, line)
        self._must_report |= is_failure

    def note_exit(self, pod: str, code: int, message: str) -> None:
        """`pod` is NAMESPACE/NAME."""
        self._note(Kind.EXIT, pod, f"{code} {message}".encode(errors="replace"))
        self._must_report = True

    def note_event(self, namespace: str, topic: str, payload: bytes) -> None:
        if topic.startswith(protocol.DEVICE_TOPICS):
            self._note(Kind.EVENT, f"{namespace}/{topic.removeprefix(protocol.DEVICE_TOPICS)}", payload)

    def note_pin_change(self) -> None:
        if self._turn.stops_at & Kind.PIN.value:
            self._note(Kind.PIN, "", b"")

    def connect_board(self, node: str, receive_on_uart: Callable[[int, bytes], None]) -> None:
        """Names the node that has this process's board. The callback gets a port and the bytes that arrive there."""
        self._board, self._receive_on_uart = node, receive_on_uart

    def has_part(self, bus: Bus, number: int) -> bool:
        """Whether the test has attached a part there."""
        return (bus, number) in self._parts.get(self._board, ())

    def transfer(self, bus: Bus, number: int, argument: int, written: bytes) -> tuple[int, int, bytes]:
        """Forwards a transfer to a part of the test. Returns the fields of protocol.ANSWER and the read bytes."""
        for catch_up in self.before_reports:
            catch_up()
        transfer = protocol.TRANSFER.pack(bus, number, argument) + written
        trailer = self._entries + transfer
        self._transmit(Report(self.now_ms, 0, False, 0, len(transfer), len(trailer)), trailer)
        self._entries.clear()
        answer = self.threads.wait_for_test(self._receive_turn)
        error, delay_ms = protocol.ANSWER.unpack_from(answer)
        return error, delay_ms, answer[protocol.ANSWER.size :]

    def _note(self, kind: Kind, source: str, payload: bytes) -> None:
        self._entries += Entry(self.now_ms, kind, source, payload).packed()
        if self._turn.stops_at & kind.value or len(self._entries) >= self._rules.log_bytes:
            self._must_report = True

    def run_until(self, timer_ms: int) -> Ready:
        self.has_callbacks, self._timer_ms = False, timer_ms
        while True:
            if ready := self.sockets.select(0):
                self.has_traffic = True  # reading makes room for a sender
                return ready
            due_ms = min(timer_ms, self.threads.run())
            if self.has_callbacks or self.now_ms >= timer_ms:
                return []
            if due_ms <= self._limit_ms():
                self.now_ms = due_ms
            elif self.has_traffic and (ready := self.sockets.select(DELIVERY_S)):
                return ready
            else:
                offset_ms = self._turn.pod_offset_ms
                self._report(due_ms)
                self._take_turn()
                if self._turn.pod_offset_ms != offset_ms:
                    for follow in self.after_shifts:
                        follow()

    def _limit_ms(self) -> int:
        """How far the clock may move before the loop or another process must run."""
        must_stay = self.has_callbacks or self.has_traffic or self._must_report
        return self.now_ms if must_stay else min(self._timer_ms, self._turn.until_ms)

    def _report(self, due_ms: int) -> None:
        for catch_up in self.before_reports:
            catch_up()
        report = Report(self.now_ms, due_ms, self.has_traffic, 0, 0, len(self._entries))
        self._transmit(report, self._entries)
        self._entries.clear()
        self._must_report = False

    def _fail(self, fault: Fault, pod: str) -> NoReturn:
        name = pod.encode()
        self._transmit(Report(self.now_ms, 0, False, fault, 0, len(name)), name)
        os._exit(1)

    def _transmit(self, report: Report, trailer: bytes | bytearray) -> None:
        with suppress(OSError):  # the next turn finds that the test has ended
            self._send(protocol.REPORT.pack(*report) + trailer)

    def _take_turn(self) -> None:
        self._receive_turn()
        self.now_ms = self._turn.now_ms
        self.has_traffic = False

    def _receive_turn(self) -> bytes:
        """Carries out the orders of the next Turn. Returns its answer to a transfer, if it has one."""
        self._turn = Turn(*protocol.TURN.unpack(self._receive(protocol.TURN.size)))
        answer = b""
        if not self._turn.trailer_bytes:
            return answer
        for _, order, node, payload in protocol.entries_in(self._receive(self._turn.trailer_bytes)):
            if order == Order.ANSWER:
                answer = payload
            elif order == Order.PARTS:
                self._parts[node] = set(zip(payload[::2], payload[1::2], strict=True))
            elif order == Order.UART_INPUT and node == self._board:
                self._receive_on_uart(payload[0], payload[1:])
        return answer

    def _receive(self, size: int) -> bytes:
        try:
            data = self._read(size)
        except OSError:
            data = b""
        if len(data) < size:
            os._exit(1)
        return data


class _NodeLoop(VirtualLoop):
    def __init__(self, clock: NodeClock) -> None:
        self._node = clock
        super().__init__(clock)

    def call_soon_threadsafe[*Ts](
        self, callback: Callable[[*Ts], object], *args: *Ts, context: Context | None = None
    ) -> asyncio.Handle:
        """The loop's thread waits while another one has the turn, so it needs no wake-up."""
        self._node.has_callbacks = True
        return self.call_soon(callback, *args, context=context)


def _note_traffic(clock: NodeClock, name: str) -> None:
    method = getattr(socket.socket, name)

    def noting(*arguments: Any) -> Any:
        clock.has_traffic = True
        return method(*arguments)

    setattr(socket.socket, name, noting)


def join(address: str, rules: Rules) -> NodeClock:
    """`address` is PORT:TOKEN. The process follows the test's clock from now on. Raises OSError, ValueError."""
    port, token = map(int, address.split(":"))
    clock = virtual_time.current = NodeClock(port, token, rules)
    random.seed(0)  # for the jitter of retries
    for name in _SENDING_METHODS:
        if hasattr(socket.socket, name):
            _note_traffic(clock, name)
    return clock


def run(clock: NodeClock, main: Coroutine[Any, Any, None]) -> None:
    asyncio.run(main, loop_factory=lambda: _NodeLoop(clock))
