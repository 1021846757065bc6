"""deploy stops waiting for a pod that has no memory, unless another is about to free some."""

from types import SimpleNamespace

import pytest

from kube32.console.errors import UserError
from kube32.operations import rollout


@pytest.mark.parametrize(
    ("is_deleting", "outcome"), [(False, "failed to start"), (True, "is not ready after 60 s")]
)
async def test_a_lack_of_memory_ends_the_wait_early(monkeypatch, capsys, is_deleting, outcome):
    seconds = iter(range(1000))
    monkeypatch.setattr(rollout, "loop_time", lambda: next(seconds))
    monkeypatch.setattr(rollout, "_POLL_S", 0)
    waiting = {"type": "PodScheduled", "status": "False", "message": "1 Insufficient memory"}
    new = {"metadata": {"name": "new"}, "status": {"conditions": [waiting]}}
    old = {
        "metadata": {"name": "old", **({"deletionTimestamp": "2026-01-01T00:00:00Z"} if is_deleting else {})}
    }

    async def get(*_):
        return {"metadata": {"name": "app", "generation": 1}, "spec": {"selector": {}, "template": {}}}

    async def listed(kind, namespace, label_selector=""):
        return SimpleNamespace(items=[new] if label_selector else [new, old])

    cluster = SimpleNamespace(client=SimpleNamespace(get=get, list=listed), namespace="default")
    with pytest.raises(UserError, match=outcome):
        await rollout.wait(cluster, "app", "use less")
    assert "hint: use less" in capsys.readouterr().err
