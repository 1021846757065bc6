"""PersistentVolumeClaims on node storage, as kubectl shows them: waiting, bound, kept while in use."""

from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.conftest import SimCluster
from tests.patience import PATIENCE

SPACE = "claims"
CLAIM = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "data"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
}


class Kubectl:
    """kubectl in a namespace of its own."""

    def __init__(self, cluster: SimCluster) -> None:
        self.cluster = cluster

    def __call__(self, *arguments: str, **options: Any) -> str:
        return self.cluster.kubectl("-n", SPACE, *arguments, **options)

    def apply(self, obj: Any) -> None:
        self("apply", "-f", "-", stdin=yaml.safe_dump(obj))

    def pod(self, name: str, claim: str) -> None:
        container = {
            "name": "m",
            "image": "wasm://counter",
            "volumeMounts": [{"name": "v", "mountPath": "/data"}],
        }
        volume = {"name": "v", "persistentVolumeClaim": {"claimName": claim}}
        spec = {"terminationGracePeriodSeconds": 1, "containers": [container], "volumes": [volume]}
        self.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})

    def field(self, path: str, *what: str) -> str:
        return self("get", *what, "-o", f"jsonpath={{{path}}}")


@pytest.fixture
def kubectl(cluster: SimCluster) -> Iterator[Kubectl]:
    """An empty namespace, gone afterwards."""
    cluster.cli("push", "examples/counter/counter.wasm", "--name", "counter")
    cluster.kubectl("create", "namespace", SPACE)
    yield Kubectl(cluster)
    cluster.kubectl("delete", "namespace", SPACE, PATIENCE)


def test_a_claim_follows_its_first_pod_and_holds_the_next_one_there(kubectl: Kubectl) -> None:
    kubectl.apply(CLAIM)
    assert kubectl.field(".status.phase", "pvc", "data") == "Pending"
    kubectl.cluster.until(
        "an event", lambda: "waiting for first consumer" in kubectl("describe", "pvc", "data")
    )
    kubectl.pod("one", "data")
    kubectl("wait", "--for=condition=Ready", "pod/one", PATIENCE)
    node = kubectl.field(".spec.nodeName", "pod", "one")
    kubectl("wait", "--for=jsonpath={.status.phase}=Bound", "pvc/data", PATIENCE)
    assert kubectl.field(".spec.storageClassName", "pvc", "data") == "kube32-node"
    assert kubectl.field(".spec.volumeName", "pvc", "data").startswith(f"{node}-pvc-")
    assert kubectl.field(".status.capacity.storage", "pvc", "data") == "1Mi"
    kubectl.pod("two", "data")
    kubectl("wait", "--for=condition=Ready", "pod/two", PATIENCE)
    assert kubectl.field(".spec.nodeName", "pod", "two") == node
    described = kubectl("describe", "pvc", "data")
    assert "ProvisioningSucceeded" in described and "one" in described and "two" in described

    kubectl("delete", "pvc", "data", "--wait=false")
    kubectl("delete", "pod", "one", PATIENCE)
    assert kubectl.field(".metadata.deletionTimestamp", "pvc", "data")
    kubectl("delete", "pod", "two", PATIENCE)
    kubectl("wait", "--for=delete", "pvc/data", PATIENCE)


def test_a_claim_that_only_a_pod_names_is_made_and_stays_when_the_pod_goes(kubectl: Kubectl) -> None:
    kubectl.pod("p", "notes")
    kubectl("wait", "--for=condition=Ready", "pod/p", PATIENCE)
    assert kubectl.field(".metadata.annotations", "pvc", "notes").count("kube32.io/made-for")
    kubectl("delete", "pod", "p", PATIENCE)
    assert kubectl.field(".status.phase", "pvc", "notes") == "Bound"
    # Its manifest may come later than the pod, as in a folder that is applied by name.
    wanted = {**CLAIM, "metadata": {"name": "notes"}}
    kubectl.apply(wanted)
    assert kubectl.field(".spec.accessModes[0]", "pvc", "notes") == "ReadWriteOnce"
