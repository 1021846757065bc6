"""Rewrites a module so that its state can be reached, and its memory can be smaller than a page. Semantics
stay.

- The memory, mutable globals, tables and the functions that references can lead to get hidden exports. Indexes do not
  shift.
- The start section becomes a hidden export, which a fresh start calls and a restore does not.
- Each passive segment gets a probe, a function that traps exactly when the segment was dropped.
- For a limit below a page the memory gets pages of one byte (custom-page-sizes): `memory.size` is then the
  constant 1.
- `memory.grow` asks the node, which may have no memory left: it calls the function in a hidden table, where the node
  puts one of its own.
- A constant segment becomes a second memory (_constants.py).
- In a test, counters are added (costs/counters.py or coverage/probes.py).
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Protocol

from kube32.contract import K32S
from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm import constants
from kube32.wasm.code import MEMORY_GROW, MEMORY_SIZE, bodies, instructions, locals_of

REWRITE_VERSION = 5
"""Part of the cache's key: changes when the same module would be rewritten otherwise."""

_ORDER = (1, 2, 3, 4, 5, 6, 7, 9, 12, 10, 11)
_TYPE, _FUNCTION, _TABLE, _MEMORY, _EXPORT, _DATA_COUNT, _CODE = 1, 3, 4, 5, 7, 12, 10
_KIND_FUNCTION, _KIND_TABLE, _KIND_MEMORY, _KIND_GLOBAL = b"\x00", b"\x01", b"\x02", b"\x03"
_EMPTY_TYPE = b"\x60\x00\x00"
# (func (param i32) (result i32)), and a table for one function
_GROW_TYPE = b"\x60\x01\x7f\x01\x7f"
_TABLE_OF_ONE = b"\x70\x01\x01\x01"
# i32.const 1
_SIZE_OF_ONE_PAGE = b"\x41\x01"
_CUSTOM_PAGE_LIMITS = b"\x01\x09"
_PAGE_OF_ONE_BYTE = b"\x00"


@dataclass(frozen=True, slots=True)
class Hidden:
    """What a rewritten module exports besides its own names, which begin with none of `prefix`."""

    prefix: str
    globals: tuple[tuple[int, str], ...]
    tables: tuple[int, ...]
    functions: tuple[int, ...]
    data_probes: tuple[int, ...]
    elem_probes: tuple[int, ...]
    start: int | None

    def name(self, kind: str, index: int) -> str:
        """An export's name: kind is "m" (memory), "g", "t", "f", "d" (data probe), "e" (element probe), "s" (start),
        "r" (the table for the function that grows the memory).
        """
        return f"{self.prefix}{kind}{index}"

    @property
    def probes(self) -> list[str]:
        """The probes' names in the order of their bodies."""
        return [self.name("d", i) for i in self.data_probes] + [self.name("e", i) for i in self.elem_probes]


class Instrumentation(Protocol):
    """The counting code that a test adds to a module."""

    @property
    def memory_bytes(self) -> int:
        """The size of the memory that it adds, or 0."""

    def key(self, info: ModuleInfo) -> str:
        """Returns a text that differs wherever the added code does."""

    def add_to_code(self, sections: dict[int, bytes], info: ModuleInfo) -> None:
        """Changes the module's functions, before any other rewriting."""

    def add_exports(self, sections: dict[int, bytes], info: ModuleInfo, hidden: Hidden) -> None:
        """Adds its own functions and exports, after all other rewriting."""

    def counted_body(self, body: bytes, info: ModuleInfo, function: int) -> bytes:
        """Returns what `add_to_code` makes of a function's body."""

    def original_offset(self, body: bytes, info: ModuleInfo, function: int, offset: int) -> int:
        """Returns where the instruction at `offset` of the counted body is in `body`."""


def hidden_exports(info: ModuleInfo) -> Hidden:
    """What has to be reached in a module. The prefix is one that no export of it has."""
    prefix = "\x01k32."
    while any(name.startswith(prefix) for name in info.exports):
        prefix += "_"
    references = bool(info.tables) or any(t == "funcref" for _, t in info.mutable_globals)
    # Without a data count section no code can drop a data segment, without a table nobody sees an element
    # segment.
    counted = any(s.id == _DATA_COUNT for s in info.sections)
    data = [i for i, s in enumerate(info.data_segments) if counted and s.mode == "passive" and s.length]
    elem = [i for i, s in enumerate(info.elem_segments) if info.tables and s.mode == "passive" and s.length]
    return Hidden(
        prefix=prefix,
        globals=tuple(info.mutable_globals),
        tables=tuple(range(len(info.tables))),
        functions=info.escaping_functions if references else (),
        data_probes=tuple(data),
        elem_probes=tuple(elem),
        start=info.start,
    )


