"""Adds a counting function and a memory for its counts to a module. The pod and its snapshots see neither.

An instrumented build of C or C++ already has calls that name their slots. The Python runtime gets a call before each
bytecode instruction, and asks the node once for the slot of that instruction.
"""

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import wasmtime

from kube32.contract import K32S
from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.code import CODE_SECTION, Edit, bodies, edited, instructions, locals_of, offset_before
from kube32.wasm.coverage import micropython
from kube32.wasm.coverage.exchange import COUNT_BYTES
from kube32.wasm.rewrite import (
    _EXPORT,
    _FUNCTION,
    _GROW_TYPE,
    _KIND_MEMORY,
    _KIND_TABLE,
    _MEMORY,
    _TABLE,
    _TABLE_OF_ONE,
    _TYPE,
    Hidden,
    _entry,
    _extended,
    hidden_exports,
)

COUNTS_EXPORT, CONSTANTS_EXPORT, LOOKUP_EXPORT = "n", "k", "l"
"""The kinds of the hidden exports: the counts, the constant segment, and the table for the node's lookup function."""

_CALL, _BR_TABLE, _LOCAL_GET, _I32_STORE = 0x10, 0x0E, 0x20, 0x36
_COUNTING_TYPE = b"\x60\x01\x7f\x00"  # (func (param i32))
_LEAST_DISPATCH_CASES = 200  # only the switch over bytecodes has so many
_CACHE_ENTRIES, _ENTRY_BYTES = 1 << 20, 16

_INCREMENT = f"""
    (local.set $slot (i32.mul (local.get $slot) (i32.const {COUNT_BYTES})))
    (i64.store $counts (local.get $slot) (i64.add (i64.load $counts (local.get $slot)) (i64.const 1)))
"""
_COUNT_SLOT = f"(param $slot i32) {_INCREMENT}"
# A cache follows the counts. It has an entry for each address of an instruction: the first 8 bytes of the function, its
# module, and the slot. The first two reveal that the garbage collector has given the address to other code.
_COUNT_INSTRUCTION = f"""
    (param $frame i32) (local $ip i32) (local $function i32) (local $head i64) (local $module i32)
    (local $entry i32) (local $slot i32)
    (local.set $ip (i32.load offset={micropython.FRAME_IP} (local.get $frame)))
    (local.set $function (i32.load offset={micropython.FRAME_FUNCTION} (local.get $frame)))
    (local.set $head (i64.load (i32.load offset={micropython.FUNCTION_CODE} (local.get $function))))
    (local.set $module (i32.add
        (i32.load offset={micropython.FUNCTION_CONTEXT} (local.get $function))
        (i32.div_u (local.get $ip) (i32.const {_CACHE_ENTRIES}))))
    (local.set $entry (i32.add
        (i32.const {{cache}})
        (i32.mul (i32.rem_u (local.get $ip) (i32.const {_CACHE_ENTRIES})) (i32.const {_ENTRY_BYTES}))))
    (if (i32.or
            (i64.ne (i64.load $counts (local.get $entry)) (local.get $head))
            (i32.ne (i32.load $counts offset=8 (local.get $entry)) (local.get $module)))
        (then
            (i32.store $counts offset=12
                (local.get $entry) (call_indirect $lookup (type $lookup) (local.get $frame) (i32.const 0)))
            (i64.store $counts (local.get $entry) (local.get $head))
            (i32.store $counts offset=8 (local.get $entry) (local.get $module))))
    (br_if 0 (i32.eqz (local.tee $slot (i32.load $counts offset=12 (local.get $entry)))))
    {_INCREMENT}
"""


