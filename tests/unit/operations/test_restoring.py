"""`restore` does not wait for a container that cannot start."""

import pytest

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.model.saved_pod import SavedPod
from kube32.operations.migration import restoring
from kube32.operations.migration.saved_states import SavedState


async def test_a_configuration_error_ends_the_wait_at_once():
    created = {"metadata": {"name": "twin", "uid": "1"}}
    waiting = {"reason": "CreateContainerConfigError", "message": 'secret "key" not found'}

    class Client:
        async def watch(self, *_, **__):
            yield "MODIFIED", created | {"status": {"containerStatuses": [{"state": {"waiting": waiting}}]}}
            pytest.fail("restore kept waiting")

    with pytest.raises(UserError, match='pod twin: secret "key" not found'):
        await restoring._runs(Cluster(Client(), "default", "", "", ""), created, "a.k32s")


def test_a_saved_probe_that_the_api_would_refuse_is_left_out_with_a_warning(capsys):
    kept = {"name": "main", "readinessProbe": {"tcpSocket": {"port": 80}}}
    spec = {"containers": [kept | {"livenessProbe": {"exec": {"command": ["true"]}}}]}
    state = SavedState("a.k32s", b"", None, SavedPod("main", "old", spec=spec))
    assert restoring._pod(state, "twin", "")["spec"]["containers"] == [kept]
    assert "the saved livenessProbe is left out" in capsys.readouterr().err
