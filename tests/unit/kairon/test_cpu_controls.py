"""A guest boots with the speculation controls that its node shares with the targets of its live migrations."""

import json
import tempfile
from pathlib import Path

import pytest
from tests.conftest import own_port
from tests.unit.kairon.live import LiveWorld

from kairon.ctl.findings import findings
from kairon.kinds.tables import MIGRATION, NAMES
from kairon.runtime import records
from kairon.runtime.errors import NotOffered
from kairon.runtime.qemu import command, cpus, tls
from kairon.runtime.qemu.host import Certificates, Host
from kairon.runtime.qemu.vmm import Qemu
from kairon.runtime.request import VmRequest, read

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def live(world, clock):
    """Machine `web` has booted on node a before node b, which lacks ssbd, joined."""
    clock.network_s = 0.002
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        found = LiveWorld(world, Path(folder), own_port())
        found.b.fake.cpu_controls = ["ibpb"]
        await world.control()
        await found.a.start()
        await world.machine("web")
        await world.reach("web", "Running")
        await found.b.start()
        try:
            yield found
        finally:
            await found.close()


async def reboot(world):
    for power in ("Halted", "Running"):
        await world.power("web", power)
        machine = await world.reach("web", power)
    return machine["status"]["cpuControls"]


async def test_a_guest_gets_the_shared_controls_and_never_loses_one_while_it_runs(live):
    world = live.world
    assert world.seen("web")["status"]["cpuControls"] == ["ibpb", "ssbd"]
    await world.migrate("web", "move", strategy="live")
    assert "speculation controls ssbd" in (await world.reach("move", "Blocked"))["status"]["message"]
    await world.client.delete(MIGRATION, "move", "default")
    assert await reboot(world) == ["ibpb"]
    await world.reach(await world.migrate("web", strategy="live"), "Succeeded")
    assert live.running() == ["b"]


async def test_doctor_names_the_node_that_costs_a_control_until_it_is_deleted(live):
    leases = {
        node: await live.world.client.get("Lease", f"kairon-node-{node}", NAMES.system_namespace)
        for node in "ab"
    }
    ((_, text),) = findings(leases)
    assert text.startswith("node b lacks the speculation controls ssbd,")
    await live.b.kill_agent()
    assert await reboot(live.world) == ["ibpb"]
    await live.world.client.delete("Node", "b")
    assert await reboot(live.world) == ["ibpb", "ssbd"]


@pytest.fixture
def kvm(monkeypatch, tmp_path):
    """A VMM on an Intel host. It starts no process, and keeps the value of -cpu in `launched`."""

    async def launch(guest, **options):
        words = command.command(guest.machine, tmp_path, vmm.host)
        vmm.launched = words[words.index("-cpu") + 1]

    async def saved(machine, folder):
        return vmm.tags

    host = {"model": {"props": {"spec-ctrl": True, "ssbd": True, "md-clear": True, "ibpb": False}}}
    monkeypatch.setattr(cpus, "_query", lambda program, accelerator: {"host": host})
    vmm = Qemu(Host(accelerator="kvm", certificates=Certificates(*[tmp_path] * 3)))
    vmm.tags, vmm._launch, vmm.saved = [], launch, saved
    return vmm


def stored_machine():
    """The record of a machine that 0.9.0 created."""
    machine = records.new(read(VmRequest, {"name": "web", "image": "disk.img"}), "qemu")
    hardware = machine.hardware
    hardware.accelerator, hardware.cpu_model, hardware.machine_type = "kvm", "Nehalem", "pc-i440fx-7.2"
    return machine


async def test_a_stored_machine_gets_the_controls_at_a_boot_unless_it_has_a_saved_state(kvm, tmp_path):
    machine = stored_machine()
    kvm.tags = ["before"]
    await kvm.start(machine, tmp_path, lambda: None)
    assert kvm.launched == "Nehalem"
    # A runtime of 0.9.0 refuses hardware with an unknown field.
    assert "cpu_controls" not in json.loads(machine.hardware.model_dump_json())
    kvm.tags, kvm.withheld_cpu_controls = [], frozenset({"md-clear"})
    await kvm.start(machine, tmp_path, lambda: None)
    assert kvm.launched == "Nehalem,spec-ctrl=on,ssbd=on"


async def test_a_target_refuses_a_running_guest_whose_controls_it_lacks(kvm, tmp_path, monkeypatch):
    async def accept(*arguments):
        pass

    monkeypatch.setattr(tls, "check", accept)
    monkeypatch.setattr("kairon.runtime.qemu.host.machine_types", lambda: ("pc-i440fx-7.2",))
    machine = stored_machine()
    machine.hardware.cpu_controls = ["ssbd", "ibpb"]
    with pytest.raises(NotOffered, match="lacks the guest's speculation controls ibpb:"):
        await kvm.receive(machine, tmp_path, "a", lambda: None)