@dataclass(frozen=True, slots=True)
class Probes:
    """It takes the place of `Counters` in `rewrite`. The instances save their counts in `folder`."""

    folder: Path
    slots: int
    placeholder: int | None = None
    """The index of the function that an instrumented build calls, or None for the Python runtime."""
    build_digest: str = ""
    """The digest of an instrumented build, which runs under the digest of the deployed module."""
    extra_bytes: int = 0
    """How much more memory an instrumented build needs than the deployed module."""

    @property
    def memory_bytes(self) -> int:
        """The size of the added memory, in whole pages."""
        cache_bytes = _CACHE_ENTRIES * _ENTRY_BYTES if self.placeholder is None else 0
        pages = (self.slots * COUNT_BYTES + cache_bytes) // K32S.page_bytes + 1
        return pages * K32S.page_bytes

    def key(self, info: ModuleInfo) -> str:
        """Returns a part of the key for the cache of compiled modules. It differs wherever the added code does."""
        made_with = self._counting_function(), self.memory_bytes, self.placeholder, self.build_digest
        return hashlib.sha256(repr(made_with).encode()).hexdigest()[:16]

    def add_to_code(self, sections: dict[int, bytes], info: ModuleInfo) -> None:
        """Adds the calls of the counting function to the sections of a valid module."""
        code = sections[CODE_SECTION]
        numbered = enumerate(bodies(code, 0, len(code)), len(info.imports))
        changed = [self.counted_body(code[start:end], info, function) for function, (start, end) in numbered]
        sections[CODE_SECTION] = _extended(None, [leb128.encode(len(body)) + body for body in changed])

    def add_exports(self, sections: dict[int, bytes], info: ModuleInfo, hidden: Hidden) -> None:
        """Adds the counting function, its memory and its table. No later step may parse the code."""
        types, tables, memories = (
            leb128.read(sections.get(number, b"\x00"), 0)[0] for number in (_TYPE, _TABLE, _MEMORY)
        )
        code = _assembled(self._counting_function(), types, tables, memories)
        exports = [
            _entry(hidden.name(COUNTS_EXPORT, 0), _KIND_MEMORY, memories),
            _entry(hidden.name(LOOKUP_EXPORT, 0), _KIND_TABLE, tables),
        ]
        if info.constants:
            exports.append(_entry(hidden.name(CONSTANTS_EXPORT, 0), _KIND_MEMORY, 1))
        for number, added in (
            (_TYPE, [_GROW_TYPE, _COUNTING_TYPE]),
            (_FUNCTION, [leb128.encode(types + 1)]),
            (_TABLE, [_TABLE_OF_ONE]),
            (_MEMORY, [b"\x00" + leb128.encode(self.memory_bytes // K32S.page_bytes)]),
            (_EXPORT, exports),
            (CODE_SECTION, [code]),
        ):
            sections[number] = _extended(sections.get(number), added)

    def counted_body(self, body: bytes, info: ModuleInfo, function: int) -> bytes:
        """Returns what `add_to_code` makes of a function's body."""
        return edited(body, self._edits(body, info))

    def original_offset(self, body: bytes, info: ModuleInfo, function: int, offset: int) -> int:
        """Returns where the instruction at `offset` of the counted body is in `body`."""
        return offset_before(self._edits(body, info), offset)

    def _counting_function(self) -> str:
        if self.placeholder is None:
            return _COUNT_INSTRUCTION.format(cache=self.slots * COUNT_BYTES)
        return _COUNT_SLOT

    def _edits(self, body: bytes, info: ModuleInfo) -> Iterator[Edit]:
        listed = list(instructions(body, locals_of(body, 0)[1], len(body)))
        for position, (op, start, end) in enumerate(listed):
            if op not in (_CALL, _BR_TABLE):
                continue
            operand = leb128.read(body, start + 1)[0]
            if op == _CALL and operand == self.placeholder:
                yield start, end, _counting_call(info)
            elif op == _BR_TABLE and self.placeholder is None and operand >= _LEAST_DISPATCH_CASES:
                yield start, start, _frame_before(body, listed[:position]) + _counting_call(info)


def _counting_call(info: ModuleInfo) -> bytes:
    index = len(info.functions) + len(hidden_exports(info).probes)
    return bytes([_CALL]) + leb128.encode(index)


def _frame_before(body: bytes, earlier: list[tuple[int, int, int]]) -> bytes:
    """Returns the instruction that pushes the Python frame, from the `frame->ip = ip` that precedes the dispatch."""
    position = max(at for at, (op, _, _) in enumerate(earlier) if op == _I32_STORE)
    (op, start, end), _, (_, _, after_store) = earlier[position - 2 : position + 1]
    if op != _LOCAL_GET or body[after_store - 1] != micropython.FRAME_IP:
        raise ValueError("the Python runtime does not store its instruction pointer before the dispatch")
    return body[start:end]


def _assembled(function: str, types: int, tables: int, memories: int) -> bytes:
    """Returns the code section's entry for a function in text format. The numbers are what the module already has."""
    module = wasmtime.wat2wasm(
        f"""(module
            {"(type (func))" * types} (type $lookup (func (param i32) (result i32)))
            {"(table 1 funcref)" * tables} (table $lookup 1 funcref)
            {"(memory 1)" * memories} (memory $counts 1)
            (func {function}))"""
    )
    position = 8  # after the header
    while True:
        size, start = leb128.read(module, position + 1)
        if module[position] == CODE_SECTION:
            return bytes(module[start + 1 : start + size])
        position = start + size
