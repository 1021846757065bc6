"""Live migration from the MachineMigration to the machine that runs elsewhere, and every way in which it can end."""

import asyncio
import errno
import tempfile
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import pytest
from tests.conftest import own_port
from tests.unit.controllers.clock import Clock
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.disks import make
from tests.unit.kairon.live import RUNTIME, LiveWorld, Node
from tests.unit.kairon.world import World, finalizers

from kairon.controller.migrations import Migrations
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.fencing import fence
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, NETWORK_POLICY, QUOTA, phase_of
from kairon.node import move
from kairon.peer.adapter import Adapter
from kairon.peer.client import Peer, PeerUnable
from kairon.peer.journal import Journal
from kairon.runtime.errors import VmmFault
from kairon.runtime.fake import FakeGuest
from kairon.runtime.network.taps import Taps
from kairon.runtime.request import VmRequest, read

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def live(world: World, clock: Clock, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[LiveWorld]:
    """A machine that runs on node a, and node b. At no time two guests may run."""
    clock.network_s = 0.02
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        found = await LiveWorld.make(world, Path(folder), own_port())
        monkeypatch.setattr(FakeGuest, "become", found.watch(FakeGuest.become))
        try:
            yield found
            assert found.most <= 1
        finally:
            await found.close()


async def stayed(live: LiveWorld, phase: str) -> str:
    """The migration ended in `phase`, the machine runs where it was, and nothing is left of the try; the message."""
    migration = await live.world.reach("move", phase)
    await eventually(lambda: live.b.status == "" and not finalizers(live.world.seen("move")))
    assert live.running() == ["a"]
    record = live.a.daemon.machines.named(RUNTIME).record  # type: ignore[union-attr]
    assert record.hold is None and not record.network_quiesced
    assert not list(live.a.folder.glob("state/departures/*.json"))
    return str(migration["status"]["message"])


async def test_a_running_machine_moves_with_its_memory(live: LiveWorld) -> None:
    before = live.a.machine.count
    await live.world.migrate("web", "move", strategy="live")
    migration = await live.world.reach("move", "Succeeded")
    assert [phase for name, phase in live.world.history if name == "move"] == [
        "",
        "Starting",
        "Running",
        "Cutover",
        "Adopting",
        "Succeeded",
    ]
    await eventually(lambda: live.a.status == "")
    assert live.running() == ["b"]
    assert live.b.machine.count >= before
    assert migration["status"]["ramTransferred"] == migration["status"]["ramTotal"] > 0
    machine = live.world.seen("web")
    assert machine["spec"]["nodeName"] == machine["status"]["nodeName"] == "b"


async def test_a_vm_lost_at_cutover_restarts_only_after_the_suggested_remedy(live, monkeypatch):
    assign = Migrations._assign

    async def lose_the_vm_first(*arguments):
        if held := live.b.daemon.machines.named(RUNTIME):
            await live.b.daemon.machines.delete(held.record.id, shutdown_s=0)
        await assign(*arguments)

    monkeypatch.setattr(Migrations, "_assign", lose_the_vm_first)
    await live.world.migrate("web", "move", strategy="live")
    machine = await live.world.reach("web", "Blocked")
    assert live.running() == []
    assert f"remove the machine's annotation {NAMES.ann_adopt_only}" in machine["status"]["message"]
    removal = {"metadata": {"annotations": {NAMES.ann_adopt_only: None}}}
    await live.world.client.patch(MACHINE, "web", removal, "default")
    await live.world.reach("move", "Succeeded")
    assert live.running() == ["b"]


@pytest.mark.parametrize(("power", "status"), [("Paused", "paused"), ("Halted", "stopped")])
async def test_a_machine_that_does_not_run_moves_as_it_is(live: LiveWorld, power: str, status: str) -> None:
    """With its memory, or at least with its own disk; nobody has to ask for a live migration."""
    await live.world.power("web", power)
    await live.world.reach("web", power)
    live.most = 0
    await live.world.migrate("web", "move")
    migration = await live.world.reach("move", "Succeeded")
    assert migration["status"]["effectiveStrategy"] == "live"
    await eventually(lambda: live.a.status == "")
    assert live.b.status == status and live.most == 0
    await live.world.change("web", powerState="Running")
    await eventually(lambda: live.running() == ["b"])


async def test_a_halted_machine_that_cannot_be_taken_stays_halted(live: LiveWorld) -> None:
    await live.world.change("web", powerState="Halted")
    await live.world.reach("web", "Halted")
    live.a.fake.faults.ask("transfer fails", 1)
    await live.world.migrate("web", "move")
    await live.world.reach("move", "Failed")
    await eventually(lambda: live.b.status == "" and live.a.status == "stopped")
    assert live.a.machine is None


async def test_a_target_that_cannot_take_it_leaves_the_source_alone(live: LiveWorld) -> None:
    live.b.fake.faults.ask("not received", 1000)
    await live.world.migrate("web", "move", strategy="live")
    migration = await live.world.reach("move", "Blocked")
    assert (
        migration["status"]["message"]
        == "node b cannot accept the machine: incoming migrations are rejected (injected fault)"
    )
    assert live.running() == ["a"]
    live.b.fake.faults.ask("not received", 0)
    await live.world.reach("move", "Succeeded")


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("transfer fails", "the transfer failed: the connection was lost (injected fault)"),
        ("not loaded", "the transfer finished, but node b did not load the machine (last status: receiving)"),
    ],
)
async def test_a_transfer_that_breaks_leaves_the_machine_running(
    live: LiveWorld, fault: str, message: str
) -> None:
    before = live.a.machine.count
    for node in (live.a, live.b):
        node.fake.faults.ask(fault, 1)
    await live.world.migrate("web", "move", strategy="live")
    assert await stayed(live, "Failed") == message
    assert live.a.machine.count >= before


