"""Bounds, traps, backtraces, stack limits, polls and snapshots of native code are those of the interpreter.

Both engines run on the emulated Xtensa, because the depth of a stack depends on the processor.
"""

import pytest

from kube32.python import runtime
from kube32.python.packing import archive
from tests.contract import constant_segments
from tests.contract.differential.trap_bodies import BODIES
from tests.contract.firmware import word
from tests.contract.modules_gen import ABI, MEMORIES, command, generate
from tests.contract.native.engines import ALTERNATING, NATIVE, OUTSIDE, call

ACCESSES = {
    "i32.load8_u": 1,
    "i32.load16_s": 2,
    "i32.load": 4,
    "i64.load": 8,
    "i32.store8": 1,
    "i32.store16": 2,
    "i32.store": 4,
    "i64.store": 8,
}
# What each adds to its argument. A sum wraps around, and an offset does not.
ADDRESSES = {
    **{f"offset={offset} (local.get 0)": offset for offset in (0, 3, 255, 256, 2047, 70000)},
    **{f"(i32.add (local.get 0) (i32.const {added}))": added for added in (2, 255, -3)},
}


@pytest.mark.parametrize("memory", [1, 7, 263, 264, 265, 300, 4096])
def test_every_access_is_exact_at_both_ends_of_a_small_memory(memory, load, agreed, tmp_path):
    functions, calls = [], []
    for access, width in ACCESSES.items():
        for address, added in ADDRESSES.items():
            if 256 <= added < 2048 and memory < 4096:  # such code needs more memory
                continue
            name, kind = f"f{len(functions)}", access[:3]
            body = (
                f"({access} {address} ({kind}.const -2))"
                if "store" in access
                else f"(drop ({access} {address}))"
            )
            functions.append(f'(func (export "{name}") (param i32) {body})')
            edges = (-width, -1, 0, memory - width, memory - width + 1, memory - 265 + added, memory)
            calls += [call(name, edge - added) for edge in edges]
    lines = [load(f"(module (memory 1) {' '.join(functions)})", f"memory={memory}"), *calls]
    answers, entries = agreed([*lines, f"capture {word(tmp_path / 'pod.k32s')}"])
    assert entries == len(calls)
    assert {OUTSIDE, "values"} <= set(answers)


def test_a_constant_address_is_checked_in_a_memory_of_no_pages(load, agreed):
    module = '(module (memory 0) (func (export "f") (param i32) (i32.store (i32.const 0) (local.get 0))))'
    assert agreed([load(module), call("f", 1)]) == (["ok", OUTSIDE], 1)


@pytest.mark.parametrize(("memory", "answer", "entries"), [(103, OUTSIDE, 0), (104, "values", 1)])
def test_an_instance_with_less_memory_than_its_code_assumes_is_interpreted(
    memory, answer, entries, load, agreed
):
    module = '(module (memory 1) (func (export "f") (param i32) (i32.store (i32.const 100) (local.get 0))))'
    assert agreed([load(module, f"memory={memory}"), call("f", 1)]) == (["ok", answer], entries)


def test_a_module_that_cannot_be_compiled_is_interpreted(load, agreed):
    module = """(module (table 1 funcref) (table $second funcref (elem $one))
        (func $one (result i32) (i32.const 1))
        (func (export "f") (param i32) (result i32) (call_indirect $second (result i32) (local.get 0))))"""
    assert agreed([load(module), call("f", 0)]) == (["ok", "values i32:00000001"], 0)


@pytest.mark.parametrize(("count", "entries"), [(1024, 1), (1025, 0)])
def test_a_function_with_too_many_literals_is_interpreted(count, entries, load, agreed):
    literals = [100_000 + number * 7919 % count for number in range(count)]
    body = " ".join(f"i32.const {literal} i32.add i32.const 3 i32.rotl" for literal in literals)
    module = f'(module (func (export "f") (param i32) (result i32) local.get 0 {body}))'
    assert agreed([load(module), call("f", 1)])[1] == entries