def rewrite(
    wasm: bytes, info: ModuleInfo, hidden: Hidden, sub_page: bool, counters: Instrumentation | None = None
) -> bytes:
    """The rewritten module, without custom sections. `wasm` is valid."""
    sections = {
        s.id: wasm[s.payload_offset : s.payload_offset + s.size] for s in info.sections if s.id in _ORDER
    }
    if counters:
        counters.add_to_code(sections, info)
    if sub_page:
        sections[_MEMORY] = _byte_memory(info)
    grows = False
    if _CODE in sections:
        code = _replaced_code(sections[_CODE], replacements(info, sub_page))
        grows = code is not None
        sections[_CODE] = code or sections[_CODE]
    constants.lower(sections, info)
    if grows:
        sections[_TYPE] = _extended(sections.get(_TYPE), [_GROW_TYPE])
        sections[_TABLE] = _extended(sections.get(_TABLE), [_TABLE_OF_ONE])
    probes = [_data_probe(i) for i in hidden.data_probes] + [_elem_probe(i) for i in hidden.elem_probes]
    if probes:
        kind = leb128.encode(len(info.types) + grows)
        sections[_TYPE] = _extended(sections.get(_TYPE), [_EMPTY_TYPE])
        sections[_FUNCTION] = _extended(sections.get(_FUNCTION), [kind] * len(probes))
        sections[_CODE] = _extended(sections.get(_CODE), [leb128.encode(len(p)) + p for p in probes])
    entries = list(_entries(info, hidden))
    if grows:
        entries.append(_entry(hidden.name("r", 0), _KIND_TABLE, len(info.tables)))
    sections[_EXPORT] = _extended(sections.get(_EXPORT), entries)
    if counters:
        counters.add_exports(sections, info, hidden)
    out = bytearray(wasm[:8])
    for number in _ORDER:
        if number in sections:
            out.append(number)
            out += leb128.encode(len(sections[number]))
            out += sections[number]
    return bytes(out)


def data_end(info: ModuleInfo) -> int:
    """The first byte after all active data segments."""
    return max(((s.offset or 0) + s.length for s in info.data_segments if s.mode == "active"), default=0)


def _extended(vector: bytes | None, entries: list[bytes]) -> bytes:
    """A section's vector with entries added at its end."""
    count, first = leb128.read(vector, 0) if vector else (0, 0)
    return leb128.encode(count + len(entries)) + (vector[first:] if vector else b"") + b"".join(entries)


def _entries(info: ModuleInfo, hidden: Hidden) -> Iterator[bytes]:
    yield _entry(hidden.name("m", 0), _KIND_MEMORY, 0)
    for index, _ in hidden.globals:
        yield _entry(hidden.name("g", index), _KIND_GLOBAL, index)
    for index in hidden.tables:
        yield _entry(hidden.name("t", index), _KIND_TABLE, index)
    for index in hidden.functions:
        yield _entry(hidden.name("f", index), _KIND_FUNCTION, index)
    for offset, name in enumerate(hidden.probes):
        yield _entry(name, _KIND_FUNCTION, len(info.functions) + offset)
    if hidden.start is not None:
        yield _entry(hidden.name("s", 0), _KIND_FUNCTION, hidden.start)


def _entry(name: str, kind: bytes, index: int) -> bytes:
    raw = name.encode()
    return leb128.encode(len(raw)) + raw + kind + leb128.encode(index)


def _data_probe(segment: int) -> bytes:
    """memory.init of 0 bytes from offset 1: out of bounds only when nothing is left of the segment."""
    return b"\x00\x41\x00\x41\x01\x41\x00\xfc\x08" + leb128.encode(segment) + b"\x00\x0b"


def _elem_probe(segment: int) -> bytes:
    """table.init of 0 entries from entry 1, into table 0."""
    return b"\x00\x41\x00\x41\x01\x41\x00\xfc\x0c" + leb128.encode(segment) + b"\x00\x0b"


def _byte_memory(info: ModuleInfo) -> bytes:
    """A memory in bytes, as many as the data segments need; the node grows it to the pod's limit."""
    least, most = leb128.encode(data_end(info)), leb128.encode(K32S.page_bytes - 1)
    return _CUSTOM_PAGE_LIMITS + least + most + _PAGE_OF_ONE_BYTE


def replacements(info: ModuleInfo, sub_page: bool) -> dict[int, bytes]:
    """What stands for memory.size and memory.grow, by opcode."""
    # i32.const 0, call_indirect: both indexes are those of what `rewrite` adds.
    found = {MEMORY_GROW: b"\x41\x00\x11" + leb128.encode(len(info.types)) + leb128.encode(len(info.tables))}
    return {**found, MEMORY_SIZE: _SIZE_OF_ONE_PAGE} if sub_page else found


def original_offset(body: bytes, offset: int, others: Mapping[int, bytes]) -> int:
    """Where in a body the instruction stood that is at `offset` since `others` replaced some."""
    _, first = locals_of(body, 0)
    added = 0
    for op, at, after in instructions(body, first, len(body)):
        if at + added >= offset:
            break
        if op in others:
            added = min(added + len(others[op]) - (after - at), offset - at)
    return offset - added


def _replaced_code(code: bytes, others: Mapping[int, bytes]) -> bytes | None:
    """The code section with `others` in the place of their instructions; None if it has none of these."""
    count, _ = leb128.read(code, 0)
    out, changed = bytearray(leb128.encode(count)), False
    for start, end in bodies(code, 0, len(code)):
        body = code[start:end]
        if any(bytes((op, 0)) in body for op in others):
            found = _replaced_body(body, others)
            changed = changed or found != body
            body = found
        out += leb128.encode(len(body))
        out += body
    return bytes(out) if changed else None


def _replaced_body(body: bytes, others: Mapping[int, bytes]) -> bytes:
    _, first = locals_of(body, 0)
    out, copied = bytearray(), 0
    for op, at, after in instructions(body, first, len(body)):
        if op in others:
            out += body[copied:at]
            out += others[op]
            copied = after
    return bytes(out + body[copied:])
