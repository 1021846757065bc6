"""The base classes of a test's parts. Their methods run while the virtual clock stands."""

import math
from abc import ABC, abstractmethod
from collections.abc import Callable
from datetime import timedelta

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.duration import duration_ms
from kube32.system.virtual_time.protocol import Bus
from kube32.testing.parts.writes import Writes

type Duration = str | float | timedelta
"""A text such as "30ms", or a number of seconds."""


class Nack(Exception):
    """A part's method raises it to refuse the transfer."""


class Part:
    """The common base of I2cPart, SpiPart and UartPart. Derive from one of those."""

    writes: Writes
    """Everything that the board has written to the part, including what the part refused."""

    def __init__(self, bus: Bus, number: int, place: str) -> None:
        self.writes = Writes()
        self._place = bus, number
        self._title = f"{type(self).__name__} {place}"
        self._delay_ms = 0
        self._send: Callable[[bytes, int], None] | None = None
        """Set while the part is attached. It gets the bytes for a UART and their delay in milliseconds."""


class I2cPart(Part, ABC):
    """A part that responds to a 7-bit address on the board's I2C buses."""

    def __init__(self, address: int) -> None:
        if type(address) is int and 0x77 < address <= 0xEF:
            raise ValueError(f"address {address:#04x} has 8 bits; give the 7-bit address {address >> 1:#04x}")
        _check_range("address", address, 0x08, 0x77, "0x08 to 0x77")
        super().__init__(Bus.I2C, address, f"at I2C address {address:#04x}")
        self.address = address

    @abstractmethod
    def transfer(self, written: bytes, count: int) -> bytes | None:
        """Takes the written bytes, and returns the `count` bytes that the board then reads.

        A plain read has no written bytes. A plain write has the count 0, and may return None.
        """

    def probe(self) -> None:
        """Is called for a transfer without any bytes, as in a bus scan. Raise Nack to appear absent."""

    def delay(self, duration: Duration) -> None:
        """Stretches the clock in the present transfer, or else in the next one. The bus may time out."""
        self._delay_ms += _milliseconds(duration)


class SpiPart(Part, ABC):
    """A part that is selected while the GPIO `cs` is a low output."""

    def __init__(self, cs: int) -> None:
        _check_range("cs", cs, 0, HARDWARE_LIMITS.pin_count - 1)
        super().__init__(Bus.SPI, cs, f"with chip select {cs}")
        self.cs = cs

    @abstractmethod
    def transfer(self, written: bytes) -> bytes | None:
        """Takes up to 64 bytes, and returns as many, which the board reads meanwhile. None reads as 0xff."""

    def select(self) -> None:
        """Is called before the first transfer after each fall of the chip select."""


class UartPart(Part):
    """A part at the other end of one of the board's serial ports."""

    def __init__(self, port: int = 1) -> None:
        _check_range("port", port, 1, HARDWARE_LIMITS.uart_ports - 1)
        super().__init__(Bus.UART, port, f"on UART {port}")
        self.port = port

    def transfer(self, written: bytes) -> bytes | None:
        """Takes the bytes of one write, and returns the reply or None."""
        return None

    def delay(self, duration: Duration) -> None:
        """Holds back the reply to the present write, or else to the next one, for so long after that write ends."""
        self._delay_ms += _milliseconds(duration)

    def send(self, data: bytes, *, after: Duration = 0) -> None:
        """Sends bytes without a request. They are lost if no pod has the port open when they arrive."""
        if not isinstance(data, bytes | bytearray | memoryview):
            raise TypeError(f"{self._title} can send only bytes, not {type(data).__name__}")
        if self._send is None:
            raise RuntimeError(
                f"{self._title} cannot send: it is not attached, or the project is not deployed yet"
            )
        self._send(bytes(data), _milliseconds(after))


def _check_range(name: str, value: object, least: int, most: int, rule: str = "") -> None:
    if type(value) is bool or not isinstance(value, int) or not least <= value <= most:
        raise ValueError(f"{name} must be an integer from {rule or f'{least} to {most}'}, not {value!r}")


def _milliseconds(duration: Duration) -> int:
    if isinstance(duration, timedelta):
        duration = duration.total_seconds()
    if isinstance(duration, str) and (ms := duration_ms(duration)) is not None:
        return ms
    if isinstance(duration, int | float) and 0 <= duration < math.inf:
        return round(1000 * duration)
    raise ValueError(f'expected a duration such as "30ms", or a number of seconds, not {duration!r}')
