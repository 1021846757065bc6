"""Kubernetes sees no change in a pod whose bridge restarts within the Node's grace period.

This needs the default period: on a busy machine a restart can take longer than the one of test_outages.py.
"""

import pytest

from tests.fleet.lab import CORE, ask


@pytest.mark.tier("nightly")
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
    lab.start_bridge("--node-label", "example.com/zone=barn")
    assert lab.api("/api/v1/nodes/shed")["metadata"]["labels"]["example.com/zone"] == "barn"
    assert lab.ready("forced")["metadata"]["uid"] != forced["metadata"]["uid"]
    assert "method: GET" in ask(lab.expose("forced")).text
    lab.until("the unused Secret is deleted", lambda: lab.in_site("secret", "token") is None)
    assert ask(url).json()["count"] == 2
    assert lab.get("kept") == before
