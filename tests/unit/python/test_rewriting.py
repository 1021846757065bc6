"""The passes that lower exceptions, guard recursion and shrink code keep a module's behavior."""

import random

import pytest
from tests.unit.python.small_modules import Running, index_of, module_of

from kube32.console.errors import UserError
from kube32.python.builder._outlining import outline
from kube32.python.builder._recursion import guard_recursion, reserve_frames
from kube32.python.builder._shrinking import shrink
from kube32.python.builder.binary import GLOBAL_GET
from kube32.python.builder.exceptions import lower_exceptions

THROWERS = """
    (func $fail (param i32) (if (local.get 0) (then (throw $jump (local.get 0)))))
    (func $never (throw $jump (i32.const 7)))
    (func $float (param i32) (result f64) (call $fail (local.get 0)) (call $host (i32.const 1)) (f64.const 1))
    (func $tail (param i32) (call $fail (local.get 0)))
    (func $skipping (param i32) (block (call $fail (local.get 0)) (br 0) (call $host (i32.const 3))))
    (func $leaving (param i32) (block (call $fail (local.get 0)) (br 0)) (call $host (i32.const 3)))
    (func $choosing (param i32)
        (block (call $fail (local.get 0)) (br_if 0 (local.get 0)) return) (call $host (i32.const 3)))
    (func $staying (param i32) (call $fail (local.get 0)) (br_if 0 (i32.eqz (local.get 0))) (call $host (i32.const 3)))
    (func $repeating (param i32) (local i32)
        (loop (if (local.get 1) (then (call $host (i32.const 3)) return))
            (call $fail (local.get 0)) (local.set 1 (i32.const 1)) (br 0)))
"""
FAIL = "(call $fail (local.get 0))"


@pytest.mark.parametrize(
    "body",
    [
        FAIL,
        "(drop (call $float (local.get 0)))",
        *(
            f"(call ${name} (local.get 0))"
            for name in ("tail", "skipping", "leaving", "choosing", "staying", "repeating")
        ),
        "(call_indirect (param i32) (local.get 0) (i32.const 0))",
        "(if (local.get 0) (then (call $never) unreachable))",
        f"(block (loop {FAIL} (br_table 0 1 (i32.const 1))))",
        f"try {FAIL} catch $jump throw $jump end",
        f"try try {FAIL} delegate 1 catch $jump (call $host) end",
        f"(block try (br_if 1 (i32.eqz (local.get 0))) (call $never) catch $jump drop end {FAIL})",
    ],
)
def test_a_throw_skips_everything_up_to_its_handler(body):
    guarded = f"try (result i32) {body} (call $host (i32.const 2)) (i32.const 0) catch $jump end"
    module = module_of(f'{THROWERS} (func (export "run") (param i32) (result i32) {guarded})', "$fail")
    lower_exceptions(module)
    running = Running(module)
    assert (running.run(7), running.told) == (7, [])
    assert (running.run(0), running.told[-1]) == (0, 2)


def test_a_call_after_which_a_branch_only_returns_is_not_tested():
    module = module_of(THROWERS, "$fail")
    lower_exceptions(module)
    codes = [module.functions[index_of(module, name)].code for name in ("skipping", "leaving")]
    assert [sum(op == GLOBAL_GET for op, _ in code) for code in codes] == [0, 1]


@pytest.mark.parametrize(
    ("call", "names"),
    [("(call $a)", []), ("(call_indirect (i32.const 0))", ["a"])],
    ids=["direct", "indirect"],
)
def test_a_recursion_without_a_frame_is_stopped(call, names):
    functions = f"""
        (func $check (if (i32.lt_s (global.get $sp) (i32.const 512)) (then (throw $jump (i32.const 9)))))
        (func $a (call $b)) (func $b (call $host (i32.const 0)) {call})
        (func (export "run") (result i32) try (result i32) (call $a) (i32.const 0) catch $jump end)
    """
    module = module_of(functions, "$a")
    check = index_of(module, "check")
    with pytest.raises(UserError, match="no function inlined"):
        guard_recursion(module, check, ["inlined"])
    guard_recursion(module, check, names)
    lower_exceptions(module)
    reserve_frames(module, check)
    running = Running(module)
    assert (running.run(), len(running.told)) == (9, 8)


