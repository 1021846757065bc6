"""Takes out of a module what only debuggers read, and leaves the names of its functions, for messages about traps."""

from kube32.formats import leb128

_HEADER = 8
_CUSTOM, _FUNCTIONS = 0, 1
_NAMES = b"\x04name"


def without_lines(wasm: bytes) -> bytes:
    """The module without custom sections, but for the functions' names."""
    out, position = bytearray(wasm[:_HEADER]), _HEADER
    while position < len(wasm):
        size, start = leb128.read(wasm, position + 1)
        end = start + size
        if wasm[position] != _CUSTOM:
            out += wasm[position:end]
        elif wasm.startswith(_NAMES, start):
            names = _NAMES + _function_names(wasm, start + len(_NAMES), end)
            out += bytes([_CUSTOM]) + leb128.encode(len(names)) + names
        position = end
    return bytes(out)


def _function_names(wasm: bytes, position: int, end: int) -> bytes:
    """That part of the section "name"; others name locals, data and so on."""
    while position < end:
        size, start = leb128.read(wasm, position + 1)
        if wasm[position] == _FUNCTIONS:
            return wasm[position : start + size]
        position = start + size
    return b""
