"""Only admitted machines take capacity and quota."""

import asyncio

import pytest

from kairon.kinds.tables import MACHINE, QUOTA

pytestmark = pytest.mark.tier("medium")


NAMES = ("m1", "m2", "m3", "m4")


async def running(world):
    await asyncio.sleep(3)
    return [name for name in NAMES if world.phase(name) == "Running"]


async def limit_to_two(world, limit):
    await world.node("a", cpu="2" if limit == "node" else "8")
    if limit == "quota":
        body = {"apiVersion": QUOTA.api_version, "kind": QUOTA.kind, "metadata": {"name": "two"}}
        await world.client.create(QUOTA, body | {"spec": {"maxMachines": 2}}, "default")


@pytest.mark.parametrize("limit", ["node", "quota"])
async def test_of_machines_that_name_one_node_those_that_fit_start_in_order(world, limit):
    await limit_to_two(world, limit)
    for name in NAMES:
        await world.machine(name, nodeName="a")
    await world.control()
    assert await running(world) == ["m1", "m2"]
    await world.client.delete(MACHINE, "m1", "default")
    assert await running(world) == ["m2", "m3"]
    await world.change("m2", powerState="Halted")
    assert await running(world) == ["m3", "m4"]


@pytest.mark.parametrize("limit", ["node", "quota"])
async def test_halted_machines_that_start_together(world, limit):
    await limit_to_two(world, limit)
    controller = await world.control()
    for name in NAMES:
        await world.machine(name)
        await world.reach(name, "Running")
        await world.change(name, powerState="Halted")
        await world.reach(name, "Halted")
    controller.cancel()
    for name in reversed(NAMES):
        await world.change(name, powerState="Running")
    await world.control()
    assert await running(world) == ["m1", "m2"]


async def test_an_oversized_machine_does_not_close_its_node(world):
    await world.node("a", cpu="2")
    await world.control()
    await world.machine("m1", cpu="3", nodeName="a")
    await world.machine("m2", cpu="2")
    assert await running(world) == ["m2"]
