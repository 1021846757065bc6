"""Checkpoints are backups: a user saves a pod, deletes it, and gets it back with what it knew."""

import json
import os
import subprocess
import threading
from pathlib import Path

import pytest

from tests.conftest import BIN, SimCluster
from tests.patience import PATIENCE, PATIENCE_S

COUNTER = "examples/counter/counter.wasm"
OWN_BUILD = """(module (memory 1 1) (data (i32.const 9) "no other test has this module")
  (func (export "k32_handle") (param i32 i32)))"""


def count(cluster: SimCluster, pod: str) -> int:
    """Asks the counter once more."""
    path = f"/api/v1/namespaces/default/pods/{pod}/proxy/"
    return int(json.loads(cluster.kubectl("get", "--raw", path))["count"])


def counter(cluster: SimCluster, name: str) -> None:
    """A counter that has counted to 3."""
    cluster.cli("deploy", COUNTER, "--name", name, "--memory", "64Ki", "--env", "A=b")
    cluster.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)
    assert [count(cluster, name) for _ in range(3)] == [1, 2, 3]


def test_a_deleted_pod_comes_back_from_a_file_and_goes_on(cluster: SimCluster, tmp_path: Path) -> None:
    counter(cluster, "saved")
    file = tmp_path / "saved.k32s"
    cluster.cli("checkpoint", "saved", "-o", str(file))
    assert 'pods "saved" already exists' in cluster.cli("restore", str(file), code=1)
    cluster.kubectl("delete", "pod", "saved")
    assert "pod/saved restored on node " in cluster.cli("restore", str(file))
    assert count(cluster, "saved") == 4
    pod = cluster.get("pod", "saved")
    assert pod["metadata"]["labels"] == {"app": "saved"}
    assert pod["spec"]["containers"][0]["env"] == [{"name": "A", "value": "b"}]
    cluster.cli("restore", str(file), "--name", "twin", "--node", "node-b")
    assert count(cluster, "twin") == 4 and cluster.get("pod", "twin")["spec"]["nodeName"] == "node-b"
    cluster.kubectl("delete", "pod", "saved", "twin")


def test_a_checkpoint_stays_unless_it_was_for_a_file(cluster: SimCluster, tmp_path: Path) -> None:
    counter(cluster, "hourly")
    cluster.cli("checkpoint", "hourly", "-o", str(tmp_path / "hourly.k32s"))
    kept = json.loads(cluster.cli("checkpoint", "hourly", "-o", "json"))["metadata"]["name"]
    table = cluster.kubectl("get", "checkpoints", "-o", "wide")
    rows = {row.split()[0]: row for row in table.splitlines() if row.startswith("hourly-save-")}
    assert rows.pop(kept).endswith("kept")
    (other,) = rows
    assert "deleted in 59m" in rows[other] or "deleted in 60m" in rows[other]
    cluster.kubectl("annotate", "checkpoint", other, "kube32.io/keep=true")
    cluster.until("it stays", lambda: "expiresAt" not in cluster.get("checkpoint", other)["status"])
    cluster.cli("restore", kept, "--name", "hourly-again")
    assert count(cluster, "hourly-again") == 4
    cluster.kubectl("delete", "pod", "hourly", "hourly-again")
    cluster.kubectl("delete", "checkpoint", kept, other)


def test_restore_refuses_before_it_makes_a_pod(cluster: SimCluster, tmp_path: Path) -> None:
    cluster.deploy_wat(tmp_path, "refused", OWN_BUILD, "--memory", "64Ki")
    good, cut = tmp_path / "refused.k32s", tmp_path / "cut.k32s"
    cluster.cli("checkpoint", "refused", "-o", str(good))
    cluster.kubectl("delete", "pod", "refused")
    cut.write_bytes(good.read_bytes()[:-1])
    assert "the stream ends before the trailer" in cluster.cli("restore", str(cut), code=2)
    assert "does not begin with K32S" in cluster.cli("restore", COUNTER, code=2)
    assert "neither a file nor a Checkpoint" in cluster.cli("restore", "nothing", code=1)
    assert "node moon not found" in cluster.cli("restore", str(good), "--node", "moon", code=1)
    cluster.cli("push", COUNTER, "--name", "refused")
    other = cluster.cli("restore", str(good), code=1)
    assert "is from another build of module refused" in other
    assert "kube32-cli push refused.wasm --name refused" in other
    cluster.kubectl("delete", "module", "refused")
    assert "is not in the cluster: refused" in cluster.cli("restore", str(good), code=1)
    assert "NotFound" in cluster.kubectl("get", "pod", "refused", code=1)
    cluster.cli("push", str(tmp_path / "refused.wasm"), "--name", "as-it-was")
    cluster.cli("restore", str(good))
    cluster.kubectl("delete", "pod", "refused")


