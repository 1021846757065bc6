"""Storage that fails, hangs or is full, and the names of volumes, on QEMU."""

import os
import resource
import shutil
import signal
import subprocess
import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.rigs.kubernetes import program

from kairon.runtime.cgroups import Groups
from kairon.runtime.errors import NoRoom, VmmFault
from kairon.runtime.machines import Machines
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.vmm import Qemu
from kairon.runtime.request import VmRequest
from tests.conftest import own_port
from tests.kairon.daemons import answers, shell
from tests.kairon.transfers import commit, send
from tests.support.waiting import poll

TARGET, INITIATOR = "iqn.2026-01.com.example:disk", "iqn.2026-01.com.example:web"


def recovers(pair):
    """The guest continues, and has seen no error."""
    poll("the stall ends", lambda: not pair.source.machine()["stall"])
    committed = answers(pair.source.address, pair.port)[2]
    poll("it writes", lambda: answers(pair.source.address, pair.port)[2] > committed)
    assert "I/O error" not in shell(pair.source, "dmesg")


@pytest.fixture
async def on_a_small_disk(kernel, tmp_path_factory):
    """A node's machines, and one of them whose firmware runs."""
    folder = tmp_path_factory.mktemp("s")
    (root := folder / "r").mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m", "none", root]).returncode:  # noqa: ASYNC221
        pytest.skip("mounting a small file system requires root")
    try:
        (folder / "os.img").write_bytes(b"\1" * (1 << 20))
        machines = Machines(root, Qemu(Host(images=folder, accelerator="tcg")), Groups(folder))
        await machines.open()
        held, _ = await machines.create(VmRequest(name="m", image="os.img", memory_mib=16))
        # The copy of the image takes 1 MiB, and is refused on a disk that is this small from the start.
        subprocess.run(["mount", "-o", "remount,size=9m", root], check=True)  # noqa: ASYNC221
        yield machines, held
        await machines.delete(held.record.id)
        await machines.close()
    finally:
        subprocess.run(["umount", "--lazy", root], check=True)  # noqa: ASYNC221


async def test_a_state_that_may_not_fit_is_refused(on_a_small_disk):
    machines, held = on_a_small_disk
    with pytest.raises(NoRoom, match=r"VM state: it needs up to \d+ MiB, and 7 MiB are free"):
        await machines.save(held, "big")
    assert held.status == "running"


async def test_a_failed_save_returns_its_space(on_a_small_disk, monkeypatch):
    """Somebody else takes the space after the check."""
    machines, held = on_a_small_disk
    usage, filling, free = shutil.disk_usage, held.folder / "filling", (2 << 20) + (384 << 10)
    filling.write_bytes(bytes(usage(held.folder).free - free))
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1 << 40))
    with pytest.raises(VmmFault, match="snapshot-save"):
        await machines.save(held, "big")
    assert usage(held.folder).free >= free - (128 << 10) and held.status == "running"
    filling.unlink()
    await machines.save(held, "fits")
    await machines.restore(held, "fits")
    await machines.stop(held, 0)
    disk = held.record.hardware.disks[0].path
    subprocess.run(["qemu-img", "check", disk], check=True)  # noqa: ASYNC221
    raw = held.folder / "raw"
    subprocess.run(["qemu-img", "convert", disk, raw], check=True)  # noqa: ASYNC221
    assert raw.read_bytes() == b"\1" * (1 << 20)


def test_a_write_error_stalls_the_guest_until_it_is_over_and_then_its_clock_is_set(pair):
    pair.run()
    poll("the clock of the restored guest", lambda: time.time() - int(shell(pair.source, "date +%s")) < 60)
    shell(pair.source, "date -s 2020-01-01")
    pid, unlimited = pair.source.machine()["pid"], resource.RLIM_INFINITY
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (256 << 10, unlimited))
    assert (
        poll("the stall", lambda: pair.source.machine()["stall"])
        == "cannot write volume data: File too large"
    )
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (unlimited, unlimited))
    recovers(pair)
    assert "cannot write volume data" in pair.source.machine()["storage_error"]
    poll("the clock is set", lambda: time.time() - int(shell(pair.source, "date +%s")) < 60)


