"""A site whose control plane is the firmware, and whose only node is under memory pressure."""

import pytest
from kube32_build.compile.build import build
from kube32_build.rigs.fleet import is_ready

from tests.conftest import own_port
from tests.fleet.lab import CORE, Lab

WORKLOADS = {"statefulsets": 2, "deployments": 4}


@pytest.mark.tier("nightly")
def test_replacements_take_over_the_pods_of_a_full_firmware_site(tmp_path):
    def running():
        return [pod["metadata"]["name"] for pod in lab.api(f"{CORE}/pods")["items"] if is_ready(pod)]

    def in_site(*query):
        return lab.run("kubectl", "get", *query, site="shed")

    firmware = build("native", target="k32node") / "k32node"
    with Lab(tmp_path, own_port) as lab:
        lab.kubernetes.start_controllers()
        lab.public = lab.registry()
        lab.site("shed", "--control-plane", "--enable-flash", "--memory", "279Ki", node=firmware)
        account = lab.account("shed")
        lab.bridge("shed", account)
        for plural, replicas in WORKLOADS.items():
            spec = {"selector": {"matchLabels": {"app": plural}}, "template": lab.template(plural)}
            body = {"metadata": {"name": plural}, "spec": spec | {"replicas": replicas}}
            lab.api(f"/apis/apps/v1/namespaces/default/{plural}", "POST", body)
            lab.until(f"two pods of the {plural}", lambda plural=plural: str(running()).count(plural) >= 2)
        lab.until("the taint", lambda: "memory-pressure" in in_site("nodes", "-ojsonpath={..taints}"))
        copies = (
            "pods",
            "-n",
            "k8s-default",
            "--field-selector=status.phase=Running",
            "-ojsonpath={..metadata.uid}",
        )
        before = in_site(*copies).split()
        lab.kill("bridge-shed")
        lab.api("/api/v1/nodes/shed", "DELETE")
        lab.api(f"{CORE}/pods?gracePeriodSeconds=0", "DELETE")
        lab.bridge("shed", account)
        lab.until("the replacements", lambda: len(running()) == len(before))
        assert in_site(*copies).split() == before
        for name in running():
            lab.until("the Event", lambda name=name: "TookOver" in lab.reasons(name))
