"""The controllers of an idle cluster send no requests, apart from heartbeats, which a steady test suspends."""

import asyncio

import pytest

from kube32.model.objects import is_true
from kube32.system import virtual_time


def record_requests(cell):
    requests = []

    async def record(method, path):
        requests.append((method, path))

    cell.transport.before = record
    return requests


async def test_discovery_is_not_repeated(cell):
    requests = record_requests(cell)
    await cell.start()
    await asyncio.sleep(5)
    assert ("GET", "/apis") in requests
    requests.clear()
    await asyncio.sleep(120)
    assert ("GET", "/apis") not in requests


@pytest.mark.parametrize("is_steady", [False, True])
async def test_only_a_steady_cluster_tolerates_a_silent_node(cell, monkeypatch, is_steady):
    monkeypatch.setattr(virtual_time, "is_steady", lambda: is_steady)
    await cell.start()
    await asyncio.sleep(60)
    assert is_true(await cell.client.get("Node", "a"), "Ready") == is_steady


async def test_the_controllers_of_a_steady_cluster_send_nothing(cell, monkeypatch):
    monkeypatch.setattr(virtual_time, "is_steady", lambda: True)
    requests = record_requests(cell)
    await cell.start()
    await asyncio.sleep(60)
    requests.clear()
    await asyncio.sleep(2400)
    assert requests == []
