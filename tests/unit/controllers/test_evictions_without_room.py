"""An evicted pod that no other node takes waits for one, with its state in the control plane."""

import asyncio
from contextlib import suppress

import pytest
from tests.unit.controllers.evicting import budget, cordon, evict, evictions, told
from tests.unit.controllers.peers import Cell, Obj, eventually, no_memory, restore_from, running

from kube32.client.api import ApiError
from kube32.contract import LIMITS, NAMES
from kube32.model.checkpoints import is_held_up
from kube32.sim.stopping import moves_end

pytestmark = pytest.mark.tier("medium")


def waits(cell: Cell) -> bool:
    """Whether the pod has left its node, and its state is in the control plane alone."""
    pod = cell.pod()
    found = cell.checkpoints.get("default", restore_from(pod) or "") or {"status": {}}
    return not pod["spec"].get("nodeName") and found["status"].get("phase") == "Saved"


async def test_a_pod_that_no_other_node_takes_waits_with_its_state_and_goes_on(cell: Cell) -> None:
    before = await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await evict(cell)
    await cell.until(lambda: waits(cell))
    waiting = cell.pod()
    assert waiting["metadata"]["uid"] != before["metadata"]["uid"]
    assert waiting["spec"]["containers"] == before["spec"]["containers"]
    made = await evictions(cell)
    name = made[0]["metadata"]["name"]
    assert (len(made), restore_from(waiting)) == (1, name)
    await eventually(lambda: told(cell, "WaitsForNode"))
    await eventually(lambda: not cell.kubelets.nodes["a"].frozen)
    assert not is_held_up(waiting), "no request waits for it: it may take long"
    await evict(cell)  # once is enough, also now
    await cell.client.delete("Checkpoint", name, "default")  # it is needed still
    assert restore_from(cell.pod()) == name and cell.checkpoints.get("default", name)
    await cell.client.patch("Node", "c", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running" and not restore_from(cell.pod()))
    assert cell.pod()["spec"]["nodeName"] == "c"
    await cell.until(lambda: cell.checkpoints.get("default", name) is None)
    assert not any(kind == "DELETED" and found["kind"] == "Pod" for kind, found in cell.history)


async def test_a_move_that_finds_no_room_any_more_saves_the_pod(cell: Cell) -> None:
    """Several pods are evicted at once, and each was told that there is room."""
    await cell.add_pod()
    await evict(cell)
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await cell.until(lambda: waits(cell))
    made = {c["metadata"]["name"]: c["status"] for c in await evictions(cell)}
    assert sorted(status["phase"] for status in made.values()) == ["Failed", "Saved"]
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    done = await cell.finish(restore_from(cell.pod()) or "")
    assert (done["status"]["phase"], done["status"]["targetNode"]) == ("Completed", "a")


async def test_a_pod_waits_at_a_full_node_rather_than_go_back_to_the_drained_one(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "c")
    cell.kubelets.nodes["b"].on_pod = no_memory
    await cell.start()
    await evict(cell)
    await cell.until(
        lambda: cell.pod()["spec"].get("nodeName") == "b" and _phase_of_eviction(cell) == "Saved"
    )
    pod = cell.pod()
    await asyncio.sleep(300)
    assert cell.pod()["metadata"]["uid"] == pod["metadata"]["uid"]
    await cell.client.patch("Node", "c", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running")
    assert cell.pod()["spec"]["nodeName"] == "c"
    await cell.until(lambda: _phase_of_eviction(cell) == "Completed")


def _phase_of_eviction(cell: Cell) -> str:
    found = [c for c in cell.checkpoints.items.values() if NAMES.label_trigger in c["metadata"]["labels"]]
    return str(found[0]["status"]["phase"])


async def test_a_waiting_pod_whose_node_dies_while_it_is_restored_waits_for_the_next(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await evict(cell)
    await cell.until(lambda: waits(cell))
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b")
    cell.silent.add("b")
    await cell.until(lambda: waits(cell))
    await cell.client.patch("Node", "c", {"spec": {"unschedulable": None}})
    await cell.until(lambda: _phase_of_eviction(cell) == "Completed")
    assert cell.pod()["spec"]["nodeName"] == "c"


async def test_a_pod_that_has_waited_for_long_has_as_much_time_to_start_as_any_other(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await evict(cell)
    waiting = await cell.until(lambda: waits(cell) and cell.pod())
    await asyncio.sleep(10 * LIMITS.move_timeout_ms / 1000)
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b")
    await asyncio.sleep(LIMITS.move_timeout_ms / 1000 / 2)
    restoring = cell.pod()
    assert restoring["metadata"]["uid"] == waiting["metadata"]["uid"]
    await cell.set_status(restoring, running(restoring))
    await cell.until(lambda: _phase_of_eviction(cell) == "Completed")
    assert not await told(cell, "MoveFailed")


async def test_a_waiting_pod_may_be_drained_from_the_node_that_restores_it(cell: Cell) -> None:
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await evict(cell)
    await cell.until(lambda: waits(cell))
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    restoring = await cell.until(lambda: cell.pod()["spec"].get("nodeName") == "b" and cell.pod())
    await cordon(cell, "b")
    await evict(cell)
    await cell.until(lambda: waits(cell))
    assert cell.pod()["metadata"]["uid"] != restoring["metadata"]["uid"]
    assert len(await evictions(cell)) == 1


async def _evict_without_space(cell: Cell) -> Obj:
    """The pod has left, and the control plane has no room for its state."""
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    cell.server.cluster.pool._limit = 100
    await evict(cell)
    found: Obj = await cell.until(lambda: not cell.pod()["spec"].get("nodeName") and cell.pod())
    return found


async def test_a_state_that_the_control_plane_has_no_room_for_stays_at_the_source(cell: Cell) -> None:
    waiting = await _evict_without_space(cell)
    assert "Keep a running until the pod resumes" in await eventually(lambda: told(cell, "WaitsForNode"))
    await asyncio.sleep(600)
    assert cell.pod()["metadata"]["uid"] == waiting["metadata"]["uid"]
    assert cell.kubelets.nodes["a"].frozen and _phase_of_eviction(cell) == "Moving"
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    await cell.until(lambda: _phase_of_eviction(cell) == "Completed")
    assert cell.pod()["spec"]["nodeName"] == "a"
    assert not await told(cell, "StateLost") and not await told(cell, "MoveFailed")


async def test_a_control_plane_that_stops_does_not_wait_for_pods_that_wait_for_a_node(cell: Cell) -> None:
    await _evict_without_space(cell)
    await cell.until(lambda: _phase_of_eviction(cell) == "Moving")
    began = asyncio.get_running_loop().time()
    await moves_end(cell.server.cluster.store)
    assert asyncio.get_running_loop().time() == began


async def test_a_pod_that_waits_for_a_node_is_not_saved_and_who_asks_is_told_at_once(cell: Cell) -> None:
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await evict(cell)
    await cell.until(lambda: waits(cell))
    for action in ("Save", "Move"):
        await cell.checkpoint(action.lower(), action=action)
        status = (await cell.finish(action.lower()))["status"]
        assert (status["phase"], status["message"]) == ("Failed", "pod echo is not bound to a node")


async def test_the_control_plane_takes_the_state_as_soon_as_it_has_room(cell: Cell) -> None:
    await _evict_without_space(cell)
    cell.server.cluster.pool._limit = LIMITS.snapshot_pool_bytes
    await cell.until(lambda: waits(cell))
    await eventually(lambda: not cell.kubelets.nodes["a"].frozen)
    message = (await evictions(cell))[0]["status"]["message"]
    assert message == "no other node has capacity; the pod's state is saved until one does"


async def test_a_node_that_has_room_gets_the_state_at_once(cell: Cell) -> None:
    await _evict_without_space(cell)
    cell.kubelets.nodes["b"].on_pod = lambda pod: None  # it waits for the data
    await asyncio.sleep(607)
    cell.server.cluster.pool._limit = LIMITS.snapshot_pool_bytes
    began = asyncio.get_running_loop().time()
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await cell.until(lambda: "sizeBytes" in next(iter(cell.checkpoints.items.values()))["status"])
    assert asyncio.get_running_loop().time() - began < 2
    assert cell.pod()["spec"]["nodeName"] == "b"


async def test_a_pod_starts_afresh_if_the_node_that_alone_had_its_state_is_deleted(cell: Cell) -> None:
    await _evict_without_space(cell)
    cell.kubelets.nodes["b"].on_pod = lambda pod: None if restore_from(pod) else running(pod)
    await cell.client.delete("Node", "a")
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": None}})
    await cell.until(lambda: cell.pod()["status"].get("phase") == "Running" and not restore_from(cell.pod()))
    assert "restarts without state" in await eventually(lambda: told(cell, "MoveFailed"))


@pytest.mark.parametrize("has_space", [True, False], ids=["with space", "without space"])
@pytest.mark.parametrize("writes", range(1, 12))
async def test_a_control_plane_that_dies_at_any_write_still_saves_the_pod(
    cell: Cell, writes: int, has_space: bool
) -> None:
    before = await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    first, left, died = await cell.start(), writes, asyncio.Event()

    async def die(method: str, path: str) -> None:
        nonlocal left
        left -= method != "GET" and "/events" not in path and "/leases" not in path
        if left <= 0:
            died.set()
            await asyncio.Event().wait()

    cell.transport.before = die
    if not has_space:
        cell.server.cluster.pool._limit = 100
    await evict(cell)
    with suppress(TimeoutError):
        async with asyncio.timeout(30):  # fewer writes may do
            await died.wait()
    await first.stop()
    cell.transport.before = None
    await cell.start()
    await cell.until(lambda: waits(cell) if has_space else not cell.pod()["spec"].get("nodeName"))
    await cell.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    await cell.until(lambda: _phase_of_eviction(cell) == "Completed")
    assert cell.pod()["metadata"]["uid"] != before["metadata"]["uid"]
    assert not any(kind == "DELETED" and found["kind"] == "Pod" for kind, found in cell.history)


# --- PodDisruptionBudgets ---


async def test_a_budget_holds_up_a_pod_that_would_have_to_wait(cell: Cell) -> None:
    await cell.add_pod()
    await budget(cell, minAvailable=1)
    await cordon(cell, "a", "b", "c")
    await cell.start()
    with pytest.raises(ApiError) as refused:
        await evict(cell)
    assert refused.value.code == 429
    assert refused.value.message.endswith("there is no other node that is Ready and not cordoned")
    assert not await evictions(cell)
    await cell.client.delete("PodDisruptionBudget", "calm", "default")
    await evict(cell)
    await cell.until(lambda: waits(cell))


async def test_a_budget_counts_pods_that_are_about_to_wait(cell: Cell) -> None:
    """They are evicted at the same time, and all are Ready still."""
    for name in ("echo", "other"):
        await cell.add_pod(name)
        await cell.client.patch("Pod", name, {"metadata": {"labels": {"app": "echo"}}}, "default")
    await budget(cell, minAvailable=1)
    await cordon(cell, "a", "b", "c")
    await evict(cell)
    with pytest.raises(ApiError, match="needs 1 healthy pods and has 1 currently"):
        await evict(cell, "other")


async def test_a_budget_holds_up_a_pod_whose_move_finds_no_room_any_more(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    before = await cell.add_pod()
    await budget(cell, minAvailable=1)
    await evict(cell)
    await cordon(cell, "a", "b", "c")
    await cell.start()
    await cell.finish((await evictions(cell))[0]["metadata"]["name"])
    await asyncio.sleep(60)
    assert cell.pod()["metadata"]["uid"] == before["metadata"]["uid"] and len(await evictions(cell)) == 1
    await cell.client.delete("PodDisruptionBudget", "calm", "default")
    await cell.until(lambda: waits(cell))
