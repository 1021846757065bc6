"""SSD1306 and SH1106, each on a module with a panel of 128 columns that needs the chip's own converter."""

from typing import ClassVar

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware.errors import IO
from kube32.hardware.sensors.sensor import I2cSensor
from kube32.model.objects import Obj

_PAGES, _ROWS = 8, 64
_IS_SINGLE, _IS_DATA = 0x80, 0x40  # the bits of a control byte
_HORIZONTAL, _VERTICAL, _BY_PAGE = 0, 1, 2
_MODE, _COLUMNS, _PAGE_RANGE, _PUMP, _MULTIPLEX, _CONVERTER = 0x20, 0x21, 0x22, 0x8D, 0xA8, 0xAD
_OFFSET, _COM_PINS = 0xD3, 0xDA
# Commands whose low bits are their argument.
_START_LINE, _REMAP, _ALL_ON, _INVERSE, _ON, _PAGE, _REVERSE = 0x40, 0xA0, 0xA4, 0xA6, 0xAE, 0xB0, 0xC0
_NOP = 0xE3
_LOW_BITS = {_START_LINE: 0x3F, _REMAP: 1, _ALL_ON: 1, _INVERSE: 1, _ON: 1, _PAGE: 7, _REVERSE: 8, _NOP: 0}
# The number of arguments of the other commands. Contrast and timing are accepted, but do not change the picture.
# Nor does _CONVERTER on an SSD1306, where it selects the reference current.
_ARGUMENTS = dict.fromkeys((0x81, _CONVERTER, _MULTIPLEX, _OFFSET, 0xD5, 0xD9, _COM_PINS, 0xDB), 1)


class Ssd1306(I2cSensor):
    """Its RAM holds noise after power-on. The picture is upright with the commands A1 and C8."""

    _SEGMENTS: ClassVar[int] = 128
    _OWN_COMMANDS: ClassVar[dict[int, int]] = {_MODE: 1, _COLUMNS: 2, _PAGE_RANGE: 2, 0x2E: 0, _PUMP: 1}

    def _power_on(self, registers: bytes) -> None:
        self._ram = bytearray((167 * i + i // 7) % 256 for i in range(_PAGES * self._SEGMENTS))
        self._settings = dict.fromkeys((*_LOW_BITS, _OFFSET), 0)
        self._settings |= {_MODE: _BY_PAGE, _PUMP: 0x10, _CONVERTER: 0x8B, _MULTIPLEX: 63, _COM_PINS: 0x12}
        self._column, self._columns, self._pages = 0, (0, self._SEGMENTS - 1), (0, _PAGES - 1)
        self._pending: list[int] = []  # a command's arguments may come in later transfers

    def _write(self, data: bytes) -> int:
        control = None
        for byte in data:
            if control is None:
                if byte & ~(_IS_SINGLE | _IS_DATA):
                    return IO
                control = byte
                continue
            if control & _IS_DATA:
                self._store(byte)
            elif not self._command(byte):
                return IO
            control = None if control & _IS_SINGLE else control
        return 0

    def _read(self, count: int) -> bytes | int:
        return IO

    def _command(self, byte: int) -> bool:
        """Whether the chip has this command."""
        code, *arguments = self._pending = [*self._pending, byte]
        wanted = (_ARGUMENTS | self._OWN_COMMANDS).get(code)
        if wanted is not None and len(arguments) < wanted:
            return True
        self._pending = []
        if code < 0x10:
            self._column = self._column & 0xF0 | code
        elif code < 0x20:
            self._column = self._column & 0x0F | (code & 0x0F) << 4
        elif wanted is None:
            base = next((base for base, bits in _LOW_BITS.items() if code & ~bits == base), None)
            if base is None:
                return False
            self._settings[base] = code - base
        elif code == _COLUMNS:
            self._columns = arguments[0] & 0x7F, arguments[1] & 0x7F
            self._column = self._columns[0]
        elif code == _PAGE_RANGE:
            self._pages = arguments[0] & 7, arguments[1] & 7
            self._settings[_PAGE] = self._pages[0]
        elif arguments:
            self._settings[code] = arguments[0]
        return True

    def _store(self, byte: int) -> None:
        """The segment remap applies to what is written after it."""
        page, column, mode = self._settings[_PAGE], self._column, self._settings[_MODE] & 3
        if column < self._SEGMENTS:
            segment = self._SEGMENTS - 1 - column if self._settings[_REMAP] else column
            self._ram[page * self._SEGMENTS + segment] = byte
        ends_row, ends_column = column >= self._columns[1], page >= self._pages[1]
        if mode != _VERTICAL or ends_column:
            self._column = self._columns[0] if ends_row else column + 1
        if mode == _VERTICAL or (mode == _HORIZONTAL and ends_row):
            self._settings[_PAGE] = self._pages[0] if ends_column else page + 1

    def _has_voltage(self) -> bool:
        return bool(self._settings[_PUMP] & 4)

    def _ram_row(self, y: int, height: int) -> int | None:
        """None if the row is not driven. A panel of 64 rows is wired to alternate sides of the chip."""
        settings, row = self._settings, height - 1 - y
        pad = (row // 2 + row % 2 * 32 if height == _ROWS else row) ^ (settings[_COM_PINS] & 0x20)
        common = pad % 32 * 2 + pad // 32 if settings[_COM_PINS] & 0x10 else pad
        last = settings[_MULTIPLEX] % _ROWS
        if common > last or not settings[_ON] or not self._has_voltage():
            return None
        line = last - common if settings[_REVERSE] else common
        return (line + settings[_START_LINE] + settings[_OFFSET]) % _ROWS

    def screen(self, *, is_powered: bool) -> Obj:
        """What the panel shows: rows from the top in hex, with the left pixel in the highest bit."""
        width, height = HARDWARE_LIMITS.oled_width, 32 if self._value("height") <= 32 else _ROWS
        rows = [0] * height
        for y in range(height):
            if is_powered and (row := self._ram_row(y, height)) is not None:
                first = row // 8 * self._SEGMENTS + (self._SEGMENTS - width) // 2
                for bit, byte in enumerate(self._ram[first : first + width]):
                    is_set = byte >> row % 8 & 1 ^ self._settings[_INVERSE]
                    rows[y] |= (is_set | self._settings[_ALL_ON]) << bit
        return {"width": width, "height": height, "pixels": "".join(f"{row:0{width // 4}x}" for row in rows)}


class Sh1106(Ssd1306):
    """The panel shows the columns 2 to 129 of its RAM. It has only page addressing, and its converter starts on."""

    _SEGMENTS = 132
    _OWN_COMMANDS: ClassVar[dict[int, int]] = dict.fromkeys(range(0x30, 0x34), 0)

    def _has_voltage(self) -> bool:
        return bool(self._settings[_CONVERTER] & 1)
