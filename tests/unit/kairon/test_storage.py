"""The disks of claims and snapshots that lie in a folder: none is lost, used twice, or left behind."""

import asyncio
import errno
import itertools
import os
from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest
from tests.unit.controllers.peers import Cell, eventually
from tests.unit.kairon.disks import ended, make, with_disk
from tests.unit.kairon.world import World

from kairon.ctl.cluster import Cluster
from kairon.ctl.install import install
from kairon.kinds import disks
from kairon.kinds.tables import MACHINE, RESTORE, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.storage.snapshots import Storage
from kube32.client.api import ApiClient
from kube32.client.finalizers import remove_finalizer
from kube32.client.status import Written

pytestmark = pytest.mark.tier("medium")


async def looks() -> None:
    """Long enough for everybody to look again, by the clock that does not wait."""
    for _ in range(3):
        await asyncio.sleep(5)


async def test_a_cluster_that_has_lost_its_database_loses_no_disk(world: World, tmp_path: Path) -> None:
    disk = await with_disk(world, storage=False)
    await make(world, SNAPSHOT, "first", machineName="db")
    client = ApiClient(world.cell.transport)
    storage = Storage(client, disk.parent)
    task = asyncio.create_task(storage.run())
    await ended(world, SNAPSHOT, "first")
    saved = next(disk.parent.glob("snapshots/*.img"))
    task.cancel()
    (tmp_path / "new").mkdir()
    new = await Cell.make(tmp_path / "new")
    try:
        await install(Cluster(new.client, "default"), storage=True)
        client.transport = new.transport
        task = asyncio.create_task(storage.run())
        await looks()
        task.cancel()
    finally:
        await new.close()
    assert disk.exists() and saved.exists()


