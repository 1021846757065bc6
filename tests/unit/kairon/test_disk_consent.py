"""Nothing deletes a local disk without a consent that names that loss."""

import asyncio

import pytest
from tests.unit.kairon.world import DISCARD

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.machines import set_power
from kairon.kinds.tables import MACHINE, MIGRATION
from kairon.runtime.errors import BadRequest
from kairon.runtime.qemu import uefi
from kairon.ui.actions import perform

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def cluster(world):
    """Machine `web` runs on node a with a local disk."""
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.node("b")
    return Cluster(world.client, "default")


def deletions(world):
    return world.runtimes["a"].calls["delete"]


async def test_stop_is_refused_and_names_both_remedies(world, cluster):
    with pytest.raises(CtlError, match=r"deletes its local disk.*kaironctl halt web.*--discard-disk"):
        await set_power(cluster, "web", "Stopped", 60)
    assert (await cluster.machine("web"))["spec"]["powerState"] == "Running"
    assert await set_power(cluster, "web", "Stopped", 60, discard_disk=True) == 0
    assert deletions(world) == 1


async def test_the_dashboard_passes_on_the_consent(world, cluster):
    with pytest.raises(CtlError, match="deletes its local disk"):
        await perform(cluster, "stop", "web", {"discard": ""})
    await perform(cluster, "stop", "web", {"discard": "yes"})
    await world.reach("web", "Stopped")


@pytest.mark.parametrize("then", ["start", "discard", "migrate"])
async def test_a_bare_power_state_only_halts(world, cluster, then):
    await world.change("web", powerState="Stopped")
    assert "--discard-disk" in (await world.reach("web", "Halted"))["status"]["message"]
    if then == "start":
        await set_power(cluster, "web", "Running", 60)
    elif then == "discard":
        assert await set_power(cluster, "web", "Stopped", 60, discard_disk=True) == 0
    else:
        await world.reach(await world.migrate("web"), "Starting")
    assert deletions(world) == (then == "discard")


async def test_a_consent_serves_one_disk(world, cluster):
    await world.stop("web")
    await world.reach("web", "Stopped")
    await asyncio.sleep(1)
    await world.change("web", powerState="Running")
    await world.reach("web", "Running")
    await world.change("web", powerState="Stopped")
    await world.reach("web", "Halted")
    assert deletions(world) == 1


async def test_a_disk_that_the_status_does_not_show_yet_is_kept(world, cluster):
    await world.agents.pop("a").stop()
    await world.client.patch(MACHINE, "web", {"status": {"runtimeID": None}}, "default", subresource="status")
    migration = await world.migrate("web", strategy="cold")
    await world.until(lambda: world.seen("web")["spec"]["powerState"] == "Stopped")
    await world.node("a")
    assert "--discard-disk" in (await world.reach(migration, "Failed"))["status"]["message"]
    await world.until(lambda: world.seen("web")["spec"]["powerState"] == world.phase("web") == "Running")
    assert not deletions(world)


async def test_a_bare_cold_migration_waits_for_the_consent(world, cluster):
    migration = await world.migrate("web", strategy="cold")
    assert "discard-disk=true" in (await world.reach(migration, "Blocked"))["status"]["message"]
    await world.client.patch(MIGRATION, migration, {"metadata": DISCARD}, "default")
    await world.reach(migration, "Succeeded")
    assert world.on("web") == ["b"] and not world.seen("web")["metadata"].get("annotations")


@pytest.mark.parametrize("power", ["Paused", "Halted", "Stopped"])
async def test_an_edit_of_the_node_keeps_the_disk_in_every_power_state(world, cluster, power):
    await world.change("web", powerState=power)
    await asyncio.sleep(5)
    await world.change("web", nodeName="b")
    await asyncio.sleep(30)
    assert world.on("web") == ["a"]
    assert "local disk is on node a" in world.seen("web")["status"]["message"]


async def test_a_machine_that_was_stored_as_stopped_stays_so_and_starts(world):
    await world.machine("web", powerState="Stopped", nodeName="a")
    status = {"phase": "Stopped", "nodeName": "a", "runtimeID": ""}
    await world.client.patch(MACHINE, "web", {"status": status}, "default", subresource="status")
    await world.control()
    await world.node("a")
    await asyncio.sleep(5)
    assert world.phase("web") == "Stopped"
    assert await set_power(Cluster(world.client, "default"), "web", "Running", 60) == 0


async def test_a_consent_is_not_left_on_a_machine_without_a_node(world):
    await world.machine("web")
    cluster = Cluster(world.client, "default")
    await set_power(cluster, "web", "Stopped", 0, discard_disk=True)
    assert not (await cluster.machine("web"))["metadata"].get("annotations")


def test_the_remedy_for_damaged_uefi_variables_has_the_consent(tmp_path, monkeypatch):
    template = tmp_path / "variables"
    template.write_bytes(bytes(8))
    monkeypatch.setattr(uefi, "_VARIABLES", template)
    with pytest.raises(BadRequest, match="kaironctl stop --discard-disk"):
        uefi._decoded("AAAA")


async def machine_beside_a_leftover(world):
    """The VM belongs to a Machine of the same name that the cluster has forgotten."""
    await world.node("a")
    request = {
        "name": "kairon-default-web",
        "uuid": "earlier",
        "image": "disk.img",
        "vcpus": 1,
        "memory_mib": 512,
    }
    leftover = world.runtimes["a"].put(request)
    await world.control()
    await world.machine("web")
    assert "an earlier machine named web" in (await world.reach("web", "Error"))["status"]["message"]
    assert world.runtimes["a"].vms["kairon-default-web"]["status"] == "stopped"
    return leftover["id"]


async def test_a_new_machine_neither_boots_nor_deletes_a_leftover_disk(world):
    await machine_beside_a_leftover(world)
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: not world.seen("web"))
    assert world.runtimes["a"].calls == {"stop": 1}


async def test_a_leftover_disk_is_adopted_on_request(world):
    leftover = await machine_beside_a_leftover(world)
    marks = {"kairon.zyvor.dev/adopt-only": "true"}
    await world.client.patch(MACHINE, "web", {"metadata": {"annotations": marks}}, "default")
    machine = await world.reach("web", "Running")
    assert machine["status"]["runtimeID"] == leftover
    assert not marks.keys() & machine["metadata"].get("annotations", {})


async def test_a_leftover_disk_is_discarded_on_request(world):
    leftover = await machine_beside_a_leftover(world)
    await world.stop("web")
    await world.reach("web", "Stopped")
    await world.change("web", powerState="Running")
    assert (await world.reach("web", "Running"))["status"]["runtimeID"] != leftover
