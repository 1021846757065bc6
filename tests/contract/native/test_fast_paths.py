"""The generator's shortcuts behave like the interpreter at the edges of what they cover."""

import random

import pytest
from wasmtime import wat2wasm

from tests.contract.constant_segments import marker
from tests.contract.native.engines import ALTERNATING, NATIVE, OUTSIDE, call

MEMORY = 600
SEGMENT, SEGMENT_BYTES = 2**32 - 1024, 600
# It also gives the memory new content.
CHECKSUM = f"""(func (export "sum") (result i32) (local $at i32) (local $sum i32)
    (loop (local.set $sum (i32.add (i32.rotl (local.get $sum) (i32.const 5)) (i32.load (local.get $at))))
        (i32.store (local.get $at) (i32.mul (i32.add (local.get $at) (i32.const 1)) (i32.const 0x9E3779B1)))
        (br_if 0 (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 4))) (i32.const {MEMORY}))))
    (local.get $sum))"""


def with_constants(functions):
    content = "".join(f"\\{byte:02x}" for byte in random.Random(0).randbytes(SEGMENT_BYTES))
    text = f'(module (memory 1) {functions} (data (i32.const {SEGMENT}) "{content}"))'
    return bytes(wat2wasm(text)) + marker(b"\0")


def test_blocks_are_copied_and_filled_exactly(load, agreed):
    operands = "(param i32 i32 i32) ({} (local.get 0) (local.get 1) (local.get 2))"
    functions = [f'(func (export "{name}") {operands.format(f"memory.{name}")})' for name in ("copy", "fill")]
    lines = [load(with_constants(" ".join([*functions, CHECKSUM])), f"memory={MEMORY}")]
    limit, end = MEMORY - 264, SEGMENT + SEGMENT_BYTES
    for size in (*range(18), 127, 128, 265, 2**32 - 1):
        edges = (0, 3, limit - 1, limit, MEMORY - size, MEMORY - size + 1, -1)
        sources = (*edges, 8, 9, 10, SEGMENT - 1, SEGMENT, end - 265, end - 264, end - size, end - size + 1)
        cases = [("copy", 9, source) for source in sources] + [("copy", to, 130) for to in edges]
        cases += [("copy", to, SEGMENT + 1) for to in edges] + [
            ("fill", to, 0x1A5) for to in (*edges, SEGMENT)
        ]
        for name, to, source in cases:
            lines += [f"{call(name, to)} i32:{source % 2**32:08x} i32:{size:08x}", "call sum"]
    answers, entries = agreed(lines)
    assert entries >= len(lines) - 1
    assert set(answers[1::2]) == {"values", OUTSIDE}


def test_loads_are_exact_around_a_large_constant_segment(load, agreed):
    functions, lines = [], []
    for access, width in {"i64.load8_u": 1, "i64.load16_s": 2, "i64.load32_u": 4, "i64.load": 8}.items():
        for offset in (0, 63, 64, 255):
            for address in (
                f"offset={offset} (local.get 0)",
                f"(i32.add (local.get 0) (i32.const {offset}))",
            ):
                name = f"f{len(functions)}"
                functions.append(f'(func (export "{name}") (param i32) (result i64) ({access} {address}))')
                last = SEGMENT_BYTES - width - offset
                positions = (
                    -offset - 1,
                    -offset,
                    -1,
                    0,
                    SEGMENT_BYTES - 265,
                    SEGMENT_BYTES - 264,
                    last,
                    last + 1,
                )
                lines += [call(name, SEGMENT + position) for position in positions]
                lines += [call(name, MEMORY - width - offset + more) for more in (0, 1)]
    answers, entries = agreed([load(with_constants(" ".join(functions)), f"memory={MEMORY}"), *lines])
    assert entries == len(lines)
    assert OUTSIDE in answers and len(set(answers)) > 30


def with_stack_frame(size, between=""):
    """`f` takes the stack pointer and a number of iterations. It accesses both ends of its frame."""
    return f"""(module (memory 1) (global $stack (mut i32) (i32.const 0))
        (func $framed (param $left i32) (result i32) (local $frame i32)
            (global.set $stack (local.tee $frame (i32.sub (global.get $stack) (i32.const {size}))))
            (loop (i32.store (local.get $frame) (i32.add (local.get $left) (global.get $stack)))
                (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
            {between}
            (if (i32.load (local.get $frame)) (then (i32.store offset={size - 4} (local.get $frame) (i32.const 7))))
            (i32.load (local.get $frame)))
        (func (export "f") (param i32 i32) (result i32)
            (global.set $stack (local.get 0))
            (i32.add (call $framed (local.get 1)) (local.get 1))) {CHECKSUM})"""


