"""A command runs without the project lock only if there can be none."""

from unittest.mock import AsyncMock

import pytest

from kube32.client.api import ApiError
from kube32.console.findings import Findings
from kube32.deploy import lock


@pytest.fixture
def cluster(monkeypatch):
    monkeypatch.setattr(lock, "_POLL_S", 0)
    return AsyncMock(findings=Findings())


@pytest.mark.parametrize(
    ("code", "is_locked"), [(403, False), (404, False), (500, False), (429, True), (503, True)]
)
async def test_a_busy_cluster_is_asked_again(cluster, code, is_locked):
    cluster.client.create.side_effect = [
        ApiError(code, "StorageFull" if code == 500 else "Refused", "no"),
        {"metadata": {"uid": "1"}},
    ]
    async with lock.held(cluster, "project a"):
        assert ("not locked out" in " ".join(map(str, cluster.findings))) == (code == 500)
    assert cluster.client.delete.called == is_locked


async def test_nothing_runs_while_the_cluster_stays_busy(cluster):
    cluster.client.create.side_effect = ApiError(503, "ServiceUnavailable", "busy")
    with pytest.raises(ApiError):
        async with lock.held(cluster, "project a"):
            pytest.fail("it ran without the lock")