def test_a_volume_has_its_name_as_its_serial_number(pair):
    pair.run()
    assert shell(pair.source, "cat /sys/block/vda/serial") == "data"


def test_any_name_works_for_a_volume(pair):
    names = ["own", "seed", "x" * 27, "x" * 252 + "1", "x" * 252 + "2"]
    volumes = [{"name": name, "path": str(pair.folder / f"{at}.raw")} for at, name in enumerate(names)]
    for path in (pair.folder / "images" / "blank", *(one["path"] for one in volumes)):
        subprocess.run(["truncate", "-s", "1M", path], check=True)
    body = pair.body(kernel="", image="blank", cloud_init={"hostname": "web"}, volumes=volumes)
    identity = pair.source.ask("POST", "/vms", body, 201)["id"]
    for one in volumes:
        order = {"name": one["name"], "size_bytes": 2 << 20}
        pair.source.ask("POST", f"/vms/{identity}/volumes/expand", order, 204)
        assert Path(one["path"]).stat().st_size == 2 << 20
    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    serials = {disk["serial"] for disk in pair.target.machine()["hardware"]["disks"] if disk["serial"]}
    assert len(serials) == len(names) and max(map(len, serials)) == 20


@pytest.fixture
def iscsi(pair):
    """A target with an access list: its process, a function that runs tgtadm, and its LUN as a volume."""
    portal = f"127.0.0.1:{own_port()}"
    environment = {**os.environ, "TGT_IPC_SOCKET": f"{pair.folder}/tgt"}
    (pair.folder / "lun").write_bytes(bytes(32 << 20))

    def admin(*arguments):
        command = [program("tgtadm"), "--lld=iscsi", "--tid=1", *arguments]
        return subprocess.run(command, env=environment).returncode == 0

    tgtd = subprocess.Popen([program("tgtd"), "--foreground", "--iscsi", f"portal={portal}"], env=environment)
    try:
        poll("tgtd", lambda: admin("--op=new", "--mode=target", "-T", TARGET))
        assert admin("--op=new", "--mode=logicalunit", "--lun=1", "-b", pair.folder / "lun")
        assert admin("--op=bind", "--mode=target", "--initiator-name", INITIATOR)
        yield tgtd, admin, {"name": "data", "path": f"iscsi://{portal}/{TARGET}/1"}
    finally:
        tgtd.kill()
        tgtd.wait()


@pytest.mark.tier("nightly")
def test_an_iscsi_volume_with_an_access_list_through_an_outage_a_hang_and_a_migration(pair, iscsi):
    tgtd, admin, volume = iscsi
    assert "iSCSI" in pair.source.ask("POST", "/vms", pair.body(volumes=[volume]), 502)["error"]
    body = pair.body(volumes=[volume | {"initiator_name": INITIATOR}])
    identity = pair.source.ask("POST", "/vms", body, 201)["id"]
    poll("it writes", lambda: answers(pair.source.address, pair.port)[2] > 2)

    poll("the LUN is idle", lambda: admin("--op=delete", "--mode=logicalunit", "--lun=1"))
    assert "volume data" in poll("the stall", lambda: pair.source.machine()["stall"])
    assert admin("--op=new", "--mode=logicalunit", "--lun=1", "-b", pair.folder / "lun")
    recovers(pair)

    tgtd.send_signal(signal.SIGSTOP)
    poll("the report", lambda: "volume data has not responded" in pair.source.machine()["storage_error"])
    tgtd.send_signal(signal.SIGCONT)
    recovers(pair)

    assert send(pair, identity)["phase"] == "completed"
    commit(pair)
    recovers(replace(pair, source=pair.target))
