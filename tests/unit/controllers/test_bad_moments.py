"""What people do every day, in a bad moment: no pod loses its state by it."""

import asyncio

import pytest
from tests.unit.controllers.evicting import budget, cordon, evict, evictions, told
from tests.unit.controllers.migrating import MINUTE_S, SAVED, annotated, node_of, own, saved, start, until
from tests.unit.controllers.peers import (
    Cell,
    Stream,
    eventually,
    json_answer,
    restore_from,
    running,
    snapshot_bytes,
)

from kube32.contract import LIMITS, text

pytestmark = pytest.mark.tier("medium")


def was_deleted(cell: Cell) -> bool:
    """Whether anybody has deleted a pod."""
    pods = [(kind, pod) for kind, pod in cell.history if pod["kind"] == "Pod"]
    return any(kind == "DELETED" or pod["metadata"].get("deletionTimestamp") for kind, pod in pods)


async def test_a_pod_that_moves_while_the_control_plane_is_deaf_keeps_its_periodic_checkpoint(
    cell: Cell,
) -> None:
    checkpoint = (await saved(cell))["metadata"]["name"]
    for node in ("b", "c"):  # so that no newer one takes its place
        blocked = json_answer(409, reason="NotMovable", blockers=["open file /data/log (descriptor 3)"])
        cell.kubelets.nodes[node].on_checkpoint = lambda blocked=blocked: blocked
    bookings = cell._controllers[0]._placer.bookings
    assert bookings is not None
    pods = bookings.pods

    async def cut(method: str, path: str) -> None:
        if path == "/api/v1/pods":
            raise OSError("cut off")

    cell.transport.before = cut
    pods.reopen()
    await asyncio.sleep(1)
    assert (await cell.move("b", pod="kept"))["status"]["phase"] == "Completed"
    pods._version = ""  # as after 410: it is too far behind
    cell.transport.before = None
    await asyncio.sleep(MINUTE_S)
    assert pods.get("default", "kept")["spec"]["nodeName"] == "b"
    assert cell.checkpoints.get("default", checkpoint) is not None


@pytest.mark.parametrize(
    ("status", "blocker", "times"),
    [
        (504, text.blockers.call_running(export="k32_handle", ms=10000), 6),
        (409, text.blockers.not_running(container="main"), 2),
    ],
    ids=["in a long call", "just starting"],
)
async def test_a_pod_that_cannot_be_frozen_for_a_moment_is_evicted_with_its_state(
    cell: Cell, status: int, blocker: str, times: int
) -> None:
    await cell.add_pod()
    cause = text.causes.not_running() if status == 409 else None
    answers = [json_answer(status, reason="Timeout", blockers=[blocker], cause=cause) for _ in range(times)]
    cell.kubelets.nodes["a"].on_checkpoint = lambda: (
        answers.pop() if answers else Stream(200, snapshot_bytes())
    )
    await cell.start()
    await evict(cell)
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") in ("b", "c") or was_deleted(cell))
    assert not was_deleted(cell) and not answers


async def test_a_drained_pod_takes_its_state_along_though_the_control_plane_has_no_room_for_it(
    cell: Cell,
) -> None:
    await cell.keep_alive("a", "b", "c")
    await cell.add_pod()
    await cordon(cell, "a", "c")
    cell.kubelets.nodes["b"].on_pod = lambda pod: None  # it waits for the data
    await cell.start()
    cell.server.cluster.pool._limit = 100
    await evict(cell)
    pod = await cell.until(
        lambda: was_deleted(cell) or (cell.pod()["spec"]["nodeName"] == "b" and cell.pod())
    )
    assert not was_deleted(cell)
    assert "Keep a running until the pod resumes" in await eventually(lambda: told(cell, "Moving"))
    name = restore_from(pod)
    path = f"/apis/kube32.io/v1/namespaces/default/checkpoints/{name}/data"
    async with await cell.client.raw("GET", path) as response:
        assert (response.status, await response.read()) == (200, snapshot_bytes())
    await cell.set_status(pod, running(pod))
    assert (await cell.finish(str(name)))["status"]["phase"] == "Completed"
    async with await cell.client.raw("GET", path) as response:
        assert response.status == 404