async def test_a_snapshot_for_which_there_is_no_room_fills_the_disk_only_once(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    await with_disk(world)
    tries, seconds = [], itertools.count()

    def fail(source: Path, target: Path) -> None:
        tries.append(target)
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(disks, "copy", fail)
    # Each try takes so long that the next one is told at another time.
    monkeypatch.setattr(
        "kairon.storage.snapshots.now_rfc3339", lambda: f"2026-01-01T00:00:{next(seconds) % 60:02}Z"
    )
    await make(world, SNAPSHOT, "first", machineName="db")
    assert "No space left on device" in (await ended(world, SNAPSHOT, "first"))["message"]
    await looks()
    assert len(tries) == 1


async def test_nothing_is_left_of_a_snapshot_that_is_deleted_while_it_is_copied(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    disk = await with_disk(world)
    copy, loop, done = disks.copy, asyncio.get_running_loop(), asyncio.Event()

    async def delete() -> None:
        await world.client.delete(SNAPSHOT, "first", "default")
        await world.client.delete(VOLUME_SNAPSHOT, "first-data", "default")
        for _ in range(1000):  # until all know of it: the clock stands still as long as a thread works
            await asyncio.sleep(0)

    def slow(source: Path, target: Path) -> None:
        asyncio.run_coroutine_threadsafe(delete(), loop).result()
        copy(source, target)
        assert target.exists()
        loop.call_soon_threadsafe(done.set)

    monkeypatch.setattr(disks, "copy", slow)
    await make(world, SNAPSHOT, "first", machineName="db")
    await done.wait()
    await eventually(lambda: not list(disk.parent.glob("snapshots/*")))


async def test_a_restored_claim_has_what_was_saved_also_if_the_snapshot_is_deleted_before_its_first_use(
    world: World,
) -> None:
    disk = await with_disk(world)
    disk.write_bytes(b"saved!" + disk.read_bytes()[6:])
    await make(world, SNAPSHOT, "first", machineName="db")
    await ended(world, SNAPSHOT, "first")
    await make(world, RESTORE, "again", snapshotName="first", targetClaimName="copy")
    await ended(world, RESTORE, "again")
    await world.client.delete(VOLUME_SNAPSHOT, "first-data", "default")
    await eventually(lambda: not list(disk.parent.glob("snapshots/*")))
    await world.machine("second", image=None, volumes=[{"name": "data", "claimName": "copy"}])
    await world.reach("second", "Running")
    assert next(disk.parent.glob("default.copy.*.img")).read_bytes()[:6] == b"saved!"


def test_a_disk_that_two_machines_want_is_copied_once_and_then_left_alone(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    saved, disk = tmp_path / "saved.img", tmp_path / "disk.img"
    saved.write_bytes(b"saved")
    copy = disks._copy_range

    def copied(*arguments: int) -> int:
        with pytest.raises(BlockingIOError):
            disks.copy(saved, disk)
        return copy(*arguments)

    monkeypatch.setattr(disks, "_copy_range", copied)
    disks.copy(saved, disk)
    assert disk.read_bytes() == b"saved"
    disk.write_bytes(b"written by the first machine")
    disks.copy(saved, disk)
    assert disk.read_bytes() == b"written by the first machine"
    assert len(list(tmp_path.iterdir())) == 2


@pytest.mark.parametrize(
    ("module", "name", "fault", "cause"),
    [
        (os, "lseek", Mock(side_effect=OSError(errno.EIO, "Input/output error")), "Input/output error"),
        (disks, "_copy_range", Mock(return_value=0), "ended after 0 of 5 bytes"),
    ],
)
def test_a_disk_that_cannot_be_read_leaves_no_copy(tmp_path, monkeypatch, module, name, fault, cause):
    (saved := tmp_path / "saved.img").write_bytes(b"saved")
    with monkeypatch.context() as patch, pytest.raises(OSError, match=cause):
        patch.setattr(module, name, fault)
        disks.copy(saved, tmp_path / "disk.img")
    assert list(tmp_path.iterdir()) == [saved]


def test_a_copy_that_a_killed_process_has_left_behind_is_written_again(tmp_path: Path) -> None:
    (tmp_path / "saved.img").write_bytes(b"saved")
    (tmp_path / "disk.part").write_bytes(b"half of something longer")
    disks.copy(tmp_path / "saved.img", tmp_path / "disk.img")
    assert (tmp_path / "disk.img").read_bytes() == b"saved"
    assert len(list(tmp_path.iterdir())) == 2


@pytest.mark.parametrize(
    ("change", "source", "named"),
    [
        ({"spec": {"volumeName": "v1"}}, {"csi": {"driver": "csi.example.com"}}, "driver: csi.example.com"),
        ({"spec": {"volumeName": "v1"}}, {"nfs": {"path": "/"}}, "driver: nfs"),
        ({"spec": {"volumeName": "v1"}}, None, "bound to volume v1"),
        (
            {"metadata": {"annotations": {"volume.kubernetes.io/storage-provisioner": "ebs"}}},
            None,
            "driver ebs",
        ),
    ],
)
async def test_a_claim_of_other_storage_is_not_replaced_by_an_empty_file(
    world, monkeypatch, change, source, named
):
    real = ApiClient.get

    async def get(client, kind, *arguments, **options):
        if source and getattr(kind, "kind", "") == "PersistentVolume":
            return {"spec": {"capacity": {"storage": "1Mi"}, **source}}
        return await real(client, kind, *arguments, **options)

    monkeypatch.setattr(ApiClient, "get", get)
    folder = await world.storage()
    await world.control()
    await world.node("a", claims=folder)
    await world.claim("data")
    await world.client.patch("PersistentVolumeClaim", "data", change, "default")
    await world.machine("db", image=None, volumes=[{"name": "data", "claimName": "data"}])
    assert named in (await world.reach("db", "Error"))["status"]["message"]
    assert list(folder.iterdir()) == []


@pytest.mark.parametrize("fenced", [False, True])
async def test_a_reassigned_guest_shuts_down_unless_it_may_run_elsewhere(world, monkeypatch, fenced):
    disk = await with_disk(world)
    await world.node("b", claims=disk.parent)
    delete = AsyncMock(wraps=world.runtimes["a"].delete)
    monkeypatch.setattr(world.runtimes["a"], "delete", delete)
    await world.change("db", nodeName="b")
    if fenced:
        await world.reach("db", "Blocked")
        await world.client.patch(
            MACHINE, "db", {"status": {"runtimeID": ""}}, "default", subresource="status"
        )
    await asyncio.sleep(20)
    assert world.on("db") == ["b"] and delete.call_args.kwargs == {"force": fenced}


async def test_a_disk_that_is_smaller_than_its_claim_is_expanded_while_it_is_in_use(world):
    disk = await with_disk(world)
    await asyncio.sleep(35)
    assert world.runtimes["a"].calls["volumes/expand"] == 0
    disk.write_bytes(b"small")
    await asyncio.sleep(30)
    assert world.runtimes["a"].calls["volumes/expand"] == 1


async def test_files_are_removed_if_their_objects_were_deleted_while_kairon_storage_was_down(world):
    disk = await with_disk(world, storage=False)
    task = asyncio.create_task(Storage(world.client, disk.parent).run())
    await make(world, SNAPSHOT, "first", machineName="db")
    await ended(world, SNAPSHOT, "first")
    await looks()
    task.cancel()
    for kind, name in ((MACHINE, "db"), ("PersistentVolumeClaim", "data"), (VOLUME_SNAPSHOT, "first-data")):
        await world.client.delete(kind, name, "default")
    await looks()
    # This cluster lacks the controller that removes Kubernetes' own finalizer.
    claim = await world.client.get("PersistentVolumeClaim", "data", "default")
    await remove_finalizer(
        Written(world.client, "PersistentVolumeClaim"), claim, "kubernetes.io/pvc-protection"
    )
    assert len(list(disk.parent.rglob("*.img"))) == 2
    task = asyncio.create_task(Storage(world.client, disk.parent).run())
    await eventually(lambda: not list(disk.parent.rglob("*.img")))
    task.cancel()
    assert not (await world.client.list("PersistentVolumeClaim", "default")).items
