"""Which copy of its saved state a workload gets when deploy moves it."""

from types import SimpleNamespace

import pytest

from kube32.client import saved_states
from kube32.console.findings import Findings
from kube32.deploy import saved_state
from kube32.deploy.inventory import Inventory
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload


@pytest.mark.parametrize(
    ("history", "value", "warning"),
    [
        ("34 b 35 a", "35", ""),
        ("34 b 35 a-b b", "35", ""),
        ("34 b 35 a-b c", "35", ""),
        ("b 35 a-b c", "35", ""),
        ("34 b a-b 36 b", "36", ""),
        ("34 b 35 a-b 36 b", "36", "replaces that of b"),
        ("34 b 35 a-b c-b", "34", "on node b, which is not Ready"),
        ("34 b 35 a-b c-b b", "35", ""),
        ("34 b 35 a-b b-a a", "35", ""),
        ("34 b 35 a-b b-a c-a a", "35", ""),
        ("34 b 35 a-b 36 b-a a", "36", "replaces that of b"),
        ("34 b 35 a-b b a 34 b", "34", ""),
    ],
)
async def test_the_newest_copy_wins(monkeypatch, history, value, warning):
    """It starts on node a. A number is saved, and "a-b" is a move to a while b is down."""
    device = {"kind": "Device", "metadata": {"namespace": "default", "name": "x", "uid": "1"}}
    workload, copies, node = Workload("default/devices/x", "1"), {}, "a"

    async def read(client, name):
        assert name != down
        return [copies[name]] if name in copies else []

    async def write(client, name, record):
        assert name != down
        copies[name] = record

    async def patch(kind, name, body, namespace):
        device["metadata"] |= body["metadata"]

    monkeypatch.setattr(saved_states, "read", read)
    monkeypatch.setattr(saved_states, "write", write)
    cluster = SimpleNamespace(client=SimpleNamespace(patch=patch), findings=Findings())
    for step in history.split():
        if step.isdecimal():
            copies[node] = StateRecord(
                workload, copies[node].generation if node in copies else 0, step.encode()
            )
            continue
        target, _, down = step.partition("-")
        nodes = {
            name: {"status": {"conditions": [{"type": "Ready", "status": str(name != down)}]}}
            for name in "abc"
        }
        found = Inventory("default", {}, {}, {}, nodes)
        planned = await saved_state.choose(cluster, found, device, node, target)
        await saved_state.hand_over(cluster, found, device, planned)
        node = target
    assert copies[node].value == value.encode()
    assert [warning in each.message for each in planned.findings] == ([True] if warning else [])
