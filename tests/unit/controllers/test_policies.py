"""Pods that move, are saved and come back by themselves: "Policies", "Periodic checkpoints and node loss", "Retention".

The clock is turned: ten minutes are over at once.
"""

import asyncio
import copy
import itertools
from typing import Any

import pytest
from tests.unit.controllers.clock import Clock
from tests.unit.controllers.evicting import evict
from tests.unit.controllers.migrating import MINUTE_S, SAVED, annotated, node_of, own, saved, start, until
from tests.unit.controllers.peers import (
    Cell,
    Obj,
    json_answer,
    no_memory,
    restore_error,
    restore_from,
    running,
    snapshot_bytes,
)
from tests.unit.controllers.workloads.world import deployment

from kube32.contract import LIMITS, NAMES, text

pytestmark = pytest.mark.tier("medium")


AUTO = {NAMES.ann_migration: "Auto"}
FASTEST = {**AUTO, NAMES.ann_placement: "fastest"}


async def press(cell: Cell, node: str, status: str = "True") -> None:
    """The node reports that its memory is short, or is not any more."""
    conditions = [{"type": "MemoryPressure", "status": status}]
    patch = {"status": {"conditions": conditions}}
    await cell.client.patch("Node", node, patch, subresource="status", type="strategic")


async def speed(cell: Cell, **mops: str) -> None:
    """Nodes report how fast they are."""
    for node, value in mops.items():
        await cell.client.patch("Node", node, {"metadata": {"annotations": {NAMES.ann_interp_mops: value}}})


def arrived(cell: Cell, name: str, node: str) -> Any:
    """A check for `until`: the pod runs on the node, and its move is over."""

    def check() -> bool:
        pod = cell._running(name)
        return pod is not None and node_of(cell, name) == node and restore_from(pod) is None

    return check


# --- memory pressure ---


async def test_under_memory_pressure_the_auto_pod_that_requests_the_most_memory_moves(cell: Cell) -> None:
    await annotated(cell, "small", AUTO, memory="1Mi")
    await annotated(cell, "large", AUTO, memory="8Mi")
    await annotated(cell, "larger-but-on-drain", {}, memory="64Mi")
    await annotated(cell, "largest-but-never", {NAMES.ann_migration: "Never"}, memory="99Mi")
    await start(cell)
    await press(cell, "a")
    await until(cell, lambda: node_of(cell, "large") != "a")
    assert [node_of(cell, n) for n in ("small", "larger-but-on-drain", "largest-but-never")] == ["a"] * 3
    assert [c["spec"]["podName"] for c in own(cell, "memory-pressure")] == ["large"]


async def test_one_pod_leaves_a_pressed_node_in_a_minute(cell: Cell, clock: Clock) -> None:
    for name in ("one", "two", "three"):
        await annotated(cell, name, AUTO)
    await start(cell)
    loop = asyncio.get_running_loop()
    await press(cell, "a")
    left: list[float] = []
    for count in (1, 2):
        await until(
            cell, lambda count=count: sum(node_of(cell, n) != "a" for n in ("one", "two", "three")) == count
        )
        left.append(loop.time())
    assert left[1] - left[0] >= MINUTE_S - 1
    await press(cell, "a", "False")
    await asyncio.sleep(5 * MINUTE_S)
    assert sum(node_of(cell, n) != "a" for n in ("one", "two", "three")) == 2


async def test_a_pod_that_no_other_node_takes_stays_and_the_next_one_leaves(cell: Cell) -> None:
    await annotated(cell, "huge", AUTO, memory="900Mi")
    for node in ("b", "c"):
        await annotated(cell, f"full-{node}", {}, node, memory="500Mi")
    await annotated(cell, "small", AUTO, memory="1Mi")
    await start(cell)
    await press(cell, "a")
    await until(cell, lambda: node_of(cell, "small") != "a")
    assert node_of(cell, "huge") == "a"