@pytest.mark.parametrize("size", [16, 264, 268, 512])
def test_a_stack_frame_is_checked_exactly(size, load, agreed):
    lines = []
    for pointer in (size - 1, size, MEMORY - 265 + size, MEMORY, MEMORY + 1, MEMORY + size):
        lines.append(load(with_stack_frame(size), f"memory={MEMORY}"))
        lines += [f"{call('f', pointer)} i32:00000003", "places", "call sum"]
    answers, _ = agreed(lines)
    assert [answers[at] == OUTSIDE for at in (1, 5, 13, 17, 21)] == [True, False, False, True, True]


def test_a_frame_that_is_partly_outside_continues_as_bytecode(load, agreed):
    """The function uses only the part that is inside."""
    module = with_stack_frame(16, "(i32.store (local.get $frame) (i32.const 0))")
    inside, outside = (f"{call('f', pointer)} i32:00000003" for pointer in (MEMORY, MEMORY + 8))
    answers, entries = agreed([load(module, f"memory={MEMORY}"), inside, outside, inside])
    assert answers[1:] == ["values i32:00000003"] * 3
    assert entries == 2


@pytest.mark.parametrize("iterations", range(5, 13))
def test_a_call_with_a_frame_outside_does_not_change_to_native_code(iterations, load, agreed):
    """The first call leaves the module in either engine, so the second can begin as bytecode."""
    calls = [f"{call('f', pointer)} i32:{iterations:08x}" for pointer in (MEMORY, MEMORY + 8)]
    lines = [load(with_stack_frame(16), f"memory={MEMORY}"), *calls]
    assert agreed(lines, "fuel=3", engine=ALTERNATING)[0][2] == OUTSIDE


def test_a_changed_frame_address_is_checked_again(load, agreed):
    module = with_stack_frame(16, f"(if (local.get $frame) (then (local.set $frame (i32.const {MEMORY}))))")
    answers, entries = agreed([load(module, f"memory={MEMORY}"), f"{call('f', 100)} i32:00000001"])
    assert (answers[1], entries) == (OUTSIDE, 1)


def test_a_table_selects_each_case_and_its_default(load, agreed):
    lines = []
    for cases in (0, 1, 2, 3, 9, 13, 17, 26, 100, 205, 256, 257):
        labels = " ".join(str(case % 2) for case in range(cases))
        lines.append(
            load(f"""(module (func (export "f") (param i32) (result i32)
                (block (block (block (br_table {labels} 2 (local.get 0))) (return (i32.const 0)))
                    (return (i32.const 1)))
                (i32.const 2)))""")
        )
        lines += [call("f", index) for index in (0, 1, cases - 1, cases, cases + 1, 255, 256, 2**30, -1)]
    assert agreed(lines)[1] == len(lines) - 12


@pytest.mark.parametrize("engine", [NATIVE, ALTERNATING])
def test_an_unrolled_loop_ends_and_traps_in_either_copy(engine, load, agreed):
    module = """(module (memory 1) (func (export "f") (param $at i32) (param $left i32) (result i32)
        (block (loop (i32.store8 (local.get $at) (local.get $left))
            (br_if 1 (i32.eq (local.tee $at (i32.add (local.get $at) (i32.const 1))) (i32.const 100)))
            (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1))))))
        (i32.add (local.get $at) (i32.shl (local.get $left) (i32.const 16)))))"""
    lines = [load(module, f"memory={MEMORY}")]
    for count in range(1, 8):
        for first, left in ((0, count), (100 - count, 50), (MEMORY - count, 50)):
            lines += [f"{call('f', first)} i32:{left:08x}", "places"]
    answers, entries = agreed(lines, "fuel=2", engine=engine)
    assert answers.count(OUTSIDE) == 7 and entries > 0


def test_a_slot_that_a_loop_reads_again_is_stored(load, agreed):
    """Before the branch back, $kept looks like a temporary. The other locals take the registers."""
    others = " ".join(f"(local.set {n} (i32.add (local.get {n}) (local.get {n})))" for n in range(3, 11))
    module = f"""(module (func (export "f") (param $left i32) (result i32) (local $kept i32) (local $sum i32)
        (local {"i32 " * 8})
        (loop {others * 3} (local.set $sum (i32.add (local.get $sum) (local.get $kept)))
            (local.set 3 (i32.clz (local.get $left))) ;; so that ACC does not hold $sum instead
            (local.set $kept (i32.shl (local.get $left) (i32.const 4)))
            (local.set $sum (i32.xor (i32.shr_u (local.get $sum) (i32.const 1)) (local.get $kept)))
            (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
        (local.get $sum)))"""
    assert agreed([load(module), call("f", 5)])[1] == 1
