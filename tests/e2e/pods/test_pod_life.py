"""The life of a pod as kubectl shows it: probes, init containers, renewed volumes, the downward API, logs.

On a node of kube32-sim, and on one with the firmware of the boards.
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
    cluster.cli("push", "examples/hello/hello.wasm", "--name", "hello")
    found = Space(cluster, request.param)
    cluster.kubectl("create", "namespace", found.name)
    yield found
    cluster.kubectl("delete", "namespace", found.name, PATIENCE)
    if board is not None:
        assert board.stop() == 0, board.log
        cluster.kubectl("delete", "node", BOARD)


def probe(**more: Any) -> Obj:
    return {"httpGet": {"path": "/healthz", "port": 80}, "periodSeconds": 1, "failureThreshold": 1, **more}


def test_a_failed_hook_is_not_reported_as_a_probe(space):
    space.pod(
        "hooked",
        {"lifecycle": {"preStop": {"httpGet": {"path": "/bye", "port": 80}}}},
        terminationGracePeriodSeconds=30,
    )
    space.ready("hooked")
    space.ask("hooked", "/set5")
    space("delete", "pod", "hooked", PATIENCE)
    query = ("--field-selector=reason=FailedPreStopHook", "-o", "jsonpath={.items[*].message}")
    message = space.cluster.until("the Event is recorded", lambda: space("get", "events", *query))
    assert message.strip() == "PreStopHook failed: the response has HTTP status 500"


def test_readiness_follows_the_pods_answers(space: Space) -> None:
    space.pod("ready", {"readinessProbe": probe()})
    space.ready("ready")
    space.ask("ready", "/set5")
    space.ready("ready", False)
    assert space("get", "pod", "ready", "--no-headers").split()[1:3] == ["0/1", "Running"]
    described = space("describe", "pod", "ready")
    assert "Readiness probe failed: HTTP probe failed with statuscode: 500" in described
    space.ask("ready", "/set2")
    space.ready("ready")


def test_a_container_that_is_not_alive_is_restarted_and_its_log_kept(space: Space) -> None:
    space.pod("alive", {"livenessProbe": probe()})
    space.ready("alive")
    refused = space("logs", "alive", "--previous", code=1)
    assert 'previous terminated container "main" in pod "alive" not found' in refused
    space.ask("alive", "/set5")
    restarts = ".status.containerStatuses[0].restartCount"
    space.cluster.until("a restart", lambda: space.value("alive", restarts) == "1")
    space.ready("alive")
    assert "Container main failed liveness probe, will be restarted" in space("describe", "pod", "alive")
    why = "[kube32] exit code 137: terminated because its liveness or startup probe failed\n"
    assert space("logs", "alive", "--previous") == "begins\n" + why
    assert space("logs", "alive", "--all-containers") == "begins\n"
    first = space.value("alive", ".status.containerStatuses[0].lastState.terminated.containerID")
    log = f"/api/v1/namespaces/{space.name}/pods/alive/log?containerID={first}"
    assert space("get", "--raw", log) == "begins\n" + why, "of a run by its name"
    stamp = space("logs", "alive", "--timestamps", "--tail=1").split()[0]
    assert stamp.endswith("Z") and "T" in stamp


def test_the_main_container_starts_after_the_init_container(space: Space) -> None:
    space.pod("staged", initContainers=[{"name": "first", "image": "wasm://hello"}])
    space.ready("staged")
    state = space.value("staged", ".status.initContainerStatuses[0].state.terminated.reason")
    assert state == "Completed"
    assert "hello" in space("logs", "staged", "-c", "first")
    conditions = space.value("staged", ".status.conditions[*].type").split()
    assert set(conditions) == {
        "PodReadyToStartContainers",
        "Initialized",
        "Ready",
        "ContainersReady",
        "PodScheduled",
    }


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


def test_a_volume_that_is_missing_is_told_as_a_failed_mount(space: Space) -> None:
    volumes = [{"name": "v", "configMap": {"name": "nowhere"}}]
    space.pod("waits", {"volumeMounts": [{"name": "v", "mountPath": "/v"}]}, volumes=volumes)
    words = 'MountVolume.SetUp failed for volume "v" : configmap "nowhere" not found'
    space.cluster.until("the event", lambda: words in space("describe", "pod", "waits"))
    assert space("get", "pod", "waits", "--no-headers").split()[2] == "ContainerCreating"
    cause = '.status.conditions[?(@.type=="PodReadyToStartContainers")].reason'
    space.cluster.until("the cause", lambda: space.value("waits", cause) == "InputMissing")
    space("create", "configmap", "nowhere", "--from-literal=a=b")
    space.ready("waits")
    assert not space.value("waits", cause)


def test_events_tell_how_a_pod_starts_and_ends(space: Space) -> None:
    space.pod("told")
    space.ready("told")
    selector = "--field-selector=involvedObject.name=told"
    reasons = "jsonpath={.items[*].reason}"

    def told(*wanted: str) -> bool:
        return set(wanted) <= set(space("get", "events", selector, "-o", reasons).split())

    space.cluster.until("the start", lambda: told("Pulled", "Created", "Started"))
    space("delete", "pod", "told")
    space.cluster.until("the end", lambda: told("Killing"))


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
