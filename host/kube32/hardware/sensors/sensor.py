"""What the models of sensors share. An instance lives from power-on until the part is unplugged."""

import math
from abc import ABC, abstractmethod
from collections.abc import Callable
from functools import cache
from typing import ClassVar

from kube32.hardware.errors import NODEV
from kube32.model.objects import Obj


def counts(value: float, most: int) -> int:
    """The nearest reading of a converter that saturates."""
    return max(0, min(most, math.floor(value + 0.5)))


@cache
def _crc8_step(crc: int) -> int:
    for _ in range(8):
        crc = (crc << 1 ^ (0x31 if crc & 0x80 else 0)) & 0xFF
    return crc


def crc8(data: bytes) -> int:
    """The CRC of Sensirion and Aosong."""
    crc = 0xFF
    for byte in data:
        crc = _crc8_step(crc ^ byte)
    return crc


class Sensor:
    """`values` are the part's own, which the user changes. `clock` gives seconds."""

    STARTUP_MS: ClassVar[float] = 0

    def __init__(self, values: dict[str, Obj], registers: bytes, clock: Callable[[], float]) -> None:
        self._values = values
        self._clock = clock
        self._now = 1000 * clock()  # in milliseconds, at the start of the current access
        self._deaf_until = self._now + self.STARTUP_MS
        self._power_on(registers)

    def _power_on(self, registers: bytes) -> None:
        pass

    def _begin_access(self) -> bool:
        """Whether the part responds."""
        self._now = 1000 * self._clock()
        return self._now >= self._deaf_until

    def _value(self, name: str) -> float:
        return float(self._values[name]["value"]) if name in self._values else 0

    def _as_received(self, reply: bytes) -> bytes:
        """With the value `corrupt`, one bit of the second byte is wrong."""
        if self._value("corrupt") and len(reply) > 1:
            return bytes([reply[0], reply[1] ^ 1]) + reply[2:]
        return reply


class I2cSensor(Sensor, ABC):
    """It does not acknowledge its address while it starts or is busy."""

    def transfer(self, data: bytes, count: int) -> bytes | int:
        """The bytes read, or an error of the pod ABI."""
        if not self._begin_access():
            return NODEV
        if data and (error := self._write(data)):
            return error
        if not count:
            return b""
        if self._now < self._deaf_until:
            return NODEV
        reply = self._read(count)
        return reply if isinstance(reply, int) else reply.ljust(count, b"\xff")[:count]

    @abstractmethod
    def _write(self, data: bytes) -> int:
        """Takes the bytes of a write. Returns 0, or an error of the pod ABI."""

    @abstractmethod
    def _read(self, count: int) -> bytes | int:
        """Returns the reply to a read, or an error of the pod ABI."""
