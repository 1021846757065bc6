"""What a valid module's code reveals about how it will run, for `kube32-cli check`."""

from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.code import CODE_SECTION, MEMORY_GROW, bodies, instructions, locals_of

_NO_LOCALS, _CALL, _LOCAL_GET = b"\x00", b"\x10", b"\x20"


def grows_memory(wasm: bytes, info: ModuleInfo) -> bool:
    """Whether it may ask for more than its initial memory."""
    return info.memory_maximum != info.memory_minimum and has_instruction(wasm, info, MEMORY_GROW)


def has_instruction(wasm: bytes, info: ModuleInfo, opcode: int) -> bool:
    """Whether the code contains memory.size or memory.grow, as `opcode` selects."""
    return any(
        op == opcode
        for body in _bodies(wasm, info)
        if bytes((opcode, 0)) in body
        for op, _, _ in instructions(body, locals_of(body, 0)[1], len(body))
    )


def repeats_constructors(wasm: bytes, info: ModuleInfo) -> bool:
    """Whether wasm-ld has wrapped the exports, as it does when nothing calls __wasm_call_ctors.

    That is the module's first function. Each wrapper calls it, then passes its parameters on.
    """
    code, first = _bodies(wasm, info), len(info.imports)

    def is_wrapper(index: int) -> bool:
        params = b"".join(_LOCAL_GET + leb128.encode(i) for i in range(len(info.type_of(index).params)))
        return index > first and code[index - first].startswith(
            _NO_LOCALS + _CALL + leb128.encode(first) + params + _CALL
        )

    exported = [export.index for export in info.exports.values() if export.kind == "func"]
    called_often = info.entry_point is None and any(info.type_of(index).params for index in exported)
    return called_often and all(map(is_wrapper, exported))


def function_sizes(wasm: bytes, info: ModuleInfo) -> list[int]:
    """The bytes of code of each function that the module defines."""
    return [len(body) for body in _bodies(wasm, info)]


def _bodies(wasm: bytes, info: ModuleInfo) -> list[bytes]:
    return [
        wasm[start:end]
        for section in info.sections
        if section.id == CODE_SECTION
        for start, end in bodies(wasm, section.payload_offset, section.payload_offset + section.size)
    ]
