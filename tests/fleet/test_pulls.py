"""The simulator pulls oci:// images from a real registry, for its own nodes and for boards."""

import json

import pytest
from kube32_build.fleet import Fleet, is_ready

from tests.conftest import ROOT, own_port
from tests.fleet.lab import USERS, waiting

COUNTER, ECHO = (str(ROOT / "examples" / name / f"{name}.wasm") for name in ("counter", "echo"))


@pytest.fixture
def registry(tmp_path):
    fleet = Fleet(tmp_path, own_port)
    yield fleet.registry(htpasswd=USERS)
    fleet.kill("registry")


def test_a_pulled_pod_is_pinned_and_migrates(own_cluster, registry, monkeypatch):
    cluster, image = own_cluster, f"{registry}/team/app:1.2"
    cluster.control_plane()
    cluster.board("board")
    assert "401 Unauthorized" in cluster.cli("push", COUNTER, "--to", image, code=1)
    monkeypatch.setenv("KUBE32_REGISTRY_USER", "ci")
    monkeypatch.setenv("KUBE32_REGISTRY_PASSWORD", "sesame")
    pushed = json.loads(cluster.cli("push", COUNTER, "--to", image, "-o", "json"))

    def run(name, node, image, **fields):
        containers = [{"name": "main", "image": image, **fields}]
        spec = {"nodeName": node, "imagePullSecrets": [{"name": "login"}], "containers": containers}
        cluster.kubectl("run", name, "--image=none", "--overrides", json.dumps({"spec": spec}))

    def ask(name):
        cluster.until(f"{name} is Ready", lambda: is_ready(cluster.get("pod", name)))
        return cluster.http("GET", f"/api/v1/namespaces/default/pods/{name}/proxy/")[2].decode()

    for node in ("control", "board"):
        run(f"on-{node}", node, image)
        cause = '401 Unauthorized; secrets "login" not found'
        cluster.until(
            cause, lambda node=node, cause=cause: cause in waiting(cluster.get("pod", f"on-{node}"))
        )
    login = (
        "--docker-server",
        registry.removeprefix("oci://"),
        "--docker-username=ci",
        "--docker-password=sesame",
    )
    cluster.kubectl("create", "secret", "docker-registry", "login", *login)
    assert '"count":1,' in ask("on-control") and '"count":1,' in ask("on-board")

    cluster.cli("push", ECHO, "--to", image)
    run("newer", "control", image, imagePullPolicy="Always")
    run("pinned", "control", pushed["image"])
    assert "method: GET" in ask("newer") and '"count":1,' in ask("pinned")
    cluster.cli("move", "on-control", "--to", "board")
    assert '"count":2,' in ask("on-control")
