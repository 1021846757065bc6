"""The site warns of fields that ordinary manifests have, and the bridge runs such a pod nevertheless."""

import pytest
from tests.unit.controllers.peers import eventually

pytestmark = pytest.mark.tier("medium")


async def test_a_cpu_limit_and_a_user_are_reported_and_do_not_hold_the_pod_back(pair):
    await pair.start()
    await pair.run("usual", resources={"limits": {"cpu": "50m"}}, securityContext={"runAsUser": 1000})

    async def reported():
        events = await pair.upstream.client.list("Event", "default")
        said = " ".join(event["message"] for event in events.items if event["reason"] == "SiteWarning")
        return "limits.cpu has a limited effect" in said and "runAsUser has no effect" in said

    await eventually(reported)
