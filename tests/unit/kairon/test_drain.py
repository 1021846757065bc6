"""kubectl drain has a pod to wait for as long as a node has machines."""

import asyncio

import pytest

from kairon.ctl.cluster import Cluster
from kairon.ctl.install import doctor
from kairon.kinds.tables import MACHINE, phase_of

pytestmark = pytest.mark.tier("medium")


async def pods_on(world, node):
    await asyncio.sleep(2)
    return (await world.client.list("Pod", field_selector=f"spec.nodeName={node}")).items


@pytest.mark.parametrize("end", ["rebooted", "stopped", "deleted"])
async def test_a_machine_that_cannot_migrate_live_keeps_a_drain_waiting_and_is_named(world, capsys, end):
    await world.control(pause_image="own/pause")
    await world.node("a", live=False)
    await world.machine("web", image=None, runtime={"kernel": "disk.img"})
    await world.reach("web", "Running")
    await world.node("b", live=False)
    (pod,) = await pods_on(world, "a")
    assert pod["spec"]["containers"][0]["image"] == "own/pause"
    await world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await world.client.delete("Pod", pod["metadata"]["name"], pod["metadata"]["namespace"], grace_s=0)
    assert [one["metadata"]["uid"] for one in await pods_on(world, "a")] == [pod["metadata"]["uid"]]
    assert world.on("web") == ["a"]
    (event,) = [
        one for one in (await world.client.list("Event")).items if one["reason"] == "EvacuationBlocked"
    ]
    await doctor(Cluster(world.client, "default"))
    for text in (event["message"], capsys.readouterr().out):
        assert "machine default/web keeps node a from draining" in text
    if end == "rebooted":
        await world.reach(await world.migrate("web", strategy="cold"), "Succeeded")
        assert len(await pods_on(world, "b")) == 1
    elif end == "stopped":
        await world.change("web", powerState="Stopped")
    else:
        await world.client.delete(MACHINE, "web", "default")
    assert await pods_on(world, "a") == []
    assert all(phase_of(migration).terminal for migration in world.migrations.items.values())
