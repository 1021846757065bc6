"""The store's objects are converted when it opens."""

import pytest

from kube32.api.data.migrations import migrate
from kube32.conformance.samples import SAMPLES
from kube32.contract import resource_of

pytestmark = pytest.mark.tier("medium")

PODS = "/api/v1/namespaces/default/pods"
ADMITTED = ("enableServiceLinks", "priority", "preemptionPolicy", "serviceAccount", "serviceAccountName")


async def test_a_pod_that_was_stored_without_defaults_can_be_edited(api):
    cluster = api.server.cluster
    created = await api.create(PODS, {**SAMPLES["Pod"], "metadata": {"name": "a"}})
    spec = {field: value for field, value in created["spec"].items() if field not in ADMITTED}
    cluster.store.update(resource_of("Pod").object_key("default", "a"), lambda pod: pod | {"spec": spec})

    migrate(cluster.store, cluster.modules)
    response = await api.patch(f"{PODS}/a", {"metadata": {"labels": {"room": "hall"}}})
    assert response.status == 200
    assert response.json["spec"] == created["spec"]

    revision = cluster.store.revision
    migrate(cluster.store, cluster.modules)
    assert cluster.store.revision == revision