def test_exactly_the_constant_segment_can_be_read(load, agreed, tmp_path):
    bodies = [body for kind in constant_segments.LOADS for body in constant_segments.load_bodies(kind)]
    bodies += [
        "(i32.store (local.get $p) (i32.load (local.get $p))) i32.const 0",
        "(drop (i32.load offset=4 (local.get $p))) (i32.store8 (local.get $p) (i32.const 1)) i32.const 0",
        "(memory.copy (i32.const 0) (local.get $p) (i32.const 4)) (i32.load (i32.const 0))",
    ]
    lines = []
    for body in bodies:
        # A checksum of what the body has stored replaces a snapshot after each call.
        summed = f"{body} (i32.load (i32.const 0)) (i32.load (i32.const 4)) i32.add i32.add"
        lines.append(load(constant_segments.module(summed), "pod memory=1024"))
        lines += [call("k32_tick", pointer) for pointer in (*constant_segments.POINTERS, 1020, 1021)]
    answers, entries = agreed(lines)
    assert entries == len(lines) - len(bodies)
    assert len(set(answers)) > 30


FAILURES = {
    **{name: body for name, (body, _) in BODIES.items()},
    "overflow": "(drop (i32.div_s (i32.shl (local.get 0) (i32.const 15)) (i32.sub (i32.const 65535) (local.get 0))))",
    "wide division": "(drop (i64.rem_u (i64.const 1) (i64.extend_i32_u (i32.eqz (local.get 0)))))",
    "conversion": "(drop (i32.trunc_f32_s (f32.reinterpret_i32 (i32.sub (i32.const 0) (local.get 0)))))",
    "fill": "(memory.fill (local.get 0) (i32.const 0) (i32.const 1))",
    "table": "(call_indirect (local.get 0))",
    "null": "(call_indirect (i32.const 1))",
    "signature": "(call_indirect (i32.const 0))",
    "recursion": "(call $outer (local.get 0))",
    "missing import": "(call $missing)",
}


def nested(body):
    return f"""(module (import "env" "k32_of_a_later_release" (func $missing))
        (memory 1) (table 2 funcref) (elem (i32.const 0) $inner) (global $depth (mut i32) (i32.const 0))
        (export "depth" (global $depth))
        (func $inner (param i32) {body})
        (func $outer (export "k32_tick") (param i32) (local $left i32)
            (global.set $depth (i32.add (global.get $depth) (i32.const 1)))
            (local.set $left (i32.const 2))
            (loop (call_indirect (param i32) (local.get 0) (i32.const 0))
                (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))))"""


@pytest.mark.parametrize("engine", [NATIVE, f"{ALTERNATING} fuel=200"])
def test_a_trap_has_the_same_backtrace_and_depth(engine, load, agreed):
    lines = []
    for body in FAILURES.values():
        lines += [load(nested(body), "memory=65536"), call("k32_tick", 65536), "places", "get depth"]
    answers, entries = agreed(lines, engine=engine)
    assert entries >= len(FAILURES)
    assert all(answer.startswith("trap ") for answer in answers[1::4])
    assert all(len(answer.split()) >= 3 for answer in answers[2::4])


@pytest.mark.parametrize("stack", [64, 72, 80, 88, 96, 104, 112, 120])
def test_a_small_stack_ends_at_the_same_call(stack, load, agreed):
    lines = [
        load(nested(FAILURES["recursion"]), f"stack={stack + 16}"),
        call("k32_tick", 0),
        "places",
        "get depth",
    ]
    assert agreed(lines)[0][1] == "trap call stack exhausted"


def test_an_endless_loop_ends_at_the_same_place(load, agreed):
    body = "(loop (global.set $depth (i32.add (global.get $depth) (i32.const 1))) (br 0))"
    answers, entries = agreed([load(nested(body)), call("k32_tick", 0), "places", "get depth"])
    assert answers[1].startswith("trap ran longer")
    assert entries > 1000


def test_a_large_frame_keeps_its_slots(load, agreed):
    count = 700
    sets = " ".join(f"(local.set {n + 1} (i32.add (local.get {n}) (i32.const {n})))" for n in range(count))
    module = f"""(module (func $same (param i32) (result i32) (local.get 0))
        (func (export "f") (param i32) (result i32) (local {"i32 " * count}) {sets}
            (i32.add (local.get 300) (call $same (local.get {count})))))"""
    total = 2 + sum(range(300)) + sum(range(count))
    assert agreed([load(module), call("f", 1)]) == (["ok", f"values i32:{total:08x}"], 1)


