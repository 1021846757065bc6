"""The heap of a large program, for which the estimate of memory.py is too low."""

from collections.abc import Mapping

from kube32.python.heap import memory
from kube32.python.packing import archive

_SMALL_CHARS = 24 << 10  # of a project's own modules, packed
# Modules of CPython's library load into 1.5 to 1.8 times their size, and their functions and classes take the rest.
_HEAP_PER_CODE_BYTE = 2


def is_large(modules: Mapping[str, bytes]) -> bool:
    """`modules` are a project's own."""
    has_large_module = any(len(code) > archive.MODULE_BYTES for code in modules.values())
    return has_large_module or len(archive.program(modules)) > _SMALL_CHARS


def heap_bytes(modules: Mapping[str, bytes]) -> int:
    """What they take at the peak, at which an import also holds its whole file."""
    sizes = list(map(len, modules.values()))
    return _HEAP_PER_CODE_BYTE * sum(sizes) + max(sizes)


def further_heap_bytes(modules: Mapping[str, bytes]) -> int:
    """The part of `heap_bytes` that memory.py does not count. It is 0 unless the program is large."""
    if not is_large(modules):
        return 0
    return heap_bytes(modules) - memory.code_heap_bytes(modules.values())
