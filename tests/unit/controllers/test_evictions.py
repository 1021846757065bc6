"""Evictions ("Drain and evictions"): pods that can move do, others are deleted as their budgets allow."""

import asyncio
from collections.abc import Callable

import orjson
import pytest
from tests.unit.controllers.evicting import budget, cordon, evict, evictions, is_gone, told
from tests.unit.controllers.peers import (
    Cell,
    Obj,
    Stream,
    eventually,
    json_answer,
    restore_error,
    running,
    snapshot_bytes,
)

from kube32.client.api import ApiError
from kube32.contract import LIMITS, NAMES


async def test_an_evicted_pod_moves_once_however_often_it_is_evicted(cell: Cell) -> None:
    before = await cell.add_pod()
    await cordon(cell, "a", "c")
    for _ in range(3):
        await evict(cell)
    assert len(await evictions(cell)) == 1
    await cell.start()
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b")
    await evict(cell)  # on its way, or just there: whoever drains a means the pod that was there
    made = await evictions(cell)
    finished = await cell.finish(made[0]["metadata"]["name"])
    assert finished["status"]["phase"] == "Completed"
    assert cell.pod()["metadata"]["uid"] != before["metadata"]["uid"]


@pytest.mark.parametrize(
    "policy",
    [{"annotations": {NAMES.ann_migration: "Never"}}, {"ownerReferences": "DaemonSet"}],
    ids=["never", "daemon"],
)
async def test_a_pod_that_does_not_move_is_deleted(cell: Cell, policy: Obj) -> None:
    await cell.add_pod()
    if "ownerReferences" in policy:
        owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "1", "controller": True}
        policy = {"ownerReferences": [owner]}
    await cell.client.patch("Pod", "echo", {"metadata": policy}, "default")
    await evict(cell)
    assert not await evictions(cell)
    await cell.until(lambda: is_gone(cell) or cell.pod()["metadata"].get("deletionTimestamp"))


async def test_a_dry_run_changes_nothing(cell: Cell) -> None:
    await cell.add_pod()
    await evict(cell, dryRun=["All"])
    assert not await evictions(cell)
    assert not cell.pod()["metadata"].get("deletionTimestamp")


async def test_who_drains_is_told_that_a_pod_waits_with_its_state(cell: Cell) -> None:
    await cell.add_pod()
    await cordon(cell, "b", "c")
    assert await warning(cell) == (
        '299 - "pod echo cannot migrate now (there is no other node that is Ready and not cordoned): its state is '
        'kept, and it resumes when a node has capacity"'
    )


async def test_who_drains_is_told_that_no_node_has_room(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod(
        containers=[{"name": "c", "image": "wasm://echo", "resources": {"requests": {"memory": "9Ti"}}}]
    )
    assert "pod echo cannot migrate now (0/3 nodes are available: " in await warning(cell)


async def warning(cell: Cell) -> str:
    """What kubectl drain --dry-run=server prints."""
    body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "echo"}}
    answer = await cell.client.transport.send(
        "POST",
        "/api/v1/namespaces/default/pods/echo/eviction",
        headers={"Content-Type": "application/json"},
        body=orjson.dumps({**body, "deleteOptions": {"dryRun": ["All"]}}),
    )
    await answer.close()
    assert answer.status == 201
    return answer.headers.get("Warning", "")


async def test_an_eviction_whose_move_fails_deletes_the_pod(cell: Cell) -> None:
    await cell.add_pod()
    blocker = "open file /data/log (descriptor 3)"
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=[blocker])
    await cell.start()
    await evict(cell)
    await cell.until(lambda: is_gone(cell) or cell.pod()["metadata"].get("deletionTimestamp"))
    assert [c["status"]["blockers"] for c in await evictions(cell)] == [[blocker]]
    lost = await eventually(lambda: told(cell, "StateLost"))
    assert lost == (f"Evicted without its state, because it cannot migrate: 1 blocker(s): {blocker}")


