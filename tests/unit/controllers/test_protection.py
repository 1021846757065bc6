"""Protection that was promised stays: periodic checkpoints in a full pool, and the pods of a deleted Node."""

import asyncio

import pytest
from tests.unit.controllers.evicting import cordon, evict, told
from tests.unit.controllers.migrating import SAVED, annotated, node_of, own, saved, start, until
from tests.unit.controllers.peers import Stream, eventually, restore_from, running, snapshot_bytes

from kube32.contract import LIMITS, NAMES, text

pytestmark = pytest.mark.tier("medium")


PROTECTED = ("p0", "p1", "p2")


def protected(cell):
    """The pods that have a periodic checkpoint with data."""
    found = [c for c in own(cell, "periodic") if c.get("status", {}).get("phase") == "Saved"]
    return {c["spec"]["podName"] for c in found if "dataGone" not in c["status"]}


async def fill_the_pool(cell, pods=PROTECTED):
    """The pool holds three snapshots. The protected pods run on a, and the pod `echo` on b."""
    cell.server.cluster.pool._limit = 4 * len(snapshot_bytes()) - 1
    await start(cell)
    for name in pods:
        await annotated(cell, name, SAVED)
        await until(cell, lambda name=name: name in protected(cell))
    await cell.add_pod(node="b")


async def test_a_backup_is_refused_with_the_cause_instead_of_evicting_a_periodic_checkpoint(cell):
    await fill_the_pool(cell)
    await cell.checkpoint()
    status = (await cell.finish())["status"]
    assert status["phase"] == "Failed" and "periodic or retained checkpoints" in status["message"]
    assert protected(cell) == set(PROTECTED)


@pytest.mark.parametrize("by_drain", [False, True], ids=["move", "drain"])
async def test_a_migration_is_streamed_at_once_past_a_pool_of_periodic_checkpoints(cell, by_drain):
    await fill_the_pool(cell)
    await cordon(cell, "a")
    cell.kubelets.nodes["c"].on_pod = lambda pod: None  # it waits for the data
    begun = asyncio.get_running_loop().time()
    await (evict(cell) if by_drain else cell.checkpoint(action="Move", target={"nodeName": "c"}))
    await until(cell, lambda: node_of(cell, "echo") == "c")
    assert asyncio.get_running_loop().time() - begun < 1  # on the fake clock
    name = restore_from(cell.pod())
    path = f"/apis/kube32.io/v1/namespaces/default/checkpoints/{name}/data"
    async with await cell.client.raw("GET", path) as response:
        assert (response.status, await response.read()) == (200, snapshot_bytes())
    await cell.set_status(cell.pod(), running(cell.pod()))
    assert (await cell.finish(name))["status"]["phase"] == "Completed"
    assert protected(cell) == set(PROTECTED)


async def test_periodic_checkpoints_are_renewed_in_a_full_pool_and_a_further_pod_is_told(cell):
    await fill_the_pool(cell)
    first = {c["metadata"]["name"] for c in own(cell, "periodic")}
    await annotated(cell, "p3", SAVED)
    assert "periodic or retained checkpoints" in await eventually(lambda: told(cell, "CheckpointFailed"))
    await asyncio.sleep(150)
    assert protected(cell) == set(PROTECTED)
    assert not first & {c["metadata"]["name"] for c in own(cell, "periodic")}
    assert not await told(cell, "CheckpointDropped")


async def test_a_pod_is_warned_when_the_full_pool_drops_its_periodic_checkpoint(cell):
    """The pool protects that checkpoint, so the test lifts the protection to cause the loss."""
    pool = cell.server.cluster.pool
    pool._limit = len(snapshot_bytes())
    name = (await saved(cell))["metadata"]["name"]
    pool._protected = lambda _: False
    await cell.add_pod()
    await cell.checkpoint()
    await until(cell, lambda: cell.checkpoints.get("default", name) is None)
    assert "snapshot pool is full" in await eventually(lambda: told(cell, "CheckpointDropped"))


async def test_a_pod_is_warned_when_its_periodic_checkpoint_is_marked_as_evicted(cell):
    name = (await saved(cell))["metadata"]["name"]
    evicted = {"status": {"dataGone": text.answers.data_displaced()}}
    await cell.client.patch("Checkpoint", name, evicted, "default", subresource="status")
    assert "snapshot pool is full" in await eventually(lambda: told(cell, "CheckpointDropped"))


