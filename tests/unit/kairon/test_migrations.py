"""Cold migrations, and who may begin when: limits, targets, strategies. Live ones up to where the nodes take over."""

from unittest.mock import AsyncMock

import pytest
from tests.unit.kairon.world import MemoryRuntime, World

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.fencing import fence
from kairon.ctl.migrations import evacuate, migrate
from kairon.kinds.tables import MACHINE, MIGRATION, POLICY, phase_of
from kairon.node.runtime import RuntimeFault

pytestmark = pytest.mark.tier("medium")


async def running(world: World, *names: str, **spec: object) -> None:
    """Machines that run."""
    for name in names:
        await world.machine(name, **spec)
    for name in names:
        await world.reach(name, "Running")


async def test_a_cold_migration_stops_the_machine_and_starts_it_there(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    await world.migrate("web", "move", strategy="cold", discard=True)
    migration = await world.reach("move", "Succeeded")
    assert [phase for name, phase in world.history if name == "move"] == [
        "",
        "Stopping",
        "Restarting",
        "Succeeded",
    ]
    assert migration["status"]["sourceNode"] == "a" and migration["status"]["effectiveStrategy"] == "cold"
    machine = world.seen("web")
    assert (machine["spec"]["nodeName"], machine["spec"]["powerState"]) == ("b", "Running")
    assert world.on("web") == ["b"]


async def test_a_cold_migration_goes_on_without_its_source_once_a_person_says_that_it_is_off(
    world: World,
) -> None:
    await world.control()
    agent = await world.node("a")
    await running(world, "web")
    await world.node("b")
    world.runtimes["a"].refuses["delete"] = RuntimeFault(500, "it burns")
    await world.migrate("web", "move", strategy="cold", discard=True)
    await world.reach("move", "Stopping")
    await agent.stop()
    await world.client.delete("Lease", "kairon-node-a", "kairon-system")
    assert await fence(Cluster(world.client, "default"), "web", "it burns", 1000) == 0
    await world.reach("move", "Succeeded")
    assert world.seen("web")["spec"]["nodeName"] == "b"


async def test_a_machine_that_was_stopped_for_its_move_starts_although_the_migration_is_deleted(
    world: World,
) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    world.runtimes["a"].refuses["delete"] = RuntimeFault(500, "it is busy")
    await world.migrate("web", "move", strategy="cold", discard=True)
    await world.until(lambda: world.seen("web")["spec"]["powerState"] == "Stopped")
    await world.client.delete(MIGRATION, "move", "default")
    world.runtimes["a"].refuses.clear()
    await world.until(lambda: not world.seen("move"))
    await world.reach("web", "Running")
    assert world.on("web") == ["b"]


async def test_a_machine_that_is_off_is_off_after_its_move(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.stop("web")
    await world.reach("web", "Stopped")
    await world.node("b")
    await world.migrate("web", "move", strategy="cold", discard=True)
    await world.reach("move", "Succeeded")
    assert world.seen("web")["spec"]["powerState"] == "Stopped" and world.on("web") == []


async def test_a_blocked_migration_begins_once_there_is_a_target(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.migrate("web", "move", strategy="cold", discard=True)
    migration = await world.reach("move", "Blocked")
    assert migration["status"]["message"] == (
        "0/1 nodes are available: 1 node(s) were the migration's source node."
    )
    await world.node("b")
    await world.reach("move", "Succeeded")


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"machineName": "none"}, "machine none not found"),
        ({"targetNode": "z"}, "node z not found: see kubectl get nodes"),
        ({"targetNode": "a"}, "machine web is already on node a"),
        (
            {"strategy": "live", "mode": "post-copy"},
            "mode post-copy is not supported, because it cannot be rolled back: set spec.mode to pre-copy",
        ),
        (
            {"strategy": "live", "migrationNetwork": "fast"},
            "migrationNetwork fast is not supported: migrations use the nodes' addresses; "
            "remove spec.migrationNetwork",
        ),
    ],
)
async def test_what_cannot_be_moved_says_why(world: World, spec: dict, message: str) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    await world.migrate(spec.pop("machineName", "web"), "move", **spec)
    await world.until(lambda: world.phase("move"))
    assert world.seen("move")["status"]["message"] == message
    assert world.phase("move") == (
        "Failed" if "machine none" in message or "already" in message else "Blocked"
    )


@pytest.mark.parametrize("both", [True, False])
async def test_auto_is_live_if_both_nodes_can_and_never_reboots(world: World, both: bool) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web", image=None, runtime={"kernel": "disk.img"})
    await world.node("b", live=both)
    await world.migrate("web", "move")
    migration = await world.reach("move", "Starting" if both else "Blocked")
    if both:
        assert migration["status"]["effectiveStrategy"] == "live"
        assert migration["metadata"]["labels"]["kairon.zyvor.dev/migration-source-node"] == "a"
        return
    assert "--strategy cold" in migration["status"]["message"] and world.on("web") == ["a"]
    await world.change("web", powerState="Halted")
    assert (await world.reach("move", "Succeeded"))["status"]["effectiveStrategy"] == "cold"


