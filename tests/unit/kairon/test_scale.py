"""Many at once: 200 machines on 20 nodes, emptied nodes within budgets, a controller that dies."""

import asyncio

import pytest
from tests.unit.kairon.world import World

from kairon.kinds.tables import BUDGET, MIGRATION, phase_of
from kairon.node.runtime import RuntimeFault

pytestmark = pytest.mark.tier("medium")


@pytest.mark.tier("nightly")
@pytest.mark.tier("slow")
async def test_two_hundred_machines_on_twenty_nodes(world: World) -> None:
    await world.control()
    await asyncio.gather(*(world.node(f"node-{number}", cpu="11") for number in range(20)))
    names = [f"vm-{number}" for number in range(200)]
    await asyncio.gather(*(world.machine(name) for name in names))
    await world.until(lambda: all(world.phase(name) == "Running" for name in names))
    counts = [len(runtime.vms) for runtime in world.runtimes.values()]
    assert sum(counts) == 200 and max(counts) <= 11
    assert all(runtime.calls["create"] == len(runtime.vms) for runtime in world.runtimes.values())


async def budget(world: World, **spec: str) -> None:
    body = {
        "apiVersion": BUDGET.api_version,
        "kind": BUDGET.kind,
        "metadata": {"name": "db", "namespace": "default"},
        "spec": {"selector": {"app": "db"}, **spec},
    }
    await world.client.create(BUDGET, body, "default")


async def test_a_cordoned_node_is_emptied_one_by_one_as_the_budget_says(world: World) -> None:
    await world.control()
    await world.node("a")
    await budget(world, maxUnavailable="1")
    names = ["one", "two", "three"]
    for name in names:
        await world.machine(name, labels={"app": "db"})
    for name in names:
        await world.reach(name, "Running")
    await world.node("b")
    await world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    for _ in names:
        await asyncio.sleep(30)
        (migration,) = [one for one in world.migrations.items.values() if not phase_of(one).terminal]
        # As the agents do in a live migration.
        vm = world.runtimes["a"].vms[f"kairon-default-{migration['spec']['machineName']}"]
        world.runtimes["b"].put(vm["request"])
        name, committed = migration["metadata"]["name"], {"status": {"phase": "Cutover"}}
        await world.client.patch(MIGRATION, name, committed, "default", subresource="status")
        await world.reach(name, "Succeeded")
    assert len(world.migrations.items) == 3


async def test_a_cold_migration_counts_against_the_budget(world: World) -> None:
    await world.control()
    await world.node("a")
    await budget(world, maxUnavailable="1")
    for name in ("one", "two"):
        await world.machine(name, labels={"app": "db"})
        await world.reach(name, "Running")
    await world.node("b")
    world.runtimes["a"].refuses["delete"] = RuntimeFault(500, "it is busy")
    await world.reach(await world.migrate("one", strategy="cold", discard=True), "Stopping")
    await world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await asyncio.sleep(30)
    assert len(world.migrations.items) == 1


async def test_a_budget_without_room_keeps_the_machines(world: World) -> None:
    await world.control()
    await world.node("a")
    await budget(world, minAvailable="100%")
    await world.machine("one", labels={"app": "db"})
    await world.reach("one", "Running")
    await world.node("b")
    await world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await asyncio.sleep(60)
    assert world.on("one") == ["a"] and not world.migrations.items
    found = await world.client.get(BUDGET, "db", "default")
    assert found["status"] == {
        "expectedMachines": 1,
        "currentHealthy": 1,
        "desiredHealthy": 1,
        "disruptionsAllowed": 0,
    }


async def test_the_next_controller_goes_on_where_the_first_was_stopped(world: World) -> None:
    first = await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.node("b")
    world.runtimes["a"].calls.clear()
    await world.migrate("web", "move", strategy="cold", discard=True)
    for phase in ("Stopping", "Restarting"):
        await world.reach("move", phase)
        first.cancel()
        await asyncio.gather(first, return_exceptions=True)
        first = await world.control()
    await world.reach("move", "Succeeded")
    assert world.on("web") == ["b"] and world.runtimes["b"].calls["create"] == 1
