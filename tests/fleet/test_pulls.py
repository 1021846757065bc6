"""The simulator pulls oci:// images from a real registry, for its own nodes and for boards."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from kube32_build.rigs.fleet import Fleet, is_ready
from kube32_build.rigs.kubernetes import program

from tests.conftest import ROOT, own_port
from tests.fleet.lab import USERS, waiting

COUNTER, ECHO = (str(ROOT / "examples" / name / f"{name}.wasm") for name in ("counter", "echo"))


@pytest.fixture
def fleet(tmp_path):
    found = Fleet(tmp_path, own_port)
    yield found
    for name in list(found.processes):
        found.kill(name)


@pytest.fixture
def registry(fleet):
    return fleet.registry(htpasswd=USERS)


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


def test_artifacts_pass_between_oras_and_kube32_and_work_offline(own_cluster, fleet, tmp_path, monkeypatch):
    cluster, host = own_cluster, fleet.registry(htpasswd=USERS).removeprefix("oci://")
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path / "docker"))
    shutil.copy(COUNTER, tmp_path / "counter.wasm")

    def oras(command, stdin=""):
        words = [program("oras"), *command.split(), "--plain-http"]
        done = subprocess.run(words, cwd=tmp_path, input=stdin, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def count(name, tag):
        containers = [{"name": "main", "image": f"oci://{host}/app:{tag}"}]
        spec = {"imagePullSecrets": [{"name": "login"}], "containers": containers}
        cluster.kubectl("run", name, "--image=none", "--overrides", json.dumps({"spec": spec}))
        cluster.until(f"{name} is Ready", lambda: is_ready(cluster.get("pod", name)))
        return json.loads(cluster.http("GET", f"/api/v1/namespaces/default/pods/{name}/proxy/")[2])["count"]

    listen = ("--listen", f"127.0.0.1:{own_port()}")
    control = cluster.start("control", *listen, keeps=True)
    oras(f"login {host} --username ci --password-stdin", "sesame")
    cluster.cli("push", ECHO, "--to", f"oci://{host}/team/echo:1")
    oras(f"pull {host}/team/echo:1")
    assert (tmp_path / "echo.wasm").read_bytes() == Path(ECHO).read_bytes()
    assert "created" in json.loads(oras(f"manifest fetch-config {host}/team/echo:1"))

    oras(f"push {host}/app:plain counter.wasm")
    oras(f"push {host}/app:typed counter.wasm:application/wasm")
    entry = json.loads(oras(f"manifest fetch --descriptor {host}/app:typed"))
    index = {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [entry | {"platform": {"os": "wasip1", "architecture": "wasm"}}],
    }
    (tmp_path / "index.json").write_text(json.dumps(index))
    oras(f"manifest push {host}/app:index index.json")
    login = f"--from-file=.dockerconfigjson={tmp_path}/docker/config.json"
    cluster.kubectl("create", "secret", "generic", "login", "--type=kubernetes.io/dockerconfigjson", login)
    assert [count(tag, tag) for tag in ("plain", "typed", "index")] == [1, 1, 1]

    fleet.kill("registry")
    control.stop()
    cluster.start("control", *listen, keeps=True)
    assert count("offline", "index") == 1
