"""The smallest memory limit that a module can run with, read from its data segments and the export __heap_base."""

from dataclasses import dataclass

from kube32.contract import K32S
from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.code import MEMORY_GROW, MEMORY_SIZE
from kube32.wasm.rewrite import data_end
from kube32.wasm.traits import has_instruction

_PAGE = K32S.page_bytes
_HEAP_BYTES = 4096  # allowed for a module that has an allocator
_GLOBAL_SECTION = 6
_I32_CONST = 0x41
_FLOAT_BYTES = {0x43: 4, 0x44: 8}
# `<u64>memory.size() << 16`: AssemblyScript's default allocator writes its end marker there when it starts.
_END_OF_PAGES = bytes.fromhex("3f00 ac 4210 86")


@dataclass(frozen=True, slots=True)
class MinimumMemory:
    """A limit below `required` cannot work. `recommended` is a valid limit with some heap, and `basis` explains it.

    Unless `is_exact`, the module does not tell its needs, and a limit between the two may well work.
    """

    required: int
    recommended: int
    basis: str
    is_exact: bool = True


def minimum_memory(wasm: bytes, info: ModuleInfo) -> MinimumMemory:
    """The minimum of a valid module. Zeroed data is not in the file, so only __heap_base gives an exact figure."""
    declared = max(info.memory_minimum, 1) * _PAGE
    if declared > _PAGE:
        return MinimumMemory(declared, declared, "as the module declares")
    heap_base = _heap_base(wasm, info)
    static = max(data_end(info), heap_base or 0)
    if has_instruction(wasm, info, MEMORY_SIZE):
        required = declared if _END_OF_PAGES in wasm else static
        return MinimumMemory(required, declared, "its allocator uses whole pages")
    if heap_base is None:
        return MinimumMemory(
            static, declared, "or less; link with --export=__heap_base for the exact minimum", False
        )
    heap = _HEAP_BYTES if has_instruction(wasm, info, MEMORY_GROW) else 0
    basis = f"stack, data and {heap // 1024} KiB of heap" if heap else "stack and data"
    total = static + heap
    step = 1024 if total <= _PAGE else _PAGE
    return MinimumMemory(static, -(-total // step) * step, basis)


def _heap_base(wasm: bytes, info: ModuleInfo) -> int | None:
    """The end of stack and data, if the module exports it."""
    export = info.exports.get("__heap_base")
    if export is None or export.kind != "global":
        return None
    _, position = leb128.read(wasm, next(s.payload_offset for s in info.sections if s.id == _GLOBAL_SECTION))
    for _ in range(export.index + 1):
        # Each global is a type, a mutability flag, a constant instruction and `end`.
        opcode, position = wasm[position + 2], position + 3
        value, position = (
            (0, position + _FLOAT_BYTES[opcode]) if opcode in _FLOAT_BYTES else leb128.read(wasm, position)
        )
        position += 1
    return value if opcode == _I32_CONST and value <= _PAGE else None
