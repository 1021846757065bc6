"""kube32-cli move: whether a pod can move, and moves that somebody cancels, as typed in a terminal."""

import json
import os
import pty
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.conftest import BIN, ROOT, SimCluster
from tests.patience import PATIENCE, PATIENCE_S
from tests.wat import SERVES

COUNTER = "examples/counter/counter.wasm"
# Takes its time on a new node, so that a move of it is under way until it is cancelled.
SLOW = f"""
(module
  (import "env" "k32_time_ms" (func $now (result i64)))
  {SERVES}
  (func (export "k32_restored") (local $end i64)
    (local.set $end (i64.add (call $now) (i64.const 50000)))
    (loop $again (br_if $again (i64.lt_u (call $now) (local.get $end)))))
  (func (export "k32_handle") (param i32 i32) (call $status (i32.const 200))))
"""


@pytest.fixture
def slow(cluster: SimCluster, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[str]:
    """A pod on node-a."""
    name = f"slow-{abs(hash(request.node.name)) % 10000}"
    cluster.deploy_wat(tmp_path, name, SLOW, "--node", "node-a")
    yield name
    cluster.kubectl("delete", "pod", name)


class Terminal:
    """kube32-cli in a terminal."""

    def __init__(self, cluster: SimCluster, *arguments: str) -> None:
        self.ours, theirs = pty.openpty()
        command = [sys.executable, str(BIN / "kube32-cli"), *arguments]
        self.process = subprocess.Popen(
            command,
            cwd=ROOT,
            env=cluster.environment,
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            start_new_session=True,
            preexec_fn=lambda: _take_terminal(theirs),
        )
        os.close(theirs)
        self.shown = ""

    def until(self, words: str) -> None:
        """Reads what it prints until the words are there."""
        while words not in self.shown:
            try:
                data = os.read(self.ours, 4096)
            except OSError:
                data = b""
            assert data, f"{words!r} did not come:\n{self.shown}"
            self.shown += data.decode()

    def type(self, keys: str) -> None:
        """Presses keys."""
        os.write(self.ours, keys.encode())

    def end(self) -> int:
        """Its exit code."""
        code = self.process.wait(PATIENCE_S)
        os.close(self.ours)
        return code


def _take_terminal(descriptor: int) -> None:
    import fcntl
    import termios

    fcntl.ioctl(descriptor, termios.TIOCSCTTY, 0)


def node_of(cluster: SimCluster, name: str) -> str:
    return str(cluster.get("pod", name)["spec"]["nodeName"])


def test_a_dry_run_says_for_each_node_what_is_against_it(cluster: SimCluster) -> None:
    cluster.cli("deploy", COUNTER, "--name", "asked", "--node", "node-a", "--memory", "64Ki")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/asked", PATIENCE)
    before = cluster.get("ckpt")["items"]
    shown = cluster.cli("move", "asked", "--dry-run", "--to", "node-b")
    assert shown.startswith("pod asked can migrate; the target node would be node-b\n")
    cluster.kubectl("cordon", "node-b")
    cluster.kubectl("taint", "node", "node-b", "broken=yes:NoSchedule")
    try:
        answer = json.loads(cluster.cli("move", "pod/asked", "--dry-run", "-o", "json"))
        assert (answer["canMove"], answer["target"], answer["blockers"]) == (True, "control", [])
        nodes = {node["name"]: node for node in answer["nodes"]}
        assert nodes["node-a"]["reasons"] == ["the pod already runs there"] and nodes["control"]["canGo"]
        reasons = nodes["node-b"]["reasons"]
        assert reasons == ["cordoned", "taint broken=yes, which the pod does not tolerate"]
        shown = cluster.cli("move", "asked", "--dry-run", "--to", "node-b", code=1)
        assert "pod asked cannot migrate: node node-b is cordoned" in shown
    finally:
        cluster.kubectl("taint", "node", "node-b", "broken-")
        cluster.kubectl("uncordon", "node-b")
    cluster.kubectl("annotate", "pod", "asked", "kube32.io/migration=Never")
    shown = cluster.cli("move", "asked", "--dry-run", code=1)
    assert "pod asked cannot migrate:\n  annotation kube32.io/migration: Never\n" in shown
    assert "pod ghost not found" in cluster.cli("move", "ghost", "--dry-run", code=1)
    assert [c["metadata"]["uid"] for c in cluster.get("ckpt")["items"]] == [
        c["metadata"]["uid"] for c in before
    ]
    assert node_of(cluster, "asked") == "node-a"
    cluster.kubectl("delete", "pod", "asked")


def test_ctrl_c_asks_whether_to_cancel_and_the_pod_stays(cluster: SimCluster, slow: str) -> None:
    terminal = Terminal(cluster, "move", slow, "--to", "node-b")
    terminal.until("Moving")
    terminal.type("\x03")
    terminal.until("[y/N]")
    terminal.type("y\n")
    terminal.until(f"pod {slow} did not migrate: cancelled")
    assert terminal.end() == 1
    assert node_of(cluster, slow) == "node-a"


def test_a_second_ctrl_c_leaves_and_the_move_can_be_cancelled_later(cluster: SimCluster, slow: str) -> None:
    terminal = Terminal(cluster, "move", slow, "--to", "node-b")
    terminal.until("Moving")
    terminal.type("\x03")
    terminal.until("[y/N]")
    terminal.type("\x03")
    terminal.until(f"kube32-cli move --cancel {slow}")
    assert terminal.end() == 130
    assert f"the migration of pod {slow} was cancelled" in cluster.cli("move", "--cancel", slow)
    assert node_of(cluster, slow) == "node-a"
    assert f"pod {slow} has no migration in progress" in cluster.cli("move", "--cancel", slow, code=1)


def test_without_a_terminal_ctrl_c_leaves_and_the_move_goes_on(cluster: SimCluster, slow: str) -> None:
    command = [sys.executable, str(BIN / "kube32-cli"), "move", slow, "--to", "node-b"]
    options: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "text": True}
    process = subprocess.Popen(
        command, cwd=ROOT, env=cluster.environment, stderr=subprocess.STDOUT, **options
    )
    assert process.stdout is not None
    while "Moving" not in process.stdout.readline():
        assert process.poll() is None
    process.send_signal(2)
    said = process.communicate(timeout=PATIENCE_S)[0]
    assert process.returncode == 130
    assert f"the migration of pod {slow} continues" in said
    checkpoint = next(c for c in cluster.get("ckpt")["items"] if c["spec"]["podName"] == slow)
    assert "cancel" not in checkpoint["spec"] and checkpoint["status"]["phase"] == "Moving"
    cluster.cli("move", "--cancel", slow)
