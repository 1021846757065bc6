"""A machine that an earlier kairon-runtime created keeps its data under today's."""

import lzma
import os
import socket
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages

from tests.kairon.daemons import NAME, answers, connects, shell
from tests.kairon.transfers import commit, content, send
from tests.support.releases import LATEST, LATEST_VERSION, sources

pytestmark = pytest.mark.tier("nightly")
DISK = b"\1" * (1 << 20)
# OVMF does not use this block of its variable store.
MARK = "-P 7 256k 4k"


def restart(node, environment):
    node.stop()
    node.environment = environment
    node.start()


def variables(node):
    return Path(node.machine()["workspace"], "uefi.qcow2")


def test_a_guest_of_the_last_release_runs_on_after_the_upgrade_and_migrates_in_both_directions(
    pair, tmp_path
):
    metadata = tmp_path / f"kube32-{LATEST_VERSION}.dist-info/METADATA"  # the runtime reads its version here
    metadata.parent.mkdir()
    metadata.write_text(f"Name: kube32\nVersion: {LATEST_VERSION}\n")
    released = os.environ | {"PYTHONPATH": f"{sources(LATEST) / 'host'}:{tmp_path}"}
    restart(pair.source, released)
    restart(pair.target, released)
    try:
        assert LATEST_VERSION in pair.source.ask("GET", "/runtime/capabilities")["version"]
        identity = pair.run()
        boot = shell(pair.source, "cat /proc/sys/kernel/random/boot_id")
        pair.source.stop()
        (pair.source.root / "token").unlink()
        restart(pair.source, None)
        for way in (pair, replace(pair, source=pair.target, target=pair.source)):
            assert send(way, identity)["phase"] == "completed"
            commit(way)
            way.source.ask("DELETE", f"/vms/{identity}?session=kmm-1", expected=204)
            identity = way.target.machine()["id"]
            assert shell(way.target, "cat /proc/sys/kernel/random/boot_id") == boot
            answers(way.target.address, way.port)
        with socket.create_server(("127.0.0.1", 0)) as server:
            assert shell(pair.source, connects("10.0.2.2", server.getsockname()[1])) == "closed\n"
    finally:
        restart(pair.target, None)


def test_a_uefi_machine_of_0_5_is_adopted_restored_and_migrated(pair):
    """The release's own runtime creates the machine, because a stored copy of its snapshot would contain OVMF."""
    if not Path("/usr/share/OVMF").is_dir():
        raise MissingPackages(["ovmf"])
    node, old = pair.source, sources("bf2ab460")
    restart(node, os.environ | {"PYTHONPATH": str(old / "host")})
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
