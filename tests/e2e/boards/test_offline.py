"""Workers of both kinds while their control plane is away: saved pods resume, and containers restart."""

import base64
import http.client
import json
import signal
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import wasmtime

from kube32.contract import NAMES
from tests.conftest import BIN, OTHER_PROGRAM, SimCluster, own_port
from tests.e2e.support.clocks import make_clocks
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
            return response.read().decode() if response.status == 200 else None
        except ConnectionError:
            return None
        finally:
            connection.close()

    def count(self, pod):
        return self.cluster.until(f"{pod} serves", lambda: self.ask(pod))

    def crash(self, pod):
        assert self.ask(pod, b"x" * 1000) is None


@pytest.mark.parametrize("kind", ["simulator", "board", "plaintext board"])
def test_saved_pods_resume_without_the_control_plane(own_cluster: SimCluster, kind: str) -> None:
    site = Site(own_cluster, kind)
    site.deploy(plain={}, crasher={}, deleted={}, guarded={NAMES.ann_checkpoint_interval: "1h"})
    assert [site.count(pod) for pod in ("plain", "crasher", "deleted", "guarded")] == ["1old"] * 4
    site.control.stop()
    site.crash("crasher")
    assert site.count("crasher") == "1old"

    assert site.worker.stop() == 0
    site.start_worker()
    assert [site.count(pod) for pod in ("plain", "crasher")] == ["2old"] * 2
    assert site.ask("guarded") is None, "it may have been restored elsewhere"
    site.crash("crasher")
    assert site.count("crasher") == "1old"

    assert site.worker.stop() == 0  # a node that has never joined in this run saves them again
    site.start_worker()
    assert (site.count("plain"), site.count("deleted")) == ("3old", "2old")

    site.worker.popen.send_signal(signal.SIGSTOP)
    try:
        site.start_control()
        own_cluster.kubectl("delete", "pod", "deleted", "--force")
        own_cluster.kubectl("patch", "configmap", "words", "-p", '{"data":{"WORD":"new"}}')
    finally:
        site.worker.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.ask("deleted") is None
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod/plain", PATIENCE)
    assert own_cluster.http("GET", "/api/v1/namespaces/default/pods/plain/proxy/")[2] == b"4old"
    assert own_cluster.get("pod", "plain")["status"]["containerStatuses"][0]["restartCount"] == 0
    site.crash("plain")
    assert site.count("plain") == "1new"


@pytest.mark.parametrize("kind", ["simulator", "board"])
def test_a_snapshot_is_used_once_and_a_damaged_mark_only_delays_its_pod(
    own_cluster: SimCluster, kind: str
) -> None:
    site = Site(own_cluster, kind)
    site.deploy(plain={}, damaged={})
    assert (site.count("plain"), site.count("damaged")) == ("1old", "1old")
    uid = own_cluster.get("pod", "damaged")["metadata"]["uid"]
    site.control.stop()
    site.worker.stop()
    (mark,) = site.worker.folder.rglob(f"{uid}/resume.json")
    mark.write_bytes(mark.read_bytes()[:100])
    site.start_worker()
    assert (site.count("plain"), site.ask("damaged")) == ("2old", None)
    site.worker.stop(signal.SIGKILL)
    site.start_worker()
    site.start_control()
    assert (site.count("plain"), site.count("damaged")) == ("1old", "2old")


