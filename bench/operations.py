"""Bench "operations": Xtensa instructions of each WebAssembly operation, as bytecode and as native code.

Each runs in a loop, with its operands and its result in locals. The count of an empty loop is subtracted.
"""

import itertools
import statistics
from pathlib import Path
from urllib.parse import quote

import wasmtime
from kube32_build.compile import emulate, toolchain, xtensa

from bench.harness import OUTPUT, Report
from bench.programs import BenchFailed, output
from kube32.console.errors import UserError

# The emulator's counter ticks once in 25 instructions, and a native operation can have only one.
ROUNDS = 500
_OPERANDS = {
    "i32": ("123456", "37"),
    "i64": ("0x123456789abc", "37"),
    "f32": ("1234.5", "3.25"),
    "f64": ("1234.5", "3.25"),
}
_INTEGER_BINARY = "add sub mul div_s div_u rem_s rem_u and or xor shl shr_s shr_u rotl rotr"
_INTEGER_COMPARISONS = "eq ne lt_s lt_u gt_s gt_u le_s le_u ge_s ge_u"
_BLOCK_BYTES = (0, 1, 12, 127, 128, 1000)
_MODULE = """(module (import "env" "k32_time_ms" (func $host (result i64)))
    (memory 1) (table 4 1000 funcref) (elem (i32.const 0) $leaf $leaf) (elem $elements func $leaf)
    (data $data "twelve bytes") (global $first (mut i32) (i32.const 0)) (global (mut i32) (i32.const 0))
    (global $third (mut i64) (i64.const 0))
    (func $leaf (param i32) (result i32) (local.get 0))
    {functions})"""


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("operations", "Xtensa instructions of single operations: native code / bytecode")
    try:
        toolchain.set_up()
    except UserError as missing:
        print(f"no figures of Xtensa: {missing}")
        return report.finish()
    xtensa.build()
    bodies = _arithmetic() | _accesses() | _blocks() | _others()
    interpreted, compiled = counts(bodies, ""), counts(bodies, "engine=native")
    ratios = {name: max(compiled[name], 0.0) / interpreted[name] for name in bodies}
    for name, ratio in ratios.items():
        report.add(name, ratio, "x", aim=1.0, note=f"{compiled[name]:.0f} of {interpreted[name]:.0f}")
    report.add("median", statistics.median(ratios.values()), "x")
    report.add("slower as native code", sum(ratio > 1 for ratio in ratios.values()), "operations", aim=0)
    return report.finish()


def counts(bodies: dict[str, str], options: str, folder: Path = OUTPUT) -> dict[str, float]:
    """The instructions of each statement, in a module that is loaded with these options."""
    statements = ["", *bodies.values()]
    functions = " ".join(_function(number, statement) for number, statement in enumerate(statements))
    module, script = folder / "operations.wasm", folder / "operations.txt"
    folder.mkdir(parents=True, exist_ok=True)
    module.write_bytes(wasmtime.wat2wasm(_MODULE.format(functions=functions)))
    lines = [f"module {quote(str(module))} memory=65536 {options}", "call 0 i32:00000001", "clock"]
    for number, rounds in itertools.product(range(len(statements)), (1, 1 + ROUNDS)):
        lines += [f"call {number} i32:{rounds:08x}", "clock"]
    script.write_text("".join(f"{line}\n" for line in [*lines, "entries"]), encoding="utf-8")
    answers = output(emulate.command(["script", str(script)], count=True), timeout_s=300).splitlines()
    entries = f"entries {len(lines) // 2 if options else 0}"
    if set(answers[1:-1:2]) != {"values"} or answers[-1] != entries:
        raise BenchFailed(f"the operations did not all run with {options or 'bytecode'}: {answers}")
    clocks = [int(answer.split()[1]) for answer in answers[2::2]]
    calls = [after - before for before, after in itertools.pairwise(clocks)]
    empty, *loops = [(long - short) / ROUNDS for short, long in zip(calls[::2], calls[1::2], strict=True)]
    return {name: loop - empty for name, loop in zip(bodies, loops, strict=True)}


def _function(number: int, statement: str) -> str:
    declared = " ".join(f"(local ${kind}{name} {kind})" for kind in _OPERANDS for name in ("a", "b", "r"))
    values = " ".join(
        f"(local.set ${kind}a ({kind}.const {a})) (local.set ${kind}b ({kind}.const {b}))"
        for kind, (a, b) in _OPERANDS.items()
    )
    return f"""(func (export "{number}") (param $left i32) {declared} (local $address i32) (local $ref funcref)
        {values} (local.set $address (i32.const 2048))
        (loop {statement} (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1))))))"""


