"""kubectl drain has a pod to wait for as long as a node has machines."""

import asyncio

import pytest

from kairon.kinds.tables import MACHINE


async def pods_on(world, node):
    await asyncio.sleep(2)
    return (await world.client.list("Pod", field_selector=f"spec.nodeName={node}")).items


@pytest.mark.parametrize("end", ["migrated", "deleted", "disabled"])
async def test_an_evicted_placeholder_stays_until_the_node_is_empty(world, end):
    controller = await world.control(evacuate_cordoned=True, pause_image="own/pause")
    await world.node("a", live=False)
    await world.machine("web", image=None, runtime={"kernel": "disk.img"})
    await world.reach("web", "Running")
    (pod,) = await pods_on(world, "a")
    assert pod["spec"]["containers"][0]["image"] == "own/pause"
    await world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await world.client.delete("Pod", pod["metadata"]["name"], pod["metadata"]["namespace"], grace_s=0)
    assert [one["metadata"]["uid"] for one in await pods_on(world, "a")] == [pod["metadata"]["uid"]]
    if end == "migrated":
        await world.node("b", live=False)
        await world.until(lambda: world.on("web") == ["b"])
        assert len(await pods_on(world, "b")) == 1
    elif end == "deleted":
        await world.client.delete(MACHINE, "web", "default")
    else:
        controller.cancel()
        await world.control()
    assert await pods_on(world, "a") == []
