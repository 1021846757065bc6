"""A devkit's snapshot pool holds three snapshots of 64 KiB pods. Periodic checkpoints keep their place in it."""

import json
import signal

from kube32.contract import NAMES
from tests.e2e.support.manifests import COUNTER, apply
from tests.patience import PATIENCE
from tests.support import objects

PROTECTED = ("p0", "p1", "p2")
BOARD = ("--profile", "board-psram", "--memory", "1902152")


def pod(name, node, annotations):
    return objects.pod(
        name, container={"image": "counter"}, metadata={"annotations": annotations}, spec={"nodeName": node}
    )


def test_a_download_and_migrations_are_streamed_and_every_protected_pod_resumes(devkit, tmp_path):
    def protected():
        statuses = [(c["spec"]["podName"], c.get("status", {})) for c in devkit.get("checkpoints")["items"]]
        return {
            name for name, status in statuses if status.get("phase") == "Saved" and "dataGone" not in status
        }

    def restored():
        events = devkit.get("events")["items"]
        return {e["involvedObject"]["name"] for e in events if e["reason"] == "Restored"}

    board = devkit.board("a", *BOARD)
    devkit.board("b", *BOARD)
    devkit.cli("push", str(COUNTER), "--name", "counter")
    pods = [pod(name, "a", {NAMES.ann_checkpoint_interval: "1h"}) for name in PROTECTED]
    apply(devkit, {"apiVersion": "v1", "kind": "List", "items": [*pods, pod("plain", "b", {})]})
    devkit.kubectl("wait", "--for=condition=Ready", "pods", "--all", PATIENCE)
    devkit.until("three periodic checkpoints", lambda: protected() == set(PROTECTED))

    refusal = devkit.cli("checkpoint", "plain", code=1)
    assert "periodic or retained checkpoints" in refusal and "-o FILE" in refusal
    assert "plain-save" not in devkit.kubectl("get", "checkpoints")
    file = tmp_path / "plain.k32s"
    said = devkit.cli("checkpoint", "plain", "-o", str(file))
    assert f"{file.stat().st_size} bytes, SHA-256 {file.read_bytes()[-32:].hex()}" in said
    for node in ("a", "b"):
        assert (
            "sizeBytes" not in json.loads(devkit.cli("move", "plain", "--to", node, "-o", "json"))["status"]
        )
    assert protected() == set(PROTECTED)

    board.stop(signal.SIGKILL)
    devkit.board("a", *BOARD)
    devkit.until("all resume from their checkpoints", lambda: restored() == set(PROTECTED))
    assert "StateLost" not in devkit.kubectl("get", "events")
