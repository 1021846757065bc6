"""A pod that uses saved state, events and Service calls when a request tells it to."""

import base64
import json
import struct
from typing import NamedTuple

import wasmtime

from kube32.contract import NAMES
from tests.patience import PATIENCE

# The last byte of a request is its command. The response is the first 16 bytes of memory.
WAT = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_state_save" (func $save (param i32 i32) (result i32)))
  (import "env" "k32_state_load" (func $load (param i32 i32) (result i32)))
  (import "env" "k32_publish" (func $publish (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_http_call" (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1) (data (i32.const 32) "newsGEThttp://listener/")
  (func (export "k32_alloc") (param i32) (result i32) i32.const 2048)
  (func $count (param $at i32) (i32.store (local.get $at) (i32.add (i32.load (local.get $at)) (i32.const 1))))
  (func (export "k32_event") (param i32 i32) (param $payload i32) (param i32) (result i32)
    (call $count (i32.const 8))
    (if (i32.le_u (i32.load (local.get $payload)) (i32.load (i32.const 20))) (then (call $count (i32.const 12))))
    (i32.store (i32.const 20) (i32.load (local.get $payload)))
    i32.const 0)
  (func $run (param $command i32) (result i32)
    (if (i32.eq (local.get $command) (i32.const 108)) (then ;; l
      (i32.store (i32.const 4) (i32.const 0))
      (return (call $load (i32.const 4) (i32.const 4)))))
    (if (i32.eq (local.get $command) (i32.const 115)) (then ;; s
      (drop (call $run (i32.const 108)))
      (call $count (i32.const 4))
      (return (call $save (i32.const 4) (i32.const 4)))))
    (if (i32.eq (local.get $command) (i32.const 83)) (then ;; S
      (drop (call $run (i32.const 108)))
      (call $count (i32.const 4))
      (i32.store (i32.const 0) (i32.const 0))
      (return (call $save (i32.const 4) (i32.const 1024)))))
    (if (i32.eq (local.get $command) (i32.const 117)) (then ;; u
      (drop (call $load (i32.const 4) (i32.const 4)))
      (return (call $save (i32.const 4) (i32.const 1024)))))
    (if (i32.eq (local.get $command) (i32.const 120)) (then ;; x
      (return (call $save (i32.const 4) (i32.const 1025)))))
    (if (i32.eq (local.get $command) (i32.const 112)) (then ;; p
      (call $count (i32.const 16))
      (return (call $publish (i32.const 32) (i32.const 4) (i32.const 16) (i32.const 4)))))
    (if (i32.eq (local.get $command) (i32.const 99)) (then ;; c
      (return (call $call (i32.const 36) (i32.const 3) (i32.const 39) (i32.const 16) (i32.const 0) (i32.const 0)
        (i32.const 0) (i32.const 0) (i32.const 1100) (i32.const 64) (i32.const 1200) (i32.const 0)))))
    i32.const 0)
  (func (export "k32_handle") (param $at i32) (param $length i32) (result i32)
    (i32.store (i32.const 0)
      (call $run (i32.load8_u (i32.add (local.get $at) (i32.sub (local.get $length) (i32.const 1))))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 0) (i32.const 16)))
    i32.const 0))"""
WASM = wasmtime.wat2wasm(WAT)
LOAD, INCREMENT, INCREMENT_1024, SAVE_UNCHANGED, SAVE_1025, PUBLISH, CALL, LOOK = (
    b"l",
    b"s",
    b"S",
    b"u",
    b"x",
    b"p",
    b"c",
    b".",
)


class Reply(NamedTuple):
    result: int
    value: int
    events: int
    repeated_or_late: int

    @classmethod
    def of(cls, body):
        return cls(*struct.unpack("<4i", body.encode("latin-1") if isinstance(body, str) else body))


def template(name, node=None, annotations=(), **spec):
    container = {
        "name": "c",
        "image": "wasm://inline/probe",
        "resources": {"limits": {"memory": "4Ki", "hardware.kube32.io/ipc": "1"}},
        "securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}},
    }
    annotations = {NAMES.ann_wasm_base64: base64.b64encode(WASM).decode(), **dict(annotations)}
    return {
        "metadata": {"labels": {"app": name}, "annotations": annotations},
        "spec": {"containers": [container], **({"nodeName": node} if node else {}), **spec},
    }


def pod(name, node=None, annotations=(), **spec):
    made = template(name, node, annotations, **spec)
    return {"apiVersion": "v1", "kind": "Pod", **made, "metadata": {"name": name, **made["metadata"]}}


def deployment(name, node=None, annotations=(), **spec):
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template(name, node, annotations, **spec)}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


def create(cluster, *objects):
    cluster.kubectl("create", "-f", "-", stdin="\n".join(map(json.dumps, objects)))


def only_pod(cluster, app):
    """Waits until the app has exactly one pod, which is Ready."""

    def single():
        pods = cluster.get("pods", "-l", f"app={app}")["items"]
        return len(pods) == 1 and not pods[0]["metadata"].get("deletionTimestamp") and pods[0]

    name = cluster.until(f"{app} has one pod", single)["metadata"]["name"]
    cluster.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)
    return name


def tell(cluster, name, command):
    def send():
        status, _, body = cluster.http("POST", f"/api/v1/namespaces/default/pods/{name}/proxy/", command)
        assert status in (200, 503), body
        return status == 200 and Reply.of(body)

    return cluster.until(f"{name} responds", send)
