"""A pod that lies: each pointer, length and handle of each function of the pod ABI, at and past every edge.

The call may give an error or trap as the pod's own fault. It breaks nothing in the node and touches only what it named.
"""

import random
import struct
from pathlib import Path

import pytest
import wasmtime
from tests.unit.wasm.conftest import Lab

from kube32.contract import ABI
from kube32.model.call_rules import CallRules
from kube32.wasm import HttpCall, Instance, Mount, PodExit, Trap

pytestmark = pytest.mark.tier("medium")


EDGES = (0, 1, 4, 511, 65531, 65532, 65535, 65536, 0x7FFFFFFF, 0x80000000, 0xFFFFFFFF)
ROUNDS = 60
WORDS = 12
_LOADS = {"i32": "i32.load", "i64": "i64.load", "f32": "f32.load"}


def liar(name: str, seed: int) -> str:
    """A pod whose k32_handle calls the function with the numbers of the round that the body's length names."""
    (params, results) = ABI.functions[name].signature
    chance = random.Random(seed)
    words = [chance.choice(EDGES) for _ in range(ROUNDS * WORDS)]
    data = "".join(f"\\{byte:02x}" for byte in struct.pack(f"<{len(words)}I", *words))
    loads = " ".join(
        f"({_LOADS[kind]} offset={1024 + 4 * (place % WORDS)} (local.get $round))"
        for place, kind in enumerate(params)
    )
    called = f"(call $f {loads})"
    types = " ".join([f"(param {' '.join(params)})" if params else "", *(f"(result {r})" for r in results)])
    return f"""(module (import "env" "{name}" (func $f {types}))
      (memory 1 1) (data (i32.const 1024) "{data}")
      (func (export "k32_alloc") (param i32) (result i32) (i32.const 60000))
      (func (export "k32_handle") (param i32 i32) (result i32) (local $round i32)
        (local.set $round (i32.mul (i32.sub (local.get 1) (i32.const 7)) (i32.const {4 * WORDS})))
        {f"(drop {called})" if results else called} (i32.const 0)))"""


@pytest.mark.parametrize("name", ABI.functions)
def test_no_lie_reaches_the_node(lab: Lab, tmp_path: Path, name: str) -> None:
    services = lab.services(
        mounts=[Mount("/data", tmp_path, False, quota=1 << 20, claim=True)],
        grants=frozenset(ABI.grants),
        env={"a": "b"},
    )
    wat = liar(name, len(name))
    module = lab.engine.load(bytes(wasmtime.wat2wasm(wat)))
    pod = Instance.start(module, limits=lab.limits, memory_limit=None, services=services, rules=CallRules(20))
    lab.pods.append(pod)
    for number in range(ROUNDS):
        try:
            pod.handle(HttpCall("GET", "/", body=bytes(number)))
        except Trap as trap:
            assert trap.kind in ("trap", "deadline"), trap.message
        except PodExit:
            assert name == "k32_exit"


LIMIT = 8192
HOSTILE = (
    (0xFFFFFFFF, 1),
    (0, 0xFFFFFFFF),
    (0x80000000, 0x80000000),
    (0xFFFFFFF0, 0x20),
    (LIMIT - 1, 2),
    (LIMIT + 1, 0),
    (0x7FFFFFFF, 0x7FFFFFFF),
)


def ranges(name: str) -> list[int]:
    """The places of the pointers that a length follows."""
    params = ABI.functions[name].params
    after = [n in ("len", "cap") or n.endswith("_len") for n, _ in params[1:]]
    return [at for at, (_, kind) in enumerate(params[:-1]) if kind.endswith("*") and after[at]]


RANGES = [(n, at) for n, f in ABI.functions.items() if f.group != "kernel" for at in ranges(n)]


@pytest.mark.parametrize(("name", "at"), RANGES)
def test_a_range_outside_of_memory_is_an_error_and_changes_nothing(lab: Lab, name: str, at: int) -> None:
    params, results = ABI.functions[name].signature
    types = " ".join([f"(param {t})" for t in params] + [f"(result {r})" for r in results])
    for pointer, length in HOSTILE:
        arguments = [0] * len(params)
        arguments[at : at + 2] = [pointer, length]
        called = f"(call $f {' '.join(f'(i32.const {a})' for a in arguments)})"
        wat = f"""(module (import "env" "{name}" (func $f {types})) (memory 1) (data (i32.const 0) "as it was")
          (func (export "k32_tick") (param i32) (result i32) {called} {"" if results else "(i32.const -1)"}))"""
        pod = lab.start(wat, memory_limit=LIMIT, services=lab.services(grants=frozenset(ABI.grants)))
        before = bytes(pod.capture(0, []).memory)
        result = pod.call("k32_tick", 0, timeout_ms=1000)
        assert result is not None and result < 0, (pointer, length)
        assert bytes(pod.capture(0, []).memory) == before
        assert (lab.logs, lab.published) == ([], [])
