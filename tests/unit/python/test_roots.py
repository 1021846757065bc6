"""A pointer that is live across a collection is on the C stack during it."""

import pytest
from tests.unit.python.small_modules import STACK_TOP, Running, index_of, module_of

from kube32.python.builder._shrinking import shrink
from kube32.python.builder.exceptions import lower_exceptions
from kube32.python.builder.roots import collection_tests, spill_roots

POINTER = 0x4000
HELPERS = f"""
    (data (i32.const 2048) "\\00\\00\\00\\00\\00\\40\\00\\00")
    (func $collect (call $host (i32.const 0)))
    (func $new (result i32) (i32.const {POINTER}))
    (func $keep (param i32) (result i32) (call $collect) (local.get 0))
    (func $pass (param i32) (result i32) (call $keep (local.get 0)))
    (func $listed (param i32) (result i32) (call $collect) (local.get 0))
    (func $raise (call $collect) (throw $jump (i32.const 1)) unreachable)
"""
USE = "(call $collect) (local.get $a)"
ROOTS = {
    "parameter": "(call $collect) (local.get $p)",
    "local": f"(local.set $a (call $new)) {USE}",
    "loaded": f"(local.set $a (i32.load (i32.const 2052))) {USE}",
    "operand": "(call $new) (call $collect)",
    "operand from a dead variable": "(local.get $p) (call $collect)",
    "operand outside a block": "(call $new) (block (call $collect))",
    "result of a block": "(block (result i32) (call $new)) (call $collect)",
    "selected": f"(local.set $a (select (i32.const 0) (call $new) (i32.const 0))) {USE}",
    "untagged": f"(local.set $a (i32.and (call $new) (i32.const -4))) {USE}",
    "half of 64 bits": """(local.set $wide (i64.load (i32.const 2048))) (call $collect)
        (i32.wrap_i64 (i64.shr_u (local.get $wide) (i64.const 32)))""",
    "copied in a later turn of a loop": f"""(loop (local.set $a (local.get $b)) (local.set $b (call $new))
        (br_if 0 (i32.eqz (local.get $a)))) {USE}""",
    "argument": "(call $pass (call $new))",
    "argument that its caller keeps": "(drop (call $pass (local.get $p))) (local.get $p)",
    "argument whose variable is reused": """(local.get $p) (local.set $p (i32.const 0)) (call $keep)
        (i32.add (local.get $p))""",
    "argument of an indirect call": "(call_indirect (param i32) (result i32) (call $new) (i32.const 0))",
    "needed after a catch": "try (call $raise) catch $jump drop end (local.get $p)",
    "with an early return": "(call $collect) (if (local.get $p) (then (return (local.get $p)))) (i32.const 0)",
    "in the compiler's frame": """(global.set $sp (local.tee $b (i32.sub (global.get $sp) (i32.const 16))))
        (i32.store (local.get $b) (i32.const 7)) (call $collect)
        (global.set $sp (i32.add (local.get $b) (i32.const 16))) (local.get $p)""",
}


def rewritten(body):
    head = '(export "run") (param $p i32) (result i32) (local $a i32) (local $b i32) (local $wide i64)'
    module = module_of(f"{HELPERS} (func {head} {body})", "$listed")
    tests = collection_tests(module, index_of(module, "collect"))
    lower_exceptions(module)
    spill_roots(module, tests)
    shrink(module)
    return Running(module)


@pytest.mark.parametrize("kind", ROOTS)
def test_the_collector_sees_a_root_once(kind):
    running = rewritten(ROOTS[kind])
    assert running.run(POINTER) == POINTER
    assert [stack.count(POINTER) for stack in running.stacks] == [1]
    assert running.stack_pointer() == STACK_TOP


@pytest.mark.parametrize(
    "body",
    [
        "(local.set $a (call $new)) (call $collect) (i32.const 0)",
        f"(local.set $a (i32.add (local.get $p) (i32.const 4))) {USE}",
        "(call $pass (i32.const 5))",
    ],
)
def test_other_values_take_no_stack(body):
    running = rewritten(body)
    running.run(POINTER)
    assert running.stacks == [[]]
