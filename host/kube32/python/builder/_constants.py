"""Moves the constant data out of the pod's memory, into a constant segment, and the variables and the heap down.

It needs the linker's relocations, whose format is in WebAssembly's tool conventions (Linking.md).
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from kube32.contract import ABI, CONSTANTS
from kube32.contract.abi import AbiFunction
from kube32.formats import leb128
from kube32.python.builder import binary as w
from kube32.python.builder.binary import _Reader, _sized, _vector

_ADDRESSES = 1 << 32
# An address in the last 32 KiB is a small negative number, for which the firmware has its fastest instructions.
_END = _ADDRESSES - 256
_ALIGNMENT = 16
_INPUT_BYTES = 256
"""Host functions cannot read the segment, so their constant inputs are copied to a buffer of this size."""

_AS_OFFSET, _AS_CONSTANT, _AS_WORD = 3, 4, 5  # the relocations of addresses
_OF_INDEXES = {0, 1, 2, 6, 7, 10, 20}
_SYMBOL_TABLE = 8
_DATA_SYMBOL, _SECTION_SYMBOL = 1, 3
_UNDEFINED, _EXPLICIT_NAME = 0x10, 0x40
_STACK_TOP = "__stack_high"  # it has the address of the first constant
_LESS, _GREATER, _MEMORY_COPY = 0x49, 0x4B, 10


@dataclass(frozen=True, slots=True)
class Layout:
    """The linker has put the constants from `start` to `end`. The buffer for inputs takes their place."""

    start: int
    end: int

    @property
    def address(self) -> int:
        """Of the constant segment."""
        return (_END - (self.end - self.start)) // _ALIGNMENT * _ALIGNMENT

    def shift(self, symbol: int) -> int:
        """How far the symbol at this address moves."""
        if symbol < self.start:
            return 0
        if symbol < self.end:
            return self.address - self.start
        return _INPUT_BYTES - (self.end - self.start) // _ALIGNMENT * _ALIGNMENT


def relocate(module: w.Module) -> Layout:
    """The first pass. The linker's first data segment has the constants."""
    start, constants = _segments(module)[0]
    layout = Layout(start, start + len(constants))
    if layout.address < CONSTANTS.module_constants_address:
        raise ValueError(f"the constants take {len(constants)} bytes, and must fit in one page")
    if text := re.search(rb"[ -~\n]{%d}" % (_INPUT_BYTES + 1), constants):
        raise ValueError(f"this string is too long for a host function's input: {text[0]!r}")
    names = _symbol_names(module.custom["linking"])
    for number, title in ((w.CODE, "reloc.CODE"), (w.DATA, "reloc.DATA")):
        section = bytearray(module.sections[number])
        for kind, at, symbol, addend in _relocations(module.custom[title]):
            if names[symbol] != _STACK_TOP:
                _patch(section, kind, at, addend, layout)
        module.sections[number] = bytes(section)
    _set_segments(module, [(at + layout.shift(at), content) for at, content in _segments(module)])
    module.constant_segment = 0
    module.decode_functions()
    for function in module.functions.values():
        function.code = _without_large_offsets(function.code)
    return layout


def drop_zero_segments(module: w.Module) -> None:
    """For a module that is not relocated. With relocations, the linker also writes out the zeroed variables."""
    _set_segments(module, _segments(module))


def copy_inputs(module: w.Module, layout: Layout) -> None:
    """The last pass. Each host function that reads a buffer gets a wrapper, which copies a constant one."""
    callers = list(module.functions.values())
    copier = module.add_function(_copier(layout))
    wrappers = {}
    for index, name in enumerate(module.imports):
        if inputs := _inputs(ABI.functions[name]):
            signature = module.signature_of((w.CALL, index))
            arguments = _arguments(len(signature[0]), inputs, copier, layout)
            code: list[w.Instruction] = [*arguments, (w.CALL, index), (w.END, None)]
            wrappers[index] = module.add_function(w.Function(signature, [*signature[0]], code))
    if indirect := wrappers.keys() & module.entry_points:
        raise ValueError(f"{module.imports[min(indirect)]} must not be called through a pointer")
    for function in callers:
        function.code = [(op, wrappers.get(to, to) if op == w.CALL else to) for op, to in function.code]


def _inputs(function: AbiFunction) -> dict[int, bool]:
    """For each parameter that points to an input, whether its length follows it."""
    following = [name for name, _ in function.params[1:]] + [""]
    return {
        index: following[index].endswith("len")
        for index, (_, c_type) in enumerate(function.params)
        if c_type.startswith("const") and "*" in c_type
    }


def _arguments(count: int, inputs: dict[int, bool], copier: int, layout: Layout) -> Iterator[w.Instruction]:
    capacity, buffer = _INPUT_BYTES // len(inputs), layout.start
    for index in range(count):
        yield w.LOCAL_GET, index
        if index in inputs:
            yield (w.LOCAL_GET, index + 1) if inputs[index] else (w.I32_CONST, capacity)
            yield from [(w.I32_CONST, buffer), (w.I32_CONST, capacity), (w.CALL, copier)]
            buffer += capacity


