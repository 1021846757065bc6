"""What the simulator's tests show with shortened limits, here with those that the firmware has compiled in."""

import asyncio

import pytest

from kube32.contract import NAMES, limits_for
from tests.unit.controllers.evicting import told

LIMITS = limits_for("sim")


async def test_a_late_response_is_not_taken_for_that_of_the_next_request(cell):
    await cell.add_pod()
    request = cell.kubelets.request

    async def slow_footprint(node, method, path, **options):
        await asyncio.sleep(4 if path.startswith("/footprint") else 0)
        return await request(node, method, path, **options)

    cell.kubelets.request = slow_footprint
    await cell.start()
    assert (await cell.move())["status"]["phase"] == "Completed"


async def test_the_oldest_finished_migrations_go_first(cell):
    await cell.start()
    names = [f"move-{number}" for number in range(LIMITS.finished_moves + 2)]
    for name in names:
        await cell.move(name=name)
    await asyncio.sleep(1)
    assert {name for _, name in cell.checkpoints.items} == set(names[2:])


@pytest.mark.parametrize("returns", [False, True])
async def test_the_pods_of_a_deleted_node_go_unless_it_returns(cell, returns):
    await cell.add_pod()
    await cell.start()
    await cell.client.delete("Node", "a")
    await asyncio.sleep(39)
    assert cell.pods.items
    if returns:
        await cell.add_node("a")
    await asyncio.sleep(2)
    assert bool(cell.pods.items) == returns


async def test_a_silent_node_is_lost_but_not_while_the_control_plane_stalls(cell):
    await cell.add_pod()
    await cell.start()
    cell.server.command("tick", elapsed=60_000)
    await asyncio.sleep(19)
    assert not (await cell.client.get("Node", "a")).get("spec", {}).get("taints")
    await asyncio.sleep(2)
    taints = (await cell.client.get("Node", "a"))["spec"]["taints"]
    assert [taint["key"] for taint in taints] == [NAMES.taint_unreachable] * 2
    assert await told(cell, "NodeNotReady")
    assert [c["status"] for c in cell.pod()["status"]["conditions"] if c["type"] == "Ready"] == ["False"]
    await cell.set_ready("a", "True")
    assert not (await cell.client.get("Node", "a")).get("spec", {}).get("taints")