async def test_a_machine_leaves_its_own_disk_behind_only_if_that_is_asked_for(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b", live=False)
    await world.migrate("web", "move")
    migration = await world.reach("move", "Blocked")
    assert "local disk cannot be transferred" in migration["status"]["message"]
    with pytest.raises(CtlError, match="--discard-disk"):
        await migrate(Cluster(world.client, "default"), "web", {"strategy": "cold"}, 0)
    assert world.on("web") == ["a"]
    await world.client.delete(MIGRATION, "move", "default")
    assert await migrate(Cluster(world.client, "default"), "web", {"strategy": "cold"}, 1000, True) == 0
    assert world.on("web") == ["b"]


async def test_an_evacuation_keeps_and_names_each_machine_that_cannot_migrate_live(
    world: World, capsys: pytest.CaptureFixture[str]
) -> None:
    await world.control()
    await world.node("a", live=False)
    await running(world, "kept")
    await running(world, "light", "off", image=None, runtime={"kernel": "disk.img"})
    await world.change("off", powerState="Halted")
    await world.reach("off", "Halted")
    await world.node("b", live=False)
    assert await evacuate(Cluster(world.client, "default"), "a", 100) == 1
    output = capsys.readouterr().out
    for name in ("kept", "light", "off"):
        assert world.on(name) == ["a"] and f"machine default/{name} keeps node a from draining" in output


@pytest.mark.parametrize("power", ["Running", "Halted"])
async def test_a_machine_keeps_its_own_disk_although_its_image_was_taken_out_of_the_spec(
    world: World, power: str
) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.change("web", powerState=power, image=None, runtime={"kernel": "disk.img"})
    await world.until(lambda: "spec.image" in world.seen("web")["status"]["message"])
    await world.node("b", live=False)
    await world.migrate("web", "move")
    migration = await world.reach("move", "Blocked")
    assert "the machine's local disk cannot be transferred" in migration["status"]["message"]
    assert world.on("web") == ["a"] and not world.runtimes["a"].calls["delete"]


async def test_a_paused_machine_that_nobody_has_room_for_waits_for_room(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.change("web", powerState="Paused")
    await world.reach("web", "Paused")
    await world.node("b", cpu="0")
    await world.migrate("web", "move")
    migration = await world.reach("move", "Blocked")
    assert migration["status"]["message"].startswith("0/2 nodes are available: 1 Insufficient cpu")


async def test_machines_that_waited_to_leave_a_node_stay_once_it_is_uncordoned(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    assert await evacuate(Cluster(world.client, "default"), "a", 0) == 0
    (name,) = await world.until(
        lambda: [key[1] for key, one in world.migrations.items.items() if phase_of(one).name == "Blocked"]
    )
    await world.client.patch("Node", "a", {"spec": {"unschedulable": None}})
    await world.until(lambda: not world.seen(name))
    await world.node("b")
    await world.migrate("web", "move", targetNode="a")  # decided after all that came before it
    await world.reach("move", "Failed")
    assert world.on("web") == ["a"] and list(world.migrations.items) == [("default", "move")]


async def test_the_target_of_a_live_migration_adopts_and_never_makes_the_machine(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    await world.migrate("web", "move", strategy="live")
    await world.reach("move", "Starting")
    # As the source's agent does after the target's commit.
    await world.client.patch(
        MIGRATION, "move", {"status": {"phase": "Cutover"}}, "default", subresource="status"
    )
    machine = await world.reach("web", "Blocked")
    assert "it is not recreated" in machine["status"]["message"]
    assert machine["metadata"]["annotations"]["kairon.zyvor.dev/migration"] == "move"
    world.runtimes["b"].put(world.runtimes["a"].vms["kairon-default-web"]["request"])
    await world.reach("move", "Succeeded")
    machine = world.seen("web")
    assert machine["spec"]["nodeName"] == "b" and not machine["metadata"].get("annotations")
    assert world.runtimes["b"].calls["create"] == 0


async def test_fifty_migrations_at_once_keep_to_the_limits(world: World) -> None:
    await world.control(migrations_per_cluster=4, migrations_per_node=2)
    for name in "abcdef":
        await world.node(name, cpu="50")
    names = [f"vm-{number}" for number in range(50)]
    await running(world, *names)
    most = {"cluster": 0, "node": 0}

    def count(path: str) -> None:
        """At each call to a runtime: such as when a machine is stopped, or started elsewhere."""
        active = [m["status"] for m in world.view.migrations() if phase_of(m).active]
        most["cluster"] = max(most["cluster"], len(active))
        for node in "abcdef":
            touching = sum(node in (s["sourceNode"], s["targetNode"]) for s in active)
            most["node"] = max(most["node"], touching)

    for runtime in world.runtimes.values():
        runtime.during = count
    for name in names:
        await world.migrate(name, strategy="cold", discard=True)
    for name in names:
        await world.reach(f"move-{name}", "Succeeded")
    assert 1 < most["cluster"] <= 4 and most["node"] <= 2


async def test_a_policy_limits_the_migrations_of_its_machines(world: World) -> None:
    await world.control()
    for name in "ab":
        await world.node(name)
    body = {
        "apiVersion": POLICY.api_version,
        "kind": POLICY.kind,
        "metadata": {"name": "slow", "namespace": "default"},
        "spec": {"selector": {"app": "db"}, "maxConcurrent": 1, "bandwidthMbps": 100},
    }
    await world.client.create(POLICY, body, "default")
    await running(world, "one", "two", labels={"app": "db"})
    await world.migrate("one", "first")
    await world.reach("first", "Starting")
    assert world.seen("first")["spec"]["bandwidthMbps"] == 100
    await world.migrate("two", "second")
    migration = await world.reach("second", "Blocked")
    assert migration["status"]["message"].endswith("under MigrationPolicy slow, and its limit is 1")


async def test_a_machine_with_a_live_migration_is_deleted_only_after_it(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    await world.migrate("web", "move", strategy="live")
    await world.reach("move", "Starting")
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: world.seen("web")["metadata"].get("deletionTimestamp"))
    await world.client.patch(
        MIGRATION, "move", {"status": {"phase": "Running"}}, "default", subresource="status"
    )
    await world.reach("move", "Running")
    assert world.on("web") == ["a"]
    await world.client.patch(
        MIGRATION, "move", {"status": {"phase": "Failed"}}, "default", subresource="status"
    )
    await world.until(lambda: not world.seen("web"))
    assert world.on("web") == []


async def test_metrics_tell_of_what_goes_on_and_forget_what_is_over(world: World) -> None:
    await world.control()
    await world.node("a")
    await running(world, "web")
    await world.node("b")
    await world.migrate("web", "move", strategy="live")
    await world.reach("move", "Starting")
    told = world.health.text().decode()
    assert 'kairon_migration_phase_count{phase="Starting"} 1.0' in told
    assert (
        'kairon_migration_dataplane_encrypted{name="move",namespace="default",phase="Starting"} 0.0' in told
    )
    status = {"phase": "Failed", "totalTimeMs": 2000}
    await world.client.patch(MIGRATION, "move", {"status": status}, "default", subresource="status")
    await world.reach("move", "Failed")
    told = world.health.text().decode()
    assert "phase_age_seconds{" not in told
    assert 'kairon_migration_completed_total{result="failed"} 1.0' in told
    assert 'kairon_migration_transfer_duration_seconds_sum{result="failed"} 2.0' in told


async def test_a_node_without_a_claims_disk_does_not_make_an_empty_one(world: World) -> None:
    for name in "ab":
        (world.folder / name).mkdir()
    await world.control()
    await world.node("a", claims=world.folder / "a")
    await world.claim("data")
    await running(world, "db", image=None, volumes=[{"name": "data", "claimName": "data"}])
    await world.node("b", claims=world.folder / "b")
    await world.migrate("db", "move", strategy="cold", discard=True)
    migration = await world.reach("move", "Failed")
    assert "created by node a and is not visible on node b" in migration["status"]["message"]
    assert not list((world.folder / "b").iterdir())
    # The disk is where it was, and the machine finds it there.
    await world.migrate("db", "back", strategy="cold", discard=True, targetNode="a")
    await world.reach("back", "Succeeded")
    await world.reach("db", "Running")


@pytest.mark.parametrize(
    ("offer", "missing"),
    [({"machineTypes": ["q35-7.2"]}, "machine type q35-10.0"), ({"accelerator": "tcg"}, "accelerator kvm")],
)
async def test_a_target_is_skipped_until_it_supports_the_hardware(world, monkeypatch, offer, missing):
    await world.control()
    await world.node("a")
    await running(world, "web")
    world.runtimes["a"].vms["kairon-default-web"]["hardware"] |= {
        "machine_type": "q35-10.0",
        "accelerator": "kvm",
    }
    await world.change("web", tenant="reconcile")
    target = world.runtimes["b"] = MemoryRuntime()
    monkeypatch.setattr(target, "capabilities", AsyncMock(return_value=await target.capabilities() | offer))
    await world.node("b")
    await world.migrate("web", "move", strategy="live")
    await world.until(lambda: world.phase("move"))
    assert f"did not support {missing}" in world.seen("move")["status"]["message"]
    monkeypatch.undo()
    await world.reach("move", "Starting")
