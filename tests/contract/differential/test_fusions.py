"""Instruction sequences that the translator merges or defers, each with the result that it must keep."""

import pytest
from wasmtime import wat2wasm

from tests.contract.differential.engines import TARGETS, Case, differences, reference
from tests.contract.firmware import script, word

WIDE = [
    f"(i64.{op} (local.get $x) {operand})"
    for op in ("add", "sub", "mul", "and", "or", "xor", "shl", "shr_s", "shr_u", "rotl", "rotr")
    for operand in ("(i64.const 63)", "(i64.const 0x123456789)", "(local.get $x)")
] + ["(i64.load (i32.const 0))", "(i64.load (local.get $zero))"]


def each_returns_65(bodies, target, folder):
    functions = "".join(
        f"""(func (export "f{number}") (param $zero i32) (result i64)
              (local $x i64) (local $low i32) (local $next i32)
              (local.set $x (i64.const -2)) (local.set $next (i32.const 65))
              {body} i64.extend_i32_u)"""
        for number, body in enumerate(bodies)
    )
    wasm = wat2wasm(f"""(module (memory 1) (global $seven (mut i32) (i32.const 7))
        {functions})""")
    case = Case(bytes(wasm), [(f"f{number}", 0) for number in range(len(bodies))])
    expected = [f"values i64:{65:016x}"] * len(bodies)
    assert reference(case) == expected
    assert differences(case, expected, target, folder) == []


@pytest.mark.parametrize("target", TARGETS)
def test_a_wrapped_result_writes_one_slot(target, tmp_path):
    uses = ("local.set $low", "local.tee $low drop")
    bodies = [f"{wide} i32.wrap_i64 {use} local.get $next" for wide in WIDE for use in uses]
    each_returns_65(bodies, target, tmp_path)


@pytest.mark.parametrize("target", TARGETS)
def test_a_local_deep_in_the_operand_stack_keeps_its_value(target, tmp_path):
    bodies = [
        f"""(local.tee $low (i32.add (local.get $next) (local.get $zero)))
            {"i32.const 1 " * depth} global.get $seven {"drop " * (depth + 1)}"""
        for depth in range(28, 36)
    ]
    each_returns_65(bodies, target, tmp_path)


def test_a_br_table_without_its_values_is_refused_in_dead_code(tmp_path):
    path = tmp_path / "invalid.wasm"
    path.write_bytes(wat2wasm("(module (func (result i32) unreachable (block (br_table 1 (i32.const 0)))))"))
    (result,) = script([f"module {word(path)}"], tmp_path)
    assert result.startswith("refused") and "values are missing" in result
