"""Snapshots of a machine's volumes while the guest stands still, and claims that are made from them."""

import asyncio
import errno
from pathlib import Path

import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.disks import DISK, ended, make, with_disk
from tests.unit.kairon.world import World, finalizers

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.snapshots import snapshot
from kairon.kinds import disks
from kairon.kinds.tables import MACHINE, NAMES, RESTORE, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.node.runtime import Record, RuntimeFault
from kube32.client.api import ApiError

pytestmark = pytest.mark.tier("medium")


async def gone(world: World, claim: str) -> bool:
    """Whether nothing holds the claim any more."""
    try:
        return NAMES.finalizer_disk not in finalizers(
            await world.client.get("PersistentVolumeClaim", claim, "default")
        )
    except ApiError as error:
        return error.is_not_found


async def test_the_guest_stands_still_while_its_volumes_are_saved(world: World) -> None:
    disk = await with_disk(world)
    disk.write_bytes(b"before" + disk.read_bytes()[6:])
    runtime = world.runtimes["a"]

    def write(path: str) -> None:
        # A guest that is thawed goes on writing.
        if path.endswith("qga/fsthaw"):
            disk.write_bytes(b"after-" + disk.read_bytes()[6:])

    runtime.during = write
    await make(world, SNAPSHOT, "first", machineName="db")
    status = await ended(world, SNAPSHOT, "first")
    assert (status["phase"], status["quiesced"], status["readyToUse"]) == ("Succeeded", True, True)
    assert status["message"] == "all volumes are saved"
    assert (runtime.calls["qga/fsfreeze"], runtime.calls["qga/fsthaw"]) == (1, 1)
    assert not world.seen("db")["metadata"].get("annotations")
    await make(world, RESTORE, "again", snapshotName="first", targetClaimName="copy")
    assert (await ended(world, RESTORE, "again"))["restoredClaimName"] == "copy"
    await world.machine("second", image=None, volumes=[{"name": "data", "claimName": "copy"}])
    await world.reach("second", "Running")
    copy = next(disk.parent.glob("default.copy.*.img"))
    assert copy.read_bytes()[:6] == b"before" and disk.read_bytes()[:6] == b"after-"


async def test_no_disk_is_copied_while_a_guest_without_an_agent_can_write_to_it(world: World) -> None:
    await with_disk(world)
    await world.change("db", powerState="Halted")
    await world.reach("db", "Halted")
    await world.machine("mute", image=None, volumes=DISK)
    await world.reach("mute", "Running")
    with pytest.raises(CtlError, match="pause or halt it"):
        await snapshot(Cluster(world.client, "default"), "mute", "s", "", 60)
    for name in ("mute", "db"):
        await make(world, SNAPSHOT, name, machineName=name)
        status = await ended(world, SNAPSHOT, name)
        assert status["phase"] == "Failed" and "machine mute can write" in status["message"]
    assert not (await world.client.list(VOLUME_SNAPSHOT)).items
    await world.change("mute", powerState="Paused")
    assert await snapshot(Cluster(world.client, "default"), "mute", "s", "", 60) == 0


async def test_two_snapshots_of_a_machine_take_turns(world: World) -> None:
    await with_disk(world)
    for name in ("one", "two"):
        await make(world, SNAPSHOT, name, machineName="db")
    for name in ("one", "two"):
        assert (await ended(world, SNAPSHOT, name))["quiesced"]
    assert world.runtimes["a"].calls["qga/fsfreeze"] == 2


async def test_a_guest_that_does_not_answer_is_not_copied(world: World) -> None:
    await with_disk(world)
    world.runtimes["a"].refuses["qga/fsfreeze"] = RuntimeFault(502, "the guest agent does not answer")
    await make(world, SNAPSHOT, "first", machineName="db")
    status = await ended(world, SNAPSHOT, "first")
    assert status["phase"] == "Failed" and not status["quiesced"]
    assert "were not frozen" in status["message"]


async def test_a_guest_thaws_by_itself_if_nobody_lets_it_go(world: World) -> None:
    await with_disk(world)
    mark = {"metadata": {"annotations": {"kairon.zyvor.dev/quiesce-request": "gone@then"}}}
    await world.client.patch(MACHINE, "db", mark, "default")
    calls = world.runtimes["a"].calls
    await eventually(lambda: calls["qga/fsthaw"])
    assert calls["qga/fsfreeze"] == 1
    await make(world, SNAPSHOT, "next", machineName="db")
    assert (await ended(world, SNAPSHOT, "next"))["quiesced"]


