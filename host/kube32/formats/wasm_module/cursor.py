"""A reader over one section's bytes. Each fault is a ModuleRefused that names the section and the byte."""

from collections.abc import Callable

from kube32.contract import text
from kube32.formats import leb128
from kube32.formats.wasm_module.records import VALUE_TYPES, ModuleRefused

_WHY = text.module_refusals
MEMORY64 = "64-bit memories"
THREADS = "shared memory (threads)"
PAGE_SIZES = "custom page sizes"
MULTI_MEMORY = "several memories"
EXTERNREF = "externref"
SIMD = "SIMD (v128)"
GC = "garbage-collected types"
FUNCTION_REFERENCES = "typed function references"
EXCEPTIONS = "exceptions"
EXTENDED_CONST = "extended constant expressions"

_REFUSED_TYPES = {
    0x7B: SIMD,
    0x6F: EXTERNREF,
    0x69: EXCEPTIONS,
    0x74: EXCEPTIONS,
    0x63: FUNCTION_REFERENCES,
    0x64: FUNCTION_REFERENCES,
    **dict.fromkeys((0x78, 0x77, 0x73, 0x72, 0x71, 0x6E, 0x6D, 0x6C, 0x6B, 0x6A), GC),
}
_VALUE_CODES = bytes(VALUE_TYPES)
_EXTENDED_OPS = (0x6A, 0x6B, 0x6C, 0x7C, 0x7D, 0x7E)


