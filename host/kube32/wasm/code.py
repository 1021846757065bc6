"""A walk over function bodies of our feature set: where each instruction stands. wasmtime has validated them."""

from collections.abc import Iterable, Iterator

from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo

Edit = tuple[int, int, bytes]
"""The start and end of a part of a function body, and what replaces it."""

_NONE, _LEB, _LEB2, _BLOCK, _BR_TABLE, _SELECT, _BYTE, _F32, _F64, _PREFIX = range(10)

CODE_SECTION = 10
SELECT_TYPED = 0x1C
MEMORY_SIZE = 0x3F
MEMORY_GROW = 0x40
_BLOCKS = (0x02, 0x03, 0x04)
_PREFIXED = 0xFC


def _kinds() -> bytes:
    """The kind of immediates by opcode."""
    kinds = bytearray(256)
    for op in (0x0C, 0x0D, 0x10, *range(0x20, 0x27), 0x41, 0x42, 0xD2):
        kinds[op] = _LEB
    for op in (0x11, *range(0x28, 0x3F)):
        kinds[op] = _LEB2
    for op in (MEMORY_SIZE, MEMORY_GROW, 0xD0):
        kinds[op] = _BYTE
    for op in _BLOCKS:
        kinds[op] = _BLOCK
    kinds[0x0E], kinds[SELECT_TYPED] = _BR_TABLE, _SELECT
    kinds[0x43], kinds[0x44], kinds[_PREFIXED] = _F32, _F64, _PREFIX
    return bytes(kinds)


_KINDS = _kinds()
# memory.init, memory.copy, table.init and table.copy have two immediates, memory.fill, data.drop and so on
# one.
_PREFIX_TWO = (8, 10, 12, 14)
_PREFIX_ONE = (9, 11, 13, 15, 16, 17)


def bodies(data: bytes, start: int, end: int) -> Iterator[tuple[int, int]]:
    """Start and end of each function body in the code section's payload, without its size."""
    count, position = leb128.read(data, start)
    for _ in range(count):
        size, position = leb128.read(data, position)
        yield position, position + size
        position += size
    if position != end:
        raise ValueError(f"the code section ends at {position}, not at {end}")


def locals_of(data: bytes, start: int) -> tuple[list[int], int]:
    """The types of a body's groups of locals, by their first byte, and where the instructions begin."""
    groups, position = leb128.read(data, start)
    types = []
    for _ in range(groups):
        _, position = leb128.read(data, position)
        types.append(data[position])
        # A reference type of two bytes, (ref null func), is not of our feature set, but has to be passed.
        position += 2 if data[position] in (0x63, 0x64) else 1
    return types, position


def instructions(data: bytes, start: int, end: int) -> Iterator[tuple[int, int, int]]:
    """(opcode, start, next) of each instruction between `start` and `end`."""
    position = start
    while position < end:
        at, op = position, data[position]
        position += 1
        kind = _KINDS[op]
        if kind == _LEB:
            position = _past_leb(data, position)
        elif kind == _LEB2:
            position = _past_leb(data, _past_leb(data, position))
        elif kind == _BYTE:
            position += 1
        elif kind == _BLOCK:
            position = _past_block_type(data, position)
        elif kind != _NONE:
            position = _past_rare(data, position, kind)
        yield op, at, position


def edited(body: bytes, edits: Iterable[Edit]) -> bytes:
    """The body with these edits, which are in order."""
    out, copied = bytearray(), 0
    for start, end, replacement in edits:
        out += body[copied:start] + replacement
        copied = end
    return bytes(out + body[copied:])


def offset_before(edits: Iterable[Edit], offset: int) -> int:
    """Where the instruction at `offset` of an edited body was before these edits."""
    for start, end, replacement in edits:
        if offset < start + len(replacement):
            return min(offset, start)
        offset -= len(replacement) - (end - start)
    return offset


def with_more_locals(
    body: bytes, info: ModuleInfo, function: int, count: int, kind: bytes
) -> tuple[Edit, int]:
    """The edit that gives a body `count` more locals of a type, and the index of the first."""
    _, first = locals_of(body, 0)
    groups, position = leb128.read(body, 0)
    declarations = leb128.encode(groups + 1) + body[position:first] + leb128.encode(count) + kind
    used = len(info.type_of(function).param_codes)
    while position < first:
        declared, position = leb128.read(body, position)
        used += declared
        position += 1
    return (0, first, declarations), used


def _past_leb(data: bytes, position: int) -> int:
    while data[position] > 0x7F:
        position += 1
    return position + 1


def _past_block_type(data: bytes, position: int) -> int:
    return (
        position + 2
        if data[position] in (0x63, 0x64) and data[position + 1] == 0x70
        else _past_leb(data, position)
    )


def _past_rare(data: bytes, position: int, kind: int) -> int:
    if kind == _F32:
        return position + 4
    if kind == _F64:
        return position + 8
    if kind == _BR_TABLE:
        count, position = leb128.read(data, position)
        for _ in range(count + 1):
            position = _past_leb(data, position)
        return position
    if kind == _SELECT:
        count, position = leb128.read(data, position)
        for _ in range(count):
            position += 2 if data[position] in (0x63, 0x64) else 1
        return position
    operation, position = leb128.read(data, position)
    if operation in _PREFIX_TWO:
        return _past_leb(data, _past_leb(data, position))
    return _past_leb(data, position) if operation in _PREFIX_ONE else position
