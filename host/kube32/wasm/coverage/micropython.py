"""Reads MicroPython's line tables, and finds the file and the line of a running frame in the runtime's memory.

The layouts are those of py/bc.h, py/objfun.h and py/qstr.h in MicroPython 1.25, for 32 bits.
"""

import struct
from collections.abc import Iterator
from dataclasses import dataclass

FRAME_FUNCTION, FRAME_IP = 0, 4  # offsets in mp_code_state_t
FUNCTION_CONTEXT, FUNCTION_CODE = 4, 12  # offsets in mp_obj_fun_bc_t
TOP_LEVEL = "<module>"
"""The name of the function that is a module's top level."""

_CONTEXT_NAMES = 8  # the offset of the table of names in mp_module_context_t
_POOL = struct.Struct("<6I")  # qstr_pool_t: prev, total_prev_len, alloc, len, hashes, lengths
_SORTED = 1 << 31  # a flag in total_prev_len
_MORE = 0x80


@dataclass(frozen=True, slots=True)
class Prelude:
    """The header of a function's bytecode."""

    name_index: int
    """The position of the function's name in its module's table of names."""
    line_starts: dict[int, int]
    """The line that starts at each offset from the header's start.

    A line starts only once, because the numbers never decrease. Line 1 is implicit, and starts at `code_offset`.
    """
    code_offset: int

    def lines(self, *, is_top_level: bool) -> dict[int, int]:
        """Returns `line_starts` with line 1 for a top level. A class starts with code that has no line."""
        return {self.code_offset: 1} | self.line_starts if is_top_level else self.line_starts


def prelude_of(code: bytes | memoryview) -> Prelude:
    """Decodes the header at the start of `code`."""
    parameters, position = _parameter_count(code)
    info_bytes, cells, position = _sizes(code, position)
    end = position + info_bytes
    name_index, position = _number(code, position)
    for _ in range(parameters):
        _, position = _number(code, position)
    starts, offset, line = {}, end + cells, 1
    for skipped_bytes, skipped_lines in _line_steps(code, position, end):
        offset += skipped_bytes
        line += skipped_lines
        if skipped_lines:
            starts[offset] = line
    return Prelude(name_index, starts, end + cells)


def _parameter_count(code: bytes | memoryview) -> tuple[int, int]:
    """The signature's first byte has the bits xSSSSEAA, and the others xFSSKAED. A and K count parameters."""
    positional, by_keyword, position = code[0] & 3, 0, 1
    while code[position - 1] & _MORE:
        positional |= (code[position] & 4) << position - 1
        by_keyword |= (code[position] >> 3 & 1) << position - 1
        position += 1
    return positional + by_keyword, position


def _sizes(code: bytes | memoryview, position: int) -> tuple[int, int, int]:
    """Each byte has the bits xIIIIIIC, for the size of the source information and the number of cells."""
    info_bytes = cells = count = 0
    while True:
        byte = code[position + count]
        info_bytes |= (byte >> 1 & 0x3F) << 6 * count
        cells |= (byte & 1) << count
        count += 1
        if not byte & _MORE:
            return info_bytes, cells, position + count


def _number(code: bytes | memoryview, position: int) -> tuple[int, int]:
    value = 0
    while code[position] & _MORE:
        value = value << 7 | code[position] & 0x7F
        position += 1
    return value << 7 | code[position], position + 1


def _line_steps(code: bytes | memoryview, position: int, end: int) -> Iterator[tuple[int, int]]:
    """An entry has the bits 0LLBBBBB or 1LLLBBBB LLLLLLLL. It skips B bytes and then L lines."""
    while position < end:
        byte = code[position]
        if byte & _MORE:
            yield byte & 0xF, byte << 4 & 0x700 | code[position + 1]
            position += 2
        else:
            yield byte & 0x1F, byte >> 5
            position += 1


class Frames:
    """Reads the frames of one instance. `constants` is the runtime's constant segment, at `constants_address`."""

    def __init__(self, constants_address: int, constants: bytes) -> None:
        self._constants_address = constants_address
        self._constants = memoryview(constants)
        self._memory = memoryview(b"")
        self._last_pool_at = 0

    def line_start(self, memory: memoryview, frame: int) -> tuple[str, int] | None:
        """Returns the file and the line, if the frame's next instruction is the first of a line.

        A lambda or a comprehension starts no line, because it is part of a statement.
        """
        self._memory = memory
        function = self._word(frame + FRAME_FUNCTION)
        code = self._word(function + FUNCTION_CODE)
        prelude = prelude_of(memory[code:])
        offset = self._word(frame + FRAME_IP) - code
        if offset != prelude.code_offset and offset not in prelude.line_starts:
            return None
        names = self._word(self._word(function + FUNCTION_CONTEXT) + _CONTEXT_NAMES)
        name = self._name(names, prelude.name_index)
        line = prelude.lines(is_top_level=name == TOP_LEVEL).get(offset)
        if line is None or (name.startswith("<") and name != TOP_LEVEL):
            return None
        return self._name(names, 0), line

    def _name(self, names: int, index: int) -> str:
        """Returns an entry of a module's table of interned strings. Entry 0 is the name of its file."""
        (number,) = struct.unpack_from("<H", self._memory, names + 2 * index)
        pool = self._last_pool(number)
        while True:
            previous, first, _, _, _, lengths = _POOL.unpack_from(self._at(pool))
            position = number - (first & ~_SORTED)
            if position >= 0:
                text = self._at(self._word(pool + _POOL.size + 4 * position))
                return str(text[: self._at(lengths)[position]], "utf-8", "replace")
            pool = previous

    def _last_pool(self, number: int) -> int:
        """Returns a pool whose chain has the string. The runtime has no symbols, so this searches its memory."""
        if not self._reaches(self._word(self._last_pool_at), number):
            pointers = range(0, len(self._memory) - 3, 4)
            self._last_pool_at = next(at for at in pointers if self._reaches(self._word(at), number))
        return self._word(self._last_pool_at)

    def _reaches(self, pool: int, number: int) -> bool:
        """Returns whether this is a pool in the heap, which points to arrays at its own end, and has the string."""
        if pool + _POOL.size > len(self._memory):
            return False
        _, first, capacity, length, hashes, lengths = _POOL.unpack_from(self._memory, pool)
        is_pool = hashes == pool + _POOL.size + 4 * capacity and lengths == hashes + 2 * capacity
        return bool(is_pool and capacity and number < first + length)

    def _word(self, address: int) -> int:
        return int.from_bytes(self._at(address)[:4], "little")

    def _at(self, address: int) -> memoryview:
        if address >= self._constants_address:
            return self._constants[address - self._constants_address :]
        return self._memory[address:]
