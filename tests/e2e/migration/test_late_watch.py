"""A node resumes a rolled-back pod from what it reads in the API. Its watch may report the older pods afterwards."""

import json
import signal
from contextlib import closing
from urllib.parse import urlsplit

import pytest
import wasmtime
import yaml

from kube32.contract import NAMES
from kube32.model.objects import annotation, is_true, node_of, uid_of
from tests.conftest import node_program
from tests.e2e.support.devkit import Devkit
from tests.e2e.support.link import Link
from tests.e2e.support.world import WITNESS

PODS = "/api/v1/namespaces/default/pods"
CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"
# A migration's target without a kubelet, so that the test decides when the restore fails.
TARGET = {
    "metadata": {"name": "target"},
    "status": {
        "allocatable": {"cpu": "1", "memory": "1Mi", "pods": "8"},
        "conditions": [{"type": "Ready", "status": "True"}],
    },
}


@pytest.fixture(params=["firmware", "simulator"])
def linked(request, tmp_path):
    """A cluster whose node `source` reaches the control plane over a link."""
    with closing(Devkit(tmp_path)) as cluster:
        cluster.boot()
        config = yaml.safe_load(cluster.kubeconfig.with_name("worker.kubeconfig").read_text())
        entry = config["clusters"][0]["cluster"]
        with closing(Link(urlsplit(entry["server"]).port)) as link:
            entry["server"] = f"https://127.0.0.1:{link.port}"
            (access := tmp_path / "linked.kubeconfig").write_text(json.dumps(config))
            program = {"program": node_program()} if request.param == "firmware" else {}
            cluster.start("source", "--worker", "--kubeconfig", str(access), **program)
            cluster.world.push("witness", bytes(wasmtime.wat2wasm(WITNESS)))
            cluster.world.json("POST", "/api/v1/nodes", TARGET)
            run(cluster.world, "pod")
            yield cluster, link


def run(world, name):
    containers = [{"name": "main", "image": "witness"}]
    spec = {"nodeName": "source", "containers": containers, "tolerations": [{"operator": "Exists"}]}
    world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec})
    world.ready(name)


def roll_back(cluster, name):
    """Migrates the pod to the target, fails it there, and waits until it runs on the source again."""
    world = cluster.world
    spec = {"podName": "pod", "action": "Move", "target": {"nodeName": "target"}}
    world.json("POST", CHECKPOINTS, {"metadata": {"name": name}, "spec": spec})

    def phase():
        return world.json("GET", f"{CHECKPOINTS}/{name}")["status"]["phase"]

    def has_returned():
        pod = world.pod("pod")
        return (
            node_of(pod) == "source" and is_true(pod, "Ready") and not annotation(pod, NAMES.ann_restore_from)
        )

    cluster.until("the pod is bound to the target", lambda: phase() == "Moving")
    world.json("PATCH", f"{PODS}/pod/status", {"status": {"phase": "Failed", "reason": "Refused"}})
    cluster.until("the migration has failed", lambda: phase() == "Failed")
    cluster.until("the pod has returned", has_returned)


@pytest.mark.parametrize("rollbacks", [1, 2])
def test_late_events_leave_a_returned_pod_running(linked, rollbacks):
    cluster, link = linked
    world = cluster.world
    assert world.seen("pod").requests == 1
    link.stall_streams()
    for number in range(rollbacks):
        roll_back(cluster, f"move-{number}")
    uid = uid_of(world.pod("pod"))
    link.resume_streams()
    run(world, "marker")  # the watch has caught up
    assert uid_of(world.ready("pod")) == uid
    assert world.seen("pod").requests == 2


def test_a_returned_pod_stops_if_it_is_deleted_before_the_watch_reports_it(linked):
    cluster, link = linked
    link.stall_streams()
    roll_back(cluster, "move")
    cluster.world.json("DELETE", f"{PODS}/pod?gracePeriodSeconds=0")
    cluster.processes["control"].stop(signal.SIGKILL)  # the node must list its pods again
    link.reset()
    cluster.boot()

    def is_released():
        status, _, body = cluster.http("GET", "/api/v1/nodes/source/proxy/capacity")
        return status == 200 and not json.loads(body)["pods"]

    cluster.until("the node has no pods", is_released)
