"""Firmware over the network, on boards that are processes: a good image stays, each bad one is given up by itself."""

import hashlib
import http.client
import json
import os
import platform
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import BIN, Process, SimCluster
from tests.e2e.support.counters import ask, deploy, node_of
from tests.e2e.support.ota_images import NEXT, NOW, OLD, image
from tests.patience import PATIENCE_S
from tests.support.builds import build

# A real trial takes 30 s of Ready, and gives up after 5 minutes.
TRIAL_MS = "1500 12000"


@pytest.fixture(scope="module")
def program() -> bytes:
    """The firmware of a board that is a process."""
    return (build("native", target="k32node") / "k32node").read_bytes()


@pytest.fixture
def board(cluster: SimCluster, monkeypatch: pytest.MonkeyPatch) -> Iterator[Process]:
    """A board with the firmware that was installed."""
    monkeypatch.setenv("KUBE32_TRIAL_MS", TRIAL_MS)
    for slots in ("firmware", "settings"):  # it keeps its credentials: its name is in use
        shutil.rmtree(cluster.folder / "phoenix" / slots, ignore_errors=True)
    yield cluster.board("phoenix", keeps=True)
    cluster.processes["phoenix"].stop()
    cluster.kubectl("delete", "node", "phoenix")


def update(cluster: SimCluster, file: Path, *flags: str, code: int = 0) -> str:
    return cluster.run(
        str(BIN / "kube32-build"), "update", "phoenix", "--image", str(file), *flags, code=code
    )


def sending(cluster: SimCluster, whole: bytes, part: bytes) -> http.client.HTTPSConnection:
    """A connection on which so much of an image was sent."""
    host, port, token, context = cluster.access
    connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)
    digest = hashlib.sha256(whole).hexdigest()
    connection.putrequest("PUT", f"/api/v1/nodes/phoenix/proxy/firmware?sha256={digest}&version={NEXT}")
    connection.putheader("Authorization", f"Bearer {token}")
    connection.putheader("Content-Length", str(len(whole)))
    connection.endheaders(part)
    return connection


def version(cluster: SimCluster) -> str:
    return str(cluster.get("node", "phoenix")["status"]["nodeInfo"]["kubeletVersion"])


def events(cluster: SimCluster) -> str:
    return cluster.kubectl("get", "events", "--field-selector", "involvedObject.name=phoenix")


def test_new_firmware_stays_and_pods_go_on_with_their_state(
    cluster: SimCluster, board: Process, program: bytes, tmp_path: Path
) -> None:
    deploy(cluster, "settler", "--node", "phoenix")
    cluster.kubectl("annotate", "pod", "settler", "kube32.io/migration=Never")
    count = ask(cluster, "settler", "/")["count"]
    newer = image(tmp_path, program)

    assert f"would update from {NOW} to {NEXT}" in update(cluster, newer, "--dry-run")
    said = update(cluster, newer)
    assert f"phoenix: {NEXT} is verified" in said
    assert version(cluster) == NEXT
    assert "unschedulable" not in cluster.get("node", "phoenix")["spec"]
    assert ask(cluster, "settler", "/")["count"] == count + 1
    cluster.until("an Event", lambda: "FirmwareUpdated" in events(cluster))
    assert update(cluster, newer) == f"phoenix: already runs this build of {NEXT}\n"

    older = image(tmp_path, program, OLD)
    assert "use --older to downgrade" in update(cluster, older, code=1)
    rollout = ("firmware", "rollout", "phoenix", "--older", "--to", str(older))
    assert "1 of 1 nodes updated" in cluster.cli(*rollout)
    assert f"skipped (running {OLD}): already runs this build of {OLD}" in cluster.cli(*rollout)
    # It outlasts a restart, and a program that is installed anew goes before it.
    assert cluster.processes["phoenix"].stop() == 0
    cluster.board("phoenix", keeps=True)
    assert version(cluster) == OLD
    cluster.kubectl("delete", "pod", "settler")


def test_a_pod_that_arrives_while_the_image_does_leaves_again_with_its_state(
    cluster: SimCluster, board: Process, program: bytes, tmp_path: Path
) -> None:
    deploy(cluster, "visitor", "--node", "node-a")
    count = ask(cluster, "visitor", "/")["count"]
    newer = image(tmp_path, program).read_bytes()
    connection = sending(cluster, newer, newer[:-1])
    move = {"podName": "visitor", "action": "Move", "target": {"nodeName": "phoenix"}}
    checkpoint = {
        "apiVersion": "kube32.io/v1",
        "kind": "Checkpoint",
        "metadata": {"name": "visit"},
        "spec": move,
    }
    cluster.kubectl("create", "-f", "-", stdin=json.dumps(checkpoint))
    cluster.until("the pod is on its way", lambda: node_of(cluster, "visitor") == "phoenix")
    connection.send(newer[-1:])
    assert connection.getresponse().status == 200
    connection.close()
    cluster.until("the new firmware", lambda: version(cluster) == NEXT)
    assert ask(cluster, "visitor", "/")["count"] == count + 1
    cluster.kubectl("delete", "pod", "visitor")


