"""A built-in driver on the control plane's own node is checked only for a change, or after a lost event."""

import asyncio

import orjson
import pytest
from tests.unit.controllers.peers import json_answer

from kube32.client.lost_events import note_lost_event

pytestmark = pytest.mark.tier("medium")


class Driver:
    def __init__(self, cell):
        self.cell, self.checks, self.report = cell, 0, {"ok": True}

    async def start(self, *, is_own_node=True):
        cell, request = self.cell, self.cell.kubelets.request

        async def respond(node, method, path, **options):
            if not path.startswith("/proxy/"):
                return await request(node, method, path, **options)
            self.checks += 1
            return json_answer(200, **self.report)

        cell.kubelets.request = respond
        await cell.add_node("board", **{"hardware.kube32.io/ipc": "8"})
        labels = {"kubernetes.io/hostname": "board"}
        await cell.client.patch("Node", "board", {"metadata": {"labels": labels}})
        await cell.keep_alive("board")
        self.controllers = await cell.start()
        self.controllers.own_nodes.update(["board"] * is_own_node)
        metadata, spec = {"name": "air", "namespace": "default"}, {"driver": "number", "nodeName": "board"}
        await cell.client.create(
            "Device", {"apiVersion": "kube32.io/v1", "kind": "Device", "metadata": metadata, "spec": spec}
        )
        await asyncio.sleep(5)
        assert await self.health() == "Healthy"
        self.checks = 0
        return self

    def publish(self, report):
        self.controllers.device_event("default", "air", orjson.dumps(report))

    async def health(self):
        return (await self.cell.client.get("Device", "air", "default"))["status"].get("health")


@pytest.mark.parametrize(("is_own_node", "checks"), [(True, 0), (False, 2)])
async def test_unchanged_events_cause_no_check_on_the_own_node(cell, is_own_node, checks):
    driver = await Driver(cell).start(is_own_node=is_own_node)
    driver.publish(driver.report)
    for _ in range(45):
        await asyncio.sleep(3)
        driver.publish(driver.report)
    assert driver.checks == checks


@pytest.mark.parametrize("is_lost", [False, True])
async def test_a_failure_is_found_at_once(cell, is_lost):
    driver = await Driver(cell).start()
    await asyncio.sleep(70)
    driver.report = {"ok": False, "error": "silent"}
    if is_lost:
        note_lost_event("default", "device.air")
    else:
        driver.publish(driver.report)
    await asyncio.sleep(1)
    assert await driver.health() == "Unhealthy"


async def test_a_check_that_contradicts_the_last_event_is_repeated(cell):
    driver = await Driver(cell).start()
    failure = {"ok": False, "error": "silent"}
    driver.publish(failure)
    await asyncio.sleep(2)
    driver.report = failure
    await asyncio.sleep(60)
    assert await driver.health() == "Unhealthy"
