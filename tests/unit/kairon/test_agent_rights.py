"""On kube32-sim, an agent's credential is valid only for the work of its own node."""

import pytest
from tests.unit.kairon import agent_rights
from tests.unit.kairon.agent_rights import create, is_refused
from tests.unit.kairon.disks import DISK
from tests.unit.kairon.world import World

from kairon.ctl import agent_accounts, tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ctl.install import install
from kairon.kinds.tables import MACHINE, MIGRATION
from kairon.runtime import migrations, records
from kairon.runtime.errors import NotOffered
from kairon.runtime.request import VmRequest, read
from kube32.client.api import ApiError

pytestmark = pytest.mark.tier("medium")


async def released_client(world, node):
    name = await agent_rights.shared_token(world.client, node)
    return world.client_with((await world.client.get("Secret", name, "kairon-system"))["data"])


async def test_an_agent_writes_only_the_objects_of_its_node(world):
    await agent_rights.populate(world.client)
    await agent_rights.check(await world.client_of("a"))


async def test_a_credential_of_the_previous_release_has_the_same_limits(world):
    await agent_rights.populate(world.client)
    agent = await released_client(world, "a")
    assert await is_refused(agent.delete(MACHINE, "on-b", "default"))
    assert await is_refused(create(agent, MIGRATION, "default/theft", spec={"machineName": "on-b"}))
    await agent_rights.check(agent)


async def test_a_guest_outlasts_the_replacement_of_a_released_credential(world, monkeypatch):
    released = await released_client(world, "a")

    async def client_of(node):
        return released

    folder = await world.storage()
    await world.control()
    with monkeypatch.context() as patched:
        patched.setattr(world, "client_of", client_of)
        await world.node("a", claims=folder)
    await install(Cluster(world.client, "default"))
    await world.claim("data")
    await world.machine("db", volumes=DISK)
    await world.reach("db", "Running")
    await world.agents["a"].stop()
    await world.node("a", claims=folder)
    await world.change("db", powerState="Paused")
    await world.reach("db", "Paused")
    assert world.runtimes["a"].calls == {"create": 1, "pause": 1}
    with pytest.raises(ApiError) as refused:
        await released.list(MACHINE)
    assert refused.value.code == 401


async def test_a_second_certificate_keeps_the_token(world):
    cluster = Cluster(world.client, "default")
    assert await agent_accounts.issue(cluster, "a") == await agent_accounts.issue(cluster, "a")


async def test_an_agent_cannot_run_commands_in_the_guests_of_another_node(tmp_path, monkeypatch):
    world = await World.make(tmp_path)  # with real time, because it uses sockets
    try:
        await world.control()
        await world.node("b")
        await world.machine("web")
        await world.reach("web", "Running")
        with pytest.raises(CtlError, match="to admins"):
            await tickets.call(Cluster(await world.client_of("a"), "default"), "POST", "exec", "web", json={})
        assert not world.runtimes["b"].calls["qga/exec"]

        # The machine leaves the node after the client has looked it up.
        stale = world.seen("web")
        await world.change("web", nodeName="c")

        async def machine(self, name):
            return stale

        monkeypatch.setattr(Cluster, "machine", machine)
        with pytest.raises(CtlError, match="no longer on node b"):
            await tickets.call(Cluster(world.client, "default"), "GET", "cpuset", "web")
        assert not (await world.client.get(MACHINE, "web", "default"))["metadata"].get("annotations")
    finally:
        await world.close()


@pytest.mark.parametrize("forgery", ["no proof", "empty proof", "proof elsewhere", "known file"])
def test_the_source_of_a_migration_cannot_name_a_file_that_only_the_target_has(tmp_path, forgery):
    def check(path=None, content="1"):
        proofs = {"data": migrations.Proof(path=str(path), content=content)} if path else {}
        offer = migrations.Offer(
            request=record.request, hardware=record.hardware, wanted="running", proofs=proofs
        )
        migrations._check_proofs(offer)

    private = tmp_path / "private"
    private.mkdir()
    for file in (tmp_path / ".kairon-1", private / "known", private / ".kairon-shared"):
        file.write_text("1")
    record = records.new(read(VmRequest, {"name": "web", "kernel": "vmlinuz"}), "qemu")
    record.hardware.disks = [
        records.Disk(name="data", kind="volume", path=str(private / "disk"), format="raw")
    ]
    check(private / ".kairon-shared")
    forged = {
        "no proof": (),
        "empty proof": (private / ".kairon-absent", ""),
        "proof elsewhere": (tmp_path / ".kairon-1",),
        "known file": (private / "known",),
    }
    with pytest.raises(NotOffered, match="volume data is not shared"):
        check(*forged[forgery])