@pytest.mark.parametrize("engine", [NATIVE, ALTERNATING])
def test_a_call_resumes_after_a_host_function_has_waited(engine, load, agreed):
    module = """(module (import "env" "esp32_delay_ms" (func $sleep (param i32))) (memory 1)
        (func $nap (param i32) (result i32) (call $sleep (local.get 0)) (local.get 0))
        (func (export "f") (param i32) (result i32) (local $sum i32)
            (loop (local.set $sum (i32.add (call $nap (local.get 0)) (i32.shl (local.get $sum) (i32.const 4))))
                (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1)))))
            (local.get $sum)))"""
    answers, entries = agreed([load(module), call("f", 4), "go", "go", "go", "go"], engine=engine)
    assert answers[-1] == "values i32:00004321"
    assert entries == (5 if engine == NATIVE else 3)


def test_a_paused_leaf_returns_after_another_pod_has_used_the_stack(load, agreed):
    module = """(module (func (export "f") (param i32) (result i32) (local i32)
        (loop (local.set 1 (i32.add (local.get 1) (local.get 0)))
            (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1)))))
        (local.get 1)))"""
    answers, entries = agreed([load(module), call("f", 17)], "fuel=3")
    assert answers[1] == "values i32:00000099"
    assert entries > 2


def test_an_indirect_call_finds_a_table_that_has_grown(load, agreed):
    module = """(module (table $table 1 200 funcref)
        (func $two (export "two") (result i32) (i32.const 2))
        (func (export "f") (param i32) (result i32)
            (drop (table.grow $table (ref.func $two) (local.get 0)))
            (call_indirect (result i32) (local.get 0))))"""
    assert agreed([load(module), call("f", 100)]) == (["ok", "values i32:00000002"], 1)


# In each, the first access succeeds, and proves nothing about the second.
STALE_PROOFS = {
    "wrapped sum": (
        "(i32.store8 (i32.add (local.get 0) (i32.const 8)) (i32.const 1)) (drop (i32.load (local.get 0)))",
        -8,
    ),
    "results of a call": (
        """(i32.store (i32.and (local.get 0) (i32.const 4)) (i32.mul (local.get 0) (local.get 0)))
           (i32.store (call $pair))""",
        0,
    ),
}


@pytest.mark.parametrize("case", STALE_PROOFS)
def test_a_bounds_check_does_not_cover_another_address(case, load, agreed):
    body, argument = STALE_PROOFS[case]
    module = f"""(module (memory 1 1) (func $pair (result i32 i32) (i32.const 70000) (i32.const 5))
        (func (export "f") (param i32) {body}))"""
    assert agreed([load(module), call("f", argument)]) == (["ok", OUTSIDE], 1)


def test_random_pods_have_the_same_snapshots(load, agreed, tmp_path):
    lines = []
    for seed in range(40):
        lines.append(load(generate(seed), f"pod memory={MEMORIES[seed % len(MEMORIES)]}"))
        for export in ABI:
            lines += [command(export), "places", f"capture {word(tmp_path / 'pod.k32s')}"]
    # Most of them call through a second table, and so test the fallback to bytecode.
    assert agreed(lines)[1] >= 8 * len(ABI)


PROGRAM = """
import json
def parts(count):
    for number in range(count):
        try:
            yield {"n": number, "half": number / 2, "big": 7 ** (number + 30) // number}
        except ZeroDivisionError as error:
            yield repr(error)
print(json.dumps(list(parts(4))))
"""


def test_a_python_pod_has_the_same_output_and_snapshot(load, agreed, tmp_path):
    packed = archive.program({"main.py": runtime.compiler().compile("main.py", PROGRAM)})
    module = runtime.runtime().data.replace(
        b"/python/code", b"/data/pycode"
    )  # a session has only this volume
    lines = [load(module, "pod memory=131072"), f"put pycode {word(packed)}", "begin", "said"]
    answers, entries = agreed([*lines, f"capture {word(tmp_path / 'pod.k32s')}"])
    assert str(7**33 // 3) in answers[3] and answers[4].startswith("ok ")
    assert entries > 0
