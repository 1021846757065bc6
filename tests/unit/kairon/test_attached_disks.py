"""An edit of spec.volumes waits for a restart. Until then, every operation acts on the attached disks."""

import asyncio
import json

import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.disks import ended, make

from kairon.controller.offers import takes_live
from kairon.ctl import snapshots
from kairon.ctl.cluster import Cluster
from kairon.kinds.tables import MACHINE, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.kinds.volumes import bound_volumes

pytestmark = pytest.mark.tier("medium")


DATA, LOGS, NEW = ({"name": name, "claimName": f"{name}-claim"} for name in ("data", "logs", "new"))
EDITS = {"removed": [LOGS], "added": [DATA, LOGS, NEW], "swapped": [NEW | {"name": "data"}, LOGS], "none": []}


async def edited(world, volumes, storage=True):
    folder = await world.storage() if storage else world.folder
    await world.control()
    await world.node("a", claims=folder, live=False)
    for volume in (DATA, LOGS, NEW):
        await world.claim(volume["claimName"])
    await world.machine("db", image=None, volumes=[DATA, LOGS], guestAgent={"enabled": True})
    await world.reach("db", "Running")
    if volumes is not None:
        await world.change("db", volumes=volumes)
        await world.until(lambda: "spec.volumes" in world.seen("db")["status"]["message"])
    return folder


async def saved(world):
    items = (await world.client.list(VOLUME_SNAPSHOT, "default")).items
    return {item["metadata"]["name"]: item["spec"]["source"]["persistentVolumeClaimName"] for item in items}


@pytest.mark.parametrize("edit", EDITS)
async def test_a_snapshot_saves_the_attached_disks(world, edit):
    await edited(world, EDITS[edit])
    assert await snapshots.snapshot(Cluster(world.client, "default"), "db", "s", "", 600) == 0
    assert await saved(world) == {"s-data": "data-claim", "s-logs": "logs-claim"}


async def test_a_snapshot_of_a_stopped_machine_follows_its_spec(world):
    await edited(world, [LOGS])
    await world.change("db", powerState="Stopped")
    await world.reach("db", "Stopped")
    await make(world, SNAPSHOT, "s", machineName="db")
    assert (await ended(world, SNAPSHOT, "s"))["phase"] == "Succeeded"
    assert await saved(world) == {"s-logs": "logs-claim"}


async def test_a_snapshot_keeps_the_disks_that_it_started_with(world):
    await edited(world, None, storage=False)
    await make(world, SNAPSHOT, "s", machineName="db")
    await asyncio.sleep(2)
    for name in await saved(world):
        taken = {"status": {"creationTime": "2026-01-01T00:00:00Z"}}
        await world.client.patch(VOLUME_SNAPSHOT, name, taken, "default", subresource="status")

    async def started():
        return "volumeSnapshots" in (await world.client.get(SNAPSHOT, "s", "default")).get("status", {})

    await eventually(started)
    await world.change("db", powerState="Stopped", volumes=[NEW])
    await world.reach("db", "Stopped")
    for name in await saved(world):
        ready = {"status": {"readyToUse": True}}
        await world.client.patch(VOLUME_SNAPSHOT, name, ready, "default", subresource="status")
    status = await ended(world, SNAPSHOT, "s")
    assert [row["volumeName"] for row in status["volumeSnapshots"]] == ["data", "logs"]
    assert (status["phase"], list(await saved(world))) == ("Succeeded", ["s-data", "s-logs"])


async def test_a_stored_status_may_name_only_the_claims(world):
    await edited(world, [LOGS])
    await world.change("db", powerState="Halted")
    await world.reach("db", "Halted")
    await world.agents.pop("a").stop()
    await world.client.patch(MACHINE, "db", {"status": {"volumes": None}}, "default", subresource="status")
    await eventually(lambda: "volumes" not in world.view.machine(("default", "db"))["status"])
    await make(world, SNAPSHOT, "s", machineName="db")
    assert (await ended(world, SNAPSHOT, "s"))["phase"] == "Succeeded"
    assert sorted((await saved(world)).values()) == ["data-claim", "logs-claim"]


async def test_only_an_explicit_cold_migration_applies_the_edit(world):
    await world.node("b", claims=await edited(world, [LOGS]), live=False)
    await world.migrate("db", "auto")
    await world.until(lambda: world.phase("auto") not in ("", "Pending"))
    assert world.phase("auto") == "Blocked" and "spec.volumes" in world.seen("auto")["status"]["message"]
    await world.migrate("db", "cold", strategy="cold")
    await world.reach("cold", "Succeeded")
    assert "data-claim" not in json.dumps(world.runtimes["b"].vms)


async def test_placement_and_live_migration_consider_the_attached_disks():
    class Client:
        async def find(self, kind, name, namespace):
            return {"metadata": {}, "spec": {"volumeName": f"pv-{name}"}}

        async def get(self, kind, name):
            return name

    status = {"nodeName": "a", "runtimeID": "1", "claims": ["data-claim"], "volumes": [DATA]}
    machine = {"metadata": {"name": "db", "namespace": "default"}, "spec": {"volumes": []}, "status": status}
    assert await bound_volumes(Client(), machine) == ["pv-data-claim"]
    offers = {"migration": [{"live": True, "requiresSharedStorage": True, "transports": ["tcp"]}]}
    assert takes_live(offers, offers, machine)
