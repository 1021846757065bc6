"""Reads a module in MicroPython's .mpy format, version 6, and edits its table of interned strings."""

from collections.abc import Iterator, Mapping
from io import BytesIO

_HEADER_BYTES = 4
_STR, _BYTES, _TUPLE = 5, 6, 10  # the types of constants; lower ones have no data
_LONGEST_INTERNED = 255
_HAS_CHILDREN = 4


def _read_number(file: BytesIO) -> int:
    number = 0
    while (byte := file.read(1)[0]) & 0x80:
        number = number << 7 | byte & 0x7F
    return number << 7 | byte


def _number(value: int) -> bytes:
    digits = [value & 0x7F]
    while value := value >> 7:
        digits.append(value & 0x7F | 0x80)
    return bytes(reversed(digits))


def _strings(file: BytesIO, count: int) -> Iterator[bytes]:
    for _ in range(count):
        kind = file.read(1)[0]
        if kind == _TUPLE:
            yield from _strings(file, _read_number(file))
        elif kind >= _STR:
            data = file.read(_read_number(file) + (kind in (_STR, _BYTES)))
            if kind == _STR:
                yield data[:-1]


class Module:
    """`names` is the table, in which a number stands for a built-in name. `strings` has the other string constants."""

    def __init__(self, code: bytes) -> None:
        file = BytesIO(code)
        self._header = file.read(_HEADER_BYTES)
        name_count = _read_number(file)
        self._constant_count = _read_number(file)
        self.names: list[bytes | int] = []
        for _ in range(name_count):
            tag = _read_number(file)
            self.names.append(tag if tag & 1 else file.read(tag // 2 + 1)[:-1])
        self._rest = code[file.tell() :]
        self.strings = set(_strings(file, self._constant_count))
        self._functions = code[file.tell() :]

    @property
    def file_name(self) -> str:
        """The name of its source in tracebacks."""
        name = self.names[0]
        return name.decode() if isinstance(name, bytes) else ""

    def functions(self) -> Iterator[bytes]:
        """Yields the bytecode of each function, starting with the module's top level."""
        file = BytesIO(self._functions)
        while file.tell() < len(self._functions):
            tag = _read_number(file)
            yield file.read(tag >> 3)
            if tag & _HAS_CHILDREN:
                _read_number(file)  # their number; they follow

    def renamed(self, new_names: Mapping[bytes, bytes]) -> bytes:
        """The module with some names replaced, in every role."""
        return self._with(
            [name if isinstance(name, int) else new_names.get(name, name) for name in self.names]
        )

    def interned(self) -> bytes:
        """The module with its strings added to the table. The loader then allocates no objects for them."""
        added = [text for text in self.strings.difference(self.names) if 0 < len(text) <= _LONGEST_INTERNED]
        return self._with([*self.names, *sorted(added)])

    def _with(self, names: list[bytes | int]) -> bytes:
        table = (
            _number(name) if isinstance(name, int) else _number(2 * len(name)) + name + b"\0"
            for name in names
        )
        return b"".join(
            [self._header, _number(len(names)), _number(self._constant_count), *table, self._rest]
        )
