"""Pods keep their state without their bridge or uplink.

KUBE32_OUTAGE_SECONDS sets the outage's length and keeps Kubernetes' default timers, which are otherwise shortened.
"""

import os
import time

import pytest
from kube32_build.rigs.fleet import is_ready

from tests.fleet.lab import CORE, ask

pytestmark = pytest.mark.tier("nightly")

OUTAGE_S = float(os.environ.get("KUBE32_OUTAGE_SECONDS", "0"))
API_SERVER_FLAGS = () if OUTAGE_S else ("--default-unreachable-toleration-seconds=1",)
CONTROLLER_FLAGS = () if OUTAGE_S else ("--node-monitor-grace-period=20s", "--node-monitor-period=1s")


def test_a_cut_uplink_evicts_no_pod_of_the_runtime_class(lab):
    # Kubernetes evicts nothing while all nodes are unreachable.
    lab.site("barn", "--ephemeral")
    lab.bridge("barn", lab.account("barn"))
    lab.pod("steady")
    lab.pod("control", runtimeClassName=None, tolerations=[{"key": "kube32.io/site", "operator": "Exists"}])
    url, before = lab.expose("steady"), lab.ready("steady")
    lab.ready("control")
    assert ask(url).json()["count"] == 1
    lab.link.cut()
    time.sleep(OUTAGE_S)
    lab.until(
        "Kubernetes evicts the other pod", lambda: "deletionTimestamp" in lab.get("control")["metadata"], 420
    )
    assert ask(url).json()["count"] == 2
    lab.link.forget()
    lab.until("the eviction completes", lambda: lab.get("control") is None)
    after = lab.ready("steady")
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert after["status"]["containerStatuses"] == before["status"]["containerStatuses"]
    assert lab.until("an answer", lambda: ask(url)).json()["count"] == 3


def test_replacements_take_over_the_pods_of_a_deleted_node(lab):
    def pods():
        return lab.api(f"{CORE}/pods?labelSelector=role=survivor&fieldSelector=spec.nodeName=shed")["items"]

    workloads = ("deployments", "statefulsets")
    for plural in workloads:
        template = lab.template(plural)
        template["metadata"]["labels"]["role"] = "survivor"
        spec = {"selector": {"matchLabels": {"app": plural}}, "template": template}
        lab.api(
            f"/apis/apps/v1/namespaces/default/{plural}", "POST", {"metadata": {"name": plural}, "spec": spec}
        )
    assert [ask(lab.expose(plural)).json()["count"] for plural in workloads] == [1, 1]
    lab.kill("bridge-shed")
    lab.api("/api/v1/nodes/shed", "DELETE")
    for pod in () if OUTAGE_S else pods():  # Kubernetes does this itself after 40 to 60 s
        lab.api(f"{CORE}/pods/{pod['metadata']['name']}?gracePeriodSeconds=0", "DELETE")
    lab.until("the pods are gone", lambda: not pods())
    lab.start_bridge("--provider-id", "kube32://shed")
    assert lab.api("/api/v1/nodes/shed")["spec"]["providerID"] == "kube32://shed"
    lab.until("the replacements", lambda: sum(map(is_ready, pods())) == 2)
    answers = [
        lab.until("an answer", lambda name=name: ask(lab.endpoint("shed", name))) for name in workloads
    ]
    assert [answer.json()["count"] for answer in answers] == [2, 2]
    for name in (pod["metadata"]["name"] for pod in pods()):
        lab.until("the Event", lambda name=name: "TookOver" in lab.reasons(name))
        lab.run("kubectl", "logs", name)


def test_a_replacement_in_a_full_site_gets_the_capacity_of_its_copy(lab):
    def workload(plural, name):
        limits = {"memory": "64Ki", "hardware.kube32.io/ipc": "1", "hardware.kube32.io/led": "2"}
        template = lab.template(name, container={"resources": {"limits": limits}})
        spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
        lab.api(
            f"/apis/apps/v1/namespaces/default/{plural}", "POST", {"metadata": {"name": name}, "spec": spec}
        )

    def rivals():
        return lab.api(f"{CORE}/pods?labelSelector=app=rival")["items"]

    workload("statefulsets", "holder")
    assert ask(lab.expose("holder")).json()["count"] == 1
    workload("deployments", "rival")
    lab.until("the rival waits", rivals)
    lab.kill("bridge-shed")
    lab.api("/api/v1/nodes/shed", "DELETE")
    # Without a replacement at first, the rival always wins the capacity.
    lab.api(f"{CORE}/pods/holder-0?gracePeriodSeconds=0", "DELETE")
    lab.run("kubectl", "scale", "statefulset", "holder", "--replicas=0")
    lab.until("no replacement", lambda: lab.get("holder-0") is None)
    lab.start_bridge()
    lab.until("the rival is bound", lambda: rivals()[0]["spec"].get("nodeName"))
    lab.run("kubectl", "scale", "statefulset", "holder", "--replicas=1")
    lab.ready("holder-0")
    assert lab.until("an answer", lambda: ask(lab.endpoint("shed", "holder"))).json()["count"] == 2
    assert "OutOfCapacity" in [pod["status"].get("reason") for pod in rivals()]
