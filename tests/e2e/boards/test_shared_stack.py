"""A board's pods share one interpreter stack and one compacting pool, and none sees another's bytes."""

import struct
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.e2e.support.world import World
from tests.wat import serves

DEPTH = 60
# Each frame keeps a number across a deeper call. The deepest waits, or computes for several time slices.
_PAUSES = {
    "sleeps": "(call $delay (i32.const 20))",
    "computes": """(loop (local.set $own (i32.add (local.get $own) (i32.const 1)))
        (br_if 0 (i32.lt_u (local.get $own) (i32.const 3000000))))""",
}


def module(pause, factor):
    return f"""(module (import "env" "esp32_delay_ms" (func $delay (param i32))) {serves(room=0x1000)}
      (func $deep (param $left i32) (result i32) (local $own i32)
        (if (i32.eqz (local.get $left)) (then {pause} (return (i32.const 0))))
        (local.set $own (i32.mul (local.get $left) (i32.const {factor})))
        (i32.add (call $deep (i32.sub (local.get $left) (i32.const 1))) (local.get $own)))
      (func (export "k32_handle") (param i32 i32)
        (i32.store (i32.const 4) (call $deep (i32.const {DEPTH})))
        (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
        (call $status (i32.const 200))
        (drop (call $write (i32.const 0) (i32.const 8)))))"""


@pytest.mark.simulator_only
def test_paused_calls_keep_their_frames_and_memories_while_other_pods_run_come_and_go(own_cluster):
    own_cluster.control_plane()
    own_cluster.board("board", "--profile", "board")
    world = World(own_cluster)
    factors = {"sleeps": 3, "computes": 5, "sleeps-too": 7}
    # It lies before the others, so they must move to make a gap of 64 KiB.
    world.deploy("first", module("", 1), "board", memory="40Ki")
    world.ready("first")
    for name, factor in factors.items():
        world.deploy(name, module(_PAUSES[name.partition("-")[0]], factor), "board", memory="14Ki")
        world.ready(name)

    def ask(name):
        for count in range(1, 21):
            assert struct.unpack("<II", world.ask(name)) == (count, factors[name] * sum(range(DEPTH + 1)))

    with ThreadPoolExecutor() as pool:
        asking = [pool.submit(ask, name) for name in factors]
        world.delete("first")
        world.pod_of("first", "large", "board", memory="64Ki")
        for each in asking:
            each.result()
    world.ready("large")