async def test_a_pod_of_an_owner_leaves_a_node_without_memory_for_it(cell: Cell) -> None:
    """A bare pod may be meant for its node, and waits there."""
    cell.kubelets.nodes["a"].on_pod = no_memory
    for name in ("b", "c"):
        await cell.client.patch("Node", name, {"spec": {"unschedulable": True}})
    await cell.push_module()
    await start(cell)
    container = {"name": "main", "image": "wasm://m"}
    meta = {"name": "bare", "namespace": "default"}
    spec: Obj = {"containers": [container], "nodeName": "a"}
    await cell.client.create("Pod", {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec})
    await cell.client.create("Deployment", deployment("owned", replicas=1))

    def owned() -> list[str]:
        return [name for _, name in cell.pods.items if name != "bare"]

    await until(cell, lambda: owned() and node_of(cell, owned()[0]) == "a")
    first = owned()
    await press(cell, "a")
    await asyncio.sleep(MINUTE_S)
    assert node_of(cell, first[0]) == "a"  # there is no other
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await until(cell, lambda: cell._running(first[0]))
    assert owned() == first and (node_of(cell, first[0]), node_of(cell, "bare")) == ("b", "a")


# --- the fastest node ---


async def test_a_pod_moves_to_a_node_that_is_twice_as_fast_and_to_no_other(cell: Cell) -> None:
    await speed(cell, a="7.5", b="14.9", c="1")
    await annotated(cell, "swift", FASTEST)
    await annotated(cell, "calm", AUTO)
    await start(cell)
    await asyncio.sleep(MINUTE_S)
    assert node_of(cell, "swift") == "a"
    await speed(cell, c="15.0")
    await until(cell, arrived(cell, "swift", "c"))
    assert node_of(cell, "calm") == "a"
    assert [c["spec"]["target"] for c in own(cell, "placement")] == [{"nodeName": "c"}]


async def test_a_pod_moves_by_itself_at_most_once_in_ten_minutes(cell: Cell) -> None:
    await speed(cell, a="10", b="20", c="1")
    await annotated(cell, "swift", FASTEST)
    await start(cell)
    await until(cell, arrived(cell, "swift", "b"))
    loop = asyncio.get_running_loop()
    first = loop.time()
    await speed(cell, c="400")
    await until(cell, lambda: node_of(cell, "swift") == "c")
    assert loop.time() - first >= 10 * MINUTE_S - 5


async def test_a_move_without_a_target_goes_to_the_fastest_node_that_fits(cell: Cell) -> None:
    await speed(cell, a="400", b="7", c="8")
    await annotated(cell, "swift", {NAMES.ann_placement: "fastest"})
    await annotated(cell, "crowd", {}, "c", memory="512Mi")
    await start(cell)
    assert (await cell.move(None, pod="swift"))["status"]["targetNode"] == "c"


async def test_a_pod_that_a_user_moved_is_left_there_for_a_while(cell: Cell) -> None:
    await speed(cell, a="400", b="7", c="8")
    await annotated(cell, "swift", FASTEST)
    await start(cell)
    await cell.move("b", pod="swift")
    await asyncio.sleep(9 * MINUTE_S)
    assert node_of(cell, "swift") == "b"
    await until(cell, arrived(cell, "swift", "a"))


async def test_a_dry_run_starts_no_cooldown(cell: Cell) -> None:
    await annotated(cell, "swift", FASTEST)
    await start(cell)
    await cell.checkpoint(pod="swift", action="Check")
    assert (await cell.finish())["status"]["phase"] == "Completed"
    await speed(cell, a="7", b="400")
    await asyncio.sleep(5)
    assert node_of(cell, "swift") == "b"


# --- periodic checkpoints ---


