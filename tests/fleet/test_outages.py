"""Pods keep their state without their bridge or uplink.

KUBE32_OUTAGE_SECONDS sets the outage's length and keeps Kubernetes' default timers, which are otherwise shortened.
"""

import os
import time

from tests.fleet.lab import CORE, ask

OUTAGE_S = float(os.environ.get("KUBE32_OUTAGE_SECONDS", "0"))
API_SERVER_FLAGS = () if OUTAGE_S else ("--default-unreachable-toleration-seconds=1",)
CONTROLLER_FLAGS = () if OUTAGE_S else ("--node-monitor-grace-period=20s", "--node-monitor-period=1s")


def test_a_restarted_bridge_keeps_pods_and_catches_up(lab):
    lab.create("secrets", "token", stringData={"A": "1"})
    lab.pod("kept")
    lab.pod("forced", container={"envFrom": [{"secretRef": {"name": "token"}}]})
    url, forced = lab.expose("kept"), lab.ready("forced")
    assert ask(url).json()["count"] == 1
    before = lab.get("kept")
    lab.kill("bridge-shed")
    lab.api(f"{CORE}/pods/forced?gracePeriodSeconds=0", "DELETE")
    lab.pod("forced", "echo")
    lab.start_bridge()
    assert lab.ready("forced")["metadata"]["uid"] != forced["metadata"]["uid"]
    assert "method: GET" in ask(lab.expose("forced")).text
    lab.until("the unused Secret is deleted", lambda: lab.in_site("secret", "token") is None)
    assert ask(url).json()["count"] == 2
    assert lab.get("kept") == before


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
