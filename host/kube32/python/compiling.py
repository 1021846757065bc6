"""Compiles Python source with the runtime's own compiler, so that its errors are found before a deployment."""

import hashlib
import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import wasmtime

from kube32.console.errors import UserError
from kube32.contract import ABI, NAMES, limits_for
from kube32.formats.wasm_module import parse_module
from kube32.wasm.cache import CompiledCache
from kube32.wasm.constants import lowered

_PAGE_BYTES = 1 << 16
_STACK_BYTES = 1 << 18
_HEAP_BYTES = 1 << 23
_CACHED_FILES = 8
_STRIPPING_LEVEL = 3  # of micropython.opt_level
_TOO_DEEP = "SyntaxError: the code is nested too deeply"
_PLACE = re.compile(r'File ".*", line (\d+)')


def load(runtime: bytes, cache: Path | None = None) -> tuple[Any, Any]:
    """A wasmtime engine and the runtime as its module. The machine code is kept in the folder `cache`."""
    config = wasmtime.Config()
    config.cranelift_opt_level = "none"
    config.wasm_custom_page_sizes = True
    engine = wasmtime.Engine(config)
    files, key = CompiledCache(cache, _CACHED_FILES, "python"), hashlib.sha256(runtime).hexdigest()
    if stored := files.get(key):
        try:
            return engine, wasmtime.Module.deserialize(engine, stored)
        except wasmtime.WasmtimeError:  # made for another processor
            pass
    if NAMES.constants_section.encode() in runtime:
        runtime = lowered(runtime, parse_module(runtime, limits_for("sim")))
    module = wasmtime.Module(engine, runtime)
    files.put(key, bytes(module.serialize()))
    return engine, module


class Instance:
    """The runtime with the given host functions. A call of any other traps.

    By default, `k32_need` reports whether they include the functions for directories.
    """

    def __init__(self, loaded: tuple[Any, Any], functions: Mapping[str, Callable[..., int | None]]) -> None:
        engine, module = loaded
        self._store, linker = wasmtime.Store(engine), wasmtime.Linker(engine)
        answer = 0 if "k32_fs_stat" in functions else ABI.errors["K32_ERR_INVAL"]
        linked = {"k32_need": lambda *_: answer, **functions}
        for each in module.imports:
            if each.name in linked:
                linker.define_func(each.module, each.name, each.type, linked[each.name])
        linker.define_unknown_imports_as_traps(module)
        self._exports = linker.instantiate(self._store, module).exports(self._store)
        self._memory = self._exports["memory"]

    def call(self, export: str, *arguments: int) -> int:
        """Raises wasmtime.Trap."""
        return int(self._exports[export](self._store, *arguments) or 0)

    def read(self, address: int, length: int) -> bytes:
        """A part of its memory."""
        return bytes(self._memory.read(self._store, address, address + length))

    def write(self, address: int, data: bytes) -> None:
        """Changes a part of its memory."""
        if data:
            self._memory.write(self._store, data, address)

    def close(self) -> None:
        """Frees its memory. The host functions refer to the instance, so it is never collected."""
        self._store.close()

    def grow(self, size: int) -> int:
        """Adds at least this many bytes of memory, and returns their address."""
        return int(self._memory.grow(self._store, -(-size // _PAGE_BYTES))) * _PAGE_BYTES


class Compiler:
    """Turns source into MicroPython's .mpy format."""

    def __init__(self, runtime: bytes, cache: Path | None = None) -> None:
        self._loaded = load(runtime, cache)

    def compile(
        self, name: str, source: str, shown: Path | None = None, *, is_stripped: bool = False
    ) -> bytes:
        """`name` appears in tracebacks. Stripped code has no line numbers and no assertions.

        Raises UserError, which has the line and calls the file `shown`.
        """
        output, log = bytearray(), list[str]()

        def write(address: int, length: int) -> int:
            output.extend(instance.read(address, length))
            return length

        def note(address: int, length: int) -> None:
            log.append(instance.read(address, length).decode(errors="replace"))

        instance = Instance(
            self._loaded, {"k32_resp_write": write, "k32_log": note, "k32_time_ms": lambda: 0}
        )
        path, text = name.encode(), source.encode()
        start = instance.grow(len(path) + len(text) + _STACK_BYTES)
        heap = instance.grow(_HEAP_BYTES)
        instance.write(start, path + text)
        instance.call("py_set_stack", heap)
        try:
            level = _STRIPPING_LEVEL * is_stripped
            if not instance.call("py_compile", start, len(path), len(text), heap, heap + _HEAP_BYTES, level):
                return bytes(output)
        except wasmtime.Trap:
            log = [_TOO_DEEP]
        finally:
            instance.close()
        lines = _PLACE.findall("\n".join(log))
        cause = next((line for line in log if re.match(r"\w+Error", line)), log[-1])
        cause = cause.replace("RuntimeError: maximum recursion depth exceeded", _TOO_DEEP)
        raise UserError(cause, 1, file=shown or Path(name), line=int(lines[-1]) if lines else 0)
