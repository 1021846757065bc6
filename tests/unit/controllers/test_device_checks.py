"""The health checks of a node's Devices take turns, and back off while the node does not respond in time."""

import asyncio
from itertools import pairwise

import pytest
from tests.unit.controllers.peers import json_answer

pytestmark = pytest.mark.tier("medium")


async def start_devices(cell, delays_s):
    """Each driver responds after its delay. Returns a list that gets the start time of each check."""
    request, starts = cell.kubelets.request, []

    async def respond(node, method, path, **options):
        if not path.startswith("/proxy/"):
            return await request(node, method, path, **options)
        starts.append(asyncio.get_running_loop().time())
        await asyncio.sleep(delays_s[path.split("/")[3].removesuffix("-driver")])
        return json_answer(200, ok=True)

    cell.kubelets.request = respond
    await cell.add_node("board", **{"hardware.kube32.io/ipc": "8"})
    await cell.client.patch("Node", "board", {"metadata": {"labels": {"kubernetes.io/hostname": "board"}}})
    await cell.keep_alive("board")
    await cell.start()
    for name in delays_s:
        metadata, spec = {"name": name, "namespace": "default"}, {"driver": "number", "nodeName": "board"}
        await cell.client.create(
            "Device", {"apiVersion": "kube32.io/v1", "kind": "Device", "metadata": metadata, "spec": spec}
        )
    return starts


async def healthy(cell):
    devices = (await cell.client.list("Device", "default")).items
    return {device["metadata"]["name"] for device in devices if device["status"].get("health") == "Healthy"}


def gaps_s(starts):
    return [round(later - earlier) for earlier, later in pairwise(starts)]


async def test_the_wait_for_other_devices_does_not_count_towards_the_timeout(cell):
    starts = await start_devices(cell, dict.fromkeys("pqrs", 3))
    await asyncio.sleep(14)
    assert gaps_s(starts)[:3] == [3, 3, 3]
    assert await healthy(cell) == set("pqrs")


async def test_timeouts_pause_all_checks_of_the_node_until_it_responds(cell):
    delays_s = dict.fromkeys("pqrs", 6)
    starts = await start_devices(cell, delays_s)
    await asyncio.sleep(80)
    assert gaps_s(starts) == [5 + 2, 5 + 4, 5 + 8, 5 + 16, 5 + 16]
    delays_s.update(dict.fromkeys(delays_s, 0))
    await asyncio.sleep(16)
    assert await healthy(cell) == set("pqrs")


async def test_a_driver_that_hangs_does_not_starve_the_others(cell):
    await start_devices(cell, {"p": 6, "q": 0, "r": 0})
    await asyncio.sleep(10)
    assert await healthy(cell) == set("qr")
