"""Hotplug cannot exceed a MachineQuota, and a change that fails is reported with its cause."""

import asyncio

import pytest
from tests.unit.kairon.disks import make

from kairon.kinds.tables import QUOTA
from kairon.node.runtime import RuntimeFault

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def limited(world):
    await world.control()
    await world.node("a")
    await make(world, QUOTA, "q", maxTotalCpu="2")
    await world.machine("web", resources={"maxCpu": "4"})
    await world.reach("web", "Running")
    return world


async def resize(world, cpu):
    """Returns the vCPUs that the machine has afterwards, and those that its quota counts."""
    await world.change("web", resources={"cpu": cpu})
    await asyncio.sleep(2)
    quota = await world.client.get(QUOTA, "q", "default")
    return world.seen("web")["status"]["appliedVCPUs"], quota["status"]["usedTotalCpuCores"]


async def test_growth_waits_for_the_quota_without_rewriting_the_status(limited):
    await limited.change("web", resources={"cpu": "3"})
    await limited.until(lambda: limited.seen("web")["status"]["observedGeneration"] == 3)
    assert limited.runtimes["a"].calls["hotplug/cpu"] == 0
    assert await resize(limited, "3") == (1, 1)
    refused = limited.seen("web")
    await asyncio.sleep(15)
    assert limited.seen("web") == refused and "would use 3 CPUs" in refused["status"]["message"]
    await limited.client.delete(QUOTA, "q", "default")
    await limited.until(lambda: limited.seen("web")["status"]["appliedVCPUs"] == 3)
    assert limited.seen("web")["status"]["message"] == ""


async def test_a_smaller_spec_frees_no_quota_while_the_vm_keeps_its_size(limited):
    assert [await resize(limited, cpu) for cpu in "21"] == [(2, 2), (2, 2)]
    assert "spec.resources" in limited.seen("web")["status"]["message"]
    await limited.machine("other")
    assert "would use 3 CPUs" in (await limited.reach("other", "Pending"))["status"]["message"]


async def test_a_machine_over_its_quota_is_not_stopped_for_a_cold_migration(limited):
    await limited.node("b")
    await resize(limited, "3")
    await limited.migrate("web", "move", strategy="cold", discard=True)
    assert "would use 3 CPUs" in (await limited.reach("move", "Blocked"))["status"]["message"]


async def test_quantities_may_be_integers(limited):
    await limited.client.patch(QUOTA, "q", {"spec": {"maxTotalCpu": 3}}, "default")
    assert await resize(limited, 3) == (3, 3)


async def test_a_failed_limit_neither_advises_a_restart_nor_prevents_hotplug(limited):
    limited.runtimes["a"].refuses["resources"] = RuntimeFault(501, "no cgroup v2")
    await limited.change("web", resources={"limits": {"pidsMax": 100}})
    assert await resize(limited, "2") == (2, 2)
    status = limited.seen("web")["status"]
    assert status["message"] == "cannot apply spec.resources.limits: no cgroup v2"
    assert "appliedResourceLimits" not in status
    await limited.change("web", resources={"limits": None})
    await limited.until(lambda: not limited.seen("web")["status"]["message"])


async def test_a_failed_hotplug_is_reported_beside_a_pending_change(limited):
    limited.runtimes["a"].refuses["hotplug/cpu"] = RuntimeFault(502, "no free slot")
    await limited.change("web", cloudInit={"hostname": "other"})
    await resize(limited, "2")
    message = limited.seen("web")["status"]["message"]
    assert message.startswith("the change to spec.cloudInit takes effect")
    assert "; cannot resize the running machine: no free slot;" in message


@pytest.fixture
async def crowded(world):
    """Two machines leave one CPU and 15 GiB of the node."""
    await world.control()
    await world.node("a", cpu="3")
    for name in ("web", "other"):
        await world.machine(name, resources={"maxCpu": "4", "maxMemory": "32Gi"})
        await world.reach(name, "Running")
    return world


async def test_growth_waits_until_the_node_has_the_capacity(crowded):
    assert await resize_without_quota(crowded, cpu="2") == 2
    assert await resize_without_quota(crowded, cpu="3") == 2
    status = crowded.seen("web")["status"]
    assert status["phase"] == "Running"
    assert status["message"].startswith("node a has 2 CPUs available for the machine, which requests 3")
    await crowded.stop("other")
    await crowded.until(lambda: crowded.seen("web")["status"]["appliedVCPUs"] == 3)
    assert crowded.seen("web")["status"]["message"] == ""


async def test_waiting_growth_takes_no_memory_from_other_machines(crowded):
    await resize_without_quota(crowded, memory="16Gi")
    assert crowded.runtimes["a"].calls["hotplug/memory"] == 0
    assert "has 15872 MiB of memory available" in crowded.seen("web")["status"]["message"]
    await crowded.machine("third", resources={"memory": "15Gi"})
    await crowded.reach("third", "Running")


async def test_a_shortage_of_memory_does_not_prevent_other_growth(crowded):
    shrunk = {"status": {"allocatable": {"memory": "256Mi"}}}
    await crowded.client.patch("Node", "a", shrunk, subresource="status")
    assert await resize_without_quota(crowded, cpu="2") == 2


async def resize_without_quota(world, **resources):
    """Returns the vCPUs that the machine has afterwards."""
    await world.change("web", resources=resources)
    await asyncio.sleep(2)
    return world.seen("web")["status"]["appliedVCPUs"]
