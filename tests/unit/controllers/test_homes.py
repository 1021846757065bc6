"""A project's program stays on its home node, and returns after a drain or a failover."""

import asyncio

import pytest
from tests.unit.controllers.evicting import evict, told
from tests.unit.controllers.migrating import SAVED, own, until
from tests.unit.controllers.peers import restore_error, running
from tests.unit.controllers.programs import (
    active,
    deploy,
    drain,
    power_off,
    power_on,
    running_on,
    save,
    uncordon,
)

from kube32.client.api import ApiError
from kube32.contract import NAMES
from kube32.model.objects import annotation, name_of, node_of

pytestmark = pytest.mark.tier("medium")


async def nodes_later(cell):
    await asyncio.sleep(30)
    return [node_of(pod) for pod in active(cell)]


@pytest.mark.parametrize("marks", [{}, {NAMES.ann_migration: "Never"}])
async def test_a_stopping_worker_keeps_its_program(cell, marks):
    pod = await deploy(cell, marks)
    with pytest.raises(ApiError, match="remains on its home node") as refused:
        await evict(cell, name_of(pod), by_node="a")
    assert refused.value.is_conflict, "released workers save a pod after 409"
    assert await nodes_later(cell) == ["a"]


async def test_a_deployment_outside_a_project_has_no_home(cell):
    pod = await deploy(cell, project="")
    await evict(cell, name_of(pod), by_node="a")
    assert await nodes_later(cell) == ["b"]


async def test_it_returns_after_each_drain(cell):
    pod = await deploy(cell)
    for _ in range(2):
        await drain(cell, pod)
        assert await nodes_later(cell) == ["b"]
        await uncordon(cell)
        assert name_of(await running_on(cell, "a")) == name_of(pod)
    assert not await told(cell, "ReturnBlocked")


async def test_it_returns_after_a_failover(cell):
    pod = await deploy(cell, SAVED)
    await until(cell, lambda: any(c["status"]["phase"] == "Saved" for c in own(cell, "periodic")))
    await save(cell, pod, b"after the checkpoint", 0)
    await power_off(cell, "a")
    await running_on(cell, "b")
    assert "from node a" in await told(cell, "StaleState")
    await power_on(cell, "a")
    assert name_of(await running_on(cell, "a")) == name_of(pod)


async def test_a_move_by_the_user_holds_until_the_pod_is_home_again(cell):
    pod = await deploy(cell)
    await cell.move("b", pod=name_of(pod))
    assert await nodes_later(cell) == ["b"]
    assert annotation(active(cell)[0], NAMES.ann_away) == "moved"
    await cell.move("a", "back", name_of(pod))
    await drain(cell, pod)
    await uncordon(cell)
    assert await nodes_later(cell) == ["a"]


async def test_a_failed_move_does_not_cancel_the_return(cell):
    pod = await drain(cell, await deploy(cell))
    await uncordon(cell, "c")
    cell.kubelets.nodes["c"].on_pod = restore_error
    assert (await cell.move("c", pod=name_of(pod)))["status"]["phase"] == "Failed"
    await uncordon(cell)
    assert await nodes_later(cell) == ["a"]


@pytest.mark.parametrize("change", [{NAMES.ann_migration: "Auto"}, {NAMES.ann_away: None}])
async def test_it_stays_away_with_auto_or_without_a_recorded_cause(cell, change):
    pod = await drain(cell, await deploy(cell))
    await cell.client.patch("Pod", name_of(pod), {"metadata": {"annotations": change}}, "default")
    await uncordon(cell)
    assert await nodes_later(cell) == ["b"]


async def test_a_full_home_is_reported_and_the_pod_returns_when_it_fits(cell):
    await drain(cell, await deploy(cell))
    await cell.client.patch("Node", "a", {"status": {"allocatable": {"pods": "0"}}}, subresource="status")
    await uncordon(cell)
    assert await nodes_later(cell) == ["b"]
    assert "Too many pods" in await told(cell, "ReturnBlocked")
    assert not own(cell, "return")
    await cell.client.patch("Node", "a", {"status": {"allocatable": {"pods": "8"}}}, subresource="status")
    assert await nodes_later(cell) == ["a"]


async def test_a_failed_return_is_repeated_after_a_pause(cell):
    pod = await drain(cell, await deploy(cell))
    cell.kubelets.nodes["a"].on_pod = restore_error
    await uncordon(cell)
    assert await nodes_later(cell) == ["b"]
    assert [c["status"]["phase"] for c in own(cell, "return")] == ["Failed"] * 3, "after 5 s and 10 s"
    cell.kubelets.nodes["a"].on_pod = running
    assert name_of(await running_on(cell, "a")) == name_of(pod)


async def test_it_restarts_at_home_if_its_temporary_node_is_lost(cell):
    await drain(cell, await deploy(cell))
    await power_off(cell, "b")
    assert await nodes_later(cell) == ["b"]
    await uncordon(cell)
    assert await nodes_later(cell) == ["a"]
    assert "home node a" in await told(cell, "RestartingAtHome")


async def test_it_restarts_at_home_if_it_crashes_elsewhere(cell):
    pod = await drain(cell, await deploy(cell))
    status = running(pod)
    status["containerStatuses"][0]["state"] = {"waiting": {"reason": "CrashLoopBackOff"}}
    await cell.set_status(pod, status)
    await uncordon(cell)
    assert name_of(await running_on(cell, "a")) != name_of(pod)