class Cursor:
    """Walks `data` from `position` to `end`. `section` goes into refusals, `name_limit` is in bytes."""

    __slots__ = ("data", "end", "name_limit", "position", "section")

    def __init__(self, data: bytes, position: int, end: int, section: str, name_limit: int) -> None:
        self.data = data
        self.position = position
        self.end = end
        self.section = section
        self.name_limit = name_limit

    def malformed(self, what: str) -> ModuleRefused:
        """The refusal for a fault at the current byte."""
        return ModuleRefused(_WHY.malformed(section=self.section, offset=self.position, what=what))

    def byte(self) -> int:
        """The next byte."""
        if self.position >= self.end:
            raise self.malformed("unexpected end of section")
        value = self.data[self.position]
        self.position += 1
        return value

    def u32(self) -> int:
        """An unsigned LEB128 of at most 5 bytes; padding with zero groups is valid."""
        if (value := self.byte()) < 0x80:
            return value
        self.position -= 1
        return self._number(leb128.read, 32, 0)

    def signed(self, bits: int) -> int:
        """A signed LEB128 of `bits` (32 or 64) bits."""
        return self._number(leb128.read_signed, bits, -(1 << (bits - 1)))

    def _number(self, read: Callable[[bytes, int], tuple[int, int]], bits: int, least: int) -> int:
        most_bytes = (bits + 6) // 7
        window = self.data[self.position : min(self.position + most_bytes, self.end)]
        try:
            value, size = read(window, 0)
        except IndexError:
            self.position += len(window)
            if len(window) < most_bytes:
                raise self.malformed("unexpected end of section") from None
        else:
            self.position += size
            if least <= value < least + (1 << bits):
                return value
        raise self.malformed(f"a number is larger than {bits} bits")

    def count(self, limit: int, what: str) -> int:
        """The length of a vector. An entry has a byte at least, so more entries than bytes left is a lie."""
        found = self.u32()
        left = self.end - self.position
        if found > left:
            raise self.malformed(f"declares {found} {what}, but only {left} bytes remain")
        if found > limit:
            raise self.malformed(f"has {found} {what}, but the limit is {limit}")
        return found

    def take(self, length: int) -> bytes:
        """The next `length` bytes."""
        if length > self.end - self.position:
            raise self.malformed(f"declares {length} bytes, but only {self.end - self.position} remain")
        start = self.position
        self.position += length
        return self.data[start : self.position]

    def skip(self, length: int) -> None:
        """Goes past `length` bytes without copying them."""
        if length > self.end - self.position:
            raise self.malformed(f"declares {length} bytes, but only {self.end - self.position} remain")
        self.position += length

    def name(self) -> str:
        """A length-prefixed UTF-8 name."""
        length = self.u32()
        if length > self.name_limit:
            raise self.malformed(f"a name has {length} bytes, but the limit is {self.name_limit}")
        raw = self.take(length)
        try:
            return raw.decode("utf-8")
        except UnicodeDecodeError:
            raise self.malformed("a name is not UTF-8") from None

    def value_type(self) -> str:
        """The name of a value type of the feature set."""
        return self.checked_type(self.byte())

    def checked_type(self, code: int) -> str:
        """The name of the type `code`; refuses those of other proposals by their names."""
        if code in VALUE_TYPES:
            return VALUE_TYPES[code]
        if code in _REFUSED_TYPES:
            raise ModuleRefused(_WHY.feature(feature=_REFUSED_TYPES[code]))
        raise self.malformed(f"0x{code:02x} is not a value type")

    def type_codes(self) -> bytes:
        """A vector of value types, as their codes."""
        codes = self.take(self.u32())
        unknown = codes.translate(None, _VALUE_CODES)
        if unknown:
            self.checked_type(unknown[0])
        return codes

    def reference_type(self) -> None:
        """A reference type, which must be funcref."""
        code = self.byte()
        if self.checked_type(code) != "funcref":
            raise self.malformed(f"0x{code:02x} is not a reference type")

    def limits(self, maximum: int, what: str) -> tuple[int, int | None]:
        """Limits of a table or a memory: minimum and maximum, both at most `maximum`."""
        flags = self.byte()
        for bit, feature in ((2, THREADS), (4, MEMORY64), (8, PAGE_SIZES)):
            if flags & bit:
                raise ModuleRefused(_WHY.feature(feature=feature))
        if flags > 1:
            raise self.malformed(f"invalid limits flags 0x{flags:02x}")
        least = self.u32()
        most = self.u32() if flags & 1 else None
        if least > maximum or (most is not None and most > maximum):
            raise self.malformed(f"the size of {what} exceeds the limit of {maximum} pages")
        if most is not None and most < least:
            raise self.malformed(f"{what}: the minimum {least} is above the maximum {most}")
        return least, most

    def constant(self, expected: str) -> int | None:
        """A constant expression of type `expected`: its integer or function index, else None."""
        start = self.position
        op = self.byte()
        value: int | None = None
        if op == 0x41:
            found, value = "i32", self.signed(32)
        elif op == 0x42:
            found, value = "i64", self.signed(64)
        elif op == 0x43:
            found = "f32"
            self.skip(4)
        elif op == 0x44:
            found = "f64"
            self.skip(8)
        elif op == 0xD0:
            found = "funcref"
            self.reference_type()
        elif op == 0xD2:
            found, value = "funcref", self.u32()
        else:
            raise self._no_constant(op)
        self._end_of_constant()
        if found != expected:
            self.position = start
            raise self.malformed(f"a constant has type {found}, expected {expected}")
        return value

    def _end_of_constant(self) -> None:
        op = self.byte()
        if op == 0x0B:
            return
        # A second operand can only feed an operator of extended-const, or is left over.
        if op in (0x41, 0x42, 0x23) or op in _EXTENDED_OPS:
            raise ModuleRefused(_WHY.feature(feature=EXTENDED_CONST))
        raise self.malformed("a constant expression has more than one value")

    def _no_constant(self, op: int) -> ModuleRefused:
        if op == 0x23:
            return self.malformed("a constant expression reads a global, but none can be imported")
        if op == 0xFD:
            return ModuleRefused(_WHY.feature(feature=SIMD))
        if op == 0xFB:
            return ModuleRefused(_WHY.feature(feature=GC))
        return self.malformed(f"0x{op:02x} is not a constant instruction")
