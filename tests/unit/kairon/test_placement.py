"""Where machines go: room, cores, rules about each other, quotas, and who answers for a node."""

import asyncio
from dataclasses import replace

import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.world import MemoryRuntime, World, finalizers

from kairon.controller.cores import read_list
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.fencing import fence
from kairon.kinds.tables import INSTANCE_TYPE, MACHINE, MIGRATION, QUOTA
from kairon.node.main import Agent
from kube32.client.objects import is_true

pytestmark = pytest.mark.tier("medium")


@pytest.mark.parametrize(
    ("text", "cores"),
    [
        ("2-5,8", [2, 3, 4, 5, 8]),
        ("2-3_7", [2, 3, 7]),
        ("", []),
        ("1-", []),
        ("a", []),
        ("3-1", []),
        ("9999", []),
    ],
)
def test_lists_of_cores(text: str, cores: list[int]) -> None:
    assert read_list(text) == cores


async def test_machines_wait_for_room(world: World) -> None:
    await world.control()
    await world.node("a", cpu="2")
    await world.machine("one", cpu="2")
    await world.reach("one", "Running")
    await world.machine("two")
    machine = await world.reach("two", "Pending")
    await world.until(lambda: world.seen("two")["status"].get("message"))
    machine = world.seen("two")
    assert machine["status"]["message"] == "0/1 nodes are available: 1 Insufficient cpu."
    await world.stop("one")
    await world.reach("two", "Running")
    # Its place is taken, so it goes to another node as soon as there is one.
    await world.change("one", powerState="Running")
    await world.until(lambda: "Insufficient" in world.seen("one")["status"]["message"])
    await world.node("b", cpu="2")
    await world.reach("one", "Running")
    assert world.on("one") == ["b"]


async def test_a_node_that_starts_again_with_more_room_takes_more(world: World) -> None:
    await world.control()
    agent = await world.node("a", cpu="1")
    await world.machine("large", cpu="4")
    await world.reach("large", "Pending")
    await agent.stop()
    await world.node("a", cpu="8")
    await world.reach("large", "Running")


