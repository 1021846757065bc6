"""A pod whose egress Kubernetes restricts has none in the site."""

import pytest
from tests.unit.controllers.peers import eventually

from kube32.model.label_selectors import selects
from kube32.model.objects import labels_of

pytestmark = pytest.mark.tier("medium")


async def becomes(pair, name, *, is_closed):
    async def check():
        policies = (await pair.site.client.list("NetworkPolicy", "k8s-default")).items
        labels = labels_of(pair.site.pod(name, "k8s-default"))
        specs = [one["spec"] for one in policies if selects(one["spec"]["podSelector"], labels)]
        return [(spec["policyTypes"], spec.get("egress")) for spec in specs] == [
            (["Egress"], None)
        ] * is_closed

    await eventually(check)


async def test_egress_rules_close_new_and_running_pods(pair):
    async def add_policy(name, rules):
        spec = {"podSelector": {}, "policyTypes": ["Egress"], "egress": rules}
        await client.create("NetworkPolicy", {"metadata": {"name": name}, "spec": spec}, "default")

    async def is_told():
        return any("NetworkPolicy dns" in event["message"] for event in (await client.list("Event")).items)

    client = pair.upstream.client
    await pair.start()
    await pair.run("early")
    await becomes(pair, "early", is_closed=False)
    await add_policy("dns", [{"ports": [{"port": 53}]}])
    await becomes(pair, "early", is_closed=True)
    await eventually(is_told)
    await pair.run("late")
    await becomes(pair, "late", is_closed=True)
    await add_policy("all", [{}])
    await becomes(pair, "early", is_closed=False)
    await becomes(pair, "late", is_closed=False)
