"""A pod on its way that does not start: whose it is then, when, and what is left of its state.

The seconds are those of the turned clock.
"""

import asyncio

import pytest
from tests.unit.controllers.evicting import cordon
from tests.unit.controllers.migrating import arrived, on_its_way
from tests.unit.controllers.peers import (
    Cell,
    eventually,
    json_answer,
    no_memory,
    restore_error,
    restore_from,
    running,
    snapshot_bytes,
)

from kube32.contract import NAMES

pytestmark = pytest.mark.tier("medium")


DATA = "/apis/kube32.io/v1/namespaces/default/checkpoints/ckpt/data"


def now_s() -> float:
    return asyncio.get_running_loop().time()


async def test_a_target_that_hangs_has_60_seconds(cell: Cell) -> None:
    await on_its_way(cell)
    begun = now_s()
    done = await cell.finish()
    assert 60 <= now_s() - begun < 61
    assert done["status"]["message"] == (
        "the replacement pod did not run on b within 60 s; the pod went back to a"
    )
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "a"


async def test_a_target_that_dies_costs_the_20_seconds_after_which_its_node_is_lost(cell: Cell) -> None:
    await on_its_way(cell)
    begun = now_s()
    cell.silent.add("b")
    done = await cell.finish()
    assert 15 <= now_s() - begun < 27
    assert done["status"]["message"] == "node b is not Ready; the pod went back to a"


async def test_a_target_without_memory_gives_the_pod_back_at_once(cell: Cell) -> None:
    pod = await on_its_way(cell)
    begun = now_s()
    await cell.set_status(pod, no_memory(pod))
    done = await cell.finish()
    assert now_s() - begun < 1
    assert done["status"]["message"] == (
        "the replacement pod failed to restore on b: the node has 0 bytes of memory left for pods; "
        "the pod went back to a"
    )
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "a"


async def test_a_deleted_target_does_not_take_the_pod_along(cell: Cell) -> None:
    await on_its_way(cell)
    begun = now_s()
    await cell.client.delete("Node", "b")
    done = await cell.finish()
    assert now_s() - begun < 1
    assert done["status"]["message"] == "node b not found; the pod went back to a"
    kinds = {kind for kind, obj in cell.history if obj["kind"] == "Pod"}
    assert kinds == {"ADDED", "MODIFIED"}


async def test_nobody_deletes_a_pod_on_its_way_whose_nodes_are_all_gone(cell: Cell) -> None:
    await cordon(cell, "a", "c")
    await on_its_way(cell)
    await cell.set_ready("a", "False")
    await cell.client.delete("Node", "b")
    await asyncio.sleep(200)
    assert restore_from(cell.pod()) == "ckpt" and cell.phases()[-1] == "Moving"
    # As soon as its source can have it again, it goes on there.
    begun = now_s()
    await cell.set_ready("a", "True")
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "a"
    assert now_s() - begun < 6


async def test_a_pod_that_its_source_does_not_start_either_goes_where_the_scheduler_wants(cell: Cell) -> None:
    await cordon(cell, "a")
    await on_its_way(cell)
    cell.kubelets.nodes["a"].on_pod = lambda pod: None
    await cordon(cell, "b")
    begun = now_s()
    done = await cell.finish()
    assert 120 <= now_s() - begun < 122
    assert done["status"]["phase"] == "Failed"
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "c"


async def test_a_source_that_leaves_gets_nothing_back(cell: Cell) -> None:
    pod = await on_its_way(cell)
    leaving = {"metadata": {"annotations": {NAMES.ann_left: "true"}}, "spec": {"unschedulable": True}}
    await cell.client.patch("Node", "a", leaving)
    await cell.client.patch("Node", "b", {"spec": {"unschedulable": True}})
    await cell.set_status(pod, restore_error(pod))
    await cell.finish()
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "c"


async def lose_the_data(cell: Cell) -> None:
    """As if the control plane had restarted."""
    cell.server.cluster.pool.forget("/registry/checkpoints/default/ckpt")
    gone = {"status": {"dataGone": "the snapshot was lost when the control plane restarted"}}
    await cell.client.patch("Checkpoint", "ckpt", gone, "default", subresource="status")


async def status_of_data(cell: Cell) -> int:
    async with await cell.client.raw("GET", DATA) as response:
        return response.status


