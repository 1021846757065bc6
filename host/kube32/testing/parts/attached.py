"""The parts that are attached to a test's board. They answer the transfers that its node forwards to the conductor."""

import heapq
import itertools
from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from kube32.console.errors import UserError
from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.system.virtual_time.protocol import ANSWER, NEVER, TRANSFER, Entry, Order
from kube32.testing.history.record import Record
from kube32.testing.parts.base import I2cPart, Nack, Part, SpiPart, UartPart
from kube32.testing.parts.recorder import Recorder
from kube32.testing.timing.virtual import VirtualTime

_NODEV, _TIMEOUT = ABI.errors["K32_ERR_NODEV"], ABI.errors["K32_ERR_TIMEOUT"]


class _Answer(NamedTuple):
    error: int = 0
    delay_ms: int = 0
    read: bytes = b""


class _Arrival(NamedTuple):
    """Bytes that are on their way to a UART. `serial` keeps the order of those with the same time."""

    test_ms: int
    serial: int
    port: int
    data: bytes


class AttachedParts:
    """The conductor's Responder for the board `node`. An error in a part ends the present step."""

    def __init__(self, time: VirtualTime, record: Record, node: str) -> None:
        self.recorder: Recorder | None = None
        """Set it before the first part is attached, to learn the scripted steps that replay the parts."""
        self._time = time
        self._record = record
        self._node = node
        self._parts: dict[tuple[int, int], Part] = {}
        self._used: set[tuple[int, int]] = set()
        self._has_changed = False
        self._arrivals: list[_Arrival] = []
        self._serials = itertools.count()

    def attach(self, part: Part, hidden_devices: Sequence[str] = ()) -> None:
        """`hidden_devices` have a built-in simulated part at the same address. Raises UserError."""
        check(part)
        if other := self._parts.get(part._place):
            raise UserError(f"cannot attach {part._title}: {other._title} is already attached")
        self._parts[part._place] = part
        if isinstance(part, UartPart):
            part._send = partial(self._send, part.port)
        if self.recorder:
            self.recorder.attach(part, self._time.test_ms, hidden_devices)
        self._has_changed = True
        self._time.conductor.responder = self

    def detach(self, part: Part) -> None:
        """The bytes that the part has yet to send are lost. Raises UserError."""
        check(part)
        if self._parts.get(part._place) is not part:
            raise UserError(f"cannot detach {part._title}: it is not attached")
        del self._parts[part._place]
        part._send = None
        if isinstance(part, UartPart):
            self._arrivals = sorted(each for each in self._arrivals if each.port != part.port)
        if self.recorder:
            self.recorder.detach(part, self._time.test_ms)
        self._has_changed = True

    def unused(self) -> list[str]:
        """Returns a line for each part that the board has never addressed, which may explain a failure."""
        idle = (part for place, part in self._parts.items() if place not in self._used)
        return [f"part: {part._title} has had no transfer" for part in idle]

    def close(self) -> None:
        """Releases the parts at the end of the test."""
        for part in self._parts.values():
            part._send = None

    # --- for the conductor ---

    @property
    def due_ms(self) -> int:
        if not self._arrivals or self._time.timeline.is_paused(self._time.node_ms):
            return NEVER
        return self._time.node_ms + max(0, self._arrivals[0].test_ms - self._time.test_ms)

    def take_orders(self) -> bytes:
        orders = self.first_orders() if self._has_changed else b""
        self._has_changed = False
        while self._arrivals and self._arrivals[0].test_ms <= self._time.test_ms:
            arrival = heapq.heappop(self._arrivals)
            orders += Entry(0, Order.UART_INPUT, self._node, bytes([arrival.port]) + arrival.data).packed()
        return orders

    def first_orders(self) -> bytes:
        places = bytes(itertools.chain.from_iterable(self._parts))
        return Entry(0, Order.PARTS, self._node, places).packed()

    def answer(self, transfer: bytes) -> bytes:
        bus, number, argument = TRANSFER.unpack_from(transfer)
        try:
            error, delay_ms, read = self._answer(
                self._parts[bus, number], argument, transfer[TRANSFER.size :]
            )
        except BaseException as failure:  # pytest.fail and pytest.skip raise no Exception
            self._time.interrupt(failure)
            # A timeout makes the pod wait, so that it cannot retry without end at this instant.
            error, delay_ms, read = _Answer(_TIMEOUT)
        return Entry(0, Order.ANSWER, "", ANSWER.pack(error, delay_ms) + read).packed()

    # --- the buses ---

    def _answer(self, part: Part, argument: int, written: bytes) -> _Answer:
        self._used.add(part._place)
        self._record.update()
        test_ms = self._record.pins.end_ms
        if written:
            part.writes.add(test_ms, written)
        if isinstance(part, I2cPart):
            answer = _on_i2c(part, written, argument)
            reply = None if answer.error else answer.read
        elif isinstance(part, SpiPart):
            reply = _on_spi(part, written, is_newly_selected=bool(argument))
            answer = _Answer(read=reply)
        else:
            assert isinstance(part, UartPart)
            reply = self._on_uart(part, written, argument)
            answer = _Answer()
        if self.recorder:
            self.recorder.note(part, test_ms, written, argument, reply)
        return answer

    def _on_uart(self, part: UartPart, written: bytes, wire_ms: int) -> bytes:
        """Returns the reply if it arrives at once."""
        try:
            reply = _checked(part, part.transfer(written), None)
        except Nack:
            reply = b""
        if delay_ms := _take_delay(part):
            self._send(part.port, reply, wire_ms + delay_ms)
            return b""
        self._enqueue(part.port, reply, self._time.test_ms)
        return reply

    def _send(self, port: int, data: bytes, delay_ms: int) -> None:
        test_ms = self._time.test_ms + delay_ms
        self._enqueue(port, data, test_ms)
        if self.recorder and data:
            self.recorder.note_unprompted(port, test_ms, data)

    def _enqueue(self, port: int, data: bytes, test_ms: int) -> None:
        if data:
            heapq.heappush(self._arrivals, _Arrival(test_ms, next(self._serials), port, data))


