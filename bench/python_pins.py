"""The part of the bench "python" for pins: WebAssembly instructions, which wasmtime's fuel counts exactly."""

import ast
import io
import statistics
import struct
from collections.abc import Callable
from itertools import pairwise
from typing import Any

import wasmtime

from bench.harness import Report
from bench.programs import BenchFailed
from kube32.contract import ABI
from kube32.python import runtime
from kube32.python.packing import archive, library, private_modules
from kube32.python.source.references import references_of

DEVKIT_US_PER_INSTRUCTION = 0.0285
"""The time of pystone on the emulated devkit, divided by its instructions."""
PULSE_AIM_US, EDGE_AIM_US = 30, 250
_REPEATS = 50
_MEMORY_BYTES = 1 << 16
_PROGRAM = """
from machine import Pin
count = 0
def counts(pin):
    global count
    count += 1
clock = Pin(1, Pin.OUT)
Pin(2, Pin.IN).irq(counts)
for _ in range({repeats}):
    {pulse}
"""
_PULSES = ("clock(1); clock(0)", "clock.value(1); clock.value(0)", "clock.on(); clock.off()")


class _CountedPod:
    """Runs a program and one tick. `writes` and `edges` have the remaining fuel at each such host call."""

    def __init__(self, loaded: tuple[Any, Any], source: str) -> None:
        modules = library.modules_for({"main.py": references_of(ast.parse(source), "main.py")})
        modules = private_modules.packed(modules)
        modules["main.py"] = runtime.compiler().compile("main.py", source)
        self._code = io.BytesIO(archive.program(modules).encode())
        self.writes: list[int] = []
        self.edges: list[int] = []
        without_effect = ("k32_time_ms", "k32_fs_close", "esp32_gpio_set_mode", "k32_edges_watch")
        functions: dict[str, Callable[..., int | None]] = {
            **dict.fromkeys(without_effect, lambda *_: 0),
            "k32_env_get": lambda *_: ABI.errors["K32_ERR_NOENT"],
            "k32_mem_stats": lambda _, limit: self._put(limit, struct.pack("<I", _MEMORY_BYTES)),
            "k32_fs_open": lambda *_: self._code.seek(0),
            "k32_fs_seek": lambda _file, offset, _origin: self._code.seek(offset),
            "k32_fs_read": lambda _file, out, length: self._put(out, self._code.read(length)),
            "k32_log": self._fail,
            "esp32_gpio_write": self._write_pin,
            "k32_edges_read": self._read_edge,
        }
        engine, module = loaded
        self._store, linker = wasmtime.Store(engine), wasmtime.Linker(engine)
        for each in module.imports:
            if each.name in functions:
                linker.define_func(each.module, each.name, each.type, functions[each.name])
        linker.define_unknown_imports_as_traps(module)
        self._store.set_fuel(1 << 40)
        exports: Any = linker.instantiate(self._store, module).exports(self._store)
        self._memory = exports["memory"]
        exports["k32_init"](self._store)
        exports["k32_tick"](self._store, 0)
        self._store.close()

    def _put(self, address: int, data: bytes) -> int:
        if data:
            self._memory.write(self._store, data, address)
        return len(data)

    def _fail(self, address: int, length: int) -> None:
        raise BenchFailed(f"the pod has logged {self._memory.read(self._store, address, address + length)!r}")

    def _write_pin(self, _pin: int, _level: int) -> int:
        self.writes.append(self._store.get_fuel())
        return 0

    def _read_edge(self, out: int, _capacity: int, _timeout_ms: int) -> int:
        if len(self.edges) == _REPEATS:
            return 0
        self.edges.append(self._store.get_fuel())
        self._put(out, struct.pack("<IQ", 0, 2))
        return 1


def _gaps(fuel: list[int]) -> list[int]:
    return [before - after for before, after in pairwise(fuel)]


def measure(report: Report) -> None:
    """Adds a devkit's estimated times for the shortest pulse, and for an edge whose handler counts."""
    config = wasmtime.Config()
    config.consume_fuel = True
    config.cranelift_opt_level = "none"
    engine = wasmtime.Engine(config)
    loaded = engine, wasmtime.Module(engine, runtime._read(runtime._FLAT_MODULE).data)

    def add(name: str, instructions: float, aim_us: int) -> None:
        note = f"on a devkit, estimated from {instructions:.0f} WebAssembly instructions"
        report.add(name, instructions * DEVKIT_US_PER_INSTRUCTION, "us", aim=aim_us, note=note)

    for pulse in _PULSES:
        pod = _CountedPod(loaded, _PROGRAM.format(repeats=_REPEATS, pulse=pulse))
        add(f"pulse of {pulse}", statistics.median(_gaps(pod.writes)[::2]), PULSE_AIM_US)
    add("edge whose handler counts", statistics.mean(_gaps(pod.edges)), EDGE_AIM_US)
