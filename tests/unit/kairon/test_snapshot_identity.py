"""A snapshot or restore that has succeeded holds its data, whatever later takes the names that it used."""

import asyncio

import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.disks import DISK, ended, make, with_disk

from kairon.kinds import disks
from kairon.kinds.tables import NAMES, RESTORE, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.storage.snapshots import Storage
from kube32.client.api import ApiClient

pytestmark = pytest.mark.tier("medium")


async def save(world, disk, content):
    disk.write_bytes(content + disk.read_bytes()[len(content) :])
    await make(world, SNAPSHOT, "n", machineName="db")
    assert (await ended(world, SNAPSHOT, "n"))["phase"] == "Succeeded"


@pytest.mark.parametrize("then", ["kept", "later one deleted", "file lost"])
async def test_a_restored_claim_never_gets_the_data_of_a_later_snapshot(world, then):
    disk = await with_disk(world, storage=False)
    storage = asyncio.create_task(Storage(world.client, disk.parent).run())
    try:
        await save(world, disk, b"first")
        await make(world, RESTORE, "r", snapshotName="n", targetClaimName="r")
        assert (await ended(world, RESTORE, "r"))["phase"] == "Succeeded"
        storage.cancel()
        await asyncio.wait([storage])
        await world.client.delete(VOLUME_SNAPSHOT, "n-data", "default")
        await world.client.delete(SNAPSHOT, "n", "default")
        if then == "file lost":
            next(disk.parent.glob("snapshots/*.img")).unlink()
        storage = asyncio.create_task(Storage(world.client, disk.parent).run())
        await save(world, disk, b"later")
        if then == "later one deleted":
            await world.client.delete(VOLUME_SNAPSHOT, "n-data", "default")
            await eventually(lambda: len(list(disk.parent.glob("snapshots/*.img"))) == 1)
        await world.machine("copy", image=None, volumes=[{"name": "data", "claimName": "r"}])
        if then == "file lost":
            assert "holds other data" in (await world.reach("copy", "Error"))["status"]["message"]
        else:
            await world.reach("copy", "Running")
            assert next(disk.parent.glob("default.r.*.img")).read_bytes()[:5] == b"first"
    finally:
        storage.cancel()
        await asyncio.wait([storage])


@pytest.mark.parametrize(
    ("saved", "expected"), [("2026-01-01T00:00:01Z", True), ("2026-01-01T00:00:03Z", False)]
)
def test_a_claim_that_an_older_release_restored_is_matched_by_age(saved, expected):
    meta = {"creationTimestamp": "2026-01-01T00:00:02Z", "annotations": {NAMES.ann_restore: "u"}}
    claim = {"metadata": meta, "spec": {"dataSource": {"kind": "VolumeSnapshot", "name": "n"}}}
    assert disks.is_made_from(claim, {"metadata": {"name": "n", "creationTimestamp": saved}}) == expected


async def test_a_restore_fails_if_its_source_is_deleted_just_before_the_claim_exists(world, monkeypatch):
    await save(world, await with_disk(world), b"first")
    create = ApiClient.create

    async def late(client, kind, *arguments, **options):
        if kind == "PersistentVolumeClaim":
            await client.delete(VOLUME_SNAPSHOT, "n-data", "default")
        return await create(client, kind, *arguments, **options)

    monkeypatch.setattr(ApiClient, "create", late)
    await make(world, RESTORE, "r", snapshotName="n", targetClaimName="r")
    assert "may have no data" in (await ended(world, RESTORE, "r"))["message"]


async def test_a_snapshot_reports_a_lost_volume_and_its_other_volume_can_be_restored(world):
    await world.control()
    await world.node("a", claims=await world.storage())
    for name in ("data", "more"):
        await world.claim(name)
    await world.machine(
        "db", image=None, volumes=[*DISK, {"name": "more", "claimName": "more"}], guestAgent={"enabled": True}
    )
    await world.reach("db", "Running")
    await make(world, SNAPSHOT, "n", machineName="db")
    await ended(world, SNAPSHOT, "n")
    await asyncio.sleep(5)
    await world.client.delete(VOLUME_SNAPSHOT, "n-data", "default")
    await asyncio.sleep(5)
    status = await ended(world, SNAPSHOT, "n")
    assert (status["phase"], status["readyToUse"], status["lostVolumes"]) == ("Failed", False, ["data"])
    assert "n-data, which held the snapshot's data, was deleted" in status["message"]
    for volume, phase in (("data", "Failed"), ("more", "Succeeded")):
        await make(world, RESTORE, volume, snapshotName="n", targetClaimName=f"r-{volume}", volumeName=volume)
        assert (await ended(world, RESTORE, volume))["phase"] == phase


async def test_a_snapshot_of_a_paused_machine_succeeds(world):
    await with_disk(world)
    await world.change("db", powerState="Paused")
    await world.reach("db", "Paused")
    await make(world, SNAPSHOT, "n", machineName="db")
    assert (await ended(world, SNAPSHOT, "n"))["phase"] == "Succeeded"
