"""deploy watches the start of a Python driver. The clock is simulated."""

from types import SimpleNamespace

import pytest

from kube32.client.api import ApiError
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.operations import driver_start, rollout

DEVICE = {"metadata": {"name": "part", "generation": 1}, "spec": {"python": "code"}}


@pytest.mark.parametrize(
    ("states", "was_running", "outcome"),
    [
        ("ddd", False, ""),
        ("d", True, ""),
        ("xxxxC", False, "failed"),
        ("eeeeeeC", False, "failed"),
        ("ddxxC", False, "failed"),
        ("ddrrC", False, "failed"),
        ("rrC", True, "failed"),
        ("ddrrr", False, ""),
        ("e" * 11, False, ""),
        ("f" * 11, False, ""),
        ("x" * 11, False, "not responding"),
    ],
)
async def test_a_ready_pod_is_not_enough(monkeypatch, states, was_running, outcome):
    """Each letter lasts 0.5 s. The pod is Ready until C, which is the crash back-off.

    The description is declared (d), declared after a restart (r), empty (e), forbidden (f) or unavailable (x).
    """
    now = -1

    async def found(*_):
        nonlocal now
        now += 1
        has_crashed = states[now] == "C"
        state = {"waiting": {"reason": "CrashLoopBackOff"}} if has_crashed else {}
        status = {
            "conditions": [{"type": "Ready", "status": str(not has_crashed)}],
            "containerStatuses": [{"restartCount": int(states[now] == "r"), "state": state}],
        }
        metadata = {"name": "part-driver", "uid": "1", "labels": {"pod-template-generation": "1"}}
        return {"metadata": metadata, "status": status}

    async def description(_):
        if code := {"x": 503, "f": 403}.get(states[now]):
            raise ApiError.from_status(code, b"", {})
        return {"readings": {} if states[now] == "e" else {"n": ""}, "actions": {}}

    monkeypatch.setattr(driver_start, "loop_time", lambda: now / 2)
    monkeypatch.setattr(rollout, "_POLL_S", 0)
    monkeypatch.setattr(RemoteDevice, "description", description)
    cluster = SimpleNamespace(found=found, client=None, findings=Findings())
    try:
        await rollout.wait_for_driver(cluster, DEVICE, was_running=was_running)
        said = " ".join(map(str, cluster.findings))
    except UserError as error:
        said = str(error)
    assert now == len(states) - 1
    assert outcome in said if outcome else not said
