"""A pod can read its module's constant segment, and nothing around it, in the same way on both engines."""

import random

import pytest

from kube32.formats.wasm_module import ModuleRefused
from kube32.wasm import Trap
from tests.contract.constant_segments import (
    ADDRESS,
    CONTENT,
    END,
    LOADS,
    MEMORY,
    POINTERS,
    load_bodies,
    marker,
    module,
    seeds,
    unmarked,
)
from tests.contract.firmware import emulated, script, word
from tests.contract.pods import Node, capture

OUTSIDE = "trap out of bounds memory access"


@pytest.fixture(scope="module")
def node():
    node = Node()
    yield node
    node.engine.close()


def tick(pod, pointer):
    try:
        return f"values i32:{pod.call('k32_tick', pointer, timeout_ms=None) & 0xFFFFFFFF:08x}"
    except Trap as trap:
        return f"trap {trap.message}"


def compared(node, folder, modules, pointers, memory=MEMORY):
    """The outcome of each call. It and the snapshot after it must be the same on both engines."""
    lines, expected = [], []
    for number, wasm in enumerate(modules):
        (file := folder / f"{number}.wasm").write_bytes(wasm)
        lines.append(f"module {word(file)} pod memory={memory}")
        expected.append("ok")
        pod = node.start(wasm, memory)
        for pointer in pointers:
            lines += [f"call k32_tick i32:{pointer:08x}", f"capture {word(folder / 'pod.k32s')}"]
            expected += [tick(pod, pointer), f"ok {capture(pod, [], 0)[-32:].hex()}"]
        pod.close()
    assert script(lines, folder) == expected
    return [answer for answer in expected if not answer.startswith("ok")]


@pytest.mark.parametrize("memory", [MEMORY, 2 << 16])
@pytest.mark.parametrize(
    "body",
    [
        "(i32.load (local.get $p))",
        "(memory.copy (i32.const 0) (local.get $p) (i32.const 4)) (i32.load (i32.const 0))",
    ],
)
def test_exactly_the_segment_can_be_read(node, tmp_path, body, memory):
    first, last = (f"values i32:{part[::-1].hex()}" for part in (CONTENT[:4], CONTENT[-4:]))
    outcomes = compared(
        node, tmp_path, [module(body)], [ADDRESS, END - 4, ADDRESS - 1, END - 3, memory], memory
    )
    assert outcomes == [first, last, OUTSIDE, OUTSIDE, OUTSIDE]


@pytest.mark.parametrize("load", LOADS)
def test_every_form_of_a_load_agrees(node, tmp_path, load):
    outcomes = compared(node, tmp_path, map(module, load_bodies(load)), POINTERS)
    assert set(outcomes) == {OUTSIDE, "values i32:00000000"}


def test_the_emulated_xtensa_agrees(node, tmp_path):
    loads = ("i32.load", "f64.load", "i32.load8_u", "i64.load16_s")
    compared(node, tmp_path, [module(body) for load in loads for body in load_bodies(load)], POINTERS)
    file = tmp_path / "script.txt"
    assert emulated("script", file).stdout.decode().splitlines() == script(
        file.read_text().splitlines(), tmp_path
    )


def test_a_copy_agrees_for_any_length(node, tmp_path):
    copies = [
        f"(memory.copy (i32.const 0) (local.get $p) (i32.const {n})) i32.const 0" for n in (0, 1, 33, -1)
    ]
    assert len(set(compared(node, tmp_path, map(module, copies), POINTERS))) == 2


@pytest.mark.parametrize(
    "write",
    [
        "(i32.store8 (local.get $p) (i32.const 1))",
        "(i64.store (local.get $p) (i64.load (local.get $p)))",
        "(memory.fill (local.get $p) (i32.const 1) (i32.const 1))",
        "(memory.copy (local.get $p) (local.get $p) (i32.const 1))",
        "(memory.init 2 (local.get $p) (i32.const 0) (i32.const 1))",
        "(memory.init 1 (i32.const 0) (i32.const 0) (i32.const 1))",  # it is dropped, as any active one is
    ],
)
def test_a_write_traps(node, tmp_path, write):
    assert compared(node, tmp_path, [module(f"{write} i32.const 0")], [ADDRESS]) == [OUTSIDE]


def test_a_host_function_cannot_reach_it(node, tmp_path):
    wasm = module("(call $save (local.get $p) (i32.const 1))")
    assert compared(node, tmp_path, [wasm], [ADDRESS]) == ["values i32:fffffff2"]  # K32_ERR_FAULT


def test_a_trap_names_the_original_instruction(node):
    wasm = module("(i32.load8_u offset=77 (i32.load (i32.add (memory.size) (local.get $p))))")
    pod, at = node.start(wasm, MEMORY), wasm.index(bytes([0x2D, 0, 77]))
    with pytest.raises(Trap) as failure:
        pod.call("k32_tick", ADDRESS, timeout_ms=None)
    assert f"{at:#x}" in str(failure.value.places[0])
    pod.close()


PLAIN = unmarked("i32.const 0")
REFUSED = {
    "unmarked": (PLAIN, "data segment 1"),
    "before the data": (PLAIN[:8] + marker() + PLAIN[8:], "does not exist"),
    "missing": (PLAIN + marker(b"\3"), "does not exist"),
    "twice": (PLAIN + marker() * 2, "only one constant segment"),
    "in memory": (PLAIN + marker(b"\0"), "not in the last page"),
    "passive": (PLAIN + marker(b"\2"), "not in the last page"),
    "wrapping": (module("i32.const 0", (1 << 32) - len(CONTENT)), "not in the last page"),
    "too long": (PLAIN + marker(b"\1\0"), "bytes follow"),
    "empty": (PLAIN + marker(b""), "custom"),
}


@pytest.mark.parametrize("name", REFUSED)
def test_a_wrong_declaration_is_refused(node, tmp_path, name):
    wasm, cause = REFUSED[name]
    with pytest.raises(ModuleRefused, match=cause):
        node.start(wasm, MEMORY)
    (file := tmp_path / "pod.wasm").write_bytes(wasm)
    assert cause in script([f"module {word(file)} pod memory={MEMORY}"], tmp_path)[0]


def mutated(wasm, rng):
    """Changes a few bytes of the segments' headers or of the marker."""
    content_at, changed = wasm.index(CONTENT), bytearray(wasm)
    places = [*range(content_at - 22, content_at), *range(-len(marker()), 3 - len(marker())), -1, -1]
    for at in rng.sample(places, rng.randint(1, 2)):
        changed[at] = rng.choice([rng.randrange(256), rng.randrange(4), changed[at] ^ 1 << rng.randrange(8)])
    return bytes(changed)


def test_mutated_declarations_are_refused_or_run_alike(node, tmp_path):
    rng, accepted, refused = random.Random(1), [], []
    for number, seed in enumerate(seeds() * 40):
        wasm = mutated(seed, rng)
        try:
            node.start(wasm, MEMORY).close()
            accepted.append(wasm)
        except ModuleRefused:
            (file := tmp_path / f"refused-{number}.wasm").write_bytes(wasm)
            refused.append(f"module {word(file)} pod memory={MEMORY}")
    assert min(len(accepted), len(refused)) > 100
    assert all(answer.startswith("refused") for answer in script(refused, tmp_path))
    compared(node, tmp_path, accepted, [0, 1, 9, 100])
