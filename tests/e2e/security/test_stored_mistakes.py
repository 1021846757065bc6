"""A stored object with a setting that the API server refuses opens, gets pods and can be edited."""

import json

import pytest

from kube32.backup import archive, folder, plan
from kube32.backup.model import SIMULATOR_LIMITS
from kube32.backup.options import Choices
from kube32.contract import CONSTANTS, NAMES
from kube32.model.objects import is_true, name_of
from tests.e2e.support.manifests import COUNTER, apply

RESERVED = {
    "first": (CONSTANTS.node_port_min, "TCP"),
    "last": (CONSTANTS.node_port_max, "UDP"),
    "mdns": (CONSTANTS.mdns_port, "UDP"),
}


def server(name):
    container = {
        "name": "main",
        "image": "counter",
        "securityContext": {"capabilities": {"add": ["SOCKETS"]}},
        "resources": {"limits": {NAMES.resource_sockets: 2}},
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": [container]},
    }


def add_mistakes(backup):
    """As a release that accepted them has stored them."""
    for key, obj in list(backup.objects.items()):
        if obj["kind"] == "Deployment":
            obj["metadata"].setdefault("annotations", {})[NAMES.ann_migration] = "Auto"
            obj["spec"]["template"]["metadata"]["annotations"] = {NAMES.ann_connect: "wrong"}
            obj["spec"]["template"]["spec"]["nodeName"] = "again"
        elif obj["kind"] == "Device":
            obj["spec"]["config"]["unknown"] = "1"
        elif obj["kind"] == "Pod" and name_of(obj) in RESERVED:
            port, protocol = RESERVED[name_of(obj)]
            obj["spec"]["nodeName"], obj["status"] = "again", {"phase": "Pending"}
            obj["spec"]["containers"][0]["ports"] = [
                {"containerPort": 1, "hostPort": port, "protocol": protocol}
            ]
        elif obj["kind"] == "Pod":
            del backup.objects[key]


@pytest.mark.both_control_planes
def test_it_gets_pods_and_only_a_further_mistake_is_refused(own_cluster, tmp_path):
    def pods(prefix):
        return [found for found in cluster.get("pods")["items"] if name_of(found).startswith(prefix)]

    cluster, file = own_cluster, tmp_path / "cluster.backup"
    cluster.control_plane("control", keeps=True)
    cluster.cli("push", str(COUNTER), "--name", "counter")
    cluster.kubectl("create", "deployment", "web", "--image=counter")
    spec = {"driver": "number", "nodeName": "again", "config": {"max": 9}}
    device = {"apiVersion": "kube32.io/v1", "kind": "Device", "metadata": {"name": "dial"}, "spec": spec}
    apply(cluster, {"apiVersion": "v1", "kind": "List", "items": [device, *map(server, RESERVED)]})
    cluster.cli("backup", "create", str(file))
    cluster.processes["control"].stop()

    limits = plan.board_limits(0) if cluster.control_plane_kind == "firmware" else SIMULATOR_LIMITS
    with archive.opened(str(file)) as backup:
        add_mistakes(backup)
        planned = plan.prepare(backup, plan.Target(("again",), limits), Choices(offline=True))
        folder.install(cluster.folder / "again", planned, folder.contents(planned))
    cluster.kubeconfig.unlink()
    cluster.control_plane("again", keeps=True)

    cluster.until("the Deployment has a Ready pod", lambda: any(is_true(p, "Ready") for p in pods("web-")))
    cluster.until("the Device has a pod", lambda: pods("dial-"))
    for name in RESERVED:
        cluster.until(f"{name} gets no port", lambda name=name: "in use" in str(pods(name)[0]["status"]))
    cluster.kubectl("label", "deployment/web", "device/dial", "pod/first", "seen=yes")
    cluster.kubectl("rollout", "restart", "deployment/web")
    for target, change, words in (
        ("deployment/web", {"metadata": {"annotations": {NAMES.ann_connect: "a:1"}}}, "applies only to pods"),
        ("device/dial", {"spec": {"config": {"other": 1}}}, "has no setting other"),
    ):
        refusal = cluster.kubectl("patch", target, "--type=merge", "--patch", json.dumps(change), code=1)
        assert words in refusal and refusal.count("Forbidden") == 1
