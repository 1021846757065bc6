"""A workload's status.modules is written by clients, so its values are not file names."""

import pytest

from kube32.conformance.samples import SAMPLES

pytestmark = pytest.mark.tier("medium")


async def test_a_path_in_a_status_deletes_no_file(api, tmp_path):
    other = tmp_path / "other.wasm"
    other.touch()
    deployments = "/apis/apps/v1/namespaces/default/deployments"
    await api.create(deployments, {**SAMPLES["Deployment"], "metadata": {"name": "a"}})
    history = [{"hash": "a", "revision": 1, "modules": {"a": str(tmp_path / "other")}}]
    assert (await api.patch(f"{deployments}/a/status", {"status": {"history": history}})).status == 200
    assert (await api.send("DELETE", f"{deployments}/a")).status == 200
    assert other.exists()