@pytest.mark.parametrize("kind", ["simulator", "board", "plaintext board"])
def test_pods_that_hold_hardware_start_after_a_power_cut_without_the_control_plane(
    own_cluster: SimCluster, kind: str
) -> None:
    site = Site(own_cluster, kind, "--hardware", "devkit")
    names = ("app", "deleted", "gone", "damaged")
    site.deploy(pins=dict(zip(names, (4, 5, 6, 7), strict=True)), plain={}, **{name: {} for name in names})
    own_cluster.kubectl("delete", "pod", "gone")
    own_cluster.until("the specs are stored", lambda: len(site.stored_specs()) == 3)
    damaged = site.stored_specs()[own_cluster.get("pod", "damaged")["metadata"]["uid"]]
    app = site.stored_specs()[own_cluster.get("pod", "app")["metadata"]["uid"]]
    written = app.stat().st_mtime_ns
    site.control.stop()

    for _ in range(2):
        site.worker.stop(signal.SIGKILL)
        damaged.write_bytes(damaged.read_bytes()[:100])
        site.start_worker()
        assert (site.count("app"), site.count("deleted")) == ("1old", "1old")
        assert [site.ask(pod) for pod in ("plain", "gone", "damaged")] == [None] * 3

    site.worker.popen.send_signal(signal.SIGSTOP)
    try:
        site.start_control()
        own_cluster.kubectl("delete", "pod", "deleted", "--force")
        own_cluster.kubectl("patch", "configmap", "words", "-p", '{"data":{"WORD":"new"}}')
    finally:
        site.worker.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.ask("deleted") is None
    assert (site.count("app"), site.count("damaged")) == ("2old", "1new"), "the join interrupts no pod"
    for condition in ("jsonpath={.status.containerStatuses[0].restartCount}=2", "condition=Ready"):
        own_cluster.kubectl("wait", f"--for={condition}", "pod/app", PATIENCE)
    own_cluster.until("the damaged spec is replaced", lambda: damaged.stat().st_size > 100)
    own_cluster.until("the deleted pod's spec is removed", lambda: len(site.stored_specs()) == 2)
    assert app.stat().st_mtime_ns == written, "a change of status must not wear the flash"

    site.crash("app")
    assert site.count("app") == "1new"
    site.control.popen.send_signal(signal.SIGSTOP)  # it accepts connections and never responds
    try:
        site.worker.stop(signal.SIGKILL)
        site.start_worker()
        assert site.count("app") == "1new"
    finally:
        site.control.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.count("app") == "2new"


def test_a_board_without_a_clock_starts_its_app_and_joins_later(own_cluster: SimCluster) -> None:
    site = Site(own_cluster, "board", "--hardware", "devkit")
    site.deploy(pins={"app": 4}, app={})
    own_cluster.until("the spec is stored", site.stored_specs)
    site.control.stop()
    site.worker.stop(signal.SIGKILL)
    clocks = make_clocks(own_cluster.folder, "edge")
    clocks.unset()
    with clocks.used():
        site.start_worker()
    assert site.count("app") == "1old"
    site.start_control()
    site.await_join()
    for condition in ("jsonpath={.status.containerStatuses[0].restartCount}=1", "condition=Ready"):
        own_cluster.kubectl("wait", f"--for={condition}", "pod/app", PATIENCE)
    assert site.count("app") == "2old"

    def age():
        state = own_cluster.get("pod", "app")["status"]["containerStatuses"][0]["state"]
        return datetime.now(UTC) - datetime.fromisoformat(state["running"]["startedAt"])

    own_cluster.until("the start time is corrected", lambda: abs(age()) < timedelta(hours=1))


@pytest.mark.parametrize("kind", ["simulator", "board"])
def test_the_stored_spec_loses_a_pods_last_label(own_cluster: SimCluster, kind: str) -> None:
    site = Site(own_cluster, kind, "--hardware", "devkit")
    site.deploy(pins={"app": 4}, app={})

    def stored_labels():
        with suppress(OSError):  # it is replaced while this reads it
            return [
                json.loads(file.read_text())["metadata"].get("labels")
                for file in site.stored_specs().values()
            ]

    own_cluster.kubectl("label", "pod", "app", "zone=attic")
    own_cluster.until("the label is stored", lambda: stored_labels() == [{"zone": "attic"}])
    own_cluster.kubectl("label", "pod", "app", "zone-")
    own_cluster.until("the label is gone", lambda: stored_labels() in ([None], [{}]))
