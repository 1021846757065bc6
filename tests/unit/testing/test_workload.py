"""A test's restart ends only when the node runs the pod again."""

from types import SimpleNamespace

import pytest

from kube32.testing.not_yet import NotYet
from kube32.testing.rig import workload


@pytest.mark.parametrize(
    ("phase", "running", "is_started"),
    [("Running", ["a", "b"], True), ("Running", ["b"], False), ("Succeeded", [], True)],
)
async def test_a_ready_status_is_not_enough(monkeypatch, phase, running, is_started):
    status = {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}
    pod = {"metadata": {"name": "notes", "uid": "a"}, "spec": {"nodeName": "board"}, "status": status}

    async def list_pods(*_):
        return SimpleNamespace(items=[pod])

    async def ask(_cluster, method, path):
        assert (method, path) == ("GET", "/api/v1/nodes/board/proxy/stats")
        return {"pods": [{"uid": uid} for uid in running]}

    monkeypatch.setattr(workload, "ask", ask)
    cluster = SimpleNamespace(client=SimpleNamespace(list=list_pods), namespace="default")
    test = SimpleNamespace(name="notes", cluster=cluster, bypass=SimpleNamespace(kubelet=None))
    confirmation = workload.Workload(test, shares_name=False).confirm_start()
    if is_started:
        assert await confirmation is None
    else:
        with pytest.raises(NotYet, match="node board has not started the pod"):
            await confirmation