async def test_a_pod_is_saved_at_its_interval_and_the_latest_checkpoint_stays(cell: Cell) -> None:
    await annotated(cell, "kept", SAVED)
    await annotated(cell, "plain", {})
    await start(cell)
    loop = asyncio.get_running_loop()
    names: list[str] = []
    times: list[float] = []
    for _ in range(4):
        found = await until(
            cell,
            lambda: [
                c
                for c in own(cell, "periodic")
                if c["status"]["phase"] == "Saved" and c["metadata"]["name"] not in names
            ],
        )
        names.append(found[-1]["metadata"]["name"])
        times.append(loop.time())
    assert [round((b - a) / MINUTE_S) for a, b in itertools.pairwise(times)] == [1, 1, 1]
    await until(cell, lambda: [c["metadata"]["name"] for c in own(cell, "periodic")] == names[-1:])
    assert {c["spec"]["podName"] for c in cell.checkpoints.items.values()} == {"kept"}


async def test_periodic_checkpoints_go_with_their_pod_and_with_its_interval(cell: Cell) -> None:
    for name in ("deleted", "changed"):
        await annotated(cell, name, SAVED)
    await start(cell)
    await until(cell, lambda: len([c for c in own(cell, "periodic") if c["status"]["phase"] == "Saved"]) == 2)
    await cell.client.delete("Pod", "deleted", "default", grace_s=0)
    mark = {"metadata": {"annotations": {NAMES.ann_checkpoint_interval: None}}}
    await cell.client.patch("Pod", "changed", mark, "default")
    await until(cell, lambda: not own(cell, "periodic"))


# --- retention ---


async def test_finished_checkpoints_expire_unless_they_are_kept_or_referenced(cell: Cell) -> None:
    await cell.add_pod()
    await cell.start()
    for name in ("plain", "kept", "named"):
        await cell.checkpoint(name)
        assert (await cell.finish(name))["status"]["expiresAt"]
    await cell.move("nowhere", "failed")
    await cell.client.patch(
        "Checkpoint", "kept", {"metadata": {"annotations": {NAMES.ann_keep: "true"}}}, "default"
    )
    metadata = {"name": "waits", "namespace": "default", "annotations": {NAMES.ann_restore_from: "named"}}
    spec = {"nodeSelector": {"zone": "none"}, "containers": [{"name": "main", "image": "wasm://m"}]}
    await cell.client.create("Pod", {"metadata": metadata, "spec": spec})
    await asyncio.sleep(LIMITS.checkpoint_retention_ms / 1000 - 5)
    assert len(cell.checkpoints.items) == 4
    await asyncio.sleep(10)
    assert {name for _, name in cell.checkpoints.items} == {"kept", "named"}
    assert "expiresAt" not in cell.checkpoints.get("default", "kept")["status"]


# --- node loss ---


async def test_finished_migrations_do_not_displace_a_periodic_checkpoint(cell):
    cell.server.cluster.pool._limit = 2 * len(snapshot_bytes())
    name = (await saved(cell))["metadata"]["name"]
    await cell.add_pod()
    for number, node in enumerate("bcb"):
        await cell.checkpoint(f"move-{number}", action="Move", target={"nodeName": node})
        assert (await cell.finish(f"move-{number}"))["status"]["phase"] == "Completed"
    found = {c["metadata"]["name"]: c for c in (await cell.client.list("Checkpoint", "default")).items}
    assert {one for one in found if "dataGone" not in found[one]["status"]} == {name, "move-2"}


async def test_a_dry_run_says_that_a_pod_larger_than_the_snapshot_pool_is_streamed(cell):
    await cell.add_pod()
    cell.kubelets.nodes["a"].reports["footprint"] = {"memoryBytes": LIMITS.snapshot_pool_bytes}
    await start(cell)
    await cell.checkpoint(action="Check")
    status = (await cell.finish())["status"]
    assert status["phase"] == "Completed" and "would be streamed" in status["message"]


async def test_an_older_checkpoint_that_somebody_changes_does_not_become_the_latest(cell: Cell) -> None:
    older = (await saved(cell))["metadata"]["name"]

    async def keep(value: str | None) -> None:
        mark = {"metadata": {"annotations": {NAMES.ann_keep: value}}}
        await cell.client.patch("Checkpoint", older, mark, "default")

    def names() -> list[str]:
        return [c["metadata"]["name"] for c in own(cell, "periodic") if c["status"].get("phase") == "Saved"]

    await keep("true")
    newer = next(name for name in await until(cell, lambda: len(names()) == 2 and names()) if name != older)
    await keep(None)
    await until(cell, lambda: len(names()) == 1)
    assert names() == [newer]


