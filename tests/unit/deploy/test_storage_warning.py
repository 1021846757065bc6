"""The warning for a program with files on a node without storage."""

import pytest

from kube32.contract import NAMES
from kube32.deploy.change import Change
from kube32.deploy.fit import storage as fit_storage
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan


@pytest.mark.parametrize(
    ("storage", "volume", "warns"),
    [
        ("false", "persistentVolumeClaim", True),
        ("true", "persistentVolumeClaim", False),
        ("false", "emptyDir", False),
    ],
)
def test_only_a_pvc_on_a_node_without_storage_gets_a_warning(storage, volume, warns):
    node = {"metadata": {"name": "shed", "annotations": {NAMES.ann_storage: storage}}}
    template = {"spec": {"nodeName": "shed", "containers": [], "volumes": [{"name": "data", volume: {}}]}}
    workload = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "notes"},
        "spec": {"template": template},
    }
    plan = Plan("notes", Inventory("default", {}, {}, {}, {"shed": node}))
    plan.changes.append(Change(workload, {}, workload, []))
    assert ["node shed has no storage" in text for text in fit_storage.warnings(plan)] == [True] * warns