def _arithmetic() -> dict[str, str]:
    found: dict[str, str] = {}

    def add(prefix: str, names: str, operand: str, arity: int, result: str) -> None:
        operands = " ".join(f"(local.get ${operand}{name})" for name in "ab"[:arity])
        for name in names.split():
            found[f"{prefix}.{name}"] = f"(local.set ${result}r ({prefix}.{name} {operands}))"

    for kind in ("i32", "i64"):
        add(kind, _INTEGER_BINARY, kind, 2, kind)
        add(kind, _INTEGER_COMPARISONS, kind, 2, "i32")
        add(kind, "clz ctz popcnt extend8_s extend16_s", kind, 1, kind)
        add(kind, "eqz", kind, 1, "i32")
    for kind in ("f32", "f64"):
        add(kind, "add sub mul div min max copysign", kind, 2, kind)
        add(kind, "eq ne lt gt le ge", kind, 2, "i32")
        add(kind, "abs neg ceil floor trunc nearest sqrt", kind, 1, kind)
    for whole, real, sign in itertools.product(("i32", "i64"), ("f32", "f64"), "su"):
        add(whole, f"trunc_{real}_{sign} trunc_sat_{real}_{sign}", real, 1, whole)
        add(real, f"convert_{whole}_{sign}", whole, 1, real)
    for whole, real in (("i32", "f32"), ("i64", "f64")):
        add(whole, f"reinterpret_{real}", real, 1, whole)
        add(real, f"reinterpret_{whole}", whole, 1, real)
    add("i32", "wrap_i64", "i64", 1, "i32")
    add("i64", "extend32_s", "i64", 1, "i64")
    add("i64", "extend_i32_s extend_i32_u", "i32", 1, "i64")
    add("f32", "demote_f64", "f64", 1, "f32")
    add("f64", "promote_f32", "f32", 1, "f64")
    return found


def _accesses() -> dict[str, str]:
    found = {}
    for kind, widths in {"i32": (8, 16), "i64": (8, 16, 32), "f32": (), "f64": ()}.items():
        for name in ("load", *(f"load{width}_{sign}" for width in widths for sign in "su")):
            found[f"{kind}.{name}"] = f"(local.set ${kind}r ({kind}.{name} offset=8 (local.get $address)))"
        for name in ("store", *(f"store{width}" for width in widths)):
            found[f"{kind}.{name}"] = f"({kind}.{name} offset=8 (local.get $address) (local.get ${kind}a))"
    near_end = "(local.set $address (i32.const 65500))"
    found["i32.load, in the last 264 bytes"] = f"{near_end} {found['i32.load']}"
    found["i32.store, in the last 264 bytes"] = f"{near_end} {found['i32.store']}"
    return found


def _blocks() -> dict[str, str]:
    found = {}
    for size in _BLOCK_BYTES:
        last = f"(i32.const {size})"
        found[f"memory.copy of {size}"] = f"(memory.copy (local.get $address) (i32.const 0) {last})"
        found[f"memory.fill of {size}"] = f"(memory.fill (local.get $address) (local.get $i32b) {last})"
    found["memory.copy of 12, overlapping"] = (
        "(memory.copy (local.get $address) (i32.const 2044) (i32.const 12))"
    )
    found["memory.copy of 12, from the end"] = (
        "(memory.copy (local.get $address) (i32.const 65524) (i32.const 12))"
    )
    return found


def _others() -> dict[str, str]:
    zero, one = "(i32.const 0)", "(i32.const 1)"
    return {
        "select": "(local.set $i32r (select (local.get $i32a) (local.get $i32b) (local.get $left)))",
        "select of i64": "(local.set $i64r (select (local.get $i64a) (local.get $i64b) (local.get $left)))",
        "br_if": "(block (br_if 0 (local.get $left)) unreachable)",
        "br_table": f"(block (block (br_table 0 1 0 {one})) unreachable)",
        "call": "(local.set $i32r (call $leaf (local.get $i32a)))",
        "call_indirect": f"(local.set $i32r (call_indirect (param i32) (result i32) (local.get $i32a) {one}))",
        "call of a host function": "(local.set $i64r (call $host))",
        "global.get": "(local.set $i32r (global.get $first))",
        "global.set": "(global.set $first (local.get $i32a))",
        "global.get of i64": "(local.set $i64r (global.get $third))",
        "global.set of i64": "(global.set $third (local.get $i64a))",
        "memory.size": "(local.set $i32r (memory.size))",
        "memory.grow": f"(local.set $i32r (memory.grow {zero}))",
        "memory.init": f"(memory.init $data (local.get $address) {zero} (i32.const 12))",
        "data.drop": "(data.drop $data)",
        "table.get": f"(local.set $ref (table.get {one}))",
        "table.set": "(table.set (i32.const 2) (local.get $ref))",
        "table.size": "(local.set $i32r (table.size))",
        "table.grow": f"(local.set $i32r (table.grow (local.get $ref) {one}))",
        "table.fill": f"(table.fill (i32.const 2) (local.get $ref) {one})",
        "table.copy": f"(table.copy (i32.const 2) {zero} {one})",
        "table.init": f"(table.init $elements (i32.const 2) {zero} {one})",
        "elem.drop": "(elem.drop $elements)",
    }
