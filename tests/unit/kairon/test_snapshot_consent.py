"""A snapshot omits a machine's local disk only if its request says so."""

import pytest
from tests.unit.kairon.disks import DISK, ended, make

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.snapshots import snapshot
from kairon.kinds.tables import RESTORE, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.ui.actions import perform

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def cluster(world):
    """The machine `db` boots from an image, and has a PVC."""
    folder = await world.storage()
    await world.control()
    await world.node("a", claims=folder)
    await world.claim("data")
    await world.machine("db", volumes=DISK, guestAgent={"enabled": True})
    await world.reach("db", "Running")
    return Cluster(world.client, "default")


@pytest.mark.parametrize("power", ["Running", "Halted"])
async def test_no_client_omits_the_local_disk_silently(world, cluster, power):
    await world.change("db", powerState=power, image=None)
    await world.reach("db", power)
    await make(world, SNAPSHOT, "nightly", machineName="db")
    status = await ended(world, SNAPSHOT, "nightly")
    assert status["phase"] == "Failed" and "spec.withoutLocalDisk" in status["message"]
    with pytest.raises(CtlError, match="--without-local-disk"):
        await snapshot(cluster, "db", "s", "", 60)
    with pytest.raises(CtlError, match="has a local disk"):
        await perform(cluster, "snapshot", "db", {"name": "s"})
    assert not (await world.client.list(VOLUME_SNAPSHOT)).items
    assert not world.runtimes["a"].calls["qga/fsfreeze"]


async def test_an_accepted_omission_is_named_by_the_snapshot_and_by_its_restore(world, cluster, capsys):
    assert await snapshot(cluster, "db", "s", "", 60, without_local_disk=True) == 0
    assert "Succeeded: all volumes are saved; the snapshot does not" in capsys.readouterr().out
    await make(world, RESTORE, "r", snapshotName="s", targetClaimName="copy")
    status = await ended(world, RESTORE, "r")
    assert status["phase"] == "Succeeded" and "does not include the machine's local disk" in status["message"]
    await perform(cluster, "snapshot", "db", {"name": "page", "withoutLocalDisk": "yes"})
    assert (await ended(world, SNAPSHOT, "page"))["phase"] == "Succeeded"
