"""An idle node waits for events. In a steady test, its heartbeats stop too."""

import asyncio

import pytest
from tests.unit.controllers.clock import Clock
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Cluster
from tests.unit.kubelet.samples import READS_FILE

from kube32.contract import LIMITS
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.held.pods import HeldPods
from kube32.kubelet.inputs.projections import Projections
from kube32.kubelet.node.lease import LeaseThread
from kube32.kubelet.node.status import NodeStatus
from kube32.kubelet.state.saved_states import SavedStates
from kube32.system import virtual_time

HOUR_S = 3600
LABEL = {
    "name": "v",
    "downwardAPI": {"items": [{"path": "app", "fieldRef": {"fieldPath": "metadata.labels['app']"}}]},
}


@pytest.fixture
def limits():
    """The Lease has a thread with the computer's clock, so it must not expire while the loop's clock jumps."""
    return LIMITS.replace(node_fence_ms=10**9)


@pytest.fixture
def steady(monkeypatch):
    monkeypatch.setattr(virtual_time, "is_steady", lambda: True)


def count_calls(monkeypatch, owner, name):
    calls, method = [], getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *arguments: calls.append(name) or method(*arguments))
    return calls


async def with_volume(bench, volume):
    mounts = {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}
    await bench.running(
        "files", READS_FILE, container=mounts, spec={"volumes": [volume]}, labels={"app": "old"}
    )


@pytest.mark.parametrize(
    ("owner", "name"),
    [
        (Projections, "files"),
        (HeldPods, "look_at_all"),
        (SavedStates, "collect"),
        (NodeStatus, "_check_pressure"),
    ],
)
async def test_an_idle_node_repeats_no_check(bench, monkeypatch, owner, name):
    calls = count_calls(monkeypatch, owner, name)
    await bench.node()
    await with_volume(bench, LABEL)
    with Clock():
        await asyncio.sleep(60)
        calls.clear()
        await asyncio.sleep(600)
    assert calls == []


async def test_a_mounted_label_changes_without_a_poll(bench):
    bench.limits = bench.limits.replace(volume_refresh_ms=10**9)
    node = await bench.node()
    await with_volume(bench, LABEL)
    pod = tools.merge(bench.cluster.pod("files"), {"metadata": {"labels": {"app": "new"}}})
    bench.cluster.put("Pod", pod, "default")
    while (await node.get("/proxy/default/files/?/v/app")).body != b"new":  # noqa: ASYNC110
        await asyncio.sleep(0.01)


async def test_a_mounted_token_is_renewed_when_it_is_due(bench):
    await bench.node()
    token = {"serviceAccountToken": {"path": "token", "expirationSeconds": 600}}
    await with_volume(bench, {"name": "v", "projected": {"sources": [token]}})
    with Clock():
        await asyncio.sleep(400)
        assert bench.cluster.tokens == 1
        await asyncio.sleep(100)
        assert bench.cluster.tokens == 2


@pytest.mark.usefixtures("steady")
async def test_the_status_of_a_steady_node_rests_until_a_pod_changes(bench):
    await bench.node()
    await bench.running("first")
    with Clock():
        await asyncio.sleep(60)
        bench.cluster.requests.clear()
        await asyncio.sleep(HOUR_S)
        assert ("GET", "nodes/one") not in bench.cluster.requests
    bench.cluster.remove("Pod", "first", "default")
    await tools.until(lambda: ("GET", "nodes/one") in bench.cluster.requests)


@pytest.mark.parametrize("is_steady", [False, True])
async def test_only_a_steady_node_stops_renewing_its_lease(monkeypatch, is_steady):
    monkeypatch.setattr(virtual_time, "is_steady", lambda: is_steady)
    cluster, renewals = Cluster(), []
    with Clock():
        lease = LeaseThread(
            "one",
            lambda: cluster,
            LIMITS,
            NodeThreads(),
            on_stale=lambda _: None,
            on_renewed=lambda: renewals.append(True),
            boottime=asyncio.get_running_loop().time,
        )
        serving = asyncio.create_task(lease._serve())
        await asyncio.sleep(100)
        assert lease.fresh()
        lease.stop()
        await serving
    assert len(renewals) == 1 if is_steady else len(renewals) >= 20


def test_the_variable_alone_makes_no_real_node_steady(monkeypatch):
    monkeypatch.setenv(virtual_time.STEADY_VARIABLE, "1")
    assert virtual_time.stretched(5) == 5
