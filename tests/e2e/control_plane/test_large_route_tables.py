"""Neither large NetworkPolicies nor a route table that a worker refuses leave anything open."""

import http.client
import json
from contextlib import closing

import pytest

from tests.e2e.support.manifests import COUNTER
from tests.e2e.support.world import World

NODE_PORT = 31986
WORKER = "127.0.0.2"
LIMITS = {"simulator": ("--profile", "board-psram"), "firmware": ("--psram", str(2 << 20))}


def status():
    with closing(http.client.HTTPConnection(WORKER, NODE_PORT, timeout=10)) as connection:
        try:
            connection.request("GET", "/")
            return connection.getresponse().status
        except ConnectionError:
            return None


def create(cluster, version, kind, name, spec):
    metadata = {"name": name, "labels": {"app": name}}
    file = cluster.folder / "object.json"
    file.write_text(json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}))
    cluster.kubectl("create", "-f", str(file))


def await_event(cluster, name):
    def is_reported():
        events = cluster.get("events", "--all-namespaces")["items"]
        return any((e["involvedObject"]["name"], e["reason"]) == (name, "NotRouted") for e in events)

    cluster.until(f"an Event about {name}", is_reported)


@pytest.fixture
def cluster(own_cluster):
    """A control plane with PSRAM, and a worker without it that serves a NodePort."""
    cluster = own_cluster
    cluster.control_plane("control", "--node-ip", "127.0.0.1", *LIMITS[cluster.control_plane_kind])
    cluster.board("small", "--profile", "board", "--node-ip", WORKER)
    cluster.cli("push", str(COUNTER), "--name", "counter")
    create(
        cluster,
        "v1",
        "Pod",
        "web",
        {"nodeName": "small", "containers": [{"name": "main", "image": "counter"}]},
    )
    ports = [{"port": 80, "nodePort": NODE_PORT}]
    create(cluster, "v1", "Service", "web", {"type": "NodePort", "selector": {"app": "web"}, "ports": ports})
    World(cluster).ready("web")
    cluster.until("the NodePort is open", lambda: status() == 200)
    return cluster


@pytest.mark.both_control_planes
def test_large_policies_are_enforced_and_cost_no_routes(cluster):
    peers = [{"ipBlock": {"cidr": f"198.18.{n // 250}.{n % 250}/32"}} for n in range(900)]
    for name in ("first", "second"):
        spec = {"podSelector": {}, "ingress": [{"from": peers}]}
        create(cluster, "networking.k8s.io/v1", "NetworkPolicy", name, spec)
    cluster.until("the policy is enforced", lambda: status() == 403)
    await_event(cluster, "second")
    create(cluster, "networking.k8s.io/v1", "NetworkPolicy", "open", {"podSelector": {}, "ingress": [{}]})
    cluster.until("the Service still has its route", lambda: status() == 200)


@pytest.mark.both_control_planes
def test_a_worker_that_refuses_the_table_closes_until_it_fits(cluster):
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    paths = [{"path": f"/{n}/{'a' * 900}", "pathType": "Prefix", "backend": backend} for n in range(18)]
    create(cluster, "networking.k8s.io/v1", "Ingress", "large", {"rules": [{"http": {"paths": paths}}]})
    cluster.until("the NodePort is closed", lambda: status() is None)
    await_event(cluster, "small")
    cluster.kubectl("delete", "ingress", "large")
    cluster.until("the NodePort is open again", lambda: status() == 200)
