"""Full disks and overlapping operations, with real agents and runtimes and simulated guests."""

import asyncio
import tempfile
from dataclasses import replace
from pathlib import Path

import pytest
from tests.conftest import own_port
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.disks import DISK, ended, make, with_disk
from tests.unit.kairon.live import RUNTIME, LiveWorld

from kairon.ctl import machines, relay
from kairon.ctl.cluster import Cluster
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, SNAPSHOT, VOLUME_SNAPSHOT
from kairon.runtime.fake import Fake, FakeGuest
from kairon.runtime.migrations import Migrations
from kube32.client.objects import condition

pytestmark = pytest.mark.tier("medium")


SAVED = {"status": {"readyToUse": True, "creationTime": "2026-01-01T00:00:00Z", "restoreSize": "1Mi"}}


@pytest.fixture
async def live(world, clock):
    """Machine `web` runs on node a with a PVC and a guest agent. No storage answers its snapshots."""
    clock.network_s = 0.002
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        found = LiveWorld(world, Path(folder), own_port())
        await world.control()
        await world.claim("data")
        resources = {"maxCpu": "4", "maxMemory": "1Gi"}
        await world.machine(
            "web", volumes=DISK, guestAgent={"enabled": True}, resources=resources, nodeName="a"
        )
        for node in (found.a, found.b):
            node.options = replace(node.options, claims=Path(folder))
            await node.start()
        await world.reach("web", "Running")
        try:
            yield found
        finally:
            await found.close()


async def warned(world, reason):
    async def messages():
        events = (await world.client.list("Event", "default")).items
        return [one["message"] for one in events if (one["reason"], one["type"]) == (reason, "Warning")]

    return (await eventually(messages))[0]


async def test_a_stalled_guest_is_not_ready_and_resumes_by_itself(live):
    live.a.fake.faults.ask("stalls", 1)
    machine = await live.world.reach("web", "Blocked")
    assert condition(machine, "Ready")["status"] == "False" and "disk is full" in machine["status"]["message"]
    assert "disk is full" in await warned(live.world, "Stalled")
    await live.a.restart_daemon()
    await live.world.migrate("web", "move")
    assert "disk is full" in (await live.world.reach("move", "Blocked"))["status"]["message"]
    live.a.fake.faults.ask("stalls", 0)
    assert (await live.world.reach("move", "Succeeded"))["status"]["effectiveStrategy"] == "live"


async def test_a_storage_error_that_is_already_over_is_reported(live):
    (held,) = live.a.daemon.machines
    held.guest.storage_error = "cannot write volume data: Input/output error"
    assert await warned(live.world, "StorageError") == held.guest.storage_error
    assert live.world.phase("web") == "Running"


