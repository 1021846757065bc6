"""Pods with state go only to nodes that can restore them, and a node's refusal never costs the state."""

import asyncio

import pytest
from tests.unit.controllers.evicting import budget, cordon, evict, evictions, told
from tests.unit.controllers.migrating import saved
from tests.unit.controllers.peers import (
    Cell,
    eventually,
    json_answer,
    no_memory,
    restore_error,
    restore_from,
    running,
)

from kube32.client.api import ApiError
from kube32.contract import NAMES, limits_for
from kube32.controllers.fit import Capacity, obstacles
from kube32.model.footprint import ceilings
from kube32.model.objects import has_started, node_of, uid_of

pytestmark = pytest.mark.tier("medium")


BOARD = ceilings(limits_for("board"))
POD = {"metadata": {"namespace": "default", "name": "echo"}, "spec": {"containers": [{}]}}
FULL = {"limits": {}, "freeBytes": 100, "pods": {}}


def visited(cell: Cell) -> set[str]:
    return {node_of(obj) for _, obj in cell.history if obj["kind"] == "Pod"} - {""}


async def restored_on(cell: Cell, node: str, pod: str) -> None:
    await cell.until(lambda: node_of(cell.pod(pod)) == node and has_started(cell.pod(pod)))
    uid = uid_of(cell.pod(pod))
    assert restore_from(next(obj for _, obj in cell.history if uid_of(obj) == uid))


@pytest.mark.parametrize("field", BOARD)
def test_each_limit_is_exact(field: str) -> None:
    assert obstacles(POD, BOARD, Capacity(BOARD)) == []
    (found,) = obstacles(POD, {**BOARD, field: BOARD[field] + 1}, Capacity(BOARD))
    assert f"has {BOARD[field] + 1} " in found and f"allows {BOARD[field]}" in found


def test_free_memory_counts_incoming_pods_the_own_copy_and_fragmentation() -> None:
    other, page = {**POD, "metadata": {"namespace": "default", "name": "other"}}, {"memoryBytes": 65536}
    assert obstacles(POD, page, Capacity(free_bytes=70000), [(other, page)])
    assert not obstacles(
        POD, page, Capacity(free_bytes=70000, pods={"default/other": 65536}), [(other, page)]
    )
    assert not obstacles(POD, page, Capacity(free_bytes=0, pods={"default/echo": 65536}))
    assert "contiguous" in obstacles(POD, page, Capacity(free_bytes=70000, largest_bytes=40000))[0]


async def test_after_a_node_loss_the_pod_waits_until_a_node_can_restore_it(cell: Cell) -> None:
    await saved(cell)
    for node in "bc":
        cell.kubelets.nodes[node].reports["capacity"] = FULL
    cell.silent.add("a")
    await asyncio.sleep(400)
    assert "the pod needs 1024 bytes of memory" in await told(cell, "FailedScheduling")
    cell.kubelets.nodes["c"].reports.clear()
    await restored_on(cell, "c", "kept")
    assert visited(cell) == {"a", "c"}


@pytest.mark.parametrize("cause", ["MemoryLimitExceeded", "NodeLimitExceeded"])
async def test_a_checkpoint_outlasts_the_refusals_of_all_nodes(cell: Cell, cause: str) -> None:
    await saved(cell)
    for node in "bc":
        cell.kubelets.nodes[node].on_pod = lambda p: (
            restore_error(p, reason=cause) if restore_from(p) else running(p)
        )
    cell.silent.add("a")
    await asyncio.sleep(60)
    assert visited(cell) == {"a", "b", "c"} and not node_of(cell.pod("kept"))
    await cell.add_node("d")
    await restored_on(cell, "d", "kept")


@pytest.mark.parametrize("status", [no_memory, lambda pod: restore_error(pod, reason="RestoreTrapped")])
@pytest.mark.parametrize("drained", [False, True])
async def test_the_next_node_is_tried_after_a_refusal(cell: Cell, status, drained: bool) -> None:
    await saved(cell)
    cell.kubelets.nodes["b"].on_pod = status
    if drained:
        await cordon(cell, "a")
        await evict(cell, "kept")
    else:
        cell.silent.add("a")
    await restored_on(cell, "c", "kept")
    assert "b" in visited(cell)


async def test_the_target_is_chosen_again_if_the_snapshot_is_larger_than_reported(cell: Cell) -> None:
    await cell.add_pod()
    cell.kubelets.nodes["a"].reports["footprint"] = {"memoryBytes": 50}
    cell.kubelets.nodes["b"].reports["capacity"] = FULL
    await cell.start()
    assert (await cell.move(None))["status"]["phase"] == "Completed"
    assert visited(cell) == {"a", "c"}


