"""Rewrites a module's constant segment into a second memory, which only loads and memory.copy can read.

Stores, host functions and snapshots see only the first memory, exactly as on the firmware.
"""

from collections.abc import Iterator

from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.code import Edit, bodies, edited, instructions, offset_before, with_more_locals

_MEMORY, _CODE, _DATA = 5, 10, 11
_IF, _ELSE, _END, _GET, _SET, _TEE = b"\x04", b"\x05", b"\x0b", b"\x20", b"\x21", b"\x22"
_LESS, _SUBTRACT = b"\x49", b"\x6b"
_CONST, _PREFIX, _COPY = 0x41, 0xFC, 10
_VOID, _I32, _I64, _F32, _F64 = b"\x40", b"\x7f", b"\x7e", b"\x7d", b"\x7c"
_LOAD_RESULTS = dict(enumerate([_I32, _I64, _F32, _F64, *[_I32] * 4, *[_I64] * 6], 0x28))
_IN_SECOND_MEMORY = b"\x40\x01"  # in the place of a load's alignment
_PASSIVE, _WITH_MEMORY_INDEX = 1, 2
_SPARE_LOCALS = 3


def lowered(wasm: bytes, info: ModuleInfo) -> bytes:
    """The valid module with `lower` applied, and without custom sections."""
    sections = {s.id: wasm[s.payload_offset : s.payload_offset + s.size] for s in info.sections if s.id}
    lower(sections, info)
    return wasm[:8] + b"".join(bytes([number]) + _sized(content) for number, content in sections.items())


def lower(sections: dict[int, bytes], info: ModuleInfo) -> None:
    """Changes a valid module's sections in place, if it has a constant segment."""
    if info.constants is None:
        return
    _, first = leb128.read(sections[_MEMORY], 0)
    exact_size = b"\x09" + leb128.encode(info.constants.length) * 2 + b"\x00"  # in pages of one byte
    sections[_MEMORY] = b"\x02" + sections[_MEMORY][first:] + exact_size
    sections[_DATA] = _with_moved_segment(sections[_DATA], info.data_segments.index(info.constants))
    if code := sections.get(_CODE):
        numbered = enumerate(bodies(code, 0, len(code)), len(info.imports))
        changed = [_lowered_body(code[start:end], info, function) for function, (start, end) in numbered]
        sections[_CODE] = leb128.encode(len(changed)) + b"".join(map(_sized, changed))


def _lowered_body(body: bytes, info: ModuleInfo, function: int) -> bytes:
    return edited(body, _edits(body, info, function))


def original_offset(body: bytes, info: ModuleInfo, function: int, offset: int) -> int:
    """Where the instruction at `offset` of the lowered body is in `body`."""
    return offset_before(_edits(body, info, function), offset)


def _edits(body: bytes, info: ModuleInfo, function: int) -> Iterator[Edit]:
    if info.constants is None or (address := info.constants.offset) is None:
        return
    declarations, used = with_more_locals(body, info, function, _SPARE_LOCALS, _I32)
    yield declarations
    _, first, _ = declarations
    spare = [leb128.encode(used + number) for number in range(_SPARE_LOCALS)]
    known: int | None = None
    for op, start, end in instructions(body, first, len(body)):
        if op in _LOAD_RESULTS:
            yield start, end, _load(body[start:end], address, spare[0], known)
        elif op == _PREFIX and leb128.read(body, start + 1)[0] == _COPY:
            yield start, end, _copy(address, *spare)
        is_positive_constant = op == _CONST and not body[end - 1] & 0x40
        known = leb128.read(body, start + 1)[0] if is_positive_constant else None


def _load(original: bytes, address: int, pointer: bytes, known: int | None) -> bytes:
    """`pointer` is a spare local, and `known` the operand, if that is a constant."""
    _, after_alignment = leb128.read(original, 1)
    offset, _ = leb128.read(original, after_alignment)
    if known is not None and known + offset < address:
        return original
    from_segment = original[:1] + _IN_SECOND_MEMORY
    if offset >= address:
        return from_segment + leb128.encode(offset - address)
    start = _const(address - offset)
    condition = _TEE + pointer + start + _LESS
    in_memory = _GET + pointer + original
    in_segment = _GET + pointer + start + _SUBTRACT + from_segment + b"\x00"
    return condition + _IF + _LOAD_RESULTS[original[0]] + in_memory + _ELSE + in_segment + _END


def _copy(address: int, target: bytes, source: bytes, length: bytes) -> bytes:
    saved = _SET + length + _SET + source + _SET + target
    condition = _GET + source + _const(address) + _LESS
    pointers = _GET + target + _GET + source
    in_memory = pointers + _GET + length + bytes([_PREFIX, _COPY, 0, 0])
    in_segment = pointers + _const(address) + _SUBTRACT + _GET + length + bytes([_PREFIX, _COPY, 0, 1])
    return saved + condition + _IF + _VOID + in_memory + _ELSE + in_segment + _END


def _const(value: int) -> bytes:
    """i32.const of an unsigned value, as a signed LEB128 of five bytes."""
    signed = value - (value >> 31 << 32)
    return bytes([_CONST]) + leb128.padded(signed, 5)


def _with_moved_segment(data: bytes, index: int) -> bytes:
    """The data section with that segment at the start of the second memory."""
    _, position = leb128.read(data, 0)
    for _ in range(index):
        length, position = leb128.read(data, _after_segment_header(data, position))
        position += length
    header = bytes([_WITH_MEMORY_INDEX, 1, _CONST, 0]) + _END
    return data[:position] + header + data[_after_segment_header(data, position) :]


def _after_segment_header(data: bytes, position: int) -> int:
    flags, position = leb128.read(data, position)
    if flags == _PASSIVE:
        return position
    if flags == _WITH_MEMORY_INDEX:
        _, position = leb128.read(data, position)
    _, position = leb128.read(data, position + 1)  # i32.const
    return position + len(_END)


def _sized(content: bytes) -> bytes:
    return leb128.encode(len(content)) + content
