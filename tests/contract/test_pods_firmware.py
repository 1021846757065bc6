"""A pod moves between the simulator's engine and the firmware's interpreter and back, bit for bit (user demand, A7)."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
import wasmtime
import yaml

from kube32.contract import LIMITS, text
from kube32.formats.k32s import decode, encode
from kube32.wasm import Engine
from kube32.wasm.host import Takes
from tests.contract.firmware import emulated, run, script, word
from tests.contract.make_golden import INDEX
from tests.contract.pods import GOLDEN, Node
from tests.contract.simulated import Simulated

FACTS = yaml.safe_load(INDEX.read_text())
EXAMPLES = Path(__file__).parents[2] / "examples"
MOVABLE = ("counter", "echo", "events")
REQUESTS = (("GET", "/"), ("POST", "/publish?topic=news"), ("PUT", "/a/b?x=1"))
MEMORY = 65536


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    node = Node()
    yield node
    node.engine.close()


def known(name: str) -> bytes:
    """The golden snapshot."""
    return (GOLDEN / f"{name}.k32s").read_bytes()


def passed_on(name: str, place: Path) -> bytes:
    """The golden snapshot as the interpreter gives it back: sections that it does not know come last, as they came, and
    POD, which whoever saves the pod tells anew, is gone.
    """
    snapshot = decode(known(name), limits=LIMITS)
    if "POD" in snapshot.own:
        own = {section: content for section, content in snapshot.own.items() if section != "POD"}
        return encode(replace(snapshot, own=own))
    assert run("snapshot-copy", GOLDEN / f"{name}.k32s", place / "copy.k32s").returncode == 0
    return (place / "copy.k32s").read_bytes()


@pytest.mark.parametrize("name", FACTS)
def test_the_interpreter_restores_a_golden_snapshot_and_gives_it_back_bit_for_bit(
    name: str, tmp_path: Path
) -> None:
    answers = script(
        [
            f"module {word(GOLDEN / f'{name}.wasm')} pod restore memory={FACTS[name]['memory']} grants=all",
            f"restore {word(GOLDEN / f'{name}.k32s')}",
            f"capture {word(tmp_path / 'again.k32s')}",
        ],
        tmp_path,
    )
    assert answers[:2] == ["ok", "ok"]
    wanted = passed_on(name, tmp_path)
    assert answers[2] == f"ok {wanted[-32:].hex()}"
    assert (tmp_path / "again.k32s").read_bytes() == wanted


@pytest.mark.parametrize("name", FACTS, ids=lambda name: f"xtensa-{name}")
def test_a_snapshot_of_the_simulator_restores_on_another_architecture(name: str, tmp_path: Path) -> None:
    again, commands = tmp_path / "again.k32s", tmp_path / "script.txt"
    commands.write_text(
        f"module {word(GOLDEN / f'{name}.wasm')} pod restore memory={FACTS[name]['memory']} grants=all\n"
        f"restore {word(GOLDEN / f'{name}.k32s')}\n"
        f"capture {word(again)}\n"
    )
    assert emulated("script", commands).stdout.split()[:3] == [b"ok"] * 3
    assert again.read_bytes() == passed_on(name, tmp_path)


def test_a_module_in_mapped_flash_does_the_same(tmp_path: Path) -> None:
    """Its data segments and functions are read where they lie."""
    wasm = EXAMPLES / "echo" / "echo.wasm"
    lines = ["begin", "request POST /a/b?x=1 hello Cookie=a%3db", "request GET / %"]
    copied, mapped = (
        script(
            [f"module {word(wasm)} pod grants=all{how}", *lines, f"capture {word(tmp_path / name)}"], tmp_path
        )
        for how, name in (("", "copied"), (" mapped", "mapped"))
    )
    assert mapped == copied
    assert copied[1].startswith("response 200") or copied[2].startswith("response 200")


@pytest.mark.parametrize("name", FACTS)
def test_the_restored_pod_goes_on_in_the_interpreter_as_it_did_for_the_release_that_wrote_it(
    name: str, tmp_path: Path
) -> None:
    events = [
        f"event {word(event.topic)} {word(event.payload)}"
        for event in decode(known(name), limits=LIMITS).events
    ]
    answers = script(
        [
            f"module {word(GOLDEN / f'{name}.wasm')} pod restore memory={FACTS[name]['memory']} grants=all",
            f"restore {word(GOLDEN / f'{name}.k32s')}",
            *events,
            *["call k32_tick i32:00000000"] * len(FACTS[name]["next"]),
        ],
        tmp_path,
    )
    found = [int(answer.split(":")[1], 16) for answer in answers[2 + len(events) :]]
    assert found == [value & 0xFFFFFFFF for value in FACTS[name]["next"]]


@pytest.mark.parametrize("name", MOVABLE)
def test_an_example_moves_to_the_interpreter_and_back_and_nothing_it_says_changes(
    name: str, node: Node, tmp_path: Path
) -> None:
    wasm, here, there, later = (
        EXAMPLES / name / f"{name}.wasm",
        *(tmp_path / n for n in ("here", "there", "later")),
    )
    start = f"module {word(wasm)} pod memory={MEMORY} grants=all"
    stayed = Simulated(node.engine, tmp_path)
    assert stayed.command(start) == "ok"
    takes = stayed.pod.takes
    for line in ["begin", *_use(takes, 0, 3), f"capture {word(here)}"]:
        assert stayed.command(line).split(" ")[0] in ("ok", "response"), line
    steps = _use(takes, 3, 8)
    capture = f"capture {word(later)}"

    arrive = [f"{start} restore", f"restore {word(here)}", f"capture {word(there)}"]
    answers = script([*arrive, *steps, capture], tmp_path)
    assert answers[:2] == ["ok", "ok"]
    assert there.read_bytes() == here.read_bytes()
    assert answers[3:] == [stayed.command(line) for line in [*steps, capture]]

    back = Simulated(Engine(LIMITS), tmp_path)  # on a node of its own, as pods of one node hear each other
    steps = _use(takes, 8, 11)
    assert back.play([f"{start} restore", f"restore {word(later)}", *steps])[2:] == stayed.play(steps)
    back.engine.close()


def _use(takes: Takes, first: int, end: int) -> list[str]:
    """Ticks, events and requests, as far as the pod takes them."""
    lines = []
    for number in range(first, end):
        method, target = REQUESTS[number % len(REQUESTS)]
        lines += [f"time {1000 * number}"]
        lines += ["tick"] if takes.ticks else []
        lines += [f"event news {word(f'payload {number}')}"] if takes.events else []
        lines += [f"request {method} {word(target)} {word(f'body {number}')} Cookie=a%3db"]
    return lines


BEGINS = "(call $begin (i32.const 201) (i32.const 0) (i32.const 0))"


@pytest.mark.parametrize("answer", ["", BEGINS, f"{BEGINS} (call $end)"], ids=["silent", "begun", "whole"])
def test_a_client_gets_a_whole_answer_or_a_500_when_the_pod_traps(
    answer: str, node: Node, tmp_path: Path
) -> None:
    wat = f"""(module (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
      (import "env" "k32_resp_end" (func $end)) (memory 1)
      (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
      (func (export "k32_handle") (param i32 i32) (result i32) {answer} unreachable))"""
    (tmp_path / "pod.wasm").write_bytes(wasmtime.wat2wasm(wat))
    lines = [f"module {word(tmp_path / 'pod.wasm')} pod", "request GET / %"]
    answers = script(lines, tmp_path)
    assert answers == Simulated(node.engine, tmp_path).play(lines)
    assert answers[1].split(" ")[:2] == ["response", "201" if answer.endswith("(call $end)") else "500"]


def test_an_entry_point_runs_to_its_end_with_its_exit_code(node: Node, tmp_path: Path) -> None:
    env = {"HOSTNAME": "here", "EXIT_CODE": "7"}
    lines = [f"module {word(EXAMPLES / 'hello' / 'hello.wasm')} pod", "begin", "run", "said"]
    ours = Simulated(node.engine, tmp_path, env=env).play(lines)
    variables = [f"env {name} {value}" for name, value in env.items()]
    answers = script([lines[0], *variables, *lines[1:]], tmp_path)
    assert [answers[0], *answers[3:]] == ours == ["ok", "ok", "exit 7", "said log hello%20from%20here"]


def test_an_entry_point_that_sleeps_goes_on(tmp_path: Path) -> None:
    start = f"module {word(EXAMPLES / 'entry' / 'entry.wasm')} pod"
    answers = script([start, "env BEATS 3", "run", "go", "go", "said"], tmp_path)
    beats = " ".join(f"log beat%20{n}" for n in (1, 2, 3))
    assert answers[2:] == ["waits time 1000", "waits time 1000", "exit 0", f"said {beats}"]


TICK = '(func (export "k32_tick") (param i32))'


@pytest.mark.parametrize(
    "wat",
    [
        TICK,
        "(memory 1)",
        '(memory 1) (func (export "k32_init") (result i32) (i32.const 0))',
        '(memory 1) (func (export "k32_tick"))',
        '(memory 1) (func (export "k32_tick") (param i32) (result i64) (i64.const 0))',
        f'(memory (export "main") 1) {TICK}',
        f'(import "env" "k32_log" (func (param i32))) (memory 1) {TICK}',
        f'(import "env" "k32_softmax_f32" (func (param i32 f32))) (memory 1) {TICK}',
        f'(import "wasi" "exit" (func (param i32))) (memory 1) {TICK}',
        f'(import "env" "k32_from_tomorrow" (func (param f64 i64) (result f32))) (memory 1) {TICK}',
    ],
)
def test_a_module_is_a_pod_on_both_sides_or_refused_in_the_same_words(
    wat: str, node: Node, tmp_path: Path
) -> None:
    (tmp_path / "pod.wasm").write_bytes(wasmtime.wat2wasm(f"(module {wat})"))
    lines = [f"module {word(tmp_path / 'pod.wasm')} pod"]
    answers = script(lines, tmp_path)
    assert answers == Simulated(node.engine, tmp_path).play(lines)
    assert (answers == ["ok"]) == ("tomorrow" in wat or "k32_init" in wat)


def test_an_import_of_a_later_release_traps_when_it_is_called(node: Node, tmp_path: Path) -> None:
    wat = """(module (import "env" "k32_from_tomorrow" (func $new (param f64 i64) (result f32))) (memory 1)
      (func (export "k32_tick") (param i32) (result i32)
        (if (local.get 0) (then (drop (call $new (f64.const 1) (i64.const 1))))) (i32.const 0)))"""
    (tmp_path / "pod.wasm").write_bytes(wasmtime.wat2wasm(wat))
    lines = [f"module {word(tmp_path / 'pod.wasm')} pod", "tick", "time 5", "tick", "tick", "time 0", "tick"]
    answers = script(lines, tmp_path)
    trap = "trap " + text.traps.not_offered(function="env.k32_from_tomorrow")
    assert answers == ["ok", "ok", "ok", trap, trap, "ok", "ok"]
    assert answers == Simulated(node.engine, tmp_path).play(lines)


def test_an_export_runs_from_the_command_line() -> None:
    done = run("run", GOLDEN / "counter-64ki.wasm", "k32_tick", "i32:00000000")
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(b"i32:")
