"""A pod that is too large for an otherwise empty node is rescheduled, and tries each node once."""

from types import SimpleNamespace

import pytest

from kube32.client.queue import NotYet
from kube32.controllers.bookings import Bookings
from kube32.controllers.policies.full_nodes import FullNodes

pytestmark = pytest.mark.tier("medium")


def informer(items):
    return SimpleNamespace(items=items, get=lambda *key: items.get(key), subscribe=lambda handler: None)


async def test_a_pod_leaves_a_small_node_that_reports_no_memory_pressure():
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "allocatable": {"pods": "3", "memory": "80Ki"},
    }
    nodes = informer({("", name): {"metadata": {"name": name}, "status": status} for name in ("a", "b")})
    owner = {"kind": "Deployment", "controller": True}
    pod = {
        "metadata": {"name": "big", "namespace": "default", "uid": "1", "ownerReferences": [owner]},
        "spec": {"nodeName": "a", "containers": [{"name": "main"}]},
        "status": {"containerStatuses": [{"state": {"waiting": {"reason": "OutOfmemory"}}}]},
    }
    pods = informer({("default", "big"): pod})

    async def replace(old, node, restore_from):
        pod["spec"]["nodeName"] = node

    policy = FullNodes(SimpleNamespace(replace=replace), pods, nodes, Bookings(pods))
    await policy._work(("default", "big"))
    assert pod["spec"]["nodeName"] == "b"
    with pytest.raises(NotYet, match="no other node"):
        await policy._work(("default", "big"))