def test_only_unreachable_functions_are_dropped():
    functions = """
        (func $dead (call $ring)) (func $ring (call $dead) (call $shared))
        (func $shared (call $host (i32.const 1))) (func $listed (call $host (i32.const 2)))
        (func (export "run") (call $shared) (call_indirect (i32.const 0)))
    """
    module = module_of(functions, "$listed")
    module.drop_unreachable_functions()
    running = Running(module)
    running.run()
    assert (running.told, len(module.functions)) == ([1, 2], 3)


def statements(dice, labels):
    """Random code in LLVM's style. Local 3 bounds the loops."""

    def variable():
        return dice.randrange(3)

    def value():
        operation = dice.choice(
            ["add", "eq", "ne", "lt_s", "lt_u", "gt_s", "gt_u", "le_s", "le_u", "ge_s", "ge_u"]
        )
        binary = f"(i32.{operation} (local.get {variable()}) (i32.const {dice.randrange(-1, 3)}))"
        loaded = "(i32.load (i32.add (local.get 4) (i32.const 4)))"
        return dice.choice([binary, binary, f"(i32.eqz {binary})", loaded, "(i32.const 0)"])

    def statement():
        name, kept, kind = f"$l{len(labels)}", variable(), dice.randrange(10 if len(labels) < 5 else 5)
        inner = statements(dice, [*labels, name]) if kind >= 5 else ""
        turn = "(i32.gt_u (local.tee 3 (i32.add (local.get 3) (i32.const 1))) (i32.const 6))"
        return [
            f"(local.set {kept} {value()})",
            f"(local.set {kept} {value()}) (i32.store offset=4 (local.get 4) (local.get {kept}))",
            f"(call $host (local.get {kept}))",
            f"(call $host {value()})",
            f"(br_if {dice.choice(labels)} {value()})",
            f"(block {name} (br_if {name} {value()}) {inner})",
            f"(block {name} (block (br_if 0 {value()}) {inner} (br {name})) (call $host {value()}))",
            f"(block {name} (loop (br_if {name} {turn}) {inner} (br 0)))",
            f"(block {name} (if {value()} (then {inner} (br {dice.choice([*labels, name])}))) (call $host {value()}))",
            f"(if {name} {value()} (then {inner} (local.set {kept} {value()})) (else (local.set {kept} {value()})))",
        ][kind]

    return " ".join(statement() for _ in range(4))


@pytest.mark.parametrize("seed", range(8))
def test_shrunk_code_does_the_same(seed):
    dice = random.Random(seed)
    body = " ".join(f"(block $out {statements(dice, ['$out'])})" for _ in range(4))
    module = module_of(f'(func (export "run") (param i32) (local i32 i32 i32 i32) {body})')
    lower_exceptions(module)
    before, size = Running(module), len(module.encoded())
    shrink(module)
    after = Running(module)
    for argument in range(-1, 3):
        before.run(argument)
        after.run(argument)
    assert after.told == before.told != [] and len(module.encoded()) < size


def straight_code(dice):
    """A statement without branches. Its locals are placeholders, so that its repetitions can use others."""

    def value(depth):
        leaves = [
            f"(local.get {{{dice.randrange(3)}}})",
            f"(i32.const {dice.randrange(900)})",
            "(global.get $sp)",
        ]
        if not depth:
            return dice.choice(leaves)
        return dice.choice(
            [
                f"(i32.{dice.choice(['add', 'sub', 'xor', 'shl', 'lt_s'])} {value(depth - 1)} {value(depth - 1)})",
                f"(i32.load8_u (i32.and {value(depth - 1)} (i32.const 3)))",
                f"(local.tee {{{dice.randrange(3)}}} {value(depth - 1)})",
            ]
        )

    return dice.choice(
        [
            f"(local.set {{{dice.randrange(3)}}} {value(3)})",
            f"(i32.store (i32.const 0) {value(3)})",
            f"(call $host {value(3)})",
        ]
    )


@pytest.mark.parametrize("seed", range(20))
def test_outlined_code_does_the_same(seed):
    dice = random.Random(seed)
    kinds = [straight_code(dice) for _ in range(5)]
    body = " ".join(
        dice.choice(kinds).format(*dice.choices(range(4), k=3))
        + f"(call $host (local.get {dice.randrange(4)}))"
        for _ in range(120)
    )
    module = module_of(f'(func (export "run") (param i32) (local i32 i32 i32) {body})')
    lower_exceptions(module)
    before, size = Running(module), len(module.encoded())
    outline(module, list(module.functions))
    after = Running(module)
    for argument in range(-1, 3):
        before.run(argument)
        after.run(argument)
    assert after.told == before.told and len(module.encoded()) < size