async def test_a_guest_that_was_not_frozen_until_its_volumes_were_saved(world: World) -> None:
    """It has booted meanwhile, or somebody in it has thawed it."""
    await with_disk(world)
    world.runtimes["a"].thawed = 0
    await make(world, SNAPSHOT, "first", machineName="db")
    status = await ended(world, SNAPSHOT, "first")
    assert status["phase"] == "Failed" and not status["quiesced"]
    assert "were not frozen" in status["message"]
    world.runtimes["a"].thawed = 1
    await make(world, SNAPSHOT, "second", machineName="db")
    assert (await ended(world, SNAPSHOT, "second"))["quiesced"]
    assert not world.seen("db")["metadata"].get("annotations")


async def test_a_storage_that_needs_more_than_a_minute_does_not_hold_the_guest(world: World) -> None:
    await with_disk(world, storage=False)
    await make(world, SNAPSHOT, "first", machineName="db")
    await eventually(lambda: world.runtimes["a"].calls["qga/fsthaw"])
    saved = {"status": {"readyToUse": True, "creationTime": "2026-01-01T00:00:00Z", "restoreSize": "1Mi"}}
    await world.client.patch(VOLUME_SNAPSHOT, "first-data", saved, "default", subresource="status")
    status = await ended(world, SNAPSHOT, "first")
    assert status["phase"] == "Failed" and not status["quiesced"]


@pytest.mark.parametrize("power", ["Running", "Halted"])
async def test_a_run_during_the_copy_is_noticed_unless_the_guest_was_frozen(world: World, power: str) -> None:
    controller = await world.control()
    await world.node("a", claims=world.folder)
    await world.claim("data")
    await world.machine("db", image=None, volumes=DISK, guestAgent={"enabled": True})
    await world.reach("db", "Running")
    await world.change("db", powerState=power)
    await world.reach("db", power)

    async def report(**status: object) -> None:
        await world.client.patch(
            VOLUME_SNAPSHOT, "first-data", {"status": status}, "default", subresource="status"
        )

    await make(world, SNAPSHOT, "first", machineName="db")
    await eventually(lambda: world.client.find(VOLUME_SNAPSHOT, "first-data", "default"))
    await report(creationTime="2026-01-01T00:00:00Z")
    await asyncio.sleep(5)
    controller.cancel()
    await asyncio.gather(controller, return_exceptions=True)
    for later in ("Running", "Halted"):
        await world.change("db", powerState=later)
    await report(readyToUse=True, restoreSize="1Mi")
    await world.control()
    status = await ended(world, SNAPSHOT, "first")
    assert (status["phase"], status["quiesced"]) == (
        ("Succeeded", True) if power == "Running" else ("Failed", False)
    )


async def test_what_was_saved_before_is_not_taken_for_a_new_snapshot(world: World) -> None:
    await with_disk(world)
    await make(world, SNAPSHOT, "daily", machineName="db")
    assert (await ended(world, SNAPSHOT, "daily"))["phase"] == "Succeeded"
    await world.client.delete(SNAPSHOT, "daily", "default")
    await make(world, SNAPSHOT, "daily", machineName="db")
    status = await ended(world, SNAPSHOT, "daily")
    assert status["phase"] == "Failed"
    assert status["message"].startswith("VolumeSnapshot daily-data already exists from an earlier snapshot")


async def test_each_volume_is_saved_however_alike_their_names_are(world: World) -> None:
    folder = await world.storage()
    await world.control()
    await world.node("a", claims=folder)
    names = {"data.1": "one", "data-1": "two", "Data-1": "three"}
    for claim in names.values():
        await world.claim(claim)
    volumes = [{"name": name, "claimName": claim} for name, claim in names.items()]
    await world.machine("db", image=None, volumes=volumes, guestAgent={"enabled": True})
    await world.reach("db", "Running")
    # Longer than the value of a label may be.
    name = "before-the-upgrade-of-everything-that-runs-in-the-cellar-of-this-house"
    await make(world, SNAPSHOT, name, machineName="db")
    status = await ended(world, SNAPSHOT, name)
    assert status["phase"] == "Succeeded"
    saved = (await world.client.list(VOLUME_SNAPSHOT)).items
    assert {one["spec"]["source"]["persistentVolumeClaimName"] for one in saved} == set(names.values())


