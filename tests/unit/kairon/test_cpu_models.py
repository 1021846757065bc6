"""A machine's CPU model is chosen once, and decides which nodes can run it."""

import pytest
from tests.unit.kairon.world import MemoryRuntime

pytestmark = pytest.mark.tier("medium")


VM = "kairon-default-web"


class WithModels(MemoryRuntime):
    """Supports `models`; the first is its default."""

    def __init__(self, *models):
        super().__init__()
        self.models = models

    async def capabilities(self):
        return await super().capabilities() | {"cpuModels": list(self.models)}

    def put(self, request, status="running"):
        record = super().put(request, status)
        record["hardware"]["cpu_model"] = request.get("cpu_model", self.models[0])
        return record


async def start(world, **runtimes):
    await world.control()
    for name, runtime in runtimes.items():
        world.runtimes[name] = runtime
        await world.node(name)


async def restart(world):
    for power in ("Stopped", "Running"):
        await world.power("web", power)
        machine = await world.reach("web", power)
    return machine["status"]["cpuModel"]


async def test_a_machine_runs_only_where_its_model_is_supported(world):
    await start(world, a=WithModels("x86-64-v2"), b=WithModels("x86-64-v2", "x86-64-v3"))
    await world.machine("web", runtime={"cpuModel": "x86-64-v3"})
    assert (await world.reach("web", "Running"))["status"]["cpuModel"] == "x86-64-v3"
    assert world.on("web") == ["b"]
    await world.machine("typo", runtime={"cpuModel": "x86-64-3"})
    assert "did not support CPU model x86-64-3" in (await world.reach("typo", "Pending"))["status"]["message"]


@pytest.mark.parametrize("strategy", ["live", "cold"])
async def test_a_migration_to_a_node_without_the_model_is_blocked(world, strategy):
    await start(world, a=WithModels("Haswell"), b=WithModels("Nehalem"))
    await world.machine("web", nodeName="a")
    await world.reach("web", "Running")
    await world.migrate("web", "move", strategy=strategy, discard=True)
    assert "did not support CPU model Haswell" in (await world.reach("move", "Blocked"))["status"]["message"]
    assert world.runtimes["a"].vms[VM]["status"] == "running"


async def test_a_machine_keeps_its_model_when_the_default_differs(world):
    await start(world, a=WithModels("qemu64"), b=WithModels("x86-64-v2", "qemu64"))
    await world.machine("web", nodeName="a")
    await world.reach("web", "Running")
    await world.migrate("web", "move", strategy="cold", discard=True)
    await world.reach("move", "Succeeded")
    assert await restart(world) == world.runtimes["b"].vms[VM]["hardware"]["cpu_model"] == "qemu64"


async def test_an_edited_model_applies_after_a_stop_and_start(world):
    await start(world, a=WithModels("qemu64", "x86-64-v2"))
    await world.machine("web")
    await world.reach("web", "Running")
    await world.change("web", runtime={"cpuModel": "x86-64-v2"})
    await world.until(lambda: "spec.runtime.cpuModel" in world.seen("web")["status"]["message"])
    assert world.seen("web")["status"]["cpuModel"] == "qemu64"
    assert await restart(world) == "x86-64-v2"


async def test_an_edited_model_is_applied_only_by_an_explicit_cold_migration(world):
    await start(world, a=WithModels("x86-64-v3", "x86-64-v2"), b=WithModels("x86-64-v2"))
    await world.machine("web", image=None, runtime={"cpuModel": "x86-64-v3", "kernel": "disk.img"})
    await world.reach("web", "Running")
    await world.migrate("web", "move")
    await world.reach("move", "Blocked")
    await world.change("web", runtime={"cpuModel": "x86-64-v2"})
    await world.until(lambda: "edit of spec.runtime.cpuModel" in world.seen("move")["status"]["message"])
    assert world.on("web") == ["a"]
    await world.reach(await world.migrate("web", strategy="cold", discard=True), "Succeeded")
