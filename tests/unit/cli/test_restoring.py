"""`restore` does not wait for a container that cannot start."""

import pytest

from kube32.cli import restoring
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError


async def test_a_configuration_error_ends_the_wait_at_once():
    created = {"metadata": {"name": "twin", "uid": "1"}}
    waiting = {"reason": "CreateContainerConfigError", "message": 'secret "key" not found'}

    class Client:
        async def watch(self, *_, **__):
            yield "MODIFIED", created | {"status": {"containerStatuses": [{"state": {"waiting": waiting}}]}}
            pytest.fail("restore kept waiting")

    with pytest.raises(CliError, match='pod twin: secret "key" not found'):
        await restoring._runs(Cluster(Client(), "default", "", "", ""), created, "a.k32s")
