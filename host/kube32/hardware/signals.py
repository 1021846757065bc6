"""What a simulated board keeps for SPI, LED strips and timed edges. As in models/signals.cpp."""

import struct
import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.objects import Obj

if TYPE_CHECKING:
    from kube32.hardware.board import Board, Pin

RISING, FALLING = ABI.constants["K32_EDGE_RISING"], ABI.constants["K32_EDGE_FALLING"]
_EDGE = struct.Struct("<IQ")


class SpiPeer:
    """The scripted part behind a chip select. `heard` has the bytes since that last fell."""

    def __init__(self, replies: Sequence[tuple[bytes, bytes]]) -> None:
        self._replies = sorted(replies, key=lambda pair: -len(pair[0]))
        self._longest = max(len(request) + len(reply) for request, reply in replies)
        self.heard = b""

    def exchange(self, data: bytes) -> bytes:
        """The reply to the longest request so far follows that request. Other bytes read as 0xff."""
        found = b""
        for byte in data[: self._longest - len(self.heard)]:
            found += self._next_byte() or b"\xff"
            self.heard += bytes([byte])
        return found.ljust(len(data), b"\xff")

    def _next_byte(self) -> bytes:
        for request, reply in self._replies:
            if self.heard.startswith(request):
                return reply[len(self.heard) - len(request) :][:1]
        return b""


@dataclass(slots=True)
class SpiTraffic:
    """What a logic analyzer has seen on one clock pin."""

    hz: int = 0
    mode: int = 0
    count: int = 0
    crc32: int = 0
    sent: bytes = b""

    def add(self, data: bytes) -> None:
        """Keeps only the last bytes."""
        self.count += len(data)
        self.crc32 = zlib.crc32(data, self.crc32)
        self.sent = (self.sent + data)[-HARDWARE_LIMITS.uart_buffer_bytes :]

    def describe(self) -> Obj:
        """For the board's state."""
        return {
            "hz": self.hz,
            "mode": self.mode,
            "bytes": self.count,
            "crc32": self.crc32,
            "sent": self.sent.hex(),
        }


@dataclass(slots=True)
class Strip:
    """As many pixels as the longest frame had. `data` is in the order of the wire."""

    data: bytes = b""
    flags: int = 0
    is_stale: bool = False
    """It has the length that an earlier pod gave it."""

    def show(self, frame: bytes, flags: int) -> None:
        """Pixels beyond the frame keep their colors, unless it is for another kind of strip."""
        self.data = frame + (self.data[len(frame) :] if flags == self.flags and not self.is_stale else b"")
        self.flags, self.is_stale = flags, False

    def turn_off(self) -> None:
        """Makes every pixel black."""
        self.data = bytes(len(self.data))

    def describe(self) -> Obj:
        """For the board's state, with red first."""
        size, colors = pixel_bytes(self.flags), bytearray(self.data)
        if not self.flags & ABI.constants["K32_STRIP_RED_FIRST"]:
            colors[0::size], colors[1::size] = colors[1::size], colors[0::size]
        return {"pixelBytes": size, "colors": colors.hex()}


def pixel_bytes(flags: int) -> int:
    """The size of a pixel for the flags of k32_strip_write."""
    return 4 if flags & ABI.constants["K32_STRIP_RGBW"] else 3


class EdgeQueue:
    """One container's edges. Hold the board's lock, except for `take_news` and `close`."""

    def __init__(self) -> None:
        self.watches: dict[int, int] = {}
        self.has_overflowed = False
        self.capacity = 0
        self._board: Board | None = None
        self._pins: dict[int, Pin] = {}
        self._levels = 0
        self._edges: list[tuple[int, int]] = []
        self._has_news = False

    def start(self, board: "Board", pins: set[int], capacity: int) -> None:
        """Follows the levels of these pins. It does nothing if the queue exists."""
        if self._board is not None:
            return
        self._board, self.capacity = board, capacity
        self._pins = {number: board.pins[number] for number in sorted(pins)}
        self.advance(board.now_us)
        for pin in self._pins.values():
            pin.queues.append(self)

    def watch(self, number: int, edges: int) -> None:
        """Records these edges of a pin from its present level on."""
        self.watches[number] = edges
        self._levels = self._read_levels()

    def stop(self) -> None:
        """Discards the queue."""
        for pin in self._pins.values():
            pin.queues.remove(self)
        self._board, self._pins, self._edges, self.watches = None, {}, [], {}
        self.has_overflowed = self._has_news = False
        self.capacity = 0

    def close(self) -> None:
        """The same, when the container has exited."""
        if self._board is not None:
            with self._board.lock:
                self.stop()

    def advance(self, now_us: int) -> None:
        """Applies the pulse trains of all its pins in the order of their edges."""
        moving = [pin for pin in self._pins.values() if pin.train.next_us <= now_us]
        while moving and min(moving, key=lambda pin: pin.train.next_us).step(now_us):
            pass

    def _read_levels(self) -> int:
        return sum(bool(pin.level) << number for number, pin in self._pins.items())

    def note(self, at_us: int) -> None:
        """A level may have changed."""
        before, self._levels = self._levels, self._read_levels()
        for number, wanted in self.watches.items():
            edge = RISING if self._levels >> number & 1 else FALLING
            if (before ^ self._levels) >> number & 1 and wanted & edge and not self.has_overflowed:
                self._has_news = True
                self.has_overflowed = len(self._edges) == self.capacity
                if not self.has_overflowed:
                    self._edges.append((at_us, number | self._levels << 8))

    def take(self, most: int, offset_us: int) -> bytes:
        """The oldest edges as records of k32_edges_read."""
        taken, self._edges = self._edges[:most], self._edges[most:]
        self._has_news = bool(self._edges or (taken and self.has_overflowed))
        return b"".join(_EDGE.pack((at_us + offset_us) % 2**32, levels) for at_us, levels in taken)

    def take_news(self) -> bool:
        """Whether a tick is due: once for new edges, and once after each read that left something."""
        if self._board is None:
            return False
        with self._board.lock:
            self.advance(self._board.now_us)
            has_news, self._has_news = self._has_news, False
        return has_news