async def test_who_cancels_an_eviction_keeps_the_pod(cell: Cell) -> None:
    before = await cell.add_pod()
    await evict(cell)
    name = (await evictions(cell))[0]["metadata"]["name"]
    await cell.client.patch("Checkpoint", name, {"spec": {"cancel": True}}, "default")
    await cell.start()
    assert (await cell.finish(name))["status"]["message"] == "cancelled"
    assert cell.pod()["metadata"]["uid"] == before["metadata"]["uid"]
    assert not cell.pod()["metadata"].get("deletionTimestamp")


async def test_an_evicted_pod_does_not_come_back_to_the_node_that_is_drained(cell: Cell) -> None:
    await cell.add_pod()
    await cordon(cell, "a", "c")
    cell.kubelets.nodes["b"].on_pod = lambda pod: None  # it hangs
    await cell.start()
    await evict(cell)
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b")
    await cell.client.patch("Node", "c", {"spec": {"unschedulable": None}})
    await cell.client.delete("Node", "b")
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running")
    assert cell.pod()["spec"]["nodeName"] == "c"


async def test_a_pod_that_arrives_at_a_drained_node_goes_on_to_another(cell: Cell) -> None:
    await cell.add_pod()
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.start()
    await cell.checkpoint("by-hand", action="Move", target={"nodeName": "b"})
    arriving = await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b" and cell.pod())
    await evict(cell)
    assert not await evictions(cell)
    await cordon(cell, "a", "b")
    await evict(cell)
    assert len(await evictions(cell)) == 1
    await cell.set_status(arriving, running(arriving))
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "c")
    assert (await cell.finish("by-hand"))["status"]["phase"] == "Completed"


async def test_a_pod_that_has_just_come_to_a_node_that_stops_starts_on_another(cell: Cell) -> None:
    marks = {"metadata": {"annotations": {NAMES.ann_left: "true"}}, "spec": {"unschedulable": True}}
    await cell.client.patch("Node", "a", marks)
    await cell.push_module()
    cell.kubelets.nodes["a"].on_pod = lambda pod: None
    spec = {"nodeName": "a", "containers": [{"name": "main", "image": "wasm://m"}]}
    before = await cell.client.create(
        "Pod", {"metadata": {"name": "echo", "namespace": "default"}, "spec": spec}
    )
    await evict(cell, preconditions={"uid": before["metadata"]["uid"]})
    after = await cell.client.get("Pod", "echo", "default")
    assert not after["spec"].get("nodeName") and after["metadata"]["uid"] != before["metadata"]["uid"]


async def test_a_pod_whose_move_fails_while_its_worker_restarts_stays_with_it(cell: Cell) -> None:
    before = await cell.add_pod()
    marks = {"metadata": {"annotations": {NAMES.ann_left: "true"}}, "spec": {"unschedulable": True}}
    await cell.client.patch("Node", "a", marks)
    await evict(cell)
    back = {"metadata": {"annotations": {NAMES.ann_left: None}}, "spec": {"unschedulable": None}}
    await cell.client.patch("Node", "a", back)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["busy"])
    await cell.start()
    name = (await evictions(cell))[0]["metadata"]["name"]
    await cell.until(lambda: cell.checkpoints.get("default", name) is None)
    assert cell.pod()["metadata"]["uid"] == before["metadata"]["uid"]
    assert not cell.pod()["metadata"].get("deletionTimestamp")


@pytest.mark.parametrize("registers_again", [False, True])
async def test_a_stopping_worker_keeps_its_bare_pod_although_its_node_was_deleted(cell, registers_again):
    before = await cell.add_pod()
    await cell.client.delete("Node", "a")
    if registers_again:
        await cell.add_node("a")
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["busy"])
    await evict(cell, by_node="a")
    name = (await evictions(cell))[0]["metadata"]["name"]
    await cell.until(lambda: cell.checkpoints.get("default", name))
    await cell.start()
    await cell.until(lambda: cell.checkpoints.get("default", name) is None or not is_intact(cell, before))
    assert is_intact(cell, before)
    await cordon(cell, "b", "c")
    with pytest.raises(ApiError, match="remains on node a"):
        await evict(cell, by_node="a")