def test_a_snapshot_goes_into_pipes(cluster: SimCluster, tmp_path: Path) -> None:
    counter(cluster, "piped")
    pipe, read = tmp_path / "pipe", list[bytes]()
    os.mkfifo(pipe)
    reader = threading.Thread(target=lambda: read.append(pipe.read_bytes()), daemon=True)
    reader.start()
    cluster.cli("checkpoint", "piped", "-o", str(pipe))
    reader.join(PATIENCE_S)
    assert pipe.is_fifo() and read[0].startswith(b"K32S")
    for target in ("-", "/dev/stdout"):
        done = subprocess.run(
            [str(BIN / "kube32-cli"), "checkpoint", "piped", "-o", target],
            env=cluster.environment,
            capture_output=True,
            timeout=PATIENCE_S,
            check=True,
        )
        assert len(done.stdout) == len(read[0]) and done.stdout.startswith(b"K32S")
        assert b"saved: " in done.stderr
    cluster.kubectl("delete", "pod", "piped")


def test_data_outlive_a_restart_and_a_checkpoint_without_data_says_so(own_cluster: SimCluster) -> None:
    process = own_cluster.control_plane("control", "--enable-flash")
    counter(own_cluster, "lost")
    own_cluster.cli("checkpoint", "lost")
    gone = own_cluster.get("checkpoints")["items"][0]["metadata"]
    own_cluster.cli("checkpoint", "lost")
    (name,) = {c["metadata"]["name"] for c in own_cluster.get("checkpoints")["items"]} - {gone["name"]}
    process.stop()
    on_disk = own_cluster.control_plane_kind == "simulator"  # a board keeps snapshots in RAM only
    if on_disk:
        (file,) = (own_cluster.folder / "control" / "snapshots").glob(f"*/{gone['uid']}.*")
        file.unlink()
    own_cluster.control_plane("control", "--enable-flash")
    assert " DataGone " in own_cluster.kubectl("get", "checkpoint", gone["name"])
    said = own_cluster.cli("restore", gone["name"], "--name", "found", code=1)
    assert (
        f"checkpoint {gone['name']} has no data: the snapshot was lost when the control plane restarted"
        in said
    )
    assert "NotFound" in own_cluster.kubectl("get", "pod", "found", code=1)
    if on_disk:
        assert "restored" in own_cluster.cli("restore", name, "--name", "found")
    else:
        assert " DataGone " in own_cluster.kubectl("get", "checkpoint", name)


def test_a_boards_checkpoint_outlives_a_restart_as_a_file(own_cluster: SimCluster) -> None:
    own_cluster.control_plane_kind = "firmware"
    process = own_cluster.control_plane("control", "--enable-flash")
    counter(own_cluster, "lost")
    _, _, copy = own_cluster.cli("checkpoint", "lost", code=None).partition("so a copy is in ")
    own_cluster.kubectl("delete", "pod", "lost")
    process.stop()
    own_cluster.control_plane("control", "--enable-flash")
    own_cluster.cli("restore", copy.strip())
    assert count(own_cluster, "lost") == 4


@pytest.mark.parametrize("verb", ["checkpoint", "restore"])
def test_the_verbs_have_help(cluster: SimCluster, verb: str) -> None:
    assert f"kube32-cli {verb}" in cluster.cli(verb, "--help")
