"""Each superinstruction of pairs.inc against wasmtime, with edge values, traps and a branch to its second half."""

import re

import pytest
from kube32_build.build import ROOT
from wasmtime import wat2wasm

from tests.contract.differential.engines import TARGETS, Case, differences, reference

N, A, B, X, F, G = (f"(local.get ${name})" for name in "nabxfg")
BYTE = f"(i32.load8_u (i32.add {N} (i32.const 3)))"
BELOW = f"(f32.lt (f32.mul {F} {G}) (f32.const 4.5))"
MARK = "(local.set $a (i32.const 99))"
BODIES = {
    "stride_below": f"(loop (br_if 0 (i32.lt_u (local.tee $n (i32.add {N} {B})) (i32.const 100))))",
    "post_increment": f"""(block (br_if 0 (i32.and {N} (i32.const 1))) (local.set $a (i32.add {N} (i32.const -9))))
        (local.set $n (i32.add {N} (i32.const 1)))""",
    "switch_byte": f"(block (block (br_table 0 1 0 1 (i32.load8_u offset=1 {N}))) {MARK})",
    "test_byte": f"(if {BYTE} (then {MARK}))",
    "xor_byte": f"(local.set $a (i32.clz (i32.xor {BYTE} {B})))",
    "add_rotate": f"(local.set $a (i32.rotl (i32.add (i32.clz {N}) {N}) (i32.const 39)))",
    "xor_shr_64_s": f"(local.set $x (i64.mul (i64.xor (i64.shr_u {X} (i64.const 97)) {X}) {X}))",
    "xor_shr_64_a": f"(local.set $x (i64.mul (i64.xor (i64.shr_u (i64.add {X} {X}) (i64.const 27)) {X}) {X}))",
    "call_with_sum": f"(local.set $a (call $sum (i32.sub {N} (i32.const 2))))",
    "return_sum": f"(local.set $a (call $sum {N}))",
    "add_twice_f32": f"(local.set $f (f32.neg (f32.add (f32.add (f32.abs {F}) {G}) {F})))",
    "below_constant": f"(local.set $a {BELOW})",
    "below_constant_br": f"(block (br_if 0 {BELOW}) {MARK})",
    "set_bits_f32": f"(local.set $g (select {F} {G} (i32.and {N} (i32.const 1))))",
}
INPUTS = (
    0,
    1,
    2,
    3,
    93,
    65532,
    65533,
    65534,
    65535,
    0x40400000,
    0x7F800000,
    0x7FA00001,
    0xFFFFFFFD,
    0xFFFFFFFF,
)


def module():
    functions = "".join(
        f"""(func (export "{name}") (param $n i32) (result i64)
            (local $a i32) (local $b i32) (local $x i64) (local $f f32) (local $g f32)
            (local.set $x (i64.mul (i64.extend_i32_s {N}) (i64.const 0x9E3779B97F4A7C15)))
            (local.set $f (f32.reinterpret_i32 {N})) (local.set $g (f32.const 1.5)) (local.set $b (i32.const 7))
            (loop {body})
            {X} {N} call $mix {A} call $mix {F} i32.reinterpret_f32 call $mix {G} i32.reinterpret_f32 call $mix)"""
        for name, body in BODIES.items()
    )
    return wat2wasm(rf"""(module (memory 1) (data (i32.const 0) "\05\00\01\02\00\ff\03")
        (func $mix (param $x i64) (param $n i32) (result i64)
            (i64.add (i64.mul {X} (i64.const 1000003)) (i64.extend_i32_u {N})))
        (func $sum (param $n i32) (result i32) (i32.add (i32.clz {N}) {N}))
        {functions})""")


@pytest.mark.parametrize("target", TARGETS)
def test_pairs_give_the_results_of_wasmtime(target, tmp_path):
    table = (ROOT / "firmware/src/wasm/pairs.inc").read_text(encoding="utf-8")
    assert re.findall(r"^K32_PAIR\((\w+)", table, re.M) == list(BODIES)
    case = Case(bytes(module()), [(name, value) for name in BODIES for value in INPUTS])
    assert differences(case, reference(case), target, tmp_path) == []
