"""An SPI controller. Chip selects are ordinary pins."""

import _k32
from micropython import const

_USES_DEFAULT_PINS = const(0)
_by_id = {}
_opened = {}  # the arguments of the last spi_open, by clock pin


class SoftSPI:
    """A bus on any pins. `mosi` or `miso` may be left out."""

    MSB, LSB = 0, 1

    def __init__(self, baudrate: int = -1, **keywords: object) -> None:
        self._settings = [-1, -1, -1, 500000, 0]
        self.init(baudrate, **keywords)

    def init(
        self,
        baudrate: int = -1,
        *,
        polarity: int = -1,
        phase: int = -1,
        bits: int = 8,
        firstbit: int = -1,
        sck: object = -1,
        mosi: object = -1,
        miso: object = -1,
    ) -> None:
        """Changes the settings that are given."""
        if bits != 8:
            raise ValueError("bits must be 8")
        settings = self._settings[:]
        for index, value in enumerate((sck, mosi, miso, baudrate)):
            if value != -1:
                settings[index] = -1 if value is None else getattr(value, "_number", value)
        for bit, value in enumerate((phase, polarity, firstbit)):
            if value != -1:
                settings[4] = settings[4] & ~(1 << bit) | bool(value) << bit
        if settings[0] >= 0:
            _k32.spi_open(*settings)
            _opened[settings[0]] = settings
        self._settings[:] = settings

    def deinit(self) -> None:
        """Does nothing, because a bus takes the hardware only during a transfer."""

    def _transfer(self, data: bytes, into: bytearray, fill: int) -> None:
        sck = self._settings[0]
        if sck < 0:
            raise ValueError("SPI has no default pins: pass sck, and mosi or miso")
        if _opened.get(sck) != self._settings:
            self.init()
        _k32.spi_transfer(sck, data, into, fill & 0xFF)

    def write(self, buf: bytes) -> None:
        """Sends the bytes."""
        self._transfer(buf, bytearray(), 0)

    def readinto(self, buf: bytearray, write: int = 0) -> None:
        """Fills the buffer while it sends the byte `write`."""
        self._transfer(b"", buf, write)

    def read(self, nbytes: int, write: int = 0) -> bytes:
        """Reads this many bytes."""
        self.readinto(buf := bytearray(int(nbytes)), write)
        return bytes(buf)

    def write_readinto(self, write_buf: bytes, read_buf: bytearray) -> None:
        """Sends and receives at once. The buffers may be the same."""
        if len(write_buf) != len(read_buf):
            raise ValueError("buffers must be the same length")
        self._transfer(write_buf, read_buf, 0)


class SPI(SoftSPI):
    """The same. Objects with one `id` share their settings."""

    def __init__(self, id: int = -1, baudrate: int = -1, **keywords: object) -> None:
        super().__init__()
        if id != -1:
            self._settings = _by_id.setdefault(id, self._settings)
        if _USES_DEFAULT_PINS and self._settings[0] < 0 and id in (1, 2):
            self._settings[:3] = [12, 11, 13] if id == 1 else [36, 35, 37]
        self.init(baudrate, **keywords)