async def test_a_target_that_falls_silent_is_given_up(
    live: LiveWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(move, "_SILENT_S", 5)
    live.a.fake.faults.ask("transfer stalls", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Running")
    await live.b.kill_agent()
    migration = await live.world.reach("move", "Failed")
    assert migration["status"]["message"] == "node b is not responding: timed out after 5 s"
    assert live.running() == ["a"]
    await live.b.start_agent()
    await stayed(live, "Failed")


async def test_a_cancelled_migration_leaves_the_machine_running(live: LiveWorld) -> None:
    live.a.fake.faults.ask("transfer stalls", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Running")
    await live.world.client.patch(MIGRATION, "move", {"spec": {"cancel": True}}, "default")
    assert await stayed(live, "Cancelled") == "cancelled; the machine remains on node a"


async def test_a_deleted_migration_is_cancelled_first(live: LiveWorld) -> None:
    live.a.fake.faults.ask("transfer stalls", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Running")
    await live.world.client.delete(MIGRATION, "move", "default")
    await live.world.until(lambda: not live.world.seen("move"))
    assert live.running() == ["a"] and live.b.status == ""


async def test_a_daemon_that_is_started_again_lets_the_migration_fail_and_the_machine_run(
    live: LiveWorld,
) -> None:
    live.a.fake.faults.ask("transfer stalls", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Running")
    await live.a.restart_daemon()
    assert "kairon-runtime was restarted" in await stayed(live, "Failed")


async def confirm(live: LiveWorld, action: str, diagnosis: str) -> None:
    """What `kaironctl recover` writes, once that is the diagnosis."""
    await live.world.until(
        lambda: live.world.seen("move")["status"].get("recovery", {}).get("diagnosis") == diagnosis
    )
    wish = {"action": action, "acknowledgedDiagnosis": diagnosis, "reason": "I looked"}
    await live.world.client.patch(MIGRATION, "move", {"spec": {"recovery": wish}}, "default")


async def test_a_commit_without_a_good_answer_waits_for_a_person(live: LiveWorld) -> None:
    live.b.fake.faults.ask("commit fails", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    # The target had promised to take it, so it goes on by itself; the source still waits to be told.
    await confirm(live, "ConfirmDestinationCommitted", "DestinationCommitted")
    migration = await live.world.reach("move", "Succeeded")
    assert migration["status"]["recovery"]["appliedReason"] == "I looked"
    await eventually(lambda: live.a.status == "")
    assert live.running() == ["b"]


async def test_a_forced_end_starts_the_machine_from_its_disk(live: LiveWorld) -> None:
    live.a.machine.state["count"] = before = 10**9
    live.b.fake.faults.ask("commit fails", 1000)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    await confirm(live, "ForceAbort", "DestinationNotCommitted")
    await stayed(live, "Failed")
    # It may have run there: what the source has in memory is old.
    assert live.a.machine.count < before


async def test_recovery_does_not_suggest_fencing_a_node_that_responds(live, monkeypatch):
    async def unable(*args, **options):
        raise PeerUnable("kairon-runtime is down")

    live.b.fake.faults.ask("commit fails", 1000)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    monkeypatch.setattr(Peer, "abort", unable)
    await confirm(live, "ForceAbort", "DestinationNotCommitted")
    await live.world.until(lambda: "kairon-runtime is down" in live.world.seen("move")["status"]["message"])
    assert "kaironctl fence" not in live.world.seen("move")["status"]["message"]


async def test_a_full_disk_at_the_source_is_named_and_waited_for(
    live: LiveWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    full, put = [True], Journal.put

    def put_if_there_is_room(journal: Any, entry: Any) -> None:
        if full[0] and journal._folder.is_relative_to(live.a.folder):
            raise OSError(errno.ENOSPC, "No space left on device", "departures")
        put(journal, entry)

    monkeypatch.setattr(Journal, "put", put_if_there_is_room)
    await live.world.migrate("web", "move", strategy="live")
    waits = "node a is retrying a step of the migration: No space left on device: departures"
    await live.world.until(lambda: live.world.seen("move").get("status", {}).get("message") == waits)
    await live.world.migrate("web", "other", strategy="live")
    await live.world.client.patch(MIGRATION, "move", {"spec": {"cancel": True}}, "default")
    await live.world.reach("move", "Cancelled")
    full[0] = False
    await live.world.reach("other", "Succeeded")


@pytest.mark.parametrize("phase", ["Started", "Released", "Given"])
async def test_a_migration_that_was_removed_by_force_ends_when_its_agent_is_back(
    live: LiveWorld, monkeypatch: pytest.MonkeyPatch, phase: str
) -> None:
    put, died = Journal.put, asyncio.Event()

    def put_and_die(journal: Any, entry: Any) -> None:
        put(journal, entry)
        if entry.phase == phase and not died.is_set():
            died.set()
            raise asyncio.CancelledError

    monkeypatch.setattr(Journal, "put", put_and_die)
    await live.world.migrate("web", "move", strategy="live")
    await died.wait()
    await live.a.kill_agent()
    await live.world.client.patch(MIGRATION, "move", {"metadata": {"finalizers": None}}, "default")
    await live.world.client.delete(MIGRATION, "move", "default")
    await live.world.until(lambda: not live.world.seen("move"))
    there = live.b.machine
    for _ in range(3):  # node b looks for machines that do not belong to it
        await asyncio.sleep(5)
    await live.a.start_agent()
    node = "a" if phase == "Started" else "b"
    await eventually(lambda: live.running() == [node] and "" in (live.a.status, live.b.status))
    await live.world.until(lambda: live.world.seen("web")["spec"]["nodeName"] == node)
    await eventually(lambda: not list(live.a.folder.glob("state/departures/*.json")))
    await live.world.reach("web", "Running")
    # Not one that was made anew, from an empty disk.
    assert node == "a" or live.b.machine is there


async def test_a_silent_target_that_is_off_gives_the_machine_back(live: LiveWorld) -> None:
    live.b.fake.faults.ask("commit fails", 1000)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    cluster = Cluster(live.world.client, "default")
    with pytest.raises(CtlError, match="nodes a and b are both reachable: use kaironctl recover move"):
        await fence(cluster, "web", "it burns", 0)
    await live.b.kill_agent()
    await live.world.client.delete("Lease", "kairon-node-b", "kairon-system")
    assert await fence(cluster, "web", "it burns", 1000) == 0
    assert live.world.phase("move") == "Failed"
    assert live.running() == ["a"]


async def test_fencing_the_target_waits_for_the_requested_power_state(live):
    live.b.fake.faults.ask("commit fails", 1000)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    await live.world.change("web", powerState="Halted")
    await live.b.kill_agent()
    await live.world.client.delete("Lease", "kairon-node-b", "kairon-system")
    assert await fence(Cluster(live.world.client, "default"), "web", "powered off", 1000) == 0
    assert (live.world.phase("web"), live.running()) == ("Halted", [])


async def test_a_source_that_is_off_leaves_the_machine_to_the_target(live: LiveWorld) -> None:
    live.b.fake.faults.ask("commit fails", 1)
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "NeedsRecovery")
    await live.a.kill_agent()
    await live.world.client.delete("Lease", "kairon-node-a", "kairon-system")
    assert await fence(Cluster(live.world.client, "default"), "web", "it burns", 1000) == 0
    migration = await live.world.reach("move", "Failed")
    assert migration["status"]["message"] == (
        "the machine's node was fenced, or its spec.nodeName was changed; "
        "kaironctl get machines shows its current node"
    )
    assert live.running() == ["b"]
    await live.a.start_agent()
    await eventually(lambda: live.a.status == "")
    assert live.running() == ["b"]


async def test_a_volume_that_the_target_does_not_see_is_named(live: LiveWorld) -> None:
    disk = live.a.folder / "disk.img"
    disk.write_bytes(b"")
    body = {"name": "kairon-default-other", "volumes": [{"name": "my-data", "path": str(disk)}]}
    machine = (await live.a.daemon.machines.create(read(VmRequest, body)))[0]  # type: ignore[union-attr]
    adapters = [Adapter(node.options.adapter_socket) for node in (live.a, live.b)]  # type: ignore[arg-type]
    offer = await adapters[0].offer(machine.record.id)
    session = {
        "id": "kmm-1",
        "namespace": "default",
        "machine": "other",
        "sourceNode": "a",
        "targetNode": "b",
    }
    answer = await adapters[1].prepare({**session, "hardware": offer})
    assert answer["transferSupported"], answer
    await adapters[1].abort("kmm-1")
    Path(offer["proofs"]["my-data"]["path"]).unlink()
    answer = await adapters[1].prepare({**session, "hardware": offer})
    assert answer["reason"].startswith(f"volume my-data is not shared: {disk.parent} is not the same ")
    for adapter in adapters:
        await adapter.close()
    live.most = 1  # there were two machines, each once


class Death:
    """An agent dies right before or after it writes a phase into its journal, and is started again."""

    def __init__(self, node: Node, phase: str, after: bool) -> None:
        self.node, self.phase, self.after = node, phase, after
        self.happened: asyncio.Task[None] | None = None

    def put(self, real: Callable[[Any, Any], None]) -> Callable[[Any, Any], None]:
        """Journal.put with a death in it."""

        def put(journal: Any, entry: Any) -> None:
            mine = journal._folder.is_relative_to(self.node.folder)
            if self.happened is not None or not mine or entry.phase != self.phase:
                real(journal, entry)
                return
            if self.after:
                real(journal, entry)
            self.happened = asyncio.get_running_loop().create_task(self._again())
            raise asyncio.CancelledError

        return put

    async def _again(self) -> None:
        await self.node.kill_agent()
        await self.node.start_agent()


@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize(
    ("side", "phase"),
    [
        ("a", "Started"),
        ("a", "Released"),
        ("a", "Given"),
        ("b", "Preparing"),
        ("b", "Prepared"),
        ("b", "Committing"),
        ("b", "Committed"),
    ],
)
async def test_a_migration_survives_the_death_of_an_agent(
    live: LiveWorld, monkeypatch: pytest.MonkeyPatch, side: str, phase: str, after: bool
) -> None:
    death = Death(getattr(live, side), phase, after)
    monkeypatch.setattr(Journal, "put", death.put(Journal.put))
    await live.world.migrate("web", "move", strategy="live")
    await live.world.reach("move", "Succeeded")
    assert death.happened is not None
    await eventually(lambda: live.a.status == "")
    assert live.running() == ["b"]


async def recreate(live, **resources):
    await live.world.stop("web")
    await live.world.reach("web", "Stopped")
    await live.world.change("web", powerState="Running", resources=resources)
    await live.world.reach("web", "Running")


async def test_growth_during_a_migration_is_checked_against_the_quota(live):
    await recreate(live, maxCpu="2")
    await make(live.world, QUOTA, "q", maxTotalCpu="1")
    await live.world.migrate("web", "move")
    await live.world.reach("move", "Starting")
    await live.world.change("web", resources={"cpu": "2"})
    await live.world.reach("move", "Succeeded")
    assert live.world.seen("web")["status"]["appliedVCPUs"] == 1
    await live.world.until(lambda: "would use 2 CPUs" in live.world.seen("web")["status"]["message"])


async def test_a_pinned_guest_runs_on_the_cores_allocated_on_its_target(live, monkeypatch):
    world, pinned = live.world, []
    monkeypatch.setattr("kairon.runtime.machines.pin", lambda pid, cpuset: pinned.append(cpuset))
    monkeypatch.setattr("os.sched_getaffinity", lambda pid: {0, 1})

    async def offer(node, cores):
        await world.client.patch("Node", node, {"metadata": {"labels": {NAMES.label_pinnable_cpus: cores}}})

    await offer("a", "0")
    await recreate(live, cpuPinning=True)
    await offer("b", "1")
    await world.migrate("web", "move")
    await world.reach("move", "Succeeded")
    await offer("b", "0-1")
    for power in ("Halted", "Running"):
        await world.power("web", power)
        await world.reach("web", power)
    assert pinned == ["0", "1", "1"]
    assert world.seen("web")["spec"]["resources"]["allocatedCpuSet"] == [1]


async def test_a_refused_migration_backs_off(live):
    live.b.fake.faults.ask("not received", 3)
    began = asyncio.get_running_loop().time()
    await live.world.migrate("web", "move")
    assert (await live.world.reach("move", "Succeeded"))["status"]["attempt"] == 4
    assert asyncio.get_running_loop().time() - began >= 6.9


async def test_saved_vm_states_are_discarded_only_on_request(live):
    await live.a.machine.save("before-upgrade")
    await live.world.migrate("web", "move")
    await live.world.until(lambda: live.world.phase("move") in ("Failed", "Succeeded"))
    assert "saved VM states (before-upgrade)" in live.world.seen("move")["status"]["message"]
    await stayed(live, "Failed")
    await live.world.migrate("web", "again", discardSavedStates=True)
    await live.world.reach("again", "Succeeded")


@pytest.mark.parametrize(
    ("phase", "spec"),
    [("Starting", {}), ("Stopping", {"strategy": "cold", "discard": True}), ("Blocked", {"targetNode": "c"})],
)
async def test_deleting_a_machine_cancels_its_migration(live, phase, spec):
    await live.world.migrate("web", "move", **spec)
    await live.world.reach("move", phase)
    await live.world.client.delete(MACHINE, "web", "default")
    await live.world.until(lambda: phase_of(live.world.seen("move")).terminal)
    assert live.world.phase("move") == "Cancelled"
    await eventually(lambda: live.a.status == live.b.status == "")


async def test_a_cordon_live_migrates_a_machine(live):
    await live.world.client.patch("Node", "a", {"spec": {"unschedulable": True}})
    await live.world.until(lambda: live.world.seen("web")["status"]["nodeName"] == "b")
    (migration,) = live.world.migrations.items.values()
    assert migration["status"]["effectiveStrategy"] == "live"


async def test_a_link_that_a_policy_took_down_stays_down_until_the_policy_goes(live):
    world = live.world
    await make(world, NETWORK_POLICY, "p", selector={}, policy={})
    await world.until(lambda: "link is down" in world.seen("web")["status"]["message"])
    assert live.a.machine.state["link_down"]
    await live.a.restart_daemon()
    for power in ("Halted", "Running"):
        await world.change("web", powerState=power)
        await world.reach("web", power)
    assert live.a.machine.state["link_down"]
    await world.reach(await world.migrate("web"), "Succeeded")
    assert live.b.machine.state["link_down"]
    await world.client.delete(NETWORK_POLICY, "p", "default")
    await world.until(lambda: not world.seen("web")["status"]["message"])
    assert not live.b.machine.state["link_down"]


async def test_a_network_that_cannot_be_quiesced_fails_the_migration(live, monkeypatch):
    update = Taps.update

    async def refuse(taps, machine, **changes):
        if changes.get("quiesced"):
            raise VmmFault("nft has failed")
        await update(taps, machine, **changes)

    monkeypatch.setattr(Taps, "update", refuse)
    assert (
        "nft has failed"
        in (await live.world.reach(await live.world.migrate("web"), "Failed"))["status"]["message"]
    )
    assert live.running() == ["a"]


async def test_a_machine_that_starts_without_its_cores_reports_that(live, monkeypatch):
    def refuse(pid, cores):
        raise VmmFault("core 9 is offline")

    monkeypatch.setattr("kairon.runtime.machines.pin", refuse)
    monkeypatch.setattr("kairon.runtime.machines._check_cpuset", lambda request: None)
    await live.world.stop("web")
    await live.world.reach("web", "Stopped")
    await live.world.machine("pinned", resources={"cpuSet": "9"})
    assert "core 9 is offline" in (await live.world.reach("pinned", "Running"))["status"]["message"]