async def test_a_stall_during_a_transfer_is_reported(live):
    live.a.fake.faults.ask("transfer stalls", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Running")
    live.a.fake.faults.ask("stalls", 1)
    await live.world.reach("web", "Blocked")
    assert live.world.phase("move") == "Running"


@pytest.mark.parametrize("power", ["Halted", "Stopped", None])
async def test_a_forced_power_off_is_reported(live, capsys, power):
    world = live.world
    live.a.fake.faults.ask("stalls", 1)
    if power is None:
        await world.client.delete(MACHINE, "web", "default")
    else:
        await machines.set_power(
            Cluster(world.client, "default"), "web", power, 60, discard_disk=power == "Stopped"
        )
        assert "warning: the machine was forced off" in capsys.readouterr().err
        await asyncio.sleep(10)
        assert condition(world.seen("web"), "Ready")["reason"] == "ForcedOff"
    assert "disk is full" in await warned(world, "ForcedOff")


@pytest.mark.parametrize("power", ["Halted", "Stopped"])
async def test_a_forced_power_off_is_reported_if_the_machine_changes_during_its_shutdown(
    live, monkeypatch, power
):
    world, stop = live.world, FakeGuest.stop

    async def stop_after_an_edit(guest, patience_s):
        await world.client.patch(MACHINE, "web", {"metadata": {"labels": {"edited": "yes"}}}, "default")
        return await stop(guest, patience_s)

    monkeypatch.setattr(FakeGuest, "stop", stop_after_an_edit)
    live.a.fake.faults.ask("stalls", 1)
    await machines.set_power(
        Cluster(world.client, "default"), "web", power, 60, discard_disk=power == "Stopped"
    )
    assert world.seen("web")["metadata"]["labels"]["edited"] == "yes"
    assert condition(world.seen("web"), "Ready")["reason"] == "ForcedOff"
    assert "disk is full" in await warned(world, "ForcedOff")


async def test_a_paused_guest_that_is_lost_gets_a_warning(live):
    await live.world.change("web", powerState="Paused")
    await live.world.reach("web", "Paused")
    live.a.machine.become("stopped")
    assert "stopped unexpectedly" in await warned(live.world, "RuntimeFailed")


async def frozen_for_a_snapshot(live):
    await make(live.world, SNAPSHOT, "s", machineName="web", withoutLocalDisk=True)
    await eventually(lambda: live.world.client.find(VOLUME_SNAPSHOT, "s-data", "default"))
    assert live.a.machine.state["frozen"]


async def is_quiesced(world):
    await world.client.patch(VOLUME_SNAPSHOT, "s-data", SAVED, "default", subresource="status")
    return (await ended(world, SNAPSHOT, "s"))["quiesced"]


async def test_a_migration_waits_for_a_snapshot(live):
    await frozen_for_a_snapshot(live)
    await live.world.migrate("web", "move", strategy="live")
    assert "MachineSnapshot s" in (await live.world.reach("move", "Blocked"))["status"]["message"]
    assert await is_quiesced(live.world)
    await live.world.reach("move", "Succeeded")
    assert not live.b.machine.state["frozen"]


async def test_a_halt_waits_for_a_snapshot(live):
    await frozen_for_a_snapshot(live)
    await live.world.change("web", powerState="Halted")
    await live.world.until(lambda: "snapshot" in live.world.seen("web")["status"]["message"])
    assert await is_quiesced(live.world)
    await live.world.reach("web", "Halted")


async def test_a_snapshot_waits_for_a_migration(live):
    world = live.world
    live.a.fake.faults.ask("transfer stalls", 1)
    await world.migrate("web", "move", strategy="live")
    await world.reach("move", "Running")
    await make(world, SNAPSHOT, "s", machineName="web", withoutLocalDisk=True)
    await asyncio.sleep(2)
    assert (
        "waiting for migration move"
        in (await world.client.get(SNAPSHOT, "s", "default"))["status"]["message"]
    )
    live.a.fake.faults.ask("transfer stalls", 0)
    await eventually(lambda: world.client.find(VOLUME_SNAPSHOT, "s-data", "default"))
    assert live.b.machine.state["frozen"] and await is_quiesced(world)


async def test_a_guest_that_was_paused_while_frozen_is_thawed_on_its_new_node(live):
    world = live.world
    await frozen_for_a_snapshot(live)
    await world.change("web", powerState="Paused")
    await world.reach("web", "Paused")
    await is_quiesced(world)
    await world.reach(await world.migrate("web", strategy="live"), "Succeeded")
    assert live.b.machine.state["frozen"]
    await world.change("web", powerState="Running")
    await eventually(lambda: not live.b.machine.state["frozen"])


async def test_a_state_restore_plugs_later_hardware_again(live, monkeypatch):
    runtime, steps = live.a.daemon.machines, []
    held = runtime.named(RUNTIME)
    record = await live.a.agent.context.runtime.find(RUNTIME)
    await live.a.agent.context.runtime.post(record, "snapshot", {"tag": "small"})
    await live.world.change("web", resources={"cpu": "2", "memory": "768Mi"})
    await live.world.until(lambda: live.world.seen("web")["status"]["appliedMemoryMiB"] == 768)
    start = Fake.start

    async def started(fake, machine, *arguments, **options):
        steps.append((machine.hardware.plugged_vcpus, list(machine.hardware.plugged_memory_mib)))
        return await start(fake, machine, *arguments, **options)

    async def plug(guest, **more):
        steps.append(more)

    monkeypatch.setattr(Fake, "start", started)
    monkeypatch.setattr(FakeGuest, "plug", plug)
    await runtime.restore(held, "small")
    assert steps == [(0, []), {"vcpus": 1}, {"memory_mib": 256}]


async def test_the_end_of_a_console_names_the_new_node(live, capsys):
    before = live.world.seen("web")
    await live.world.reach(await live.world.migrate("web", strategy="live"), "Succeeded")
    await relay.report_end(Cluster(live.world.client, "default"), before)
    assert "machine web has moved to node b" in capsys.readouterr().err


async def test_a_blocked_migration_does_not_move_a_later_machine_of_the_same_name(world):
    controller = await world.control()
    await world.node("a", live=False)
    await world.node("b", live=False)
    await world.machine("web")
    await world.reach("web", "Running")
    await world.migrate("web", "move")
    assert ".;" not in (await world.reach("move", "Blocked"))["status"]["message"]
    controller.cancel()
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: not world.seen("web"))
    await world.machine("web")
    await world.control()
    await world.reach("move", "Cancelled")