async def test_an_auto_pod_skips_a_faster_node_that_cannot_restore_it(cell: Cell) -> None:
    await cell.add_pod()
    marks = {NAMES.ann_migration: "Auto", NAMES.ann_placement: "fastest"}
    await cell.client.patch("Pod", "echo", {"metadata": {"annotations": marks}}, "default")
    for node, speed in (("a", "1"), ("b", "9"), ("c", "5")):
        await cell.client.patch("Node", node, {"metadata": {"annotations": {NAMES.ann_interp_mops: speed}}})
    cell.kubelets.nodes["a"].reports["footprint"] = {"memoryBytes": 1024}
    cell.kubelets.nodes["b"].reports["capacity"] = FULL
    await cell.start()
    await restored_on(cell, "c", "echo")
    assert visited(cell) == {"a", "c"}


async def test_a_failed_move_does_not_return_to_a_node_that_was_drained_meanwhile(cell: Cell) -> None:
    await cell.add_pod()
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.start()
    await cell.checkpoint(action="Move", target={"nodeName": "b"})
    await cell.until(lambda: node_of(cell.pod()) == "b")
    await cordon(cell, "a")
    await asyncio.sleep(1)
    await cell.set_status(cell.pod(), restore_error(cell.pod()))
    await restored_on(cell, "c", "echo")


async def test_a_move_does_not_arrive_on_a_node_that_was_drained_meanwhile(cell: Cell) -> None:
    await cell.add_pod()
    cell.kubelets.nodes["a"].before_answer = lambda: cordon(cell, "b")
    await cell.start()
    assert (await cell.move(None))["status"]["phase"] == "Completed"
    assert visited(cell) == {"a", "c"}


async def test_a_board_that_reports_no_capacity_is_judged_by_its_profile(cell: Cell) -> None:
    await cell.add_pod()
    await cell.add_node("card", pods=str(limits_for("board").node_pods))
    await cell.client.patch(
        "Node", "card", {"status": {"nodeInfo": {"kernelVersion": "k32node"}}}, subresource="status"
    )
    cell.kubelets.nodes["a"].reports["footprint"] = {"filesBytes": BOARD["filesBytes"] + 1}
    await cell.start()
    assert (await cell.move("card"))["status"]["message"].endswith(f"the node allows {BOARD['filesBytes']}")


async def test_a_drain_does_not_delete_a_pod_that_is_too_large_to_save(cell: Cell) -> None:
    blocker = "too many files"
    await cell.keep_alive("a", "b", "c")
    before = await cell.add_pod()
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(
        409, reason="NotMovable", blockers=[blocker], cause="StateTooLarge"
    )
    await cell.start()
    await evict(cell)
    assert blocker in await eventually(lambda: told(cell, "EvictionBlocked"))
    await asyncio.sleep(60)
    assert cell.pod() == before


async def test_a_node_outside_the_version_window_is_no_target(cell: Cell) -> None:
    await cell.add_pod()
    info = {"status": {"nodeInfo": {"kubeletVersion": "v0.2.0"}}}
    await cell.client.patch("Node", "b", info, subresource="status")
    await cell.start()
    assert "more than one minor release" in (await cell.move("b"))["status"]["message"]
    assert visited(cell) == {"a"}


async def test_a_budget_holds_a_pod_that_no_node_can_restore(cell: Cell) -> None:
    await cell.add_pod()
    await budget(cell, minAvailable=1)
    cell.kubelets.nodes["a"].reports["footprint"] = {"memoryBytes": 1024}
    for node in "bc":
        cell.kubelets.nodes[node].reports["capacity"] = FULL
    await cell.start()
    with pytest.raises(ApiError, match=r"disruption budget.*the node has 100 free"):
        await evict(cell)


async def test_no_client_can_set_may_wait(cell: Cell) -> None:
    await cell.add_pod()
    marks = {"labels": {NAMES.label_trigger: "eviction"}, "annotations": {NAMES.ann_may_wait: "true"}}
    move = {"metadata": {"name": "own", **marks}, "spec": {"podName": "echo", "action": "Move"}}
    with pytest.raises(ApiError, match="only the API server sets it"):
        await cell.client.create("Checkpoint", move, "default")
    await evict(cell)
    (made,) = await evictions(cell)
    with pytest.raises(ApiError, match="only the API server sets it"):
        await cell.client.patch("Checkpoint", made["metadata"]["name"], {"metadata": marks}, "default")