async def test_a_pod_of_a_lost_node_goes_on_elsewhere_from_its_latest_checkpoint(cell: Cell) -> None:
    checkpoint = await saved(cell)
    name, uid = checkpoint["metadata"]["name"], cell.pod("kept")["metadata"]["uid"]
    cell.silent.add("a")
    pod = await until(
        cell, lambda: p if node_of(cell, "kept") in ("b", "c") and (p := cell.pod("kept")) else None
    )
    assert restore_from(pod) == name and pod["metadata"]["uid"] != uid
    await until(cell, lambda: restore_from(cell.pod("kept")) is None)
    said = dict(await cell.reasons("kept"))
    assert said["Restored"].startswith(f"Restored on {node_of(cell, 'kept')} from checkpoint {name}, ")


async def test_a_checkpoint_that_hangs_with_its_node_does_not_keep_the_new_run_from_being_saved(
    cell: Cell,
) -> None:
    await saved(cell)
    cell.kubelets.nodes["a"].before_answer = lambda: asyncio.sleep(60 * MINUTE_S)
    await until(cell, lambda: [c for c in own(cell, "periodic") if c["status"]["phase"] == "Saving"])
    cell.silent.add("a")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c") and cell._running("kept"))
    begun = asyncio.get_running_loop().time()
    here = node_of(cell, "kept")
    await until(
        cell,
        lambda: [
            c
            for c in own(cell, "periodic")
            if c["status"]["phase"] == "Saved" and c["status"]["nodeName"] == here
        ],
    )
    assert asyncio.get_running_loop().time() - begun < 5


async def test_a_node_that_was_heard_of_again_keeps_its_pods(cell: Cell) -> None:
    """The control plane believes it lost, as after its own restart: the Node's condition alone proves nothing."""
    await saved(cell)
    uid = cell.pod("kept")["metadata"]["uid"]
    await cell.set_ready("a", "Unknown")
    await asyncio.sleep(5 * MINUTE_S)
    assert cell.pod("kept")["metadata"]["uid"] == uid


async def test_a_restore_that_fails_after_a_node_loss_ends_in_a_fresh_start(cell: Cell) -> None:
    await saved(cell)
    for node in ("b", "c"):
        cell.kubelets.nodes[node].on_pod = lambda p: restore_error(p) if restore_from(p) else running(p)
    cell.silent.add("a")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c") and cell._running("kept"))
    assert restore_from(cell.pod("kept")) is None
    assert "restarts without state" in dict(await cell.reasons("kept"))["MoveFailed"]


async def test_a_pod_whose_move_has_lost_its_state_goes_on_from_its_latest_checkpoint(cell: Cell) -> None:
    """Source and control plane have died together."""
    checkpoint = await saved(cell)
    cell.kubelets.nodes["b"].on_pod = lambda p: None if restore_from(p) == "ckpt" else running(p)
    await cell.checkpoint(pod="kept", action="Move", target={"nodeName": "b"})
    await until(cell, lambda: cell.phases()[-1:] == ["Moving"])
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(404, reason="NotFound", message="gone")
    cell.server.cluster.pool.forget("/registry/checkpoints/default/ckpt")
    gone = {"status": {"dataGone": "the snapshot was lost when the control plane restarted"}}
    await cell.client.patch("Checkpoint", "ckpt", gone, "default", subresource="status")
    done = await until(
        cell, lambda: cell.phases()[-1] == "Failed" and cell.checkpoints.get("default", "ckpt")
    )
    name = checkpoint["metadata"]["name"]
    assert done["status"]["message"].endswith(f"the pod resumes from checkpoint {name}")
    assert name in {restore_from(pod) for _, pod in cell.history if pod["kind"] == "Pod"}


