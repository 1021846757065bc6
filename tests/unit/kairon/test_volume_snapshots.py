"""VolumeSnapshots whose status is written by a controller other than kairon-storage."""

import asyncio

import pytest
from tests.unit.kairon.disks import DISK, ended, make, with_disk

from kairon.kinds.tables import RESTORE, SNAPSHOT, VOLUME_SNAPSHOT

pytestmark = pytest.mark.tier("medium")


async def report(world, **status):
    """Writes the VolumeSnapshot's status, and returns that of the MachineSnapshot."""
    await asyncio.sleep(2)
    await world.client.patch(
        VOLUME_SNAPSHOT, "first-data", {"status": status}, "default", subresource="status"
    )
    await asyncio.sleep(2)
    return (await world.client.get(SNAPSHOT, "first", "default"))["status"]


async def test_a_csi_snapshot_of_a_file_backed_claim_fails(world):
    await with_disk(world, storage=False)
    await make(world, SNAPSHOT, "first", machineName="db")
    status = await report(world, readyToUse=True, boundVolumeSnapshotContentName="content")
    assert status["phase"] == "Failed" and "lacks the guest's data" in status["message"]
    assert world.runtimes["a"].calls["qga/fsthaw"] == 1


async def test_such_a_snapshot_that_once_succeeded_is_not_restored(world):
    await with_disk(world, storage=False)
    await make(world, SNAPSHOT, "first", machineName="db")
    await report(world, readyToUse=True, restoreSize="1Mi")
    await world.client.patch(VOLUME_SNAPSHOT, "first-data", {"metadata": {"annotations": None}}, "default")
    await report(world, boundVolumeSnapshotContentName="content")
    await make(world, RESTORE, "again", snapshotName="first", targetClaimName="copy")
    assert "lacks the guest's data" in (await ended(world, RESTORE, "again"))["message"]


@pytest.mark.parametrize("cleared", [True, pytest.param(False, marks=pytest.mark.tier("slow"))])
async def test_an_error_is_shown_and_may_be_cleared_until_a_timeout(world, cleared):
    await with_disk(world, storage=False)
    await make(world, SNAPSHOT, "first", machineName="db")
    status = await report(world, error={"message": "backend busy"})
    assert status["phase"] != "Failed" and "backend busy" in status["message"]
    await (report(world, error=None, readyToUse=True) if cleared else asyncio.sleep(300))
    assert (await ended(world, SNAPSHOT, "first"))["phase"] == ("Succeeded" if cleared else "Failed")


@pytest.mark.parametrize(("size", "storage_class"), [(None, "fast"), ("0", "")])
async def test_a_restored_claim_is_like_its_deleted_source(world, size, storage_class):
    spec = {
        "accessModes": ["ReadWriteMany"],
        "storageClassName": storage_class,
        "resources": {"requests": {"storage": "3Mi"}},
    }
    await world.client.create(
        "PersistentVolumeClaim", {"metadata": {"name": "data"}, "spec": spec}, "default"
    )
    await world.machine("db", volumes=DISK, powerState="Stopped")
    await world.control()
    await make(world, SNAPSHOT, "first", machineName="db")
    await report(world, readyToUse=True, restoreSize=size)
    await world.client.patch("PersistentVolumeClaim", "data", {"metadata": {"finalizers": None}}, "default")
    await world.client.delete("PersistentVolumeClaim", "data", "default")
    await make(world, RESTORE, "again", snapshotName="first", targetClaimName="copy")
    assert (await ended(world, RESTORE, "again"))["phase"] == "Succeeded"
    assert (
        spec.items() <= (await world.client.get("PersistentVolumeClaim", "copy", "default"))["spec"].items()
    )
