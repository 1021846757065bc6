"""Several moves and saves of the same pods at once, under requests and events: nothing is lost or doubled.

Nothing dies here. That is in test_chaos.py.
"""

import asyncio
import collections
import os
import random
import struct
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from kube32.client.api import ApiClient, ApiError
from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import load_kubeconfig
from tests.conftest import SimCluster
from tests.patience import PATIENCE, PATIENCE_S
from tests.wat import serves

ROUNDS = 20
SEED = int(os.environ.get("KUBE32_BUSY_SEED", "1"))
NODES = ("control", "node-a", "node-b")
PODS = ("p001", "p002", "p003")

# Counts requests in memory and, by an indirect call, in a global; publishes (pod name, tick number) at each tick.
LEDGER = f"""
(module
  (import "env" "k32_time_ms" (func $time (result i64)))
  (import "env" "k32_env_get" (func $env (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_publish" (func $publish (param i32 i32 i32 i32) (result i32)))
  {serves("2")}
  (data (i32.const 0) "POD") (data (i32.const 16) "beat")
  (type $step (func (param i32) (result i32)))
  (table $steps 2 funcref)
  (elem (i32.const 0) $bump $bump)
  (global $count (mut i32) (i32.const 0))
  (func $bump (type $step) (i32.add (local.get 0) (i32.const 1)))
  (func $add (param $at i32) (i32.store (local.get $at) (i32.add (i32.load (local.get $at)) (i32.const 1))))
  (func (export "k32_init")
    (call $add (i32.const 80))
    (drop (call $env (i32.const 0) (i32.const 3) (i32.const 128) (i32.const 4))))
  (func (export "k32_restored") (call $add (i32.const 76)))
  (func (export "k32_tick") (param i32)
    (call $add (i32.const 72))
    (i32.store (i32.const 132) (i32.load (i32.const 72)))
    (drop (call $publish (i32.const 16) (i32.const 4) (i32.const 128) (i32.const 8))))
  (func (export "k32_handle") (param i32 i32)
    (call $status (i32.const 200))
    (call $add (i32.const 64))
    (global.set $count (call_indirect (type $step) (global.get $count) (i32.const 1)))
    (i32.store (i32.const 68) (global.get $count))
    (i64.store (i32.const 88) (call $time))
    (drop (call $write (i32.const 64) (i32.const 32)))))
"""

# Keeps every event's payload and answers with all of them.
EARS = f"""
(module
  {serves("25", 24 << 16)}
  (global $at (mut i32) (i32.const 8))
  (func (export "k32_event") (param i32 i32) (param $payload i32) (param i32)
    (i64.store (global.get $at) (i64.load (local.get $payload)))
    (global.set $at (i32.add (global.get $at) (i32.const 8))))
  (func (export "k32_handle") (param i32 i32)
    (call $status (i32.const 200))
    (drop (call $write (i32.const 8) (i32.sub (global.get $at) (i32.const 8))))))
"""


@dataclass(order=True)
class Answer:
    """What a ledger says of itself."""

    count: int
    in_global: int
    ticks: int
    restored: int
    inits: int
    time_ms: int

    FORM = struct.Struct("<IIIII4xQ")


