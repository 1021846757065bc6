"""Runs the same calls on wasmtime and on the firmware's interpreter, natively or on the emulated Xtensa."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest
import wasmtime
from wasmtime import TrapCode

from kube32.contract import text
from tests.contract import firmware

TARGETS = ("native", pytest.param("xtensa", marks=pytest.mark.tier("slow")))  # it needs the cross toolchain
_TRAPS = {
    TrapCode.MEMORY_OUT_OF_BOUNDS: text.traps.memory_bounds,
    TrapCode.TABLE_OUT_OF_BOUNDS: text.traps.table_bounds,
    TrapCode.INDIRECT_CALL_TO_NULL: text.traps.null_element,
    TrapCode.BAD_SIGNATURE: text.traps.signature,
    TrapCode.INTEGER_OVERFLOW: text.traps.integer_overflow,
    TrapCode.INTEGER_DIVISION_BY_ZERO: text.traps.divide_by_zero,
    TrapCode.BAD_CONVERSION_TO_INTEGER: text.traps.conversion,
    TrapCode.UNREACHABLE: text.traps.unreachable,
}


@dataclass(frozen=True)
class Case:
    """A module and the calls to make on one instance. Each export takes an i32 and returns an i64."""

    wasm: bytes
    calls: Sequence[tuple[str, int]]
    memory_bytes: int = 2 * 65536


@cache
def _engine() -> wasmtime.Engine:
    config = wasmtime.Config()
    config.cranelift_nan_canonicalization = True
    config.cranelift_opt_level = "none"  # compiling takes far longer than running
    config.parallel_compilation = False
    return wasmtime.Engine(config)


def reference(case: Case) -> list[str]:
    """wasmtime's result for each call, in the format of `k32core script`."""
    store = wasmtime.Store(_engine())
    store.set_limits(memory_size=case.memory_bytes)
    exports = wasmtime.Instance(store, wasmtime.Module(_engine(), case.wasm), []).exports(store)
    results = []
    for export, argument in case.calls:
        try:
            results.append(f"values i64:{exports[export](store, argument) % 2**64:016x}")
        except wasmtime.Trap as trap:
            results.append(f"trap {_TRAPS[trap.trap_code]()}")
    store.close()
    return results


def differences(case: Case, expected: Sequence[str], target: str, folder: Path) -> list[str]:
    """The calls whose result on the interpreter is not the expected one. Module and script stay in `folder`."""
    module, script = folder / "case.wasm", folder / "script.txt"
    module.write_bytes(case.wasm)
    lines = [f"module {firmware.word(module)} memory={case.memory_bytes}"]
    lines += [f"call {export} i32:{argument:08x}" for export, argument in case.calls]
    script.write_text("".join(f"{line}\n" for line in lines))
    done = (firmware.run if target == "native" else firmware.emulated)("script", script)
    results = done.stdout.decode().splitlines()
    assert results[:1] == ["ok"] and len(results) == len(lines), (results[:1], done.returncode, done.stderr)
    return [
        f"{export}({argument}): {ours} on {target}, {theirs} on wasmtime"
        for (export, argument), ours, theirs in zip(case.calls, results[1:], expected, strict=True)
        if ours != theirs
    ]
