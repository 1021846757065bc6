"""DS18B20, DHT22 and DHT11 on a pin with a pull-up resistor. Only DS18B20s can share one."""

import math
from collections import deque

from kube32.hardware.sensors.sensor import Sensor, counts


def _with_crc(data: bytes) -> bytes:
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x8C if crc & 1 else 0)
    return data + bytes([crc])


def bits_of(data: bytes) -> list[bool]:
    """In the order of 1-Wire: the lowest bit of each byte first."""
    return [bool(byte >> bit & 1) for byte in data for bit in range(8)]


def bytes_of(bits: list[bool]) -> bytes:
    """The inverse of `bits_of`. Zeros fill the last byte."""
    return sum(bit << index for index, bit in enumerate(bits)).to_bytes((len(bits) + 7) // 8, "little")


class WireSensor(Sensor):
    """By itself, a part that leaves the line alone."""

    def respond(self, start_us: int) -> list[int]:
        """The durations after a low pulse, from the release of the line to its last rising edge."""
        return []

    def slot(self, bit: bool) -> bool:
        """The line's level in a 1-Wire time slot in which the node writes this bit."""
        return bit

    def clocked_level(self, pulses: int) -> bool | None:
        """The level that it drives after this many clock pulses of one k32_shift_in."""
        return None


class _SharedLine(WireSensor):
    """The parts on one pin. The line is low while any of them pulls it low."""

    def __init__(self, sensors: list[WireSensor]) -> None:
        self._sensors = sensors

    def respond(self, start_us: int) -> list[int]:
        return max((sensor.respond(start_us) for sensor in self._sensors), default=[])

    def slot(self, bit: bool) -> bool:
        return min((sensor.slot(bit) for sensor in self._sensors), default=bit)

    def clocked_level(self, pulses: int) -> bool | None:
        return self._sensors[0].clocked_level(pulses) if self._sensors else None


class Ds18b20(WireSensor):
    """It has its own supply. Its temperature register holds 85 degrees until the first conversion has ended."""

    _RESET_US = 480

    def _power_on(self, registers: bytes) -> None:
        serial = registers[0] if registers else 0
        self._rom = _with_crc(bytes([0x28, 0xFF - serial]) + bytes.fromhex("641e0f3a2b"))
        self._scratchpad = bytearray.fromhex("50054b467fff0c10")
        self._done_at: float | None = None
        self._phase = "ignore"
        self._received: list[bool] = []
        self._sending: deque[bool] = deque()

    def respond(self, start_us: int) -> list[int]:
        if start_us < self._RESET_US:
            return []
        self._enter("rom")
        return [30, 120]

    def slot(self, bit: bool) -> bool:
        self._begin_access()
        self._finish()
        if self._sending:
            return self._sending.popleft() and bit
        if self._phase in ("ignore", "convert"):
            return bit and (self._phase == "ignore" or self._done_at is None)
        self._received.append(bit)
        if self._phase == "search":
            return self._search(bit)
        if len(self._received) % 8 == 0:
            self._receive(bytes_of(self._received))
        return bit

    def _enter(self, phase: str, reply: bytes = b"") -> None:
        self._phase, self._received, self._sending = phase, [], deque(bits_of(reply))

    def _search(self, bit: bool) -> bool:
        """For each bit of its ROM, it sends the bit and its complement, and receives the node's choice."""
        index, step = divmod(len(self._received) - 1, 3)
        own = bits_of(self._rom)[index]
        if step < 2:
            return bit and own != bool(step)
        if bit != own or index == 63:
            self._enter("function" if bit == own else "ignore")
        return bit

    def _receive(self, data: bytes) -> None:
        match self._phase, data[0]:
            case "rom", 0x33:
                self._enter("function", self._as_received(self._rom))
            case "rom", code:
                self._enter({0xCC: "function", 0x55: "match", 0xF0: "search"}.get(code, "ignore"))
            case "match", _ if len(data) == len(self._rom):
                self._enter("function" if data == self._rom else "ignore")
            case "function", 0x44:
                self._done_at = self._now + 750 / self._step()
                self._enter("convert")
            case "function", 0xBE:
                self._enter("ignore", self._as_received(_with_crc(bytes(self._scratchpad))))
            case "function", code:
                self._enter("write" if code == 0x4E else "ignore")
            case "write", _ if len(data) == 3:
                self._scratchpad[2:5] = data[0], data[1], data[2] & 0x60 | 0x1F
                self._enter("ignore")

    def _step(self) -> int:
        """The resolution, in sixteenths of a degree."""
        return 8 >> (self._scratchpad[4] >> 5)

    def _finish(self) -> None:
        if self._done_at is not None and self._now >= self._done_at:
            self._done_at = None
            raw = math.floor(self._value("temperature_c") * 16 + 0.5) & -self._step() & 0xFFFF
            self._scratchpad[:2] = raw.to_bytes(2, "little")
            self._scratchpad[6] = 0x10 - raw % 16


class Dht22(WireSensor):
    """It sends the measurement of the previous request, at first zeros. It ignores requests that come early."""

    STARTUP_MS = 1000
    _SPACING_MS = 2000
    _START_US = (800, 20000)
    _data = bytes(4)

    def respond(self, start_us: int) -> list[int]:
        if not self._begin_access() or not self._START_US[0] <= start_us <= self._START_US[1]:
            return []
        self._deaf_until = self._now + self._SPACING_MS
        frame = self._as_received(self._data + bytes([sum(self._data) % 256]))
        self._data = self._encode(self._value("temperature_c"), self._value("humidity_pct"))
        highs = (70 if byte << bit & 0x80 else 26 for byte in frame for bit in range(8))
        return [30, 80, 80, *(duration for high in highs for duration in (50, high)), 50]

    def _encode(self, celsius: float, humidity: float) -> bytes:
        tenths = counts(10 * abs(celsius), 0x7FFF) | (0x8000 if celsius < 0 else 0)
        return (counts(10 * humidity, 0xFFFF) << 16 | tenths).to_bytes(4, "big")


class Dht11(Dht22):
    """It needs a longer start pulse. Each value has a whole byte and a decimal one, whose top bit is the sign."""

    _START_US = (18000, 30000)

    def _encode(self, celsius: float, humidity: float) -> bytes:
        degrees, tenths = divmod(counts(10 * abs(celsius), 2559), 10)
        return bytes([counts(humidity, 255), 0, degrees, tenths | (0x80 if celsius < 0 else 0)])
