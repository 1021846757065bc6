"""A stored object with a protection that Kube32 cannot enforce opens, is not served, and can be repaired."""

import http.client
import json
from contextlib import closing

import pytest

from kube32.backup import archive, folder, plan
from kube32.backup.model import SIMULATOR_LIMITS
from kube32.backup.options import Choices
from kube32.contract.admission import DEFAULTS
from kube32.model.objects import is_true, name_of
from tests.conftest import own_port
from tests.e2e.support.manifests import COUNTER, apply
from tests.e2e.support.world import World

AUTH = "nginx.ingress.kubernetes.io/auth-type"
NODE_PORT = 31987
SOCKETS = {"capabilities": {"add": ["SOCKETS"]}}


def status(port, path="/"):
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as connection:
        try:
            connection.request("GET", path)
            return connection.getresponse().status
        except ConnectionError:
            return None


def pod(name, **container):
    spec = {"containers": [{"name": "main", "image": "counter", **container}]}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": spec,
    }


def add_protections(backup):
    """As a release that accepted them has stored them."""
    kinds = ("Ingress", "Service", "Pod")
    objects = {name_of(obj): obj for kind in kinds for obj in backup.of_kind(kind).values()}
    objects["admin"]["metadata"]["annotations"] = {AUTH: "basic"}
    objects["secure"]["spec"]["tls"] = [{"secretName": "a"}]
    objects["balancer"]["spec"]["loadBalancerSourceRanges"] = ["192.0.2.0/24"]
    probe = {"exec": {"command": ["a"]}, **DEFAULTS["probe"]}
    objects["probed"]["spec"]["containers"][0]["readinessProbe"] = probe
    objects["local"]["spec"]["containers"][0]["ports"][0]["hostIP"] = "127.0.0.9"
    for name in ("probed", "local"):
        objects[name]["status"] = {"phase": "Pending"}


@pytest.mark.both_control_planes
def test_what_it_should_protect_is_not_served_until_it_is_repaired(own_cluster, tmp_path):
    def told(name, words):
        events = cluster.get("events")["items"]
        return any(e["involvedObject"]["name"] == name and words in e["message"] for e in events)

    cluster, port, host_port, file = own_cluster, own_port(), own_port(), tmp_path / "cluster.backup"
    cluster.control_plane("control", keeps=True)
    cluster.cli("push", str(COUNTER), "--name", "counter")
    ports = [{"containerPort": 1, "hostPort": host_port}]
    local = pod("local", securityContext=SOCKETS, ports=ports, resources={"limits": {"kube32.io/sockets": 2}})
    apply(cluster, {"apiVersion": "v1", "kind": "List", "items": [pod("web"), pod("probed"), local]})
    cluster.kubectl("expose", "pod", "web", "--port=80", "--name=open")
    spec = {
        "type": "LoadBalancer",
        "selector": {"app": "web"},
        "ports": [{"port": 80, "nodePort": NODE_PORT}],
    }
    apply(cluster, {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "balancer"}, "spec": spec})
    for name, path in (("public", "/"), ("admin", "/admin"), ("secure", "/secure")):
        cluster.kubectl("create", "ingress", name, f"--rule={path}*=open:80")
    World(cluster).ready("web")
    cluster.cli("backup", "create", str(file))
    cluster.processes["control"].stop()

    limits = plan.board_limits(0) if cluster.control_plane_kind == "firmware" else SIMULATOR_LIMITS
    with archive.opened(str(file)) as backup:
        add_protections(backup)
        for stored in backup.of_kind("Pod").values():
            stored["spec"]["nodeName"] = "again"
        planned = plan.prepare(backup, plan.Target(("again",), limits), Choices(offline=True))
        folder.install(cluster.folder / "again", planned, folder.contents(planned))
    cluster.kubeconfig.unlink()
    cluster.control_plane("again", "--ingress", f"127.0.0.1:{port}", keeps=True)

    cluster.until("the public path is served", lambda: status(port) == 200)
    assert [status(port, "/admin"), status(port, "/secure"), status(NODE_PORT)] == [503, 503, None]
    for name, words in (
        ("admin", AUTH),
        ("secure", "spec.tls"),
        ("balancer", "loadBalancerSourceRanges"),
        ("probed", "use an httpGet or tcpSocket probe"),
        ("local", "hostIP"),
    ):
        cluster.until(f"an Event about {name}", lambda name=name, words=words: told(name, words))
    assert not is_true(cluster.get("pod", "probed"), "Ready") and status(host_port) is None

    cluster.kubectl("label", "ingress/secure", "service/balancer", "pod/probed", "seen=yes")
    cluster.kubectl("annotate", "ingress", "admin", f"{AUTH}-")
    repair = json.dumps({"spec": {"loadBalancerSourceRanges": None}})
    cluster.kubectl("patch", "service", "balancer", "--type=merge", "--patch", repair)
    cluster.until("the pod, which has no such path, responds", lambda: status(port, "/admin") == 404)
    cluster.until("the NodePort is open", lambda: status(NODE_PORT) == 200)
    cluster.kubectl("delete", "ingress/secure", "pod/probed", "pod/local")