@pytest.mark.parametrize("evicted", ["before", "after"])
async def test_a_pod_that_is_evicted_while_its_node_restarts_goes_on_elsewhere_from_its_checkpoint(
    cell: Cell, evicted: str
) -> None:
    checkpoint = (await saved(cell))["metadata"]["name"]
    pod = cell.pod("kept")
    lost = running(pod)
    lost["containerStatuses"][0]["state"] = {"waiting": {"reason": text.reasons.run_lost()}}
    blocked = json_answer(
        409,
        reason="NotMovable",
        blockers=[text.blockers.not_running(container="main")],
        cause=text.causes.not_running(),
    )
    cell.kubelets.nodes["a"].on_checkpoint = lambda: blocked
    await cordon(cell, "a")
    if evicted == "before":
        await evict(cell, "kept")
    await cell.set_status(pod, lost)
    if evicted == "after":
        await evict(cell, "kept")
    await until(cell, lambda: node_of(cell, "kept") in ("b", "c") or was_deleted(cell))
    assert not was_deleted(cell)
    assert checkpoint in {restore_from(p) for _, p in cell.history if p["kind"] == "Pod"}


@pytest.mark.parametrize("again", ["by a drain", "by hand"])
async def test_a_pod_that_moves_at_the_second_try_is_not_deleted_for_the_first(
    cell: Cell, again: str
) -> None:
    await cell.keep_alive("a", "b", "c")
    pod = await cell.add_pod()
    await budget(cell, minAvailable=1, unhealthyPodEvictionPolicy="AlwaysAllow")
    node = cell.kubelets.nodes["a"]
    node.on_checkpoint = lambda: json_answer(409, reason="NotMovable", blockers=["x"])
    await cell.start()
    await evict(cell)
    await cell.finish((await evictions(cell))[0]["metadata"]["name"])

    async def freeze() -> None:
        """For long: the first eviction is tried again meanwhile."""
        node.before_answer = None
        await cell.set_status(pod, running(pod, conditions=[{"type": "Ready", "status": "False"}]))
        await asyncio.sleep(25)

    node.on_checkpoint = lambda: Stream(200, snapshot_bytes())
    node.before_answer = freeze
    await (evict(cell) if again == "by a drain" else cell.checkpoint("by-hand", action="Move"))
    await cell.until(lambda: cell.pod()["spec"].get("nodeName") in ("b", "c") or was_deleted(cell))
    assert not was_deleted(cell) and not await told(cell, "StateLost")


async def test_a_laptop_that_has_slept_has_its_pods_still_if_nobody_else_would_start_them(cell: Cell) -> None:
    """Else they would lose what they have in memory, and not even start afresh."""
    await cell.keep_alive("a", "b", "c")
    before = await cell.add_pod()
    await cell.start()
    cell.silent.add("a")
    await asyncio.sleep(2 * LIMITS.pod_not_ready_toleration_s)
    cell.silent.clear()
    await asyncio.sleep(MINUTE_S)
    assert not was_deleted(cell) and cell.pod()["metadata"]["uid"] == before["metadata"]["uid"]


async def test_a_time_that_somebody_gave_a_pod_on_a_lost_node_counts(cell: Cell) -> None:
    await cell.keep_alive("a", "b", "c")
    key = "node.kubernetes.io/unreachable"
    given = {"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30}
    await cell.add_pod(tolerations=[given])
    await cell.start()
    cell.silent.add("a")
    await cell.until(lambda: was_deleted(cell))


@pytest.mark.parametrize(("times", "phase"), [(6, "Saved"), (7, "Failed")])
async def test_a_periodic_checkpoint_waits_as_long_as_a_call_may_take(cell, times, phase):
    blocker = text.blockers.call_running(export="k32_handle", ms=10000)
    answers = [json_answer(504, reason="Timeout", blockers=[blocker]) for _ in range(times)]
    cell.kubelets.nodes["a"].on_checkpoint = lambda: (
        answers.pop() if answers else Stream(200, snapshot_bytes())
    )
    await annotated(cell, "kept", SAVED)
    await start(cell)
    phases = await until(
        cell, lambda: {c["status"]["phase"] for c in own(cell, "periodic")} & {"Saved", "Failed"}
    )
    assert (phases, answers) == ({phase}, [])
