"""Random modules give the same results, traps and snapshots on wasmtime and on the firmware's interpreter.

KUBE32_FUZZ_EXAMPLES scales how many are tried; KUBE32_MODULES_SEED is the first one's seed.
"""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from kube32.contract import LIMITS
from kube32.formats.k32s import decode
from kube32.wasm import Instance, Trap
from tests.contract.firmware import emulated, script, word
from tests.contract.modules_gen import ABI, MEMORIES, arguments, command, generate
from tests.contract.pods import Node, capture

COUNT = max(200, int(os.environ.get("KUBE32_FUZZ_EXAMPLES", "0")) // 10)
SEED = int(os.environ.get("KUBE32_MODULES_SEED", "0"))
AT_ONCE = 50
ROUNDS = 3
# How deep a stack is and how long a call may take differ; what a call did before it ended so does too.
UNEQUAL = ("call stack exhausted", "ran longer than")


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    node = Node()
    yield node
    node.engine.close()


def said(pod: Instance, export: str) -> str:
    """What k32core would answer to the call."""
    try:
        result = pod.call(export, *arguments(export), timeout_ms=3000)
    except Trap as trap:
        return f"trap {trap.message}"
    return "values" if result is None else f"values i32:{result & 0xFFFFFFFF:08x}"


def snapshot(pod: Instance) -> str:
    """What k32core would answer to `capture`."""
    blockers = pod.blockers()
    if blockers:
        return "refused " + "; ".join(blockers)
    return f"ok {capture(pod, [], 0)[-32:].hex()}"


@pytest.mark.parametrize("first", range(SEED, SEED + COUNT, AT_ONCE))
def test_random_pods_do_the_same_on_both_engines(first: int, node: Node, tmp_path: Path) -> None:
    lines: list[str] = []
    pods: list[tuple[int, bytes, int]] = []
    for seed in range(first, first + AT_ONCE):
        wasm, memory = generate(seed), MEMORIES[seed % len(MEMORIES)]
        path = tmp_path / f"{seed}.wasm"
        path.write_bytes(wasm)
        pods.append((seed, wasm, memory))
        lines.append(f"module {word(path)} pod memory={memory}")
        for _ in range(ROUNDS):
            for export in ABI:
                lines += [command(export), f"capture {word(tmp_path / 'there.k32s')}"]
    answers = iter(script(lines, tmp_path))
    steps = 0
    for seed, wasm, memory in pods:
        assert next(answers) == "ok", f"seed {seed}"
        pod = node.start(wasm, memory)
        theirs = [next(answers) for _ in range(2 * ROUNDS * len(ABI))]
        for number, export in enumerate(ABI * ROUNDS):
            ours = said(pod, export)
            answer, state = theirs[2 * number : 2 * number + 2]
            if ours.startswith(tuple(f"trap {text}" for text in UNEQUAL)) or answer.startswith("trap ran"):
                break
            assert answer == ours, f"seed {seed}, call {number} of {export}"
            assert state == snapshot(pod), f"seed {seed}, after call {number} of {export}"
            steps += 1
        pod.close()
    assert steps >= AT_ONCE * len(ABI)


@pytest.mark.tier("fast")
@pytest.mark.parametrize("first", range(SEED, SEED + COUNT // 4, AT_ONCE))
def test_a_random_pod_moves_to_the_interpreter_and_back_in_the_middle_of_its_life(
    first: int, node: Node, tmp_path: Path
) -> None:
    moved = 0
    for seed in range(first, first + AT_ONCE):
        wasm, memory = generate(seed), MEMORIES[seed % len(MEMORIES)]
        pod = node.start(wasm, memory)
        before = [said(pod, export) for export in ABI[:3]]
        if pod.blockers() or any(text in answer for answer in before for text in UNEQUAL):
            pod.close()
            continue
        path, here, there = tmp_path / "pod.wasm", tmp_path / "here.k32s", tmp_path / "there.k32s"
        path.write_bytes(wasm)
        here.write_bytes(capture(pod, [], 0))
        answers = script(
            [
                f"module {word(path)} pod restore memory={memory}",
                f"restore {word(here)}",
                *map(command, ABI),
                f"capture {word(there)}",
            ],
            tmp_path,
        )
        ours = [said(pod, export) for export in ABI]
        if any(text in answer for answer in ours for text in UNEQUAL):
            pod.close()
            continue
        assert answers[:2] == ["ok", "ok"], f"seed {seed}"
        assert answers[2:-1] == ours, f"seed {seed}"
        assert answers[-1] == snapshot(pod), f"seed {seed}"
        if answers[-1].startswith("ok"):
            back, _ = node.restore(wasm, memory, there.read_bytes())
            assert decode(capture(back, [], 0), limits=LIMITS) == decode(there.read_bytes(), limits=LIMITS)
            assert [said(back, export) for export in ABI] == [said(pod, export) for export in ABI], (
                f"seed {seed}"
            )
            back.close()
            moved += 1
        pod.close()
    assert moved >= AT_ONCE // 3


def test_random_pods_do_the_same_on_the_emulated_xtensa(tmp_path: Path) -> None:
    lines: list[str] = []
    for seed in range(SEED, SEED + 40):
        path = tmp_path / f"{seed}.wasm"
        path.write_bytes(generate(seed))
        lines.append(f"module {word(path)} pod memory={MEMORIES[seed % len(MEMORIES)]}")
        for export in ABI:
            lines += [command(export), f"capture {word(tmp_path / 'there.k32s')}"]
    natively = script(lines, tmp_path)
    done = emulated("script", tmp_path / "script.txt")
    answers = done.stdout.decode().splitlines()
    assert len(answers) == len(lines), done.stderr.decode()
    for line, here, there in zip(lines, natively, answers, strict=True):
        if UNEQUAL[0] in here + there:  # a board's stack is smaller
            break
        assert there == here, line


def test_the_generator_gives_the_same_module_for_the_same_seed() -> None:
    assert generate(7) == generate(7) != generate(8)
