"""Moves and saves that go well: phases, status, events, and the pod that comes out."""

import asyncio
import re
from urllib.parse import unquote

import pytest
from tests.unit.controllers.peers import (
    DIGEST,
    Cell,
    Obj,
    eventually,
    restore_from,
    running,
    snapshot_bytes,
)

from kube32.contract import NAMES


async def test_a_move_replaces_the_pod_on_its_target_in_the_documented_phases(cell: Cell) -> None:
    await cell.start()
    before = await cell.add_pod()
    done = await cell.move("b")
    assert cell.phases() == ["Pending", "Saving", "Moving", "Completed"]
    pod = await cell.until(lambda: _settled(cell))
    assert pod["spec"]["nodeName"] == "b"
    assert pod["metadata"]["uid"] != before["metadata"]["uid"]
    assert pod["metadata"]["labels"] == before["metadata"]["labels"]
    status = done["status"]
    assert status["nodeName"] == "a" and status["targetNode"] == "b" and status["newPodName"] == "echo"
    assert status["sizeBytes"] == len(snapshot_bytes()) and status["imageSha256"] == DIGEST
    assert status["podTimeMs"] == 1234 and status["takenAt"]
    uid = done["metadata"]["uid"]
    held = f"checkpoint?leave=frozen&timeoutMs=10000&checkpoint=ckpt&uid={uid}"
    await eventually(lambda: cell.kubelets.nodes["a"].calls == [held, "thaw"])


@pytest.mark.parametrize(
    ("kernel", "status"), [("k32node", 200), ("k32node", 404), ("k32node", 507), ("", 200)]
)
async def test_a_target_translates_the_module_before_the_pod_is_frozen(
    cell: Cell, kernel: str, status: int
) -> None:
    """After a refusal, the restore reports the cause."""
    await cell.start()
    await cell.add_pod()
    info = {"status": {"nodeInfo": {"kernelVersion": kernel}}}
    await cell.client.patch("Node", "b", info, subresource="status")
    source, target = cell.kubelets.nodes["a"], cell.kubelets.nodes["b"]
    target.preload_status = status
    meanwhile = []

    async def translate() -> None:
        await asyncio.sleep(0.1)
        meanwhile.append((list(source.calls), cell.phases()))

    target.before_answer = translate
    assert (await cell.move("b"))["status"]["phase"] == "Completed"
    assert [unquote(call) for call in target.calls] == [f"preload?image=wasm://m&digest={DIGEST}"]
    assert meanwhile == [([], ["Pending"])]


def _settled(cell: Cell) -> dict[str, object] | None:
    pod = cell.pods.get("default", "echo")
    return pod if pod is not None and restore_from(pod) is None else None