async def test_a_checkpoint_that_is_gone_when_it_is_needed_gives_way_to_a_newer_one(cell: Cell) -> None:
    """It was saved just before its node was lost, and the older one went."""
    checkpoint = await saved(cell)
    refused: list[str | None] = []

    def refuse_once(pod: Obj) -> Obj:
        refused.append(restore_from(pod))
        return restore_error(pod) if len(refused) == 1 else running(pod)

    for node in ("b", "c"):
        cell.kubelets.nodes[node].on_pod = refuse_once
    newer = copy.deepcopy(checkpoint)
    newer["metadata"] = {"name": "newer", "namespace": "default", "labels": checkpoint["metadata"]["labels"]}
    cell.silent.add("a")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c"))
    made = await cell.client.create("Checkpoint", newer)
    status = {**checkpoint["status"], "order": int(made["metadata"]["resourceVersion"])}
    await cell.client.patch("Checkpoint", "newer", {"status": status}, "default", subresource="status")
    await until(cell, lambda: cell._running("kept") and len(refused) > 1)
    assert refused == [checkpoint["metadata"]["name"], "newer"]


@pytest.mark.parametrize("kept", [False, True])
async def test_a_new_pod_does_not_get_the_state_of_a_deleted_one_of_its_name(cell: Cell, kept: bool) -> None:
    name = (await saved(cell))["metadata"]["name"]
    if kept:
        mark = {"metadata": {"annotations": {NAMES.ann_keep: "true"}}}
        await cell.client.patch("Checkpoint", name, mark, "default")
    blocked = json_answer(409, reason="NotMovable", blockers=["open file /data/log (descriptor 3)"])
    cell.kubelets.nodes["a"].on_checkpoint = lambda: blocked
    await asyncio.gather(
        cell.client.delete("Pod", "kept", "default", grace_s=0), annotated(cell, "kept", SAVED)
    )
    cell.silent.add("a")
    await asyncio.sleep(MINUTE_S)
    assert {restore_from(pod) for _, pod in cell.history if pod["kind"] == "Pod"} == {None}
    assert (cell.checkpoints.get("default", name) is not None) == kept


async def test_a_pod_that_nobody_takes_stays_with_its_lost_node_while_it_is_tolerated(cell: Cell) -> None:
    await saved(cell)
    for node in ("b", "c"):
        await cell.client.patch("Node", node, {"spec": {"unschedulable": True}})
    cell.silent.add("a")
    uid = cell.pod("kept")["metadata"]["uid"]
    await asyncio.sleep(2 * MINUTE_S)
    assert cell.pod("kept")["metadata"]["uid"] == uid
    await until(cell, lambda: cell.pod("kept")["metadata"]["uid"] != uid)
    assert node_of(cell, "kept") == "" and restore_from(cell.pod("kept"))
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await until(cell, arrived(cell, "kept", "b"))


async def test_the_pods_of_a_deleted_node_go_on_elsewhere(cell: Cell) -> None:
    await saved(cell)
    cell.silent.add("a")
    await cell.client.delete("Node", "a")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c"))
    assert "Restored" in [reason for reason, _ in await cell.reasons("kept")] or restore_from(
        cell.pod("kept")
    )


@pytest.mark.parametrize("noticed", [False, True], ids=["at once", "later"])
async def test_who_drains_a_node_that_has_died_gets_its_pods_back_from_their_checkpoints(
    cell: Cell, noticed: bool
) -> None:
    checkpoint = await saved(cell)
    cell.kubelets.nodes["a"].reachable = False
    cell.silent.add("a")
    if noticed:  # but nobody takes the pod yet
        for node in ("b", "c"):
            await cell.client.patch("Node", node, {"spec": {"unschedulable": True}})
        await asyncio.sleep(MINUTE_S)
        await cell.client.patch("Node", "a", {"spec": {"unschedulable": True}})
        await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await evict(cell, "kept")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c"))
    names = {restore_from(pod) for kind, pod in cell.history if pod["kind"] == "Pod"}
    assert names == {None, checkpoint["metadata"]["name"]}
    assert "DELETED" not in [kind for kind, obj in cell.history if obj["kind"] == "Pod"]


