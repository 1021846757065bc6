"""A control plane and one worker, whose pods are reached without the control plane."""

import base64
import http.client
import json
from pathlib import Path

import wasmtime

from kube32.contract import NAMES
from tests.conftest import BIN, OTHER_PROGRAM, SimCluster, own_port
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.builds import build

# Responds with its one-digit count and $WORD. A long request makes it trap.
COUNTER = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_env_get" (func $env (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1) (data (i32.const 16) "WORD0")
  (func (export "k32_alloc") (param i32) (result i32) i32.const 1024)
  (func (export "k32_handle") (param i32 i32) (result i32)
    (if (i32.gt_u (local.get 1) (i32.const 900)) (then unreachable))
    (i32.store8 (i32.const 20) (i32.add (i32.load8_u (i32.const 20)) (i32.const 1)))
    (drop (call $env (i32.const 16) (i32.const 4) (i32.const 21) (i32.const 8)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 20) (i32.const 4)))
    i32.const 0))"""


class Site:
    """A control plane and one worker, which come back at the same ports."""

    def __init__(self, cluster: SimCluster, kind: str, *options):
        self.cluster, self.kind, self.options = cluster, kind, options
        self.port = own_port()
        self.listen = ("--listen", f"127.0.0.1:{own_port()}", "--plain", f"127.0.0.1:{own_port()}")
        self.start_control()
        self.way = ["--kubeconfig", str(cluster.folder / "control" / "worker.kubeconfig")]
        if kind == "plaintext board":
            words = cluster.cli("node", "add", "edge").split()
            self.way = [
                "--join",
                words[words.index("--join") + 1],
                "--token",
                words[words.index("--token") + 1],
            ]
        self.start_worker(wait=True)

    def start_control(self):
        self.control = self.cluster.start("control", *self.listen, keeps=True)

    def start_worker(self, *, wait=False):
        program = BIN / "kube32-sim"
        if self.kind != "simulator":
            program = Path(OTHER_PROGRAM or build("native", target="k32node") / "k32node").absolute()
        arguments = ("--worker", *self.way, "--pod-port", str(self.port), *self.options)
        self.worker = self.cluster.start("edge", *arguments, program=program, keeps=True, wait=wait)

    def stored_specs(self):
        return {file.parent.name: file for file in self.worker.folder.rglob("pods/*/spec.json")}

    def await_join(self):
        self.cluster.until("the worker has joined", (self.worker.folder / "ready.json").exists)

    def deploy(self, pins=(), **annotations_by_pod):
        """`pins` maps the name of a pod to a GPIO that it holds."""
        module = {NAMES.ann_wasm_base64: base64.b64encode(wasmtime.wat2wasm(COUNTER)).decode()}
        container = {
            "name": "c",
            "image": "wasm://inline/counter",
            "envFrom": [{"configMapRef": {"name": "words"}}],
            "volumeMounts": [{"name": "words", "mountPath": "/words"}],
        }

        def spec(name):
            holds = {"resources": {"limits": {f"esp32.io/gpio-{pins[name]}": "1"}}} if name in pins else {}
            return {
                "nodeName": "edge",
                "containers": [container | holds],
                "volumes": [{"name": "words", "configMap": {"name": "words"}}],
            }

        items = [{"kind": "ConfigMap", "metadata": {"name": "words"}, "data": {"WORD": "old"}}] + [
            {"kind": "Pod", "metadata": {"name": name, "annotations": module | more}, "spec": spec(name)}
            for name, more in annotations_by_pod.items()
        ]
        self.cluster.kubectl(
            "create", "-f", "-", stdin="\n".join(json.dumps({"apiVersion": "v1"} | i) for i in items)
        )
        self.cluster.kubectl("wait", "--for=condition=Ready", "pods", "--all", PATIENCE)

    def ask(self, pod, body=b""):
        """The response, or None if the pod does not serve."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S)
        try:
            connection.request("POST", "/", body, {NAMES.header_pod: f"default/{pod}"})
            response = connection.getresponse()
            return response.read().decode("latin-1") if response.status == 200 else None
        except ConnectionError:
            return None
        finally:
            connection.close()

    def count(self, pod):
        return self.cluster.until(f"{pod} serves", lambda: self.ask(pod))

    def crash(self, pod):
        assert self.ask(pod, b"x" * 1000) is None
