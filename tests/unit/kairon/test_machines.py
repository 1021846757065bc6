"""A Machine's life: placed, started, paused, halted, stopped, deleted."""

import asyncio

import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.world import World, finalizers

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.machines import NewMachine, delete, manifest
from kairon.kinds.tables import MACHINE, NAMES
from kairon.node.images import Images
from kairon.node.machines import Machines
from kairon.node.runtime import Record, RuntimeFault
from kube32.client.queue import NotYet

pytestmark = pytest.mark.tier("medium")


async def test_a_machine_gets_a_node_and_runs(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web", cpu="1500m")
    machine = await world.reach("web", "Running")
    assert machine["spec"]["nodeName"] == machine["status"]["nodeName"] == "a"
    assert machine["status"]["guestIP"] == "10.0.2.15"
    assert machine["status"]["message"] == ""
    request = world.runtimes["a"].vms["kairon-default-web"]["request"]
    assert (request["vcpus"], request["memory_mib"]) == (2, 512)
    assert request["image"] == "disk.img"


async def test_the_power_states(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    for power in ("Paused", "Running", "Halted", "Running", "Stopped", "Running"):
        await world.power("web", power)
        machine = await world.reach("web", power)
        assert machine["status"]["observedGeneration"] == machine["metadata"]["generation"]
    calls = world.runtimes["a"].calls
    wanted = {"create": 2, "pause": 1, "resume": 1, "stop": 1, "start": 1, "delete": 1}
    assert {verb: calls[verb] for verb in wanted} == wanted


async def test_a_deleted_machine_is_gone_once_its_runtime_is(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web")
    machine = await world.reach("web", "Running")
    assert finalizers(machine) == ["kairon.zyvor.dev/runtime-cleanup"]
    await world.client.delete(MACHINE, "web", "default")
    await world.until(lambda: not world.seen("web"))
    assert world.on("web") == []


async def test_an_empty_name_deletes_nothing(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    """As of a variable that a script has not set."""
    await world.machine("web")
    assert await delete(Cluster(world.client, "default"), [""]) == 1
    assert capsys.readouterr().err == "kaironctl: the name of the Machine is empty\n"
    assert len((await world.client.list(MACHINE)).items) == 1


async def test_machines_whose_names_read_alike_with_their_namespaces_are_two(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("x-web")
    await world.reach("x-web", "Running")
    await world.client.create("Namespace", {"metadata": {"name": "default-x"}})
    spec = {"image": {"path": "disk.img"}, "resources": {"cpu": "1", "memory": "512Mi"}}
    other = {"metadata": {"name": "web", "namespace": "default-x"}, "spec": spec}
    await world.client.create(
        MACHINE, other | {"apiVersion": MACHINE.api_version, "kind": "Machine"}, "default-x"
    )
    await world.until(lambda: len(world.runtimes["a"].vms) == 2)
    await world.client.delete(MACHINE, "web", "default-x")
    await world.until(lambda: world.machines.get("default-x", "web") is None)
    assert world.on("x-web") == ["a"] and world.runtimes["a"].calls == {"create": 2, "delete": 1}


async def test_a_machine_that_has_moved_away_is_not_made_again_while_the_watch_is_late(world: World) -> None:
    controller = await world.control()
    context = (await world.node("a")).context
    await world.machine("web", image=None, runtime={"kernel": "disk.img"})
    seen, key = await world.reach("web", "Running"), ("default", "web")
    controller.cancel()
    await world.client.patch(
        MACHINE,
        "web",
        {"metadata": {"labels": {NAMES.label_assigned_node: "b"}}, "spec": {"nodeName": "b"}},
        "default",
    )
    await eventually(lambda: key not in context.machines.items)
    await eventually(lambda: world.on("web") == [])
    context.machines.items[key] = seen
    with pytest.raises(NotYet):
        await Machines(context, Images(context.options.images, context.node)).reconcile(key)
    assert world.on("web") == []


async def test_a_machine_that_was_removed_by_force_is_shut_down_and_keeps_its_disk(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.client.patch(MACHINE, "web", {"metadata": {"finalizers": None}}, "default")
    await world.client.delete(MACHINE, "web", "default")
    runtime = world.runtimes["a"]
    await eventually(lambda: runtime.vms["kairon-default-web"]["status"] == "stopped")
    await world.machine("web")
    assert "an earlier machine" in (await world.reach("web", "Error"))["status"]["message"]
    assert runtime.calls == {"create": 1, "stop": 1}


async def test_the_disk_of_a_machine_removed_by_force_outlasts_another_one_of_its_name(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await agent.stop()
    await world.client.patch(MACHINE, "web", {"metadata": {"finalizers": None}}, "default")
    await world.client.delete(MACHINE, "web", "default")
    await world.node("b")
    await world.machine("web", nodeName="b")
    await world.reach("web", "Running")
    await world.node("a")
    runtime = world.runtimes["a"]
    await eventually(lambda: runtime.vms["kairon-default-web"]["status"] == "stopped")
    assert world.on("web") == ["a", "b"] and not runtime.calls["delete"]


@pytest.mark.parametrize(
    ("end", "why"),
    [
        ({"status": "failed", "error": "QEMU was killed"}, "QEMU was killed"),
        # As by the kernel, for want of memory, or from within.
        ({"status": "stopped"}, "the guest shut down, or QEMU or the node stopped"),
    ],
    ids=["with a reason", "without a word"],
)
async def test_a_machine_that_ends_by_itself_is_started_again(world: World, end: dict, why: str) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    record = world.runtimes["a"].vms["kairon-default-web"]
    record |= end
    await eventually(lambda: record["status"] == "running")
    # The second time it has to wait.
    record |= end
    machine = await world.reach("web", "Error")
    assert machine["status"]["message"] == f"the machine stopped unexpectedly: {why}"
    await world.reach("web", "Running")
    assert world.runtimes["a"].calls["start"] == 2


async def test_a_runtime_that_refuses_is_asked_again(world: World) -> None:
    await world.control()
    await world.node("a")
    world.runtimes["a"].refuses["create"] = RuntimeFault(507, "no room for the disk")
    await world.machine("web")
    machine = await world.reach("web", "Error")
    assert machine["status"]["message"] == "no room for the disk"
    world.runtimes["a"].refuses.clear()
    await world.reach("web", "Running")


async def test_what_cannot_be_says_so(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("path", image={"path": "../../etc/passwd"})
    await world.machine("missing", image={"path": "other.img"})
    await world.machine("digest", image={"path": "disk.img", "digest": f"sha256:{'0' * 64}"})
    await world.machine("tpm", security={"tpm": True})
    await world.claim("data")
    await world.machine("claim", volumes=[{"name": "data", "claimName": "data"}])
    messages = {
        name: (await world.reach(name, "Error"))["status"]["message"]
        for name in ("path", "missing", "digest", "tpm", "claim")
    }
    assert messages["path"] == (
        "image '../../etc/passwd' is outside the node's image directory: "
        "copy the file into the directory (kairon-node --images) and use its relative path"
    )
    assert messages["missing"] == (
        "image other.img not found on node a: add it to the node's image directory (kairon-node --images)"
    )
    assert "has the digest sha256:" in messages["digest"]
    assert messages["tpm"] == "spec.security.tpm is not supported by this node's runtime: remove the field"
    assert messages["claim"] == "node a has no storage for unbound PVCs: start kairon-node with --claims"
    await world.change("tpm", security=None)
    await world.reach("tpm", "Running")


async def test_an_agent_outlives_an_answer_that_is_none(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As a proxy may give it."""
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    look, looked = agent.context.runtime.all, asyncio.Event()

    async def nonsense() -> list[Record]:
        monkeypatch.setattr(agent.context.runtime, "all", look)
        looked.set()
        raise ValueError("unexpected character: line 1 column 1 (char 0)")

    monkeypatch.setattr(agent.context.runtime, "all", nonsense)
    await looked.wait()
    await world.change("web", powerState="Halted")
    await world.reach("web", "Halted")


async def test_a_machine_whose_time_is_over_is_deleted_and_not_made_anew(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    age = [59.0]
    monkeypatch.setattr("kairon.controller.placement.seconds_since", lambda made: age[0])
    await world.control()
    await world.node("a")
    await world.machine("web", ttlSeconds=60)
    await world.reach("web", "Running")
    age[0] = 60
    await world.until(lambda: not world.seen("web"))
    assert world.on("web") == [] and world.runtimes["a"].calls["create"] == 1


async def test_a_name_that_no_file_can_have_is_told(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web", image={"path": "disk\0.img"})
    await world.until(lambda: "embedded null" in world.seen("web").get("status", {}).get("message", ""))


async def test_a_machine_starts_once_its_missing_image_is_there(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("kairon.node.machines._TRY_AGAIN_S", 0.1)
    await world.control()
    await world.node("a")
    await world.machine("web", image={"path": "late.img"})
    await world.reach("web", "Error")
    (world.folder / "images" / "late.img").write_bytes(b"disk")
    await world.reach("web", "Running")


async def test_a_machine_says_that_the_folder_of_claims_is_missing_and_starts_once_it_is_there(
    world: World,
) -> None:
    await world.control()
    folder = world.folder / "claims"
    await world.node("a", claims=folder)
    await world.claim("data")
    await world.machine("web", volumes=[{"name": "data", "claimName": "data"}])
    await world.until(lambda: str(folder) in world.seen("web").get("status", {}).get("message", ""))
    assert world.phase("web") == "Pending"
    folder.mkdir()
    machine = await world.reach("web", "Running")
    assert machine["status"]["message"] == ""


async def test_a_machine_given_another_node_by_hand_starts_there_once_its_copy_is_gone(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web", image=None, runtime={"kernel": "disk.img"})
    await world.reach("web", "Running")
    await world.node("b")
    await agent.stop()
    await world.change("web", nodeName="b")
    machine = await world.reach("web", "Blocked")
    assert "until node a has stopped its copy" in machine["status"]["message"]
    assert world.on("web") == ["a"]
    await world.node("a")
    await world.reach("web", "Running")
    assert world.on("web") == ["b"]


@pytest.mark.parametrize("power", ["Running", "Halted"])
async def test_a_machine_given_another_node_by_hand_keeps_its_own_disk(world: World, power: str) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.power("web", power)
    await world.reach("web", power)
    await world.node("b")
    await world.change("web", nodeName="b", powerState="Running")
    machine = await world.reach("web", "Blocked")
    assert "local disk is on node a: set spec.nodeName back" in machine["status"]["message"]
    for _ in range(3):  # the agent looks for machines that do not belong to it
        await asyncio.sleep(5)
    assert world.on("web") == ["a"]
    await world.change("web", nodeName="a")
    machine = await world.reach("web", "Running")
    assert machine["status"]["message"] == "" and not world.runtimes["a"].calls["delete"]


async def test_a_machine_whose_node_was_taken_out_of_the_spec_stays_there(world: World) -> None:
    await world.control()
    await world.node("a", cpu="2")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.node("b", cpu="64")
    await world.change("web", nodeName=None)
    await world.until(lambda: world.seen("web")["spec"].get("nodeName"))
    await world.reach("web", "Running")
    assert world.on("web") == ["a"] and not world.runtimes["a"].calls["delete"]


async def test_an_agent_that_starts_again_finds_its_machines(world: World) -> None:
    await world.control()
    agent = await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await agent.stop()
    await world.change("web", powerState="Paused")
    await world.node("a")
    await world.reach("web", "Paused")
    assert world.runtimes["a"].calls["create"] == 1


async def test_a_running_machine_grows_and_says_what_needs_a_new_one(world: World) -> None:
    await world.control()
    await world.node("a")
    await world.machine("web", resources={"maxCpu": "4"})
    await world.reach("web", "Running")
    await world.change("web", resources={"cpu": "3", "limits": {"pidsMax": 100}})
    await world.until(lambda: world.seen("web")["status"].get("appliedVCPUs") == 3)
    assert world.seen("web")["status"]["appliedResourceLimits"] == {"pidsMax": 100}
    await world.change("web", cloudInit={"hostname": "other"})
    await world.until(lambda: world.seen("web")["status"]["message"])
    assert world.seen("web")["status"]["message"].startswith("the change to spec.cloudInit takes effect")
    for power in ("Stopped", "Running"):
        await world.power("web", power)
        await world.reach("web", power)
    assert world.seen("web")["status"]["message"] == ""
    calls = world.runtimes["a"].calls
    assert (calls["hotplug/cpu"], calls["create"]) == (1, 2)


@pytest.mark.parametrize(
    ("cpu", "memory", "field"), [("0", "1Gi", "cpu"), ("1", "lots", "memory"), ("1", "-5Mi", "memory")]
)
def test_create_refuses_a_bad_quantity_before_anything_is_made(cpu: str, memory: str, field: str) -> None:
    with pytest.raises(CtlError, match=f"spec.resources.{field} .* is not a positive quantity"):
        manifest("web", "default", NewMachine("disk.img", cpu, memory))


@pytest.mark.parametrize("text", ["80", "a:80", "²:80", "80:80/icmp"])
def test_create_refuses_a_bad_forward(text: str) -> None:
    with pytest.raises(CtlError, match="expected HOSTPORT:GUESTPORT"):
        manifest("web", "default", NewMachine("disk.img", "1", "1Gi", forwards=[text]))


async def test_resource_usage_is_reported_while_a_machine_runs(world):
    async def stats(record, path):
        return {"cpu_seconds": asyncio.get_running_loop().time() / 2, "memory_bytes": 7}

    await world.control()
    await world.node("a")
    world.runtimes["a"].get = stats
    await world.machine("web")
    await world.reach("web", "Running")
    await asyncio.sleep(125)
    assert world.seen("web")["status"]["resourceUsage"] == {
        "cpuPercent": pytest.approx(50, abs=2),
        "memoryBytes": 7,
    }
    await world.change("web", powerState="Halted")
    assert "resourceUsage" not in (await world.reach("web", "Halted"))["status"]


async def test_service_fabric_is_refused(world):
    await world.control()
    await world.node("a")
    await world.machine("web", serviceFabric={"services": [{"name": "http", "port": 80}]})
    await world.until(lambda: world.phase("web") in ("Running", "Error"))
    assert "spec.serviceFabric.services is not supported" in world.seen("web")["status"]["message"]
