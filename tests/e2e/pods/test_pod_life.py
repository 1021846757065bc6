"""Projected volumes with a token, and the description of a node, on both kinds of node.

The conformance scenarios cover the rest of a pod's life, but there a firmware node never gets a token.
"""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import wasmtime

from tests.conftest import SimCluster
from tests.patience import PATIENCE
from tests.wat import SERVES

BOARD = "life-board"
# /set5 makes all other requests fail, /set2 succeed; /file?PATH and /env?NAME answer what they name.
POD = f"""(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_env_get" (func $env (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_read" (func $read (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_close" (func $close (param i32) (result i32)))
  {SERVES}
  (data (i32.const 0) "2")
  (data (i32.const 8) "begins")
  (func (export "k32_init") (call $log (i32.const 8) (i32.const 6)))
  (func $answer (param $size i32) (call $status (i32.const 200))
    (if (i32.gt_s (local.get $size) (i32.const 0)) (then (drop (call $write (i32.const 512) (local.get $size))))))
  (func (export "k32_handle") (param i32 i32) (local $first i32) (local $size i32) (local $file i32)
    (drop (call $path (i32.const 16) (i32.const 32)))
    (local.set $first (i32.load8_u (i32.const 17)))
    (local.set $size (call $query (i32.const 64) (i32.const 256)))
    (if (i32.eq (local.get $first) (i32.const 115)) (then
      (i32.store8 (i32.const 0) (i32.load8_u (i32.const 20)))
      (return (call $status (i32.const 200)))))
    (if (i32.eq (local.get $first) (i32.const 101)) (then
      (return (call $answer (call $env (i32.const 64) (local.get $size) (i32.const 512) (i32.const 4096))))))
    (if (i32.eq (local.get $first) (i32.const 102)) (then
      (local.set $file (call $open (i32.const 64) (local.get $size) (i32.const 0)))
      (call $answer (call $read (local.get $file) (i32.const 512) (i32.const 4096)))
      (drop (call $close (local.get $file)))
      (return)))
    (call $status
      (select (i32.const 500) (i32.const 200) (i32.eq (i32.load8_u (i32.const 0)) (i32.const 53))))))"""
Obj = dict[str, Any]


class Space:
    """kubectl and requests to pods in a namespace of its own, on one node."""

    def __init__(self, cluster: SimCluster, node: str) -> None:
        self.cluster = cluster
        self.node = node
        self.name = f"on-{node}"

    def __call__(self, *arguments: str, **options: Any) -> str:
        return self.cluster.kubectl("-n", self.name, *arguments, **options)

    def pod(self, name: str, container: Obj | None = None, **spec: Any) -> None:
        main = {"name": "main", "image": "wasm://life", **(container or {})}
        fields = {"nodeName": self.node, "terminationGracePeriodSeconds": 1, "containers": [main], **spec}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": "life"}}}
        self("apply", "-f", "-", stdin=json.dumps({**pod, "spec": fields}))

    def ready(self, name: str, is_ready: bool = True) -> None:
        self("wait", f"--for=condition=Ready={is_ready}", f"pod/{name}", PATIENCE)

    def ask(self, name: str, target: str) -> str:
        path = f"/api/v1/namespaces/{self.name}/pods/{name}/proxy{target}"
        return self.cluster.http("GET", path)[2].decode()

    def value(self, name: str, path: str) -> str:
        return self("get", "pod", name, "-o", f"jsonpath={{{path}}}")


@pytest.fixture(scope="module", params=["node-a", BOARD])
def space(
    request: pytest.FixtureRequest, cluster: SimCluster, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Space]:
    """An empty namespace and the module `life`."""
    board = cluster.board(BOARD) if request.param == BOARD else None
    file: Path = tmp_path_factory.mktemp("life") / "life.wasm"
    file.write_bytes(wasmtime.wat2wasm(POD))
    cluster.cli("push", str(file), "--name", "life")
    found = Space(cluster, request.param)
    cluster.kubectl("create", "namespace", found.name)
    yield found
    cluster.kubectl("delete", "namespace", found.name, PATIENCE)
    if board is not None:
        assert board.stop() == 0, board.log
        cluster.kubectl("delete", "node", BOARD)


def check_token(space: Space) -> None:
    """The pod's token is its ServiceAccount's."""
    token = space.ask("reads", "/file?/v/token")
    assert token.count(".") == 2
    path = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
    body = json.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}).encode()
    status, _, answer = space.cluster.http(
        "POST", path, body, {"Content-Type": "application/json"}, token=token
    )
    assert status == 201 and f"system:serviceaccount:{space.name}:default" in answer.decode()
    assert space.ask("reads", "/file?/v/token") == token


def test_a_config_map_is_renewed_and_the_environment_is_not(space: Space) -> None:
    space("create", "configmap", "settings", "--from-literal=mode=slow")
    reference = {"configMapKeyRef": {"name": "settings", "key": "mode"}}
    fields = {
        "MODE": reference,
        "APP": {"fieldRef": {"fieldPath": "metadata.labels['app']"}},
        "NODE": {"fieldRef": {"fieldPath": "spec.nodeName"}},
        "CPU": {"resourceFieldRef": {"resource": "limits.cpu"}},
    }
    env = [{"name": name, "valueFrom": source} for name, source in fields.items()]
    labels = {"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}
    sources = [
        {"configMap": {"name": "settings"}},
        {"downwardAPI": {"items": [labels]}},
        {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
        {"serviceAccountToken": {"path": "token"}},
    ]
    mounts = [{"name": "v", "mountPath": "/v"}]
    volumes = [{"name": "v", "projected": {"sources": sources}}]
    space.pod("reads", {"env": env, "volumeMounts": mounts}, volumes=volumes)
    space.ready("reads")
    assert space.ask("reads", "/file?/v/mode") == space.ask("reads", "/env?MODE") == "slow"
    assert space.ask("reads", "/file?/v/labels") == 'app="life"' and space.ask("reads", "/env?APP") == "life"
    assert space.ask("reads", "/env?NODE") == space.value("reads", ".spec.nodeName")
    assert int(space.ask("reads", "/env?CPU")) > 0
    assert "BEGIN CERTIFICATE" in space.ask("reads", "/file?/v/ca.crt")
    space("patch", "configmap", "settings", "-p", '{"data": {"mode": "fast"}}')
    space.cluster.until("a renewed file", lambda: space.ask("reads", "/file?/v/mode") == "fast")
    assert space.ask("reads", "/env?MODE") == "slow"
    check_token(space)


def test_a_node_is_described_without_empty_values(space: Space) -> None:
    space.pod("cached")
    space.ready("cached")
    described = space("describe", "node", space.node)
    facts = described.partition("System Info:")[2].partition("Non-terminated Pods:")[0]
    rows = [line.partition(":") for line in facts.splitlines() if line.strip()]
    empty = {name.strip() for name, _, value in rows if not value.strip()}
    assert empty <= {"Kube-Proxy Version"}, described
    assert ("k32core://" if space.node == BOARD else "wasmtime://") in facts
    assert "<unknown>" not in described and "KubeletHasSufficientMemory" in described
    names = "{.status.images[*].names[*]}"
    space.cluster.until(
        "the module's name",
        lambda: "wasm://life" in space("get", "node", space.node, "-o", f"jsonpath={names}"),
    )
