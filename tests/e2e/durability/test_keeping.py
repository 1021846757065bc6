"""A cluster goes on where it was when it was stopped: its objects, and the state of its pods."""

import json
import signal
import threading
from pathlib import Path
from typing import Any

import pytest

from tests.conftest import SimCluster, own_port
from tests.patience import PATIENCE, PATIENCE_S
from tests.wat import SERVES

pytestmark = pytest.mark.tier("fast")


COUNTER = "examples/counter/counter.wasm"
ENTRY = '(module (memory (export "memory") 1) (func (export "_start") (loop br 0)))'

# Its first request has no end.
BUSY = f"""
(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  {SERVES}
  (data (i32.const 0) "begun")
  (func (export "k32_handle") (param i32 i32)
    (call $log (i32.const 0) (i32.const 5))
    (loop br 0)))
"""


def ask(cluster: SimCluster, pod: str = "counter") -> Any:
    """The pod's answer."""
    return json.loads(cluster.kubectl("get", "--raw", f"/api/v1/namespaces/default/pods/{pod}/proxy/"))


def events(cluster: SimCluster, reason: str) -> list[str]:
    """The messages of all events with a reason."""
    found = cluster.get("events", f"--field-selector=reason={reason}")
    return [event["message"] for event in found["items"]]


def test_a_counter_goes_on_after_ctrl_c_and_starts_afresh_after_a_kill(
    own_cluster: SimCluster, tmp_path: Path
) -> None:
    listen = ["--listen", f"127.0.0.1:{own_port()}", "--nodes", "2"]
    process = own_cluster.start("control", *listen, keeps=True)
    for name, node in (("counter", "control"), ("second", "control-2")):
        own_cluster.cli("deploy", COUNTER, "--name", name, "--node", node)
    own_cluster.deploy_wat(tmp_path, "entry", ENTRY, "--node", "control")
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    assert [ask(own_cluster)["count"] for _ in range(5)] == [1, 2, 3, 4, 5]
    assert ask(own_cluster, "second")["count"] == 1
    uid = own_cluster.get("pod", "counter")["metadata"]["uid"]

    assert process.stop(signal.SIGINT) == 0
    assert "2 containers were saved and will resume at the next start" in process.log
    assert (
        "cannot save pod default/entry, container entry, so it will restart without state: entry point"
        in process.log
    )
    smaller = own_cluster.start("control", *listen[:2], keeps=True, wait=False)
    assert smaller.popen.wait(PATIENCE_S) == 2
    assert "node control-2 has the saved pod default/second; start with --nodes 2" in smaller.log
    process = own_cluster.start("control", *listen, keeps=True)
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    answer = ask(own_cluster)
    assert (answer["count"], answer["restored"]) == (6, 1)
    assert ask(own_cluster, "second")["count"] == 2
    pod = own_cluster.get("pod", "counter")
    assert pod["metadata"]["uid"] == uid and pod["status"]["containerStatuses"][0]["restartCount"] == 0
    own_cluster.until("an event", lambda: events(own_cluster, "Restored"))
    lost = own_cluster.until("an event", lambda: events(own_cluster, "StateLost"))
    assert "could not be saved when node control stopped: entry point" in lost[0]

    process.stop(signal.SIGKILL)
    process = own_cluster.start("control", *listen, keeps=True)
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    own_cluster.until("a container that runs again", lambda: ask(own_cluster)["count"] == 1)
    own_cluster.until("three events", lambda: len(events(own_cluster, "StateLost")) == 3)
    lost = events(own_cluster, "StateLost")
    assert "restarted without state: node control stopped without saving its state" in lost[0]

    # A start that fails when the pods have gone on already saves them again.
    assert process.stop() == 0
    nowhere = ["--ready-file", str(tmp_path / "none" / "ready.json")]
    assert own_cluster.start("control", *listen, *nowhere, keeps=True, wait=False).popen.wait(PATIENCE_S) == 2
    process = own_cluster.start("control", *listen, keeps=True)
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    assert ask(own_cluster)["count"] == 2

    # A second Ctrl-C does not wait for a pod that cannot be frozen yet.
    own_cluster.deploy_wat(tmp_path, "busy", BUSY, "--node", "control")
    path = "/api/v1/namespaces/default/pods/busy/proxy/"
    request = threading.Thread(target=lambda: own_cluster.run("kubectl", "get", "--raw", path, code=None))
    request.start()
    own_cluster.until("a request", lambda: "begun" in own_cluster.kubectl("logs", "busy"))
    stops = process.log.count("stopping")
    process.popen.send_signal(signal.SIGINT)
    own_cluster.until("a stop", lambda: process.log.count("stopping") > stops)
    assert process.stop(signal.SIGINT) == 130
    request.join()


def test_a_stop_lists_the_pods_that_hold_hardware_in_one_line(own_cluster: SimCluster) -> None:
    process = own_cluster.start(
        "control", "--listen", f"127.0.0.1:{own_port()}", "--hardware", "devkit", keeps=True
    )
    for name, pin in (("first", 4), ("second", 5)):
        own_cluster.cli("deploy", COUNTER, "--name", name, "--hardware", f"gpio-{pin}")
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod", "--all", PATIENCE)
    assert process.stop(signal.SIGINT) == 0
    assert "pods that hold hardware restart without state: default/first, default/second\n" in process.log
    assert "cannot save" not in process.log
