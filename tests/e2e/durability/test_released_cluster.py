"""A released cluster returns from its backup and its worker's flash, without provisioning.

releases/be556544-cluster.tar.gz was written by that commit's kube32-sim and its k32node in a Cardputer's heap. The
worker `card` ran the Device `switch`, which was on, and `large(5000)` as the pod `app`, which had counted to 2. Then
came a cordon of `control`, so that the pods stay on the worker, `kube32-cli backup create` and a SIGTERM.
The keys in the archive belong to no real cluster. Never regenerate it.
"""

import json
import subprocess
from base64 import b64decode
from contextlib import closing
from pathlib import Path

import pytest
import yaml

from tests.conftest import SimCluster
from tests.e2e.support.desk import CORE, Desk
from tests.e2e.support.flash_board import Board
from tests.e2e.support.large_modules import large

ARCHIVE = Path(__file__).parent / "releases/be556544-cluster.tar.gz"
RELAY_PIN = 3


@pytest.mark.parametrize("kind", ["simulator", "firmware"])
def test_the_backup_and_the_worker_of_be556544_resume(kind, tmp_path):
    subprocess.run(["tar", "xf", ARCHIVE], cwd=tmp_path, check=True)
    with closing(SimCluster(tmp_path, control_plane_kind=kind)) as cluster:
        target = ["--data-dir", str(tmp_path / "control")]
        target += ["--control-plane", "devkit"] if kind == "firmware" else []
        cluster.cli("backup", "restore", str(tmp_path / "cluster.backup"), *target)
        url = cluster.control_plane(keeps=True).facts["url"]
        objects = cluster.get("pods,cm,secrets,modules,devices,nodes")["items"]
        uids = {f"{o['kind']}/{o['metadata']['name']}": o["metadata"]["uid"] for o in objects}
        assert json.loads((tmp_path / "uids.json").read_text()).items() <= uids.items()
        assert b64decode(cluster.get("secret", "key")["data"]["k"]).decode() == "Küche"

        viewer = yaml.safe_load((tmp_path / "viewer.kubeconfig").read_text())
        viewer["clusters"][0]["cluster"]["server"] = url
        (tmp_path / "viewer.kubeconfig").write_text(yaml.safe_dump(viewer))
        assert "Küche" in cluster.kubectl(
            f"--kubeconfig={tmp_path}/viewer.kubeconfig", "get", "cm/settings", "-oyaml"
        )

        (tmp_path / "card/settings/api").write_text(url)  # each test run has its own port
        board, desk = Board(cluster, "card", "cardputer-adv", "bme688,sht4x,bh1750"), Desk(cluster)
        board.boot()
        board.serves("app", large(5000), 3)
        desk.reads(f"{CORE}/services/switch/proxy/", on=True)
        assert desk.level(RELAY_PIN) == 1
