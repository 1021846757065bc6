"""Instruction sequences that the translator merges or defers, each with the result that it must keep."""

import pytest
from wasmtime import wat2wasm

from tests.contract.differential.engines import TARGETS, Case, differences, reference
from tests.contract.firmware import script, word

pytestmark = pytest.mark.tier("fast")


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
    assert result.startswith("refused") and "too few values on the stack" in result


@pytest.mark.parametrize("target", TARGETS)
def test_a_local_is_zero_on_every_path_that_does_not_write_it(target, tmp_path):
    mark = "(local.set $x (i64.const 5))"
    paths = [
        "",
        f"(block (br_if 0 (local.get 0)) {mark})",
        f"(block (block (br_table 0 1 (local.get 0))) {mark})",
        f"(if (local.get 0) (then {mark}))",
        f"(if (local.get 0) (then {mark}) (else (return (local.get $x))))",
        f"(if (local.get 0) (then) (else {mark}))",
        f"(block (block (br_if 0 (local.get 0)) {mark} (br 1)))",
        f"(block (loop (br_if 1 (local.get 0)) {mark}))",
    ]
    bodies = [
        f"{'(local i32)' * before} (local $x i64) (local f32) {path}"
        for path in paths
        for before in (0, 63, 64)
    ]
    dirt = "".join(f"(local.set {number} (i32.const -1))" for number in range(80))
    functions = "".join(
        f"""(func $f{number} (param i32) (result i64) {body} (local.get $x))
            (func (export "f{number}") (param i32) (result i64) (call $dirty) (call $f{number} (local.get 0)))"""
        for number, body in enumerate(bodies)
    )
    wasm = wat2wasm(f"(module (memory 1) (func $dirty {'(local i32)' * 80} {dirt}) {functions})")
    case = Case(bytes(wasm), [(f"f{number}", taken) for number in range(len(bodies)) for taken in (0, 1)])
    assert differences(case, reference(case), target, tmp_path) == []


@pytest.mark.parametrize("target", TARGETS)
def test_every_form_of_access_is_checked_to_the_byte(target, tmp_path):
    accesses = [f"(drop (i64.load{bits} {{}}))" for bits in ("8_u", "16_s", "32_u", "")]
    accesses += [f"(i64.store{bits} {{}} (i64.const 1))" for bits in ("8", "16", "32", "")]
    edges = [*range(65536 - 9, 65537), 2**32 - 8, 2**32 - 4, 2**32 - 1]
    places = ["(local.get 0)", "offset=4 (local.get 0)", "(i32.add (local.get 0) (i32.const 4))"]
    varying = [access.format(place) for access in accesses for place in places]
    fixed = [
        access.format(f"offset={by} (i32.const {at})") for access in accesses for at in edges for by in (0, 4)
    ]
    functions = "".join(
        f'(func (export "f{number}") (param i32) (result i64) {body} (i64.const 0))'
        for number, body in enumerate(varying + fixed)
    )
    calls = [(f"f{number}", at) for number in range(len(varying)) for at in edges]
    calls += [(f"f{len(varying) + number}", 0) for number in range(len(fixed))]
    case = Case(bytes(wat2wasm(f"(module (memory 1) {functions})")), calls)
    assert differences(case, reference(case), target, tmp_path) == []
