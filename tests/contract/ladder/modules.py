"""Compiles the ladder's pods: C as the examples are compiled, WAT by wasmtime."""

from pathlib import Path

import wasmtime

from kube32.sdk.compilers import c_compiler
from kube32.sdk.rendering import C_HEADER, bindings

PODS = Path(__file__).parent / "pods"
_READERS = Path(__file__).parents[3] / "firmware" / "modules" / "include"
# One page of memory, 4 KiB of it for the stack.
_LINK = ("--initial-memory=65536", "--max-memory=65536", "-z", "stack-size=4096")


class Modules:
    """The modules of the pods, each made when it is first asked for. `place` is a folder for them."""

    def __init__(self, place: Path) -> None:
        self._place = place
        (place / "runtime").mkdir()
        (place / "runtime" / C_HEADER).write_text(bindings(C_HEADER))

    def path(self, pod: str) -> Path:
        """The file of a pod's module."""
        made = self._place / f"{pod}.wasm"
        text = PODS / f"{pod}.wat"
        if made.exists():
            return made
        if text.exists():
            made.write_bytes(wasmtime.wat2wasm(text.read_text()))
            return made
        c_compiler().build([PODS / f"{pod}.c"], made, [self._place, _READERS], ["-Werror"], _LINK)
        return made