@pytest.mark.parametrize("end", ["started", "deleted"])
async def test_a_saved_state_that_somebody_deletes_stays_until_the_pod_that_waits_for_it_has_it(
    cell: Cell, end: str
) -> None:
    name = (await saved(cell))["metadata"]["name"]
    for node in ("b", "c"):
        cell.kubelets.nodes[node].on_pod = lambda pod: None  # it takes its time
    cell.silent.add("a")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c"))
    await cell.client.delete("Checkpoint", name, "default")
    await asyncio.sleep(MINUTE_S)
    path = f"/apis/kube32.io/v1/namespaces/default/checkpoints/{name}/data"
    async with await cell.client.raw("GET", path) as response:
        assert response.status == 200
    if end == "started":
        await cell.set_status(cell.pod("kept"), running(cell.pod("kept")))
    else:
        await cell.client.delete("Pod", "kept", "default", grace_s=0)
    await until(cell, lambda: cell.checkpoints.get("default", name) is None)


@pytest.mark.parametrize("for_ever", [False, True])
async def test_a_drained_node_that_was_only_out_of_reach_gives_its_pods_away_with_their_state(
    cell: Cell, for_ever: bool
) -> None:
    await saved(cell)
    cell.kubelets.nodes["a"].reachable = False
    await evict(cell, "kept")
    await until(cell, lambda: [c for c in own(cell, "eviction") if c["status"]["phase"] == "Failed"])
    cell.kubelets.nodes["a"].reachable = for_ever is False
    await until(
        cell, lambda: node_of(cell, "kept") != "a" or cell.pod("kept")["metadata"].get("deletionTimestamp")
    )
    assert (node_of(cell, "kept") in ("b", "c")) == (not for_ever)


@pytest.mark.parametrize("bound", [True, False])
async def test_a_pod_that_waits_for_its_state_is_not_deleted_by_a_drain_of_its_new_node(
    cell: Cell, bound: bool
) -> None:
    checkpoint = await saved(cell)
    cell.kubelets.nodes["b"].on_pod = lambda pod: None  # it hangs
    await cell.client.patch("Node", "c", {"spec": {"unschedulable": True}})
    cell.silent.add("a")
    await until(cell, lambda: node_of(cell, "kept") == "b")
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": True}})
    if bound:
        await cell.client.patch("Node", "c", {"spec": {"unschedulable": None}})
    before = cell.pod("kept")["metadata"]["uid"]
    await evict(cell, "kept", preconditions={"uid": before})
    await until(cell, lambda: cell.pod("kept")["metadata"].get("uid") != before)
    assert restore_from(cell.pod("kept")) == checkpoint["metadata"]["name"]
    if bound:
        await until(cell, arrived(cell, "kept", "c"))
    else:
        await evict(cell, "kept")
        await asyncio.sleep(MINUTE_S)
        assert restore_from(cell.pod("kept")) == checkpoint["metadata"]["name"]


async def test_a_pod_whose_kubelet_has_restarted_goes_on_there_from_its_checkpoint(cell: Cell) -> None:
    checkpoint = await saved(cell)
    pod = cell.pod("kept")
    status = running(pod)
    status["containerStatuses"][0]["state"] = {"waiting": {"reason": text.reasons.run_lost()}}
    seen: list[str | None] = []
    cell.kubelets.nodes["a"].on_pod = lambda p: seen.append(restore_from(p)) or running(p)  # type: ignore[func-returns-value]
    await cell.set_status(pod, status)
    await until(cell, lambda: seen)
    assert seen == [checkpoint["metadata"]["name"]] and node_of(cell, "kept") == "a"


def test_a_node_stops_its_pods_before_they_can_be_started_elsewhere() -> None:
    assert LIMITS.node_fence_ms < LIMITS.node_lost_ms