@pytest.mark.parametrize(
    ("label", "text"),
    [(NAMES.label_storage_domain, "storage-domain"), (NAMES.label_network_domain, "network-domain")],
)
@pytest.mark.parametrize(("source", "target"), [("x", "y"), ("x", "x"), ("x", None), (None, "y")])
async def test_a_migration_stays_within_its_domains(world, label, text, source, target):
    await world.control()
    await world.node("a", {label: source} if source else {})
    await world.node("b", {label: target} if target else {})
    await world.machine("web", nodeName="a")
    await world.reach("web", "Running")
    await world.migrate("web", "move", strategy="cold", discard=True)
    if (source, target) == ("x", "y"):
        message = (await world.reach("move", "Blocked"))["status"]["message"]
        assert f"different kairon.zyvor.dev/{text} label" in message
    else:
        await world.reach("move", "Succeeded")


@pytest.mark.parametrize("moment", ["offer", "start"])
async def test_a_state_that_is_saved_while_a_migration_is_prepared_is_not_lost(live, monkeypatch, moment):
    runtime, step = live.a.daemon.machines, getattr(Migrations, moment)

    async def save_first(*arguments):
        await runtime.save(runtime.named(RUNTIME), "late")
        return await step(*arguments)

    monkeypatch.setattr(Migrations, moment, save_first)
    await live.world.migrate("web", "move", strategy="live")
    assert "saved VM states" in (await live.world.reach("move", "Failed"))["status"]["message"]
    await eventually(lambda: live.b.status == "" and not runtime.named(RUNTIME).record.network_quiesced)
    assert await live.a.machine.snapshots() == ["late"]


async def test_a_halt_during_a_short_state_restore_is_carried_out(world):
    await with_disk(world)
    await asyncio.sleep(10)
    vm = world.runtimes["a"].vms["kairon-default-db"]
    vm["status"] = "creating"
    await world.change("db", powerState="Halted")
    await world.reach("db", "Starting")
    await asyncio.sleep(0.5)
    vm["status"] = "running"  # before the agent's next poll
    await asyncio.sleep(5)
    assert world.phase("db") == "Halted"


async def test_the_end_of_a_console_names_the_target_before_the_machine_is_reassigned(world, capsys):
    machine = await world.machine("web", nodeName="a")
    status = {"status": {"phase": "Cutover", "targetNode": "b"}}
    await world.client.patch(MIGRATION, await world.migrate("web"), status, "default", subresource="status")
    await relay.report_end(Cluster(world.client, "default"), machine)
    assert "machine web has moved to node b" in capsys.readouterr().err
