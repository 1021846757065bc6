"""The host functions for SPI, LED strips and timed edges. firmware/src/hardware/signal_calls.cpp is the same."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from kube32.contract import ABI, text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware import forwarded_parts
from kube32.hardware.board import Board
from kube32.hardware.errors import BUSY, DENIED, FAULT, INVALID, IO
from kube32.hardware.signals import FALLING, RISING, EdgeQueue, SpiTraffic, Strip, pixel_bytes
from kube32.model.hardware.allocation import Allocation

if TYPE_CHECKING:
    from kube32.hardware.calls import Memory

_K32 = ABI.constants
_NO_PIN = (-1, 2**32 - 1)
_BAD_HANDLE = ABI.errors["K32_ERR_BADF"]
_SPI_MODES = _K32["K32_SPI_CPHA"] | _K32["K32_SPI_CPOL"] | _K32["K32_SPI_LSB_FIRST"]
_STRIP_FLAGS = _K32["K32_STRIP_SLOW"] | _K32["K32_STRIP_RGBW"] | _K32["K32_STRIP_RED_FIRST"]


class _Bus(NamedTuple):
    sck: int
    mosi: int
    miso: int
    hz: int
    mode: int


@dataclass(slots=True)
class SignalCalls:
    """One container's. `clock_offset_us` gives the pod's clock minus the board's."""

    board: Board
    held: Allocation
    memory: "Memory"
    sleep: Callable[[float], None]
    log: Callable[[str], None]
    outputs: set[int]
    edges: EdgeQueue
    clock_offset_us: Callable[[], int]
    buses: dict[int, _Bus] = field(default_factory=dict)
    has_logged_overflow: bool = False

    def _is_output(self, number: int) -> bool:
        pin = self.board.pins[number]
        return pin.mode == "output" or bool(pin.pwm)

    def _drive(self, number: int, level: bool) -> None:
        self.board.write(number, level)
        self.board.set_mode(number, "output")
        self.outputs.add(number)
        self.board.note_change()

    def _make_idle(self, bus: _Bus) -> None:
        self._drive(bus.sck, bool(bus.mode & _K32["K32_SPI_CPOL"]))
        if bus.mosi not in _NO_PIN:
            self._drive(bus.mosi, False)
        if bus.miso not in _NO_PIN and self._is_output(bus.miso):
            self.board.set_mode(bus.miso, "input")

    def k32_spi_open(self, sck: int, mosi: int, miso: int, hz: int, mode: int) -> int:
        """Each host function is described in contract/abi.yaml."""
        writable = (*self.held.outputs, *_NO_PIN)
        if sck not in self.held.outputs or mosi not in writable or miso not in (*writable, *self.held.inputs):
            return DENIED
        pins = [pin for pin in (sck, mosi, miso) if pin not in _NO_PIN]
        if len(set(pins)) < len(pins) or hz < HARDWARE_LIMITS.spi_min_hz or mode & ~_SPI_MODES:
            return INVALID
        self.buses[sck] = _Bus(sck, mosi, miso, min(hz, HARDWARE_LIMITS.spi_max_hz), mode)
        self._make_idle(self.buses[sck])
        return 0

    def k32_spi_transfer(self, sck: int, data: int, length: int, out: int, count: int, fill: int) -> int:
        """Every part of this pod whose chip select is low takes part."""
        if sck not in self.held.outputs:
            return DENIED
        if not self.memory.holds(data, length) or not self.memory.holds(out, count):
            return FAULT
        if (bus := self.buses.get(sck)) is None:
            return _BAD_HANDLE
        self._make_idle(bus)
        sent = self.memory.read(data, length).ljust(count, bytes([fill & 0xFF]))
        if not sent:
            return 0
        received = b"\xff" * len(sent)
        if bus.mosi in _NO_PIN:
            sent = received
        traffic = self.board.spi.setdefault(sck, SpiTraffic())
        traffic.hz, traffic.mode = bus.hz, bus.mode
        traffic.add(sent)
        for number in sorted(self.held.outputs):
            if reply := self._reply_behind(number, sent):
                wired_and = int.from_bytes(received) & int.from_bytes(reply)
                received = wired_and.to_bytes(len(sent))
        self.memory.write(out, b"\xff" * count if bus.miso in _NO_PIN else received[:count])
        if (seconds := 8 * len(sent) / bus.hz) > 0.001:
            self.sleep(seconds)
        return len(sent)

    def _reply_behind(self, chip_select: int, sent: bytes) -> bytes:
        """Returns the reply of the part with this chip select, or nothing if no part is selected there."""
        pin = self.board.pins[chip_select]
        if pin.mode != "output" or pin.latch:
            return b""
        if reply := forwarded_parts.on_spi(chip_select, sent, is_newly_selected=pin.is_newly_selected):
            pin.is_newly_selected = False
            return reply
        return pin.spi_peer.exchange(sent) if pin.spi_peer else b""

    def k32_strip_write(self, number: int, data: int, length: int, flags: int) -> int:
        """Takes as long as the frame does."""
        if number not in self.held.outputs:
            return DENIED
        if not self.memory.holds(data, length):
            return FAULT
        if (
            flags & ~_STRIP_FLAGS
            or not 0 < length <= _K32["K32_STRIP_MAX_BYTES"]
            or length % pixel_bytes(flags)
        ):
            return INVALID
        self._drive(number, False)
        pin = self.board.pins[number]
        pin.strip = pin.strip or Strip()
        pin.strip.show(self.memory.read(data, length), flags)
        bit_ns = HARDWARE_LIMITS.strip_bit_ns * (2 if flags & _K32["K32_STRIP_SLOW"] else 1)
        self.sleep(8 * length * bit_ns / 1e9)
        return length

    def k32_edges_watch(self, number: int, edges: int, capacity: int) -> int:
        """The first watch creates the queue."""
        if number not in self.held.outputs and number not in self.held.inputs:
            return DENIED
        if edges & ~(RISING | FALLING) or not 0 <= capacity <= _K32["K32_EDGES_MAX_CAPACITY"]:
            return INVALID
        queue = self.edges
        queue.advance(self.board.now_us)
        if not edges:
            queue.watches.pop(number, None)
            if not queue.watches:
                queue.stop()
            return 0
        if self._is_output(number):
            return INVALID
        if len(queue.watches.keys() | {number}) > HARDWARE_LIMITS.edge_pins:
            return BUSY
        queue.start(self.board, self.held.outputs | self.held.inputs, capacity or HARDWARE_LIMITS.edge_queue)
        self.board.end_interrupts(number)
        queue.watch(number, edges)
        return 0

    def k32_edges_read(self, out: int, size: int, timeout_ms: int) -> int:
        """Polls once a millisecond, as the firmware does."""
        if not self.memory.holds(out, size):
            return FAULT
        if size < _K32["K32_EDGE_BYTES"] or not 0 <= timeout_ms <= _K32["K32_PULSE_MAX_TIMEOUT_MS"]:
            return INVALID
        queue, end_us = self.edges, self.board.now_us + 1000 * timeout_ms
        while True:
            now_us = self.board.now_us
            queue.advance(now_us)
            if records := queue.take(size // _K32["K32_EDGE_BYTES"], self.clock_offset_us()):
                self.memory.write(out, records)
                return len(records) // _K32["K32_EDGE_BYTES"]
            if queue.has_overflowed:
                queue.has_overflowed = False
                if not self.has_logged_overflow:
                    self.log(text.hardware.edge_overflow(edges=queue.capacity))
                self.has_logged_overflow = True
                return IO
            if now_us >= end_us:
                return 0
            self.sleep(0.001)