def test_firmware_that_ends_at_its_start_is_given_up(
    cluster: SimCluster, board: Process, tmp_path: Path
) -> None:
    ends = tmp_path / "ends"
    ends.write_bytes(Path("/bin/false").read_bytes() + f"K32_FIRMWARE:kind=native;version={NEXT};".encode())
    said = cluster.cli("firmware", "rollout", "--to", str(ends), code=1)
    assert "rolled back: it exited with code 1" in said
    assert "The rollout stopped: 0 node(s) updated" in said
    assert version(cluster) == NOW
    assert board.popen.poll() is None  # who waits for the process has not noticed
    cluster.until("an Event", lambda: "FirmwareRolledBack" in events(cluster))
    assert "it exited with code 1" in cluster.cli("firmware", "status", "phoenix")


def test_firmware_that_does_not_get_ready_is_given_up(
    cluster: SimCluster, board: Process, program: bytes, tmp_path: Path
) -> None:
    """It runs, but asks for Leases in a group that there is not."""
    deaf = image(tmp_path, program.replace(b"coordination.k8s.io/v1", b"coordination.k8s.io/v7"))
    assert "the node did not stay Ready" in update(cluster, deaf, code=1)
    assert version(cluster) == NOW


def test_a_power_cut_leaves_the_firmware_that_was_there(
    cluster: SimCluster, board: Process, program: bytes, tmp_path: Path
) -> None:
    """In the middle of the image, and right after the restart with it."""
    newer = image(tmp_path, program)
    connection = sending(cluster, program, newer.read_bytes()[:500_000])
    slot = board.folder / "firmware" / "a.part"
    cluster.until("half of the image", lambda: slot.exists() and slot.stat().st_size > 400_000)
    assert "is already receiving an update" in update(cluster, newer, code=1)
    board.stop(signal.SIGKILL)
    connection.close()
    board = cluster.board("phoenix", keeps=True)
    assert version(cluster) == NOW

    os.environ["KUBE32_TRIAL_MS"] = "600000 600000"  # the trial does not end by itself
    board.stop()
    board = cluster.board("phoenix", keeps=True)
    sent = f"/api/v1/nodes/phoenix/proxy/firmware?version={NEXT}&sha256="
    wrong = cluster.http("PUT", sent + "0" * 64, newer.read_bytes())
    assert wrong[0] == 400 and "instead of 0000" in json.loads(wrong[2])["message"]
    digest = cluster.run("sha256sum", str(newer)).split()[0]
    assert cluster.http("PUT", sent + digest, newer.read_bytes())[0] == 200
    cluster.until("the new firmware", lambda: version(cluster) == NEXT)
    assert "is still verifying its firmware" in str(cluster.http("PUT", sent + digest, newer.read_bytes())[2])
    board.stop(signal.SIGKILL)
    cluster.board("phoenix", keeps=True)
    assert version(cluster) == NOW
    assert "the node restarted before verification" in cluster.cli("firmware", "status", "phoenix")


def test_what_a_board_cannot_run_is_refused_before_it_is_written(
    cluster: SimCluster, board: Process, program: bytes, tmp_path: Path
) -> None:
    other = tmp_path / "for-a-chip"
    other.write_bytes(
        b"\xe9" + bytes(31) + b"\x32\x54\xcd\xab" + b"K32_FIRMWARE:kind=esp32s3;version=v1.0.0;"
    )
    assert f"node phoenix needs firmware for native, but {other} is for esp32s3" in update(
        cluster, other, code=1
    )
    sent = f"/api/v1/nodes/phoenix/proxy/firmware?sha256={'0' * 64}"
    arm = bytearray(program)
    arm[18] = 40 if platform.machine() != "armv7l" else 62
    for content, words in (
        (other.read_bytes(), "the image is for a chip, but the platform of node phoenix is native"),
        (bytes(arm), "the image is for arm, but the platform of node phoenix is native"),
        (b"hello", "not a firmware image"),
    ):
        status, _, answer = cluster.http("PUT", sent, content)
        assert (status, words in answer.decode()) == (400, True), answer
    assert cluster.http("PUT", "/api/v1/nodes/phoenix/proxy/firmware", b"x")[0] == 400
    assert not (board.folder / "firmware").exists()
    assert "does not support OTA updates" in cluster.run(
        str(BIN / "kube32-build"), "update", "node-a", "--image", str(image(tmp_path, program)), code=1
    )