def is_intact(cell, pod):
    metadata = cell.pod()["metadata"]
    return metadata.get("uid") == pod["metadata"]["uid"] and "deletionTimestamp" not in metadata


@pytest.mark.parametrize("annotations", [{}, {NAMES.ann_restore_from: "expired"}])
async def test_a_stopping_worker_hands_back_a_bare_pod_that_has_not_started(cell, annotations):
    await cell.push_module()
    cell.kubelets.nodes["a"].on_pod = lambda pod: None
    spec = {"nodeName": "a", "containers": [{"name": "main", "image": "wasm://m"}]}
    metadata = {"name": "echo", "namespace": "default", "annotations": annotations}
    await cell.client.create("Pod", {"metadata": metadata, "spec": spec})
    await evict(cell, by_node="a")
    after = await cell.client.get("Pod", "echo", "default")
    assert not after["spec"].get("nodeName") and "deletionTimestamp" not in after["metadata"]


async def test_a_state_that_nobody_else_can_restore_stays_frozen_until_the_uncordon(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "c")
    cell.kubelets.nodes["b"].on_pod = restore_error
    await cell.start()
    await evict(cell)
    await asyncio.sleep(100)
    assert not cell.pod()["spec"].get("nodeName") and cell.kubelets.nodes["a"].frozen
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running")
    name = (await evictions(cell))[0]["metadata"]["name"]
    assert (await cell.finish(name))["status"]["phase"] == "Failed"
    assert cell.pod()["spec"]["nodeName"] == "a" and cell.pod()["status"]["phase"] == "Running"


# --- PodDisruptionBudgets ---


async def test_a_budget_refuses_a_deletion_in_words_and_no_move(cell: Cell) -> None:
    await cell.add_pod()
    await budget(cell, minAvailable=1)
    await cell.client.patch(
        "Pod", "echo", {"metadata": {"annotations": {NAMES.ann_migration: "Never"}}}, "default"
    )
    with pytest.raises(ApiError) as refused:
        await evict(cell)
    assert refused.value.code == 429
    assert refused.value.message == (
        "Cannot evict pod as it would violate the pod's disruption budget. The disruption budget calm needs 1 healthy "
        "pods and has 1 currently; the pod cannot be migrated instead: annotation kube32.io/migration: Never"
    )
    assert refused.value.body["details"]["causes"][0]["reason"] == "DisruptionBudget"
    await cell.client.patch(
        "Pod", "echo", {"metadata": {"annotations": {NAMES.ann_migration: None}}}, "default"
    )
    await evict(cell)
    assert len(await evictions(cell)) == 1


async def test_a_drain_that_was_told_to_wait_does_not_evict_the_moved_pod(cell: Cell) -> None:
    """kubectl evicts by name, and again every 5 s after a 429."""
    await cell.add_pod()
    await cell.start()
    await cordon(cell, "a")
    await budget(cell, maxUnavailable=0)
    never: Obj = {"metadata": {"annotations": {NAMES.ann_migration: "Never"}}}
    await cell.client.patch("Pod", "echo", never, "default")
    with pytest.raises(ApiError, match="calm needs 1 healthy"):
        await evict(cell)
    never["metadata"]["annotations"][NAMES.ann_migration] = None
    await cell.client.patch("Pod", "echo", never, "default")
    assert (await cell.move("b"))["status"]["phase"] == "Completed"
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running")
    with pytest.raises(ApiError, match="pod echo has already left the node being drained") as left:
        await evict(cell)
    assert left.value.is_not_found
    assert not await evictions(cell)
    assert cell.pod()["spec"]["nodeName"] == "b"
    await evict(cell)  # a new wish
    assert len(await evictions(cell)) == 1


async def test_a_failed_move_waits_for_the_budget(cell: Cell) -> None:
    await cell.add_pod()
    await budget(cell, minAvailable=1)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["x"])
    await cell.start()
    await evict(cell)
    await cell.finish((await evictions(cell))[0]["metadata"]["name"])
    assert not cell.pod()["metadata"].get("deletionTimestamp")
    await cell.client.delete("PodDisruptionBudget", "calm", "default")
    await cell.until(lambda: is_gone(cell) or cell.pod()["metadata"].get("deletionTimestamp"))