@dataclass
class World:
    """The cluster as its clients see it, and what they saw."""

    client: ApiClient
    seed: int
    rounds: collections.Counter[str] = field(default_factory=collections.Counter)
    stop: asyncio.Event = field(default_factory=asyncio.Event)
    answers: dict[str, list[Answer]] = field(default_factory=lambda: collections.defaultdict(list))
    phases: collections.Counter[str] = field(default_factory=collections.Counter)

    async def ask(self, pod: str) -> tuple[int, str | None, bytes]:
        """One request through the pod proxy: status, Retry-After, body."""
        path = f"/api/v1/namespaces/default/pods/{pod}/proxy/"
        async with await self.client.raw("GET", path, timeout_s=PATIENCE_S) as response:
            return response.status, response.headers.get("Retry-After"), await response.read()

    async def ask_on(self, pod: str) -> None:
        """Requests without a pause; anything but an answer or "try again" is a failure."""
        while not self.stop.is_set():
            status, retry_after, body = await self.ask(pod)
            if status == 200:
                self.answers[pod].append(Answer(*Answer.FORM.unpack(body)))
            else:
                assert status == 503 and retry_after in ("1", "2"), body  # frozen, or on no node
                await asyncio.sleep(0.005)

    async def checkpoint(self, pod: str, **spec: Any) -> str:
        """A new Checkpoint's name."""
        body = {"metadata": {"generateName": f"{pod}-"}, "spec": {"podName": pod, **spec}}
        return str((await self.client.create("Checkpoint", body, "default"))["metadata"]["name"])

    async def ended(self, name: str) -> None:
        """Waits for the end of a Checkpoint and counts it."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            status = (await self.client.get("Checkpoint", name, "default")).get("status", {})
            phase = status.get("phase")
            if phase in ("Saved", "Completed", "Failed"):
                self.phases[phase] += 1
                return
            assert time.monotonic() < deadline, status
            await asyncio.sleep(0.02)

    async def move_on(self, pod: str) -> None:
        """Moves to somewhere, three moves at once, saves: one after the other."""
        chance = random.Random(f"{self.seed} {pod}")
        while not self.stop.is_set():
            kind = chance.random()
            target = {"nodeName": chance.choice(NODES)}
            if kind < 0.6:
                names = [await self.checkpoint(pod, action="Move", target=target)]
            elif kind < 0.7:
                names = [await self.checkpoint(pod, action="Move")]
            elif kind < 0.85:
                names = [await self.checkpoint(pod, action="Move", target=target) for _ in range(3)]
            else:
                names = [await self.checkpoint(pod)]
            await asyncio.gather(*(self.ended(name) for name in names))
            self.rounds[pod] += 1

    def has_moved(self) -> bool:
        """Whether enough has happened: several moves, and each pod was restored."""
        return self.phases["Completed"] > 8 and all(
            self.rounds[pod] >= ROUNDS and self.answers[pod][-1:] and self.answers[pod][-1].restored
            for pod in PODS
        )

    async def cordon_on(self) -> None:
        """Cordons one node after another."""
        chance = random.Random(self.seed)
        while not self.stop.is_set():
            node = chance.choice(NODES)
            for unschedulable in (True, None):
                await self.client.patch("Node", node, {"spec": {"unschedulable": unschedulable}})
                await asyncio.sleep(chance.uniform(0.1, 0.4))


async def played(cluster: SimCluster, seed: int) -> tuple[World, bytes]:
    """ROUNDS of moves for each pod; the world afterwards, and what the listener heard."""
    access = load_kubeconfig(cluster.kubeconfig)
    transport = HttpTransport(access.server, ssl_context=access.ssl_context, token=access.token)
    world = World(ApiClient(transport), seed)
    try:
        async with asyncio.TaskGroup() as tasks:
            for pod in PODS:
                tasks.create_task(world.ask_on(pod))
                tasks.create_task(world.move_on(pod))
            tasks.create_task(world.cordon_on())
            async with asyncio.timeout(PATIENCE_S):
                while not world.has_moved():  # noqa: ASYNC110
                    await asyncio.sleep(0.1)
            world.stop.set()
        for pod in PODS:
            status, _, body = await world.ask(pod)
            assert status == 200, f"{pod} does not answer when all is quiet: {status} {body!r}"
            world.answers[pod].append(Answer(*Answer.FORM.unpack(body)))
        await asyncio.sleep(0.5)
        return world, (await world.ask("ears"))[2]
    except* ApiError as errors:
        raise AssertionError([e.body for e in errors.exceptions if isinstance(e, ApiError)]) from errors
    finally:
        await transport.close()


@pytest.mark.tier("nightly")
def test_random_moves_lose_and_double_nothing(own_cluster: SimCluster, tmp_path: Path) -> None:
    own_cluster.control_plane("control", "--pods", "110", "--memory", "1Gi")  # the simulator's defaults
    own_cluster.worker("node-a")
    own_cluster.worker("node-b")
    files = tmp_path / "modules"
    files.mkdir()
    own_cluster.deploy_wat(files, "ears", EARS, "--node", "control", "--topics", "beat")
    for pod in PODS:
        own_cluster.deploy_wat(files, pod, LEDGER, "--tick", "50ms", "--env", f"POD={pod}", ready=False)
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    world, heard = asyncio.run(played(own_cluster, SEED))
    print(dict(world.phases))
    for pod, answers in world.answers.items():
        assert [a.count for a in answers] == list(range(1, len(answers) + 1)), pod
        assert all(a.in_global == a.count and a.inits == 1 for a in answers), pod
        assert [a.time_ms for a in answers] == sorted(a.time_ms for a in answers), pod
    beats: dict[str, list[int]] = collections.defaultdict(list)
    for name, number in struct.iter_unpack("<4sI", heard):
        beats[name.decode()].append(number)
    assert set(beats) == set(PODS)
    for pod, numbers in beats.items():
        assert numbers == sorted(set(numbers)), f"{pod}: an event came twice or out of order"