def check(part: object) -> None:
    """Raises UserError unless the object is a usable part."""
    if not isinstance(part, I2cPart | SpiPart | UartPart):
        raise UserError(f"expected an instance of I2cPart, SpiPart or UartPart, not {part!r}")
    if not hasattr(part, "_place"):
        raise UserError(f"{type(part).__name__}.__init__ must call super().__init__")


def _on_i2c(part: I2cPart, written: bytes, count: int) -> _Answer:
    is_probe = not written and not count
    error, read = 0, b""
    try:
        if is_probe:
            part.probe()
        else:
            read = _checked(part, part.transfer(written, count), count)
    except Nack:
        error = _NODEV
    delay_ms = _take_delay(part)
    if delay_ms > (HARDWARE_LIMITS.i2c_probe_timeout_ms if is_probe else HARDWARE_LIMITS.i2c_timeout_ms):
        return _Answer(_TIMEOUT)
    return _Answer(error, delay_ms, read)


def _on_spi(part: SpiPart, written: bytes, *, is_newly_selected: bool) -> bytes:
    try:
        if is_newly_selected:
            part.select()
        reply = part.transfer(written)
    except Nack:
        reply = None
    return b"\xff" * len(written) if reply is None else _checked(part, reply, len(written))


def _take_delay(part: Part) -> int:
    delay_ms, part._delay_ms = part._delay_ms, 0
    return delay_ms


def _checked(part: Part, reply: object, count: int | None) -> bytes:
    """Returns the result of a part's `transfer` as bytes. `count` is the length that the bus requires, if any."""
    if reply is None and not count:
        return b""
    if not isinstance(reply, bytes | bytearray | memoryview):
        raise TypeError(f"{part._title}: transfer must return bytes, but returned {reply!r}")
    data = bytes(reply)
    if count is not None and len(data) != count:
        raise ValueError(f"{part._title}: the board reads {count} bytes, but transfer returned {len(data)}")
    return data
