"""What a pod must not be able to do to its node: crash it, hold it for ever, eat its heap (user demand, A16)."""

import subprocess
from pathlib import Path

import pytest
import wasmtime

from tests.contract.firmware import core, emulated, run, script, word
from tests.contract.modules_gen import generate

POD = '(memory 1) (func (export "k32_tick") (param i32) {body})'
TICK = "call k32_tick i32:00000000"


def module(place: Path, text: str, name: str = "pod") -> Path:
    path = place / f"{name}.wasm"
    path.write_bytes(bytes(wasmtime.wat2wasm(f"(module {text})")))
    return path


RECURSION = (
    "(memory 1) (func $f (param i64) (result i64) "
    "(i64.add (call $f (i64.add (local.get 0) (i64.const 1))) (i64.const 1)))"
    ' (func (export "k32_tick") (param i32) (drop (call $f (i64.const 0))))'
)


def test_recursion_without_end_is_a_trap_and_the_pod_can_be_called_again(tmp_path: Path) -> None:
    path = module(tmp_path, RECURSION)
    answers = script([f"module {word(path)} pod", *[TICK] * 3], tmp_path)
    assert answers == ["ok", *["trap call stack exhausted"] * 3]


def test_recursion_takes_no_c_stack(tmp_path: Path) -> None:
    """The same with a C stack of 256 KiB: frames of WebAssembly lie on the pod's own."""
    path = module(tmp_path, RECURSION)
    done = subprocess.run(
        ["sh", "-c", 'ulimit -s 256; exec "$@"', "sh", core(), "run", path, "k32_tick", "i32:00000000"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 1
    assert done.stderr == "k32core: trap call stack exhausted\n"


def test_recursion_is_a_trap_on_the_emulated_xtensa(tmp_path: Path) -> None:
    done = emulated("run", module(tmp_path, RECURSION), "k32_tick", "i32:00000000")
    assert done.returncode == 1
    assert done.stderr == b"k32core: trap call stack exhausted\n"


@pytest.mark.parametrize(
    "body",
    [
        "(loop $l (br $l))",
        "(loop $l (br_if $l (i32.const 1)))",
        "(local i32) (loop $l (br_if $l (i32.lt_u (local.get 0) (i32.const 1))))",
        "(loop $l (br_table $l $l (i32.const 0)))",
        "(loop $l (if (i32.eqz (i32.const 0)) (then (br $l))))",
    ],
)
def test_a_loop_without_end_meets_the_deadline(body: str, tmp_path: Path) -> None:
    path = module(tmp_path, POD.format(body=body))
    answers = script([f"module {word(path)} pod", TICK], tmp_path)
    assert answers[0] == "ok"
    assert answers[1].startswith("trap ran longer than ")


def test_calls_without_end_meet_the_deadline(tmp_path: Path) -> None:
    """No loop at all: three functions deep, and 64 calls in each."""
    calls = "(call {f})" * 64
    layers = "".join(f"(func $f{i} {calls.format(f=f'$f{i + 1}')})" for i in range(5)) + "(func $f5)"
    path = module(tmp_path, f'(memory 1) {layers} (func (export "k32_tick") (param i32) (call $f0))')
    answers = script([f"module {word(path)} pod", TICK], tmp_path)
    assert answers[1].startswith("trap ran longer than ")


def test_a_thousand_deployments_of_all_sizes_leave_the_heap_as_it_was(tmp_path: Path) -> None:
    paths = []
    for seed in range(20):
        paths.append(tmp_path / f"{seed}.wasm")
        paths[-1].write_bytes(generate(seed))

    def lines(rounds: int) -> list[str]:
        found = []
        for number in range(rounds):
            memory = (65536, 30_000, 196_608)[number % 3]
            found += [
                f"module {word(paths[number % 20])} pod memory={memory}",
                "call k32_init",
                TICK,
            ]
        return [*found, "close", "heap"]

    # glibc would count what it keeps for quick reuse.
    uncached = {"GLIBC_TUNABLES": "glibc.malloc.tcache_count=0"}
    answers = script([*lines(40), *lines(960)], tmp_path, uncached)
    few, many = (answer for answer in answers if answer.startswith("heap "))
    assert many == few


def test_a_thousand_deployments_fit_the_heap_of_a_board(tmp_path: Path) -> None:
    """The emulated one gives memory back: 200 rounds would need 13 MB of its 8 MB."""
    path = module(tmp_path, POD.format(body="(drop (memory.grow (i32.const 0)))"))
    lines = [f"module {word(path)} pod memory=65536", TICK] * 200
    file = tmp_path / "rounds.txt"
    file.write_text("".join(f"{line}\n" for line in [*lines, "close", "heap"]))
    answers = emulated("script", file).stdout.decode().splitlines()
    assert answers[:-2] == ["ok", "values"] * 200
    used = int(answers[-1].split(" ")[1])
    assert used < 200_000


def test_a_limit_below_the_modules_data_is_named_with_both_numbers(tmp_path: Path) -> None:
    path = module(tmp_path, POD.format(body="") + ' (data (i32.const 5000) "0123456789")')
    (answer,) = script([f"module {word(path)} pod memory=4096"], tmp_path)
    assert answer == (
        "refused data segment 0 ends at byte 5010, beyond the memory limit of 4096 bytes; raise limits.memory"
    )


@pytest.mark.parametrize("limit", [1, 2, 3, 7, 8, 9, 4097, 65535])
def test_memory_of_any_size_ends_at_its_last_byte(limit: int, tmp_path: Path) -> None:
    """Each access is good up to the end and a trap one byte further."""
    text = '(memory 1) (func (export "k32_tick") (param i32))'
    for size, name in ((1, "i32.load8_u"), (2, "i32.load16_u"), (4, "i32.load"), (8, "i64.load")):
        gives = "i64" if size == 8 else "i32"
        text += f'(func (export "l{size}") (param i32) (result {gives}) ({name} (local.get 0)))'
    path = module(tmp_path, text)
    lines, expected = [f"module {word(path)} pod memory={limit}"], ["ok"]
    for size in (1, 2, 4, 8):
        for at in (limit - size, limit - size + 1, limit, 0xFFFFFFFF):
            if at >= 0:
                lines.append(f"call l{size} i32:{at:08x}")
                zero = "values i64:" + "0" * 16 if size == 8 else "values i32:" + "0" * 8
                expected.append(zero if at + size <= limit else "trap out of bounds memory access")
    assert script(lines, tmp_path) == expected


def test_the_op_table_has_every_number_of_the_feature_set() -> None:
    """Opcodes 0x28 to 0xC4 and the saturating ones, but those that the translator does by itself."""
    opcodes = {int(line.split(" ")[0]) for line in run("ops").stdout.decode().splitlines()}
    by_the_translator = {0x3F, 0x40, 0x41, 0x42, 0x43, 0x44, 0x45, 0x50}
    assert opcodes == set(range(0x28, 0xC5)) - by_the_translator | set(range(0xFC00, 0xFC08))
