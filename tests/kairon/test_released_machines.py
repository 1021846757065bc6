"""A machine that an earlier kairon-runtime created keeps its data under today's."""

import lzma
import os
import subprocess
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages

from tests.kairon.daemons import NAME
from tests.kairon.transfers import commit, content, send
from tests.support.releases import release

pytestmark = pytest.mark.nightly
DISK = b"\1" * (1 << 20)
# OVMF does not use this block of its variable store.
MARK = "-P 7 256k 4k"


def restart(node, environment):
    node.stop()
    node.environment = environment
    node.start()


def variables(node):
    return Path(node.machine()["workspace"], "uefi.qcow2")


def test_a_uefi_machine_of_0_5_is_adopted_restored_and_migrated(pair):
    if not Path("/usr/share/OVMF").is_dir():
        raise MissingPackages(["ovmf"])
    node, old = pair.source, release("bf2ab460", with_firmware=False)
    restart(node, os.environ | {"PYTHONPATH": str(old.tree / "host")})
    assert "uefiVariables" not in node.ask("GET", "/runtime/capabilities")["features"]
    (image := pair.folder / "images/os").write_bytes(lzma.compress(DISK))
    body = {"name": NAME, "image": "os", "firmware": "uefi", "memory_mib": 128}
    identity = node.ask("POST", "/vms", body, 201)["id"]
    node.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")
    subprocess.run(["qemu-io", "-c", f"write {MARK}", variables(node)], check=True)
    node.ask("POST", f"/vms/{identity}/start")
    node.ask("POST", f"/vms/{identity}/snapshot", {"tag": "old"})
    image.unlink()

    restart(node, None)
    assert node.machine()["status"] == "running"
    node.ask("POST", f"/vms/{identity}/restore-snapshot", {"tag": "old"})
    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    assert content(pair.target) == DISK
    subprocess.run(["qemu-io", "-rUc", f"read {MARK}", variables(pair.target)], check=True)