async def test_a_renewal_that_breaks_off_leaves_the_previous_checkpoint(cell):
    await fill_the_pool(cell)
    cell.kubelets.nodes["a"].on_checkpoint = lambda: Stream(200, snapshot_bytes(), len(snapshot_bytes()) - 1)
    await asyncio.sleep(90)
    assert await told(cell, "CheckpointFailed")
    assert protected(cell) == set(PROTECTED)


async def test_a_renewal_does_not_evict_a_backup(cell):
    await fill_the_pool(cell, PROTECTED[:2])
    await cell.checkpoint()
    assert (await cell.finish())["status"]["phase"] == "Saved"
    await asyncio.sleep(200)
    assert "dataGone" not in cell.checkpoints.get("default", "ckpt")["status"]


async def test_every_protected_pod_of_a_lost_node_resumes_after_a_backup_was_tried(cell):
    await fill_the_pool(cell)
    await cell.checkpoint()
    await cell.finish()
    cell.silent.add("a")
    cell.kubelets.nodes["a"].reachable = False
    await asyncio.sleep(60)
    restored = {p["metadata"]["name"] for _, p in cell.history if p["kind"] == "Pod" and restore_from(p)}
    assert restored == protected(cell) == set(PROTECTED)
    assert all(node_of(cell, name) in ("b", "c") for name in PROTECTED)


async def test_deleting_the_only_periodic_checkpoint_gives_a_warning_and_an_event(cell):
    await fill_the_pool(cell, PROTECTED[:1])
    await cell.checkpoint()
    await cell.finish()
    await asyncio.sleep(200)  # renewals delete their predecessors
    assert not await told(cell, "CheckpointDeleted")
    (periodic,) = own(cell, "periodic")
    for name, warns in (("ckpt", False), (periodic["metadata"]["name"], True)):
        path = f"/apis/kube32.io/v1/namespaces/default/checkpoints/{name}"
        async with await cell.client.raw("DELETE", path) as response:
            assert response.status == 200
            assert ("only periodic checkpoint of pod p0" in response.headers.get("Warning", "")) == warns
    assert "restarts without state" in await eventually(lambda: told(cell, "CheckpointDeleted"))


async def delete_node(cell, path):
    async with await cell.client.raw("DELETE", f"/api/v1/nodes{path}") as response:
        assert response.status == 200
        await response.read()
        return response.headers.get("Warning", "")


@pytest.mark.parametrize("path", ["/a", "?labelSelector=zone%3Da"], ids=["by name", "by selector"])
async def test_deleting_a_node_names_the_pods_that_lose_their_state(cell, path):
    await fill_the_pool(cell, PROTECTED[:1])
    await annotated(cell, "bare", {NAMES.ann_migration: "Never"})
    await cell.set_status(await cell.add_pod("done"), {"phase": "Succeeded"})
    warning = '299 - "these pods lose their state unless node a registers again within 40 s: default/bare"'
    assert await delete_node(cell, path + ("&" if "?" in path else "?") + "dryRun=All") == warning
    assert await delete_node(cell, path) == warning
    await until(cell, lambda: cell.pods.get("default", "bare") is None)
    assert "node a was deleted" in await eventually(lambda: told(cell, "StateLost"))
    events = (await cell.client.list("Event", "default")).items
    assert [e["involvedObject"]["name"] for e in events if e["reason"] == "StateLost"] == ["bare"]
    assert await delete_node(cell, "/b?dryRun=All") != ""


async def test_the_warning_is_short_and_absent_for_an_empty_node(cell):
    for number in range(LIMITS.warning_pods + 2):
        await cell.add_pod(f"pod-{number}")
    assert (await delete_node(cell, "/a")).endswith('default/pod-7, and 2 more"')
    assert await delete_node(cell, "/b") == ""


async def test_deleting_the_node_with_the_only_copy_of_a_migrating_pod_warns(cell):
    cell.server.cluster.pool._limit = 100
    await cell.add_pod()
    await cordon(cell, "a", "b", "c")
    await start(cell)
    await evict(cell)
    await eventually(lambda: told(cell, "WaitsForNode"))
    assert "default/echo" in await delete_node(cell, "/a")