async def test_a_move_tells_moving_and_moved_with_the_time_from_the_freeze(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    done = await cell.move("b")
    told = dict(await cell.reasons())
    assert told["Moving"] == "Migrating from a to b with checkpoint ckpt"
    assert re.fullmatch(r"Migrated from a to b in \d+ ms from the freeze", told["Moved"])
    assert done["status"]["message"] == told["Moved"]
    assert "Restored" not in told and "MoveFailed" not in told


async def test_the_replacement_names_its_checkpoint_until_it_runs(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    await cell.move("b")
    bound = [o for _, o in cell.history if o["kind"] == "Pod" and o["spec"].get("nodeName") == "b"]
    assert restore_from(bound[0]) == "ckpt" and bound[0]["status"]["phase"] == "Pending"


async def test_no_more_than_one_pod_is_there_at_any_step(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    for number, target in enumerate(["b", "a", "c", "a"]):
        await cell.move(target, name=f"hop-{number}")
    kinds = [kind for kind, obj in cell.history if obj["kind"] == "Pod"]
    assert kinds[0] == "ADDED" and set(kinds[1:]) == {"MODIFIED"}


async def test_a_move_by_selector_and_one_left_to_the_scheduler_never_choose_the_source(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    await cell.checkpoint("by-label", action="Move", target={"nodeSelector": {"zone": "c"}})
    assert (await cell.finish("by-label"))["status"]["targetNode"] == "c"
    done = await cell.move(None, name="anywhere")
    assert done["status"]["targetNode"] in ("a", "b")


async def test_a_save_stores_the_state_and_leaves_the_pod_running(cell: Cell) -> None:
    await cell.start()
    before = await cell.add_pod()
    await cell.checkpoint()
    done = await cell.finish()
    assert cell.phases() == ["Pending", "Saving", "Saved"]
    assert done["status"]["nodeName"] == "a" and "targetNode" not in done["status"]
    assert cell.kubelets.nodes["a"].calls == ["checkpoint?leave=running&timeoutMs=10000"]
    assert (await cell.client.get("Pod", "echo", "default"))["metadata"]["uid"] == before["metadata"]["uid"]
    size = len(snapshot_bytes())
    assert ("Checkpointed", f"Saved state to checkpoint ckpt ({size} bytes)") in await cell.reasons()
    response = await cell.client.raw("GET", "/apis/kube32.io/v1/namespaces/default/checkpoints/ckpt/data")
    async with response:
        assert await response.read() == snapshot_bytes()


async def test_a_second_checkpoint_of_a_pod_waits_for_the_first(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    cell.kubelets.nodes["b"].on_pod = lambda pod: None
    await cell.checkpoint("first", action="Move", target={"nodeName": "b"})
    pod = await cell.until(lambda: _on(cell, "b"))
    await cell.checkpoint("second", action="Move", target={"nodeName": "c"})
    await cell.until(lambda: cell.phases("second") == ["Pending"])
    assert cell.phases("first") == ["Pending", "Saving", "Moving"]
    await cell.set_status(pod, running(pod))
    assert (await cell.finish("first"))["status"]["phase"] == "Completed"
    done = await cell.finish("second")
    assert done["status"]["phase"] == "Completed" and done["status"]["nodeName"] == "b"


def _on(cell: Cell, node: str) -> dict[str, object] | None:
    pod = cell.pods.get("default", "echo")
    return pod if pod is not None and pod["spec"].get("nodeName") == node else None


async def test_only_one_snapshot_of_a_node_is_under_way_at_a_time(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod("one", "a")
    await cell.add_pod("two", "a")
    busy, most = 0, 0

    async def count() -> None:
        nonlocal busy, most
        busy += 1
        most = max(most, busy)
        await asyncio.sleep(0.02)
        busy -= 1

    cell.kubelets.nodes["a"].before_answer = count
    for name in ("one", "two"):
        await cell.checkpoint(name, name)
    assert [(await cell.finish(name))["status"]["phase"] for name in ("one", "two")] == ["Saved", "Saved"]
    assert most == 1


async def test_a_node_that_hangs_holds_up_its_own_pods_only(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod("stuck", "a")
    await cell.add_pod("free", "b")
    begun, never = asyncio.Event(), asyncio.Event()

    async def hang() -> None:
        begun.set()
        await never.wait()

    cell.kubelets.nodes["a"].before_answer = hang
    await cell.checkpoint("first", "stuck", action="Move", target={"nodeName": "c"})
    await begun.wait()
    assert (await cell.move("c", "second", "free"))["status"]["phase"] == "Completed"
    assert cell.phases("first")[-1] == "Saving"


async def test_a_moving_pod_has_room_on_both_nodes_until_the_move_is_over(cell: Cell) -> None:
    await cell.start()
    asked = {"requests": {"memory": "64Ki"}}
    containers = [{"name": "main", "image": "wasm://m", "resources": asked}]
    await cell.add_node("small", memory="64Ki")
    await cell.add_pod("mover", "small", containers=containers)
    waiting: list[Obj] = []
    cell.kubelets.nodes["b"].on_pod = lambda pod: waiting.append(pod)
    await cell.checkpoint(pod="mover", action="Move", target={"nodeName": "b"})
    await cell.until(lambda: waiting)
    # Its copy is still on the small node.
    await cell.add_pod("other", "", nodeSelector={"zone": "small"}, containers=containers)
    await cell.until(lambda: _is_unschedulable(cell, "other"))
    await cell.set_status(waiting[0], running(waiting[0]))
    await cell.finish()
    await cell.until(lambda: cell.pod("other")["spec"].get("nodeName") == "small")


def _is_unschedulable(cell: Cell, name: str) -> bool:
    conditions = cell.pod(name)["status"].get("conditions") or []
    return any(c["type"] == "PodScheduled" and c["status"] == "False" for c in conditions)


async def test_a_move_holds_a_finalizer_until_it_is_over(cell: Cell) -> None:
    await cell.start()
    await cell.add_pod()
    await cell.move("b")
    for _, obj in cell.history:
        if obj["kind"] == "Checkpoint" and obj["status"]["phase"] in ("Pending", "Saving", "Moving"):
            assert NAMES.finalizer_checkpoint in obj["metadata"]["finalizers"]
