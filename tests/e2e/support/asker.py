"""A pod that asks others for its client, and answers what it got: for tests of k32_http_call."""

import json
import struct
from dataclasses import dataclass
from typing import Any

import wasmtime

from tests.conftest import SimCluster
from tests.patience import PATIENCE

SPACE = "calls"
CALL_GRANT = {"capabilities": {"add": ["SERVICE_CALL"]}}
_HEAD = struct.Struct("<iI")

# A request for /URL or /?URL asks that URL, by the same method, with the request's body as headers and {timeout} ms of
# time. The answer is the result of k32_http_call, k32_http_status and the body. /hello answers "hello", and /spin never
# returns.
ASKER = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_http_status" (func $status (result i32)))
  (import "env" "k32_env_get" (func $env (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_http_call"
    (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory 1 1)
  (data (i32.const 32) "hello") (data (i32.const 40) "GET") (data (i32.const 48) "TICK_URL")
  (func $find (param $at i32) (param $byte i32) (result i32)
    (loop $next
      (if (i32.ne (i32.load8_u (local.get $at)) (local.get $byte))
        (then (local.set $at (i32.add (local.get $at) (i32.const 1))) (br $next))))
    (local.get $at))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 4096))
  (func (export "k32_handle") (param $at i32) (param $len i32) (result i32)
    (local $url i32) (local $end i32) (local $body i32)
    (local.set $url (i32.add (call $find (local.get $at) (i32.const 32)) (i32.const 2)))
    (if (i32.eq (i32.load8_u (local.get $url)) (i32.const 63))
      (then (local.set $url (i32.add (local.get $url) (i32.const 1)))))
    (local.set $end (call $find (local.get $url) (i32.const 10)))
    (local.set $body (local.get $end))
    (loop $line
      (local.set $body (call $find (i32.add (local.get $body) (i32.const 1)) (i32.const 10)))
      (br_if $line (i32.ne (i32.load8_u (i32.sub (local.get $body) (i32.const 1))) (i32.const 10))))
    (local.set $body (i32.add (local.get $body) (i32.const 1)))
    (loop $spin (br_if $spin (i32.eq (i32.load (local.get $url)) (i32.const 0x6e697073))))
    (if (i32.eq (i32.load (local.get $url)) (i32.const 0x6c6c6568)) (then
      (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
      (drop (call $write (i32.const 32) (i32.const 5)))
      (return (i32.const 0))))
    (i32.store (i32.const 0) (call $call
      (local.get $at) (i32.sub (call $find (local.get $at) (i32.const 32)) (local.get $at))
      (local.get $url) (i32.sub (local.get $end) (local.get $url))
      (local.get $body) (i32.sub (i32.add (local.get $at) (local.get $len)) (local.get $body))
      (i32.const 0) (i32.const 0) (i32.const 24576) (i32.const {capacity}) (i32.const 16) (i32.const {timeout})))
    (i32.store (i32.const 4) (call $status))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 0) (i32.const 8)))
    (call $write (i32.const 24576) (i32.load (i32.const 16))))
  {more})"""
# Asks the URL in the variable TICK_URL again and again.
TICKS = """(func (export "k32_tick") (param i32) (result i32) (local $url i32)
    (local.set $url (call $env (i32.const 48) (i32.const 8) (i32.const 1024) (i32.const 512)))
    (drop (call $call (i32.const 40) (i32.const 3) (i32.const 1024) (local.get $url)
      (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)
      (i32.const 2048) (i32.const 64) (i32.const 16) (i32.const 60000)))
    (i32.const 1))"""


def asker(timeout_ms: int = 0, capacity: int = 32768, more: str = "") -> bytes:
    """The module."""
    return bytes(wasmtime.wat2wasm(ASKER.format(timeout=timeout_ms, capacity=capacity, more=more)))


@dataclass(frozen=True, slots=True)
class Got:
    """What k32_http_call gave: its result, k32_http_status after it, the body."""

    result: int
    status: int
    body: bytes


def pod_with_service(name: str, image: str, node: str = "", **fields: Any) -> list[dict[str, Any]]:
    """A pod that may call others, and a Service of its name. `fields`: env, more fields of the pod's spec."""
    env = [{"name": k, "value": v} for k, v in fields.pop("env", {}).items()]
    container = {"name": "main", "image": image, "securityContext": CALL_GRANT, "env": env}
    spec = {"containers": [container], **({"nodeName": node} if node else {}), **fields}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": spec,
    }
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"port": 80}]},
    }
    return [pod, service]


@dataclass
class Callers:
    """Pods of one namespace."""

    cluster: SimCluster
    space: str = SPACE

    def push(self, name: str, wasm: bytes) -> None:
        """Stores a module."""
        file = self.cluster.folder / f"{name}.wasm"
        file.write_bytes(wasm)
        self.cluster.cli("push", str(file), "--name", name)

    def apply(self, *objects: dict[str, Any]) -> None:
        """Creates pods with their Services and waits until they are Ready."""
        manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.cluster.kubectl("-n", self.space, "apply", "-f", "-", stdin=manifest)
        names = [f"pod/{o['metadata']['name']}" for o in objects if o["kind"] == "Pod"]
        self.cluster.kubectl("-n", self.space, "wait", "--for=condition=Ready", *names, PATIENCE)

    def path(self, pod: str, target: str) -> str:
        """The path by which the API server passes a request to a pod."""
        return f"/api/v1/namespaces/{self.space}/pods/{pod}/proxy/{target}"

    def ask(self, pod: str, url: str, headers: str = "", method: str = "GET") -> Got:
        """Has a pod ask a URL."""
        status, _, body = self.cluster.http(method, self.path(pod, url), headers.encode() or None)
        assert status == 200, (status, body)
        result, code = _HEAD.unpack(body[: _HEAD.size])
        return Got(result, code, body[_HEAD.size :])