async def test_a_restore_of_what_is_gone_or_into_a_claim_in_use_fails(world: World) -> None:
    await with_disk(world)
    await make(world, SNAPSHOT, "first", machineName="db")
    await ended(world, SNAPSHOT, "first")
    await make(world, RESTORE, "one", snapshotName="first", targetClaimName="copy")
    assert (await ended(world, RESTORE, "one"))["phase"] == "Succeeded"
    # A machine may have written the claim since then.
    await make(world, RESTORE, "two", snapshotName="first", targetClaimName="copy")
    assert (await ended(world, RESTORE, "two"))["message"] == (
        "PersistentVolumeClaim copy already exists: create a new MachineSnapshotRestore "
        "with another spec.targetClaimName (kaironctl restore --target-claim)"
    )
    await world.client.delete(VOLUME_SNAPSHOT, "first-data", "default")
    await make(world, RESTORE, "three", snapshotName="first", targetClaimName="other")
    message = (await ended(world, RESTORE, "three"))["message"]
    assert message == (
        "VolumeSnapshot first-data, which held the snapshot's data, was deleted, "
        "so this snapshot cannot be restored; use or take another one"
    )


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"machineName": "none"}, "machine none not found"),
        (
            {"machineName": "web"},
            "machine web has no volumes, and a snapshot does not include the local disk: "
            "to save that disk, use kaironctl state save, which stores the state on the same disk",
        ),
    ],
)
async def test_what_cannot_be_saved_says_why(world: World, spec: dict, message: str) -> None:
    await world.control()
    await world.machine("web")
    await make(world, SNAPSHOT, "first", **spec)
    assert (await ended(world, SNAPSHOT, "first"))["message"] == message
    await make(world, RESTORE, "again", snapshotName="first", targetClaimName="copy")
    assert (await ended(world, RESTORE, "again"))["message"] == message


async def test_a_claim_that_is_deleted_outlasts_the_machine_that_has_its_disk(world: World) -> None:
    disk = await with_disk(world)
    await world.client.delete("PersistentVolumeClaim", "data", "default")
    await world.change("db", powerState="Halted")
    await world.reach("db", "Halted")
    assert not await gone(world, "data") and disk.exists()
    await world.machine("late", image=None, volumes=DISK)
    late = await world.reach("late", "Error")
    assert (
        late["status"]["message"]
        == "PersistentVolumeClaim data is being deleted: use another PVC in spec.volumes"
    )
    await world.client.delete(MACHINE, "db", "default")
    await eventually(lambda: gone(world, "data"))


async def test_a_claim_outlasts_a_machine_whose_spec_names_another_one_since_it_was_made(
    world: World,
) -> None:
    await with_disk(world)
    await world.claim("other")
    await world.change("db", volumes=[{"name": "data", "claimName": "other"}])
    await world.until(lambda: "spec.volumes" in world.seen("db")["status"]["message"])
    for name in ("data", "other"):
        await world.client.delete("PersistentVolumeClaim", name, "default")
    await eventually(lambda: gone(world, "other"))
    assert not await gone(world, "data")
    await world.change("db", powerState="Stopped")
    await eventually(lambda: gone(world, "data"))


async def test_a_claim_outlasts_a_machine_that_is_just_being_made_with_it(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    await with_disk(world)
    await world.change("db", powerState="Stopped")
    await world.reach("db", "Stopped")
    runtime = world.runtimes["a"]
    create = runtime.create

    async def slow(request: dict) -> Record:
        """As with a large image."""
        await world.client.delete("PersistentVolumeClaim", "data", "default")
        for _ in range(3):
            await asyncio.sleep(5)
        return await create(request)

    monkeypatch.setattr(runtime, "create", slow)
    await world.change("db", powerState="Running")
    await world.reach("db", "Running")
    assert not await gone(world, "data")


def test_a_copy_for_which_there_is_no_room_leaves_none_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*arguments: object) -> int:
        raise OSError(errno.ENOSPC, "No space left on device")

    (tmp_path / "disk.img").write_bytes(b"disk")
    monkeypatch.setattr(disks, "_copy_range", fail)
    with pytest.raises(OSError, match="No space left"):
        disks.copy(tmp_path / "disk.img", tmp_path / "copy.img")
    assert [path.name for path in tmp_path.iterdir()] == ["disk.img"]
