"""Workloads and modules at the limits of a board's control plane."""

import base64
import json
import signal
import time

from kube32.contract import LIMITS, NAMES
from tests.e2e.support.manifests import COUNTER, MANIFEST, apply, entry_job, padded
from tests.e2e.support.manifests import deployment as inline_deployment
from tests.patience import PATIENCE
from tests.unit.controllers.workloads.world import daemon_set, deployment


def wait_until_flash_is_idle(devkit):
    def is_idle():
        before = devkit.store_facts()["programmedBytes"]
        time.sleep(3)
        return devkit.store_facts()["programmedBytes"] == before

    devkit.until("nothing is written", is_idle)


def test_a_hundred_thousand_replicas_stop_at_the_pod_limit(devkit):
    devkit.worker("a")
    devkit.cli("push", str(COUNTER), "--name", "m")
    apply(devkit, deployment(replicas=100_000))
    devkit.until(
        "the condition names the limit",
        lambda: any(
            row["type"] == "ReplicaFailure" and f"at most {LIMITS.cluster_pods} pods" in row["message"]
            for row in devkit.get("deployment/echo")["status"].get("conditions", [])
        ),
    )
    assert len(devkit.get("pods")["items"]) == LIMITS.cluster_pods
    devkit.kubectl("create", "configmap", "usable")
    wait_until_flash_is_idle(devkit)
    devkit.kubectl("scale", "deployment/echo", "--replicas=1")
    devkit.kubectl("rollout", "status", "deployment/echo", PATIENCE)
    assert "ReplicaFailure" not in devkit.kubectl("get", "deployment/echo", "-o", "json")


def test_settled_workloads_write_nothing_to_flash_and_survive_a_power_cut(devkit):
    devkit.worker("a")
    devkit.cli("push", str(COUNTER))
    devkit.cli("push", str(COUNTER), "--name", "m")
    devkit.cli("push", "examples/entry/entry.wasm")
    for manifest in (MANIFEST, daemon_set(), entry_job("once")):
        apply(devkit, manifest)

    def settled_pods():
        devkit.kubectl("wait", "--for=condition=Complete", "job/once", PATIENCE)
        for workload in ("deployment/web", "daemonset/echo"):
            devkit.kubectl("rollout", "status", workload, PATIENCE)
        wait_until_flash_is_idle(devkit)
        return {pod["metadata"]["uid"] for pod in devkit.get("pods")["items"]}

    pods = settled_pods()
    devkit.processes["control"].stop(signal.SIGKILL)
    devkit.boot()
    assert settled_pods() == pods
    assert devkit.http("GET", "/api/v1/namespaces/default/services/web/proxy/")[0] == 200


def test_modules_fill_their_partition_and_a_deletion_frees_it(devkit, tmp_path):
    for name in "ab":
        (tmp_path / f"{name}.wasm").write_bytes(padded(1_000_000, name))
    devkit.cli("push", str(tmp_path / "a.wasm"))
    assert "cluster_module_bytes" in devkit.cli("push", str(tmp_path / "b.wasm"), code=1)
    devkit.kubectl("delete", "module", "a")
    devkit.cli("push", str(tmp_path / "b.wasm"))
    devkit.processes["control"].stop(signal.SIGKILL)
    devkit.boot()
    assert devkit.http("GET", "/apis/kube32.io/v1/modules/b/data")[2] == padded(1_000_000, "b")


def test_an_inline_module_may_be_larger_than_an_object(devkit):
    wasm = padded(150_000, "inline")
    apply(devkit, inline_deployment(wasm), "--server-side")
    devkit.kubectl("rollout", "status", "deployment/inline", PATIENCE)
    assert base64.b64encode(wasm[:30]).decode() not in json.dumps(devkit.get("deployment/inline"))


def test_commands_of_the_cli(devkit, tmp_path):
    devkit.board("a")
    snapshot = str(tmp_path / "counter.k32s")
    devkit.cli("deploy", str(COUNTER), "--node", "control")
    devkit.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)
    devkit.cli("move", "counter", "--to", "a")
    assert devkit.get("pod/counter")["spec"]["nodeName"] == "a"
    devkit.cli("checkpoint", "counter", "-o", snapshot)
    devkit.cli("inspect", snapshot)
    devkit.cli("restore", snapshot, "--name", "copy")
    assert devkit.http("GET", "/api/v1/namespaces/default/pods/copy/proxy/")[0] == 200
    devkit.until("there are metrics", lambda: "copy" in devkit.kubectl("top", "pods", code=None))


def test_administrative_commands_of_the_cli(devkit, tmp_path):
    devkit.board("a", "--hardware", "devkit")
    devkit.cli("board", "a", "pin", "0", "low")
    assert "devkit" in devkit.cli("board", "a", "show").lower()
    assert "control" in devkit.cli("firmware", "status")

    viewer = tmp_path / "viewer.kubeconfig"
    devkit.cli("user", "add", "viewer", "--role", "view", "-o", str(viewer))
    assert "viewer" in devkit.cli("user", "list")
    assert "control" in devkit.kubectl(f"--kubeconfig={viewer}", "get", "nodes")
    devkit.cli("user", "remove", "viewer")
    assert "Unauthorized" in devkit.kubectl(f"--kubeconfig={viewer}", "get", "--raw", "/api", code=1)

    kept, token = devkit.put("kept", "1"), devkit.access[2]
    assert devkit.processes["control"].stop() == 0
    assert json.loads(devkit.cli("journal", "stats", str(devkit.journal), "-o", "json"))
    dump = devkit.cli("journal", "dump", "--live", str(devkit.journal))
    assert "/registry/configmaps/default/kept" in dump and token not in dump
    devkit.cli("journal", "salvage", str(devkit.journal), "--to", str(tmp_path / "salvaged.img"))
    (tmp_path / "salvaged.img").replace(devkit.journal)
    devkit.boot()
    assert devkit.access[2] == token and devkit.get("configmap/kept") == kept


def test_the_path_and_the_tag_of_a_wasm_image_are_ignored(devkit):
    devkit.cli("push", str(COUNTER), "--name", "once")
    spec = {"containers": [{"name": "main", "image": "wasm://security/once:v1"}]}
    apply(devkit, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "once"}, "spec": spec})
    assert NAMES.ann_wasm_sha256 in devkit.get("pod/once")["metadata"].get("annotations", {})
    devkit.kubectl("wait", "--for=condition=Ready", "pod/once", PATIENCE)