async def test_who_takes_back_a_drain_keeps_the_pods_that_have_not_gone(cell: Cell) -> None:
    """Else they would be deleted with their state as soon as a budget allows it, perhaps days later."""
    before = await cell.add_pod()
    await budget(cell, minAvailable=1)
    await cordon(cell, "a")
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["x"])
    await cell.start()
    await evict(cell)
    await cell.finish((await evictions(cell))[0]["metadata"]["name"])
    await asyncio.sleep(60)
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    await cell.until(lambda: not cell.checkpoints.items)
    await cell.client.delete("PodDisruptionBudget", "calm", "default")
    await asyncio.sleep(60)
    assert cell.pod()["metadata"]["uid"] == before["metadata"]["uid"]
    assert not cell.pod()["metadata"].get("deletionTimestamp")


async def test_an_eviction_that_waits_for_a_budget_is_not_forgotten(cell: Cell) -> None:
    await cell.add_pod()
    await budget(cell, minAvailable=1)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["x"])
    await cell.start(LIMITS.replace(checkpoint_retention_ms=50, finished_moves=1))
    await evict(cell)
    await cell.finish((await evictions(cell))[0]["metadata"]["name"])
    for number in range(3):  # more moves than are kept
        await cell.checkpoint(f"move-{number}", "missing", action="Move")
        await cell.until(lambda number=number: _has_gone(cell, f"move-{number}"))
    await cell.client.delete("PodDisruptionBudget", "calm", "default")
    await cell.until(lambda: is_gone(cell) or cell.pod()["metadata"].get("deletionTimestamp"))


def _has_gone(cell: Cell, checkpoint: str) -> bool:
    return any(kind == "DELETED" and found["metadata"]["name"] == checkpoint for kind, found in cell.history)


async def test_the_status_of_a_budget_tells_what_it_allows(cell: Cell) -> None:
    pod = await cell.add_pod()
    await cell.add_pod("other")
    await cell.start()
    await budget(cell, maxUnavailable="50%")

    async def status() -> Obj:
        found = await cell.client.get("PodDisruptionBudget", "calm", "default")
        return dict(found["status"])

    async def allows(count: int) -> bool:
        found = await status()
        return bool(found.get("conditions")) and found["disruptionsAllowed"] == count

    await eventually(lambda: allows(1))
    found = await status()
    assert (found["expectedPods"], found["desiredHealthy"], found["currentHealthy"]) == (1, 0, 1)
    assert found["conditions"][0]["reason"] == "SufficientPods" and found["observedGeneration"] == 1
    await cell.set_status(pod, running(pod, conditions=[{"type": "Ready", "status": "False"}]))
    await eventually(lambda: allows(0))
    assert (await status())["conditions"][0]["reason"] == "InsufficientPods"


@pytest.mark.parametrize(
    "trouble",
    [
        lambda: Stream(200, snapshot_bytes(), cut=100),
        lambda: json_answer(503, reason="ServiceUnavailable", message="busy"),
        lambda: json_answer(409, reason="Held", message="held for checkpoint earlier", checkpoint="earlier"),
    ],
    ids=["cut", "busy", "held"],
)
async def test_a_moment_of_trouble_does_not_cost_an_evicted_pod_its_state(
    cell: Cell, trouble: Callable[[], Stream]
) -> None:
    await cell.add_pod()
    node = cell.kubelets.nodes["a"]
    answers = [trouble, trouble]
    node.on_checkpoint = lambda: answers.pop()() if answers else Stream(200, snapshot_bytes())
    await cell.start()
    await evict(cell)
    await cell.until(lambda: is_gone(cell) or cell.pod()["spec"].get("nodeName") in ("b", "c"))
    assert not is_gone(cell) and not answers
    assert not any(
        pod["metadata"].get("deletionTimestamp") for _, pod in cell.history if pod["kind"] == "Pod"
    )