def _copier(layout: Layout) -> w.Function:
    """Returns the pointer to pass on. An input that exceeds the buffer keeps its own, which the node refuses."""
    pointer, length, buffer, capacity = [(w.LOCAL_GET, index) for index in range(4)]
    end = layout.address + layout.end - layout.start
    remaining: list[w.Instruction] = [(w.I32_CONST, _as_signed(end)), pointer, (w.I32_SUB, None)]
    code: list[w.Instruction] = [
        pointer,
        *(pointer, (w.I32_CONST, _as_signed(layout.address)), (_LESS, None), (w.BR_IF, 0)),
        *(length, capacity, (_GREATER, None), (w.BR_IF, 0)),
        (w.DROP, None),
        *(buffer, pointer),
        *(length, *remaining, length, *remaining, (_LESS, None), (w.SELECT, None)),
        (w.PREFIX, (_MEMORY_COPY, 0, 0)),
        *(buffer, (w.END, None)),
    ]
    return w.Function((bytes([w.I32] * 4), bytes([w.I32])), [w.I32] * 4, code)


def _without_large_offsets(code: list[w.Instruction]) -> list[w.Instruction]:
    """Adds the address of a constant to a load's operand, which is shorter and faster than an offset."""
    out: list[w.Instruction] = []
    for op, immediates in code:
        if op not in w.LOADS or immediates[1] < CONSTANTS.module_constants_address:
            out.append((op, immediates))
            continue
        alignment, offset = immediates
        if out[-1] == (w.I32_CONST, 0):
            out[-1] = (w.I32_CONST, _as_signed(offset))
        else:
            out += [(w.I32_CONST, _as_signed(offset)), (w.I32_ADD, None)]
        out.append((op, (alignment, 0)))
    return out


def _patch(section: bytearray, kind: int, at: int, addend: int, layout: Layout) -> None:
    """In code, the linker pads each address to five bytes."""
    if kind == _AS_WORD:
        old = int.from_bytes(section[at : at + 4], "little")
    else:
        old = _Reader(bytes(section[at : at + 5])).signed()
    new = (old + layout.shift(old - addend)) % _ADDRESSES
    if kind == _AS_WORD:
        section[at : at + 4] = new.to_bytes(4, "little")
        return
    value = _as_signed(new) if kind == _AS_CONSTANT else new
    section[at : at + 5] = leb128.padded(value, 5)


def _as_signed(address: int) -> int:
    return address - _ADDRESSES if address >> 31 else address


def _segments(module: w.Module) -> list[tuple[int, bytes]]:
    """The address and content of each. The linker makes only active ones."""
    r, found = _Reader(module.sections[w.DATA]), []
    for _ in range(r.unsigned()):
        _flags, (_, address), _end = r.byte(), r.instruction(), r.instruction()
        found.append((address, r.sized()))
    return found


def _set_segments(module: w.Module, segments: list[tuple[int, bytes]]) -> None:
    encoded = [_active_segment(address, content) for address, content in segments if any(content)]
    module.sections[w.DATA] = _vector(encoded)


def _active_segment(address: int, content: bytes) -> bytes:
    return (
        bytes([0, w.I32_CONST]) + leb128.encode_signed(_as_signed(address)) + bytes([w.END]) + _sized(content)
    )


def _relocations(section: bytes) -> Iterator[tuple[int, int, int, int]]:
    """The kind, position, symbol and addend of each address."""
    r = _Reader(section)
    _target, count = r.unsigned(), r.unsigned()
    for _ in range(count):
        kind, at, symbol = r.byte(), r.unsigned(), r.unsigned()
        if kind in (_AS_OFFSET, _AS_CONSTANT, _AS_WORD):
            yield kind, at, symbol, r.signed()
        elif kind not in _OF_INDEXES:
            raise ValueError(f"unsupported relocation type {kind}")


def _symbol_names(linking: bytes) -> list[str]:
    r = _Reader(linking, 1)  # after the version
    while r.byte() != _SYMBOL_TABLE:
        r.sized()
    table = _Reader(r.sized())
    return table.vector(lambda: _symbol_name(table))


def _symbol_name(r: _Reader) -> str:
    kind, flags = r.byte(), r.unsigned()
    is_defined = not flags & _UNDEFINED
    if kind == _DATA_SYMBOL:
        name = r.sized().decode()
        if is_defined:
            _segment, _offset, _size = r.unsigned(), r.unsigned(), r.unsigned()
        return name
    _index = r.unsigned()
    has_name = kind != _SECTION_SYMBOL and (is_defined or flags & _EXPLICIT_NAME)
    return r.sized().decode() if has_name else ""
