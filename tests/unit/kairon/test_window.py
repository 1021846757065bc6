"""A node outside the version window keeps its machines, gets no others, and is named with its update."""

import asyncio
from importlib.metadata import version

import pytest
from tests.unit.kairon.world import MemoryRuntime

from kairon.ctl.cluster import Cluster
from kairon.ctl.install import doctor

pytestmark = pytest.mark.tier("medium")


MAJOR, MINOR = map(int, version("kube32").split(".")[:2])


class Versioned(MemoryRuntime):
    minor = MINOR

    async def capabilities(self):
        return await super().capabilities() | {"version": f"{MAJOR}.{self.minor}.0"}


@pytest.mark.parametrize(("step", "remedy"), [(-1, "update it"), (1, "update kairon-controller")])
async def test_a_node_outside_the_window(world, capsys, step, remedy):
    runtime = world.runtimes["a"] = Versioned()
    runtime.minor += step
    await world.control()
    await world.node("a")
    await world.machine("kept")
    await world.reach("kept", "Running")

    runtime.minor += step
    await asyncio.sleep(60)
    await world.machine("new")
    named = f"node a runs Kairon {MAJOR}.{runtime.minor}.0"
    message = (await world.reach("new", "Pending"))["status"]["message"]
    assert named in message and remedy in message
    for power in ("Halted", "Running"):
        await world.change("kept", powerState=power)
        await world.reach("kept", power)
    await world.node("b")
    await world.reach("new", "Running")
    for machine in ("new", "kept"):
        assert named in (await world.reach(await world.migrate(machine), "Blocked"))["status"]["message"]
    await doctor(Cluster(world.client, "default"))
    assert f"BROKEN   {named}" in capsys.readouterr().out

    runtime.minor = MINOR
    await world.reach("move-new", "Starting")


class Unversioned(MemoryRuntime):
    async def capabilities(self):
        offers = await super().capabilities()
        del offers["version"]
        return offers


async def test_a_node_that_reports_no_version_is_outside_the_window(world):
    world.runtimes["a"] = Unversioned()
    await world.control()
    await world.node("a")
    await world.machine("new")
    message = (await world.reach("new", "Pending"))["status"]["message"]
    assert "node a reports no version of Kairon" in message and "update it" in message
