"""Adds counters to a module, as globals that no snapshot contains. The pod's own code cannot see them.

Each basic block adds the weights of its operations to the total. A *profiled* function has two more counters: its own
part of the total, and that part together with the functions that it calls.
"""

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass

from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.code import (
    CODE_SECTION,
    Edit,
    bodies,
    edited,
    instructions,
    offset_before,
    with_more_locals,
)
from kube32.wasm.costs import weights
from kube32.wasm.rewrite import _EMPTY_TYPE, _KIND_FUNCTION, _KIND_GLOBAL, Hidden, _entry, _extended

PYTHON_THREAD = "py_thread"
"""The export of the Python runtime that runs the main program or its second thread for one time slice."""

_VERSION = 1  # of the added code, for the cache's key
_TYPES, _FUNCTIONS, _GLOBALS, _EXPORTS = 1, 3, 6, 7
_CALL, _PREFIX = 0x10, 0xFC
# unreachable, loop, if, else, end, br, br_if, br_table and return
_BLOCK_ENDS = frozenset((0x00, 0x03, 0x04, 0x05, *range(0x0B, 0x10)))
_LOCAL_GET, _LOCAL_SET, _GLOBAL_GET, _GLOBAL_SET = b"\x20", b"\x21", b"\x23", b"\x24"
_CONST, _ADD, _SUBTRACT, _MULTIPLY, _EXTEND = b"\x42", b"\x7c", b"\x7d", b"\x7e", b"\xad"
_I64, _END = b"\x7e", b"\x0b"
_MUTABLE_I64, _MUTABLE_I32 = b"\x7e\x01\x42\x00\x0b", b"\x7f\x01\x41\x00\x0b"


@dataclass(frozen=True, slots=True)
class Slots:
    """The indexes of the added globals, which follow the module's own."""

    total: int
    length: int
    """Keeps the length of a bulk memory operation."""
    functions: dict[int, tuple[int, int]]
    """By profiled function: its counter with the functions that it calls, and the one without."""


@dataclass(frozen=True, slots=True)
class Counters:
    """For the engine of a board. With `by_function` all functions are profiled, except in the Python runtime."""

    is_native: bool
    by_function: bool = False
    memory_bytes = 0

    def key(self, info: ModuleInfo) -> str:
        """For the cache of compiled modules. It differs wherever the added code does."""
        made_with = _VERSION, weights.units_of(is_native=self.is_native), self.slots(info)
        return hashlib.sha256(repr(made_with).encode()).hexdigest()[:16]

    def slots(self, info: ModuleInfo) -> Slots:
        """Where a module has its counters."""
        if (thread := python_thread(info)) is not None:
            profiled = [thread]
        else:
            profiled = list(range(len(info.imports), len(info.functions))) if self.by_function else []
        first = len(info.globals)
        pairs = {function: (first + 2 * n, first + 2 * n + 1) for n, function in enumerate(profiled, 1)}
        return Slots(first, first + 1, pairs)

    def add_to_code(self, sections: dict[int, bytes], info: ModuleInfo) -> None:
        """Changes the sections of a valid module in place. No function or type is added."""
        slots = self.slots(info)
        added = [_MUTABLE_I64, _MUTABLE_I32, *[_MUTABLE_I64] * (2 * len(slots.functions))]
        sections[_GLOBALS] = _extended(sections.get(_GLOBALS), added)
        if code := sections.get(CODE_SECTION):
            changed = []
            for function, (start, end) in enumerate(bodies(code, 0, len(code)), len(info.imports)):
                body = code[start:end]
                body = edited(body, self._edits(body, info, function, slots))
                changed.append(leb128.encode(len(body)) + body)
            sections[CODE_SECTION] = _extended(None, changed)

    def add_exports(self, sections: dict[int, bytes], info: ModuleInfo, hidden: Hidden) -> None:
        """Exports the counters as "c", and as "z" a function that clears those of the profiled functions."""
        slots = self.slots(info)
        cleared = [index for pair in slots.functions.values() for index in pair]
        statements = (_CONST + b"\x00" + _GLOBAL_SET + leb128.encode(index) for index in cleared)
        body = b"\x00" + b"".join(statements) + _END
        kind = leb128.read(sections.get(_TYPES, b"\x00"), 0)[0]
        function = len(info.imports) + leb128.read(sections.get(_FUNCTIONS, b"\x00"), 0)[0]
        entries = [_entry(hidden.name("c", index), _KIND_GLOBAL, index) for index in (slots.total, *cleared)]
        entries.append(_entry(hidden.name("z", 0), _KIND_FUNCTION, function))
        for number, added in (
            (_TYPES, [_EMPTY_TYPE]),
            (_FUNCTIONS, [leb128.encode(kind)]),
            (CODE_SECTION, [leb128.encode(len(body)) + body]),
            (_EXPORTS, entries),
        ):
            sections[number] = _extended(sections.get(number), added)

    def counted_body(self, body: bytes, info: ModuleInfo, function: int) -> bytes:
        """What `add_to_code` makes of a function's body."""
        return edited(body, self._edits(body, info, function, self.slots(info)))

    def original_offset(self, body: bytes, info: ModuleInfo, function: int, offset: int) -> int:
        """Where the instruction at `offset` of the counted body is in `body`."""
        return offset_before(self._edits(body, info, function, self.slots(info)), offset)

    def _edits(self, body: bytes, info: ModuleInfo, function: int, slots: Slots) -> Iterator[Edit]:
        units = weights.units_of(is_native=self.is_native)
        total, length = leb128.encode(slots.total), leb128.encode(slots.length)
        counters, with_callees = [total], b""
        (_, first, declarations), spare = with_more_locals(body, info, function, 1, _I64)
        if function in slots.functions:
            whole, own = map(leb128.encode, slots.functions[function])
            counters.append(own)
            # The outermost call of a recursive function writes last, so nothing is counted twice.
            base = leb128.encode(spare)
            entry = _GLOBAL_GET + whole + _GLOBAL_GET + total + _SUBTRACT + _LOCAL_SET + base
            with_callees = _LOCAL_GET + base + _GLOBAL_GET + total + _ADD + _GLOBAL_SET + whole
            yield 0, first, declarations + entry

        def adding(amount: bytes) -> bytes:
            return b"".join([_GLOBAL_GET + each + amount + _ADD + _GLOBAL_SET + each for each in counters])

        pending = 0
        for op, start, end in instructions(body, first, len(body)):
            if op == _PREFIX:
                op = weights.PREFIXED + leb128.read(body, start + 1)[0]
            elif op == _CALL and leb128.read(body, start + 1)[0] < len(info.imports):
                op = weights.HOST_CALL
            pending += units.get(op, 0)
            if op in _BLOCK_ENDS and pending:
                yield start, start, adding(_CONST + leb128.encode_signed(pending)) + with_callees
                pending = 0
            elif op in weights.BULK:
                # The bytes count afterwards, because the length of an operation that traps may be huge.
                yield start, start, _GLOBAL_SET + length + _GLOBAL_GET + length
                each_byte = _CONST + leb128.encode_signed(units[weights.BULK_BYTE])
                yield end, end, adding(_GLOBAL_GET + length + _EXTEND + each_byte + _MULTIPLY)


def python_thread(info: ModuleInfo) -> int | None:
    """The index of PYTHON_THREAD, or None if the module is not the Python runtime."""
    export = info.exports.get(PYTHON_THREAD)
    return export.index if export and info.constants else None
