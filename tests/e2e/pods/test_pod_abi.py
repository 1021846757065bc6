"""Pods and manifests as they are written for the public Kube32: they run here unchanged, and move with their state."""

import json
from pathlib import Path

import pytest
import wasmtime

from tests.conftest import SimCluster
from tests.patience import PATIENCE

# Answers how often it was asked, publishes that, counts what it hears; /URL asks that Service and passes on the answer.
POD = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_event_emit" (func $emit (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_http_call"
    (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory 1 1)
  (data (i32.const 0) "news")
  (data (i32.const 8) "GET")
  (data (i32.const 16) "0 0\\n")
  (func $more (param $at i32) (i32.store8 (local.get $at) (i32.add (i32.load8_u (local.get $at)) (i32.const 1))))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 4096))
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32) (call $more (i32.const 18)) (i32.const 0))
  (func (export "k32_handle") (param $at i32) (param $len i32) (result i32) (local $end i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (local.set $end (i32.add (local.get $at) (i32.const 5)))
    (loop $next
      (local.set $end (i32.add (local.get $end) (i32.const 1)))
      (br_if $next (i32.gt_u (i32.load8_u (local.get $end)) (i32.const 10))))
    (if (i32.gt_u (local.get $end) (i32.add (local.get $at) (i32.const 6))) (then
      (i32.store (i32.const 64) (call $call (i32.const 8) (i32.const 3)
        (i32.add (local.get $at) (i32.const 5)) (i32.sub (i32.sub (local.get $end) (local.get $at)) (i32.const 5))
        (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)
        (i32.const 100) (i32.const 100) (i32.const 60) (i32.const 0)))
      (return (call $write (i32.const 100) (i32.load (i32.const 60))))))
    (call $more (i32.const 16))
    (drop (call $write (i32.const 16) (i32.const 4)))
    (call $emit (i32.const 0) (i32.const 4) (i32.const 16) (i32.const 1))))"""


def manifest(name: str) -> str:
    """A pod with its Service, as the examples of the public Kube32 have them."""
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "labels": {"app": name},
            "annotations": {"kube32.io/event-topics": "news other"},
        },
        "spec": {
            "nodeSelector": {"node-role.kubernetes.io/worker": ""},
            "containers": [
                {
                    "name": name,
                    "image": "wasm://embedded/public:v1",
                    "ports": [{"containerPort": 7000, "name": "http"}],
                    "resources": {
                        "requests": {"memory": "64Ki", "hardware.kube32.io/ipc": "1"},
                        "limits": {"memory": "64Ki"},
                    },
                    "securityContext": {"capabilities": {"add": ["CHANNEL_IPC", "SERVICE_CALL"]}},
                }
            ],
        },
    }
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"name": "http", "port": 80, "targetPort": 7000}]},
    }
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [pod, service]})


def ask(cluster: SimCluster, name: str, target: str = "/") -> str:
    path = f"/api/v1/namespaces/public/pods/{name}/proxy{target}"
    status, _, body = cluster.http("GET", path)
    assert status == 200, body
    return body.decode()


@pytest.fixture(scope="module")
def pods(cluster: SimCluster, tmp_path_factory: pytest.TempPathFactory) -> SimCluster:
    """Two pods, `one` and `two`, in a namespace of their own."""

    file: Path = tmp_path_factory.mktemp("public") / "public.wasm"
    file.write_bytes(wasmtime.wat2wasm(POD))
    cluster.cli("push", str(file), "--name", "public")
    cluster.kubectl("create", "namespace", "public")
    for name in ("one", "two"):
        cluster.kubectl("-n", "public", "apply", "-f", "-", stdin=manifest(name))
    cluster.kubectl("-n", "public", "wait", "--for=condition=Ready", "pod/one", "pod/two", PATIENCE)
    return cluster


def test_they_answer_hear_each_other_and_ask_services(pods: SimCluster) -> None:
    assert ask(pods, "one")[0] == "1"
    pods.until("two has heard one", lambda: ask(pods, "two")[2] != "0")
    pods.until("one finds the Service two", lambda: ask(pods, "one", "/http://two/").strip()[:1].isdigit())
    assert ask(pods, "one", "/http://two.public.svc.cluster.local:80/x")[1] == " "
    assert ask(pods, "one", "/http://nobody/") == ""


def test_a_pod_does_not_wait_for_itself(pods: SimCluster) -> None:
    assert ask(pods, "one", "/http://one/") == ""


def test_they_move_with_their_state(pods: SimCluster) -> None:
    before = int(ask(pods, "two")[0])
    here = pods.get("-n", "public", "pod", "two")["spec"]["nodeName"]
    target = "node-b" if here == "node-a" else "node-a"
    assert "Completed" in pods.cli("-n", "public", "move", "two", "--to", target)
    assert int(ask(pods, "two")[0]) == before + 1