async def test_two_computers_of_one_name_do_not_both_run_its_machines(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    other = Agent(
        world.client, MemoryRuntime(), replace(agent.context.options, state=world.folder / "other"), None
    )
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(other.start(), 30)
    await other.stop()
    assert not other.context.machines.items and world.on("web") == ["a"]


async def test_machines_that_ask_at_once_share_no_core(world: World) -> None:
    await world.control()
    for name in "ab":
        await world.node(name, {"kairon.zyvor.dev/pinnable-cpus": "2-5"})
    names = [f"vm-{number}" for number in range(5)]
    await asyncio.gather(*(world.machine(n, cpu="2", resources={"cpuPinning": True}) for n in names))
    placed = await world.until(lambda: [n for n in names if world.phase(n) == "Running"][3:])
    assert placed
    found = [
        (machine["spec"]["nodeName"], core)
        for machine in world.machines.items.values()
        for core in machine["spec"]["resources"].get("allocatedCpuSet", [])
    ]
    assert sorted(found) == [(node, core) for node in "ab" for core in range(2, 6)]
    waiting = next(n for n in names if world.phase(n) != "Running")
    await world.until(lambda: world.seen(waiting)["status"].get("message"))
    assert "2 node(s) did not have enough free cores to pin" in world.seen(waiting)["status"]["message"]


async def test_machines_that_keep_apart(world: World) -> None:
    await world.control()
    for name in "abc":
        await world.node(name, {"zone": "x" if name == "c" else name})
    rule = [{"labelSelector": {"app": "db"}, "topologyKey": "zone"}]
    for name in ("one", "two", "three", "four"):
        await world.machine(name, labels={"app": "db"}, placement={"antiAffinity": rule})
    await world.until(lambda: sum(world.phase(n) == "Running" for n in ("one", "two", "three", "four")) == 3)
    assert {node for n in ("one", "two", "three", "four") for node in world.on(n)} == set("abc")
    await world.machine(
        "near", placement={"affinity": [{"labelSelector": {"app": "db"}, "topologyKey": "no"}]}
    )
    await world.until(lambda: (world.seen("near").get("status") or {}).get("message"))
    assert "3 node(s) did not match the machine's affinity rules" in world.seen("near")["status"]["message"]


async def test_a_quota_holds_for_machines_that_are_made_at_once_and_for_starts(world: World) -> None:
    await world.control()
    await world.node("a")
    body = {
        "apiVersion": QUOTA.api_version,
        "kind": QUOTA.kind,
        "metadata": {"name": "small", "namespace": "default"},
        "spec": {"maxMachines": 2, "maxTotalMemory": "2Gi"},
    }
    await world.client.create(QUOTA, body, "default")
    names = ["one", "two", "three"]
    await asyncio.gather(*(world.machine(name) for name in names))
    await world.until(lambda: sum(world.phase(name) == "Running" for name in names) == 2)
    waiting = next(name for name in names if world.phase(name) != "Running")
    first = next(name for name in names if world.phase(name) == "Running")
    await world.until(lambda: (world.seen(waiting).get("status") or {}).get("message"))
    assert (
        world.seen(waiting)["status"]["message"]
        == "quota small exceeded: the namespace would use 3 machines, and the limit is 2; "
        "raise the MachineQuota, or reduce the namespace's usage"
    )
    await world.stop(first)
    await world.reach(waiting, "Running")
    await world.change(first, powerState="Running")
    await world.until(lambda: "quota small" in world.seen(first)["status"]["message"])
    assert world.on(first) == []

    async def counted() -> bool:
        return (await world.client.get(QUOTA, "small", "default")).get("status", {}).get("usedMachines") == 2

    await asyncio.sleep(5)
    # The third one still names its node, but was refused.
    await eventually(counted)


async def test_resources_by_the_name_of_their_type(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web", instanceTypeName="small", resources={"cpu": None, "memory": None})
    await world.until(lambda: (world.seen("web").get("status") or {}).get("message"))
    assert (
        world.seen("web")["status"]["message"]
        == "MachineInstanceType small not found: create it, or correct spec.instanceTypeName"
    )
    body = {
        "apiVersion": INSTANCE_TYPE.api_version,
        "kind": INSTANCE_TYPE.kind,
        "metadata": {"name": "small", "namespace": "default"},
        "spec": {"cpu": "2", "memory": "1Gi"},
    }
    await world.client.create(INSTANCE_TYPE, body, "default")
    machine = await world.reach("web", "Running")
    assert machine["spec"]["resources"]["cpu"] == "2"


async def test_a_machine_whose_agent_falls_silent_is_started_nowhere_else(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.node("b")
    await agent.stop()

    def unreachable(status: str) -> bool:
        rows = world.seen("web")["status"]["conditions"]
        return any(row["type"] == "NodeUnreachable" and row["status"] == status for row in rows)

    await world.until(lambda: unreachable("True"))
    assert "the machine may still be running there" in world.seen("web")["status"]["message"]
    assert world.on("web") == ["a"]
    await world.migrate("web", "move")
    migration = await world.reach("move", "Blocked")
    assert (
        migration["status"]["message"]
        == "the agent of node a is not responding; the machine may still be running there; "
        "check that kairon-node is running on the node and can reach the API server"
    )
    await world.client.delete(MIGRATION, "move", "default")
    await world.client.delete("Node", "a")
    await world.node("a")
    await world.until(lambda: unreachable("False") and not world.seen("web")["status"]["message"])
    await world.client.patch("Node", "a", {"status": {"conditions": []}}, subresource="status")
    await eventually(lambda: _is_ready(world, "a"))


async def test_a_deleted_machine_of_a_node_that_is_off_goes_once_a_person_says_so(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await agent.stop()
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: is_true(world.seen("web"), "NodeUnreachable"))
    await fence(Cluster(world.client, "default"), "web", "it burns", 0)
    await world.until(lambda: not world.seen("web"))


async def test_a_deleted_machine_of_a_node_that_never_was_goes_too(world: World) -> None:
    await world.control()
    await world.machine("web", nodeName="nowhere", powerState="Halted")
    await world.until(lambda: world.seen("web") and finalizers(world.seen("web")))
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: is_true(world.seen("web"), "NodeUnreachable"))
    await fence(Cluster(world.client, "default"), "web", "there is no such node", 0)
    await world.until(lambda: not world.seen("web"))


async def _is_ready(world: World, node: str) -> bool:
    return is_true(await world.client.get("Node", node), "Ready")


async def test_a_machine_may_start_elsewhere_once_a_person_says_that_its_node_is_off(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.node("b")
    cluster = Cluster(world.client, "default")
    with pytest.raises(CtlError, match="node a of machine web is reachable"):
        await fence(cluster, "web", "it burns", 0)
    await agent.stop()
    await world.until(lambda: is_true(world.seen("web"), "NodeUnreachable"))
    with pytest.raises(CtlError, match="a local disk on node a"):
        await fence(cluster, "web", "it burns", 1000)
    await fence(cluster, "web", "it burns", 1000, discard_disk=True)
    assert world.on("web") == ["a", "b"]
    # The old copy ends when its node is back.
    await world.node("a")
    await eventually(lambda: world.on("web") == ["b"])
    assert world.phase("web") == "Running"