async def test_data_that_the_control_plane_has_lost_are_asked_of_the_source_again(cell: Cell) -> None:
    pod = await on_its_way(cell)
    cell.kubelets.nodes["a"].reachable = False
    await lose_the_data(cell)
    await asyncio.sleep(10)
    assert await status_of_data(cell) == 503
    cell.kubelets.nodes["a"].reachable = True

    async def found() -> bool:
        return await status_of_data(cell) == 200

    await eventually(found)
    async with await cell.client.raw("GET", DATA) as response:
        assert await response.read() == snapshot_bytes()
    await cell.set_status(pod, running(pod))
    assert (await cell.finish())["status"]["phase"] == "Completed"


async def test_a_pod_whose_state_nobody_has_starts_afresh_and_says_so(cell: Cell) -> None:
    await on_its_way(cell)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: json_answer(404, reason="NotFound", message="gone")
    begun = now_s()
    await lose_the_data(cell)
    cell.kubelets.nodes["b"].on_pod = lambda pod: None if restore_from(pod) else running(pod)
    done = await cell.finish()
    assert 59 <= now_s() - begun < 61
    message = "the replacement pod did not run on b within 60 s; the pod restarts without state"
    assert (done["status"]["phase"], done["status"]["message"]) == ("Failed", message)
    pod = await cell.until(lambda: arrived(cell))
    assert pod["spec"]["nodeName"] == "b"
    assert ("MoveFailed", f"Migration with checkpoint ckpt failed: {message}") in await cell.reasons()


@pytest.mark.parametrize("deleted", [True, False])
async def test_a_source_that_is_silent_keeps_the_state_until_its_node_was_deleted_for_40_seconds(
    cell: Cell, deleted: bool
) -> None:
    await on_its_way(cell)
    cell.kubelets.nodes["a"].reachable = False
    await lose_the_data(cell)
    if deleted:
        await cell.client.delete("Node", "a")
    else:
        cell.silent.add("a")
    cell.kubelets.nodes["b"].on_pod = lambda pod: None if restore_from(pod) else running(pod)
    cell.kubelets.nodes["c"].on_pod = cell.kubelets.nodes["b"].on_pod
    await asyncio.sleep(300)
    assert bool(arrived(cell)) == deleted
    if not deleted:
        assert restore_from(cell.pod()) == "ckpt"


async def test_a_pod_that_was_started_again_before_its_replacement_moves_with_its_newer_state(
    cell: Cell,
) -> None:
    await cell.start()
    await cell.add_pod()
    restarts = 0

    async def restart(method: str, path: str) -> None:
        nonlocal restarts
        if path.endswith("/replacement") and restarts < 2:
            restarts += 1
            pod = await cell.client.get("Pod", "echo", "default")
            status = running(pod)
            status["containerStatuses"][0]["containerID"] += str(restarts)
            await cell.set_status(pod, status)

    cell.transport.before = restart
    assert (await cell.move("b"))["status"]["phase"] == "Completed"
    asked = [call for call in cell.kubelets.nodes["a"].calls if call.startswith("checkpoint")]
    assert len(asked) == 3


async def test_a_pod_that_is_started_again_and_again_stays_where_it_is(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    restarts = 0

    async def restart(method: str, path: str) -> None:
        nonlocal restarts
        if path.endswith("/replacement"):
            restarts += 1
            pod = await cell.client.get("Pod", "echo", "default")
            status = running(pod)
            status["containerStatuses"][0]["containerID"] += str(restarts)
            await cell.set_status(pod, status)

    cell.transport.before = restart
    done = await cell.move("b")
    assert done["status"]["phase"] == "Failed" and "containerID in precondition" in done["status"]["message"]
    assert restarts == 3 and cell.pod()["spec"]["nodeName"] == "a"


async def test_a_pod_moves_though_somebody_patches_it_all_the_time(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    patches = 0

    async def patch(method: str, path: str) -> None:
        nonlocal patches
        patches += 1
        await cell.client.patch("Pod", "echo", {"metadata": {"labels": {"n": str(patches)}}}, "default")
        await asyncio.sleep(0)  # in-process requests never yield, and the watches would overflow

    cell.transport.before = patch
    assert (await cell.move("b"))["status"]["phase"] == "Completed"
    replaced = [call for call in cell.kubelets.nodes["a"].calls if call.startswith("checkpoint")]
    assert len(replaced) == 1


async def test_a_running_pod_moves_though_a_restarted_control_plane_has_forgotten_its_status(
    cell: Cell,
) -> None:
    await cell.add_pod()
    for node in cell.kubelets.nodes.values():
        node.on_pod = lambda pod: running(pod) if restore_from(pod) else None
    forgotten = {"phase": "Pending", "containerStatuses": None, "conditions": None}
    await cell.client.patch("Pod", "echo", {"status": forgotten}, "default", subresource="status")
    await cell.start()
    assert (await cell.move("b"))["status"]["phase"] == "Completed"
