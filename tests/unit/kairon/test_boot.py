"""A Machine's firmware and disk size, from its spec to the runtime's request."""

import asyncio

import pytest
from tests.unit.kairon.world import MemoryRuntime

from kairon.kinds import disks
from kairon.kinds.tables import MACHINE
from kairon.node.runtime import RuntimeFault
from kairon.runtime.errors import BadRequest
from kairon.runtime.request import VmRequest, read

pytestmark = pytest.mark.tier("medium")


UEFI = {"runtime": {"firmware": "uefi"}}
LARGER = {"image": {"path": "disk.img", "diskSize": "2Gi"}}


class CapableRuntime(MemoryRuntime):
    async def capabilities(self):
        return await super().capabilities() | {"features": ["uefi"]}

    def put(self, request, status="running"):
        record = super().put(request, status)
        if request.get("firmware") == "uefi":
            record["hardware"]["disks"] = [{"kind": "nvram"}]
        return record


async def capable_node(world, name, **options):
    world.runtimes[name] = CapableRuntime()
    await world.node(name, **options)


async def test_a_machine_waits_for_a_node_with_its_firmware(world):
    await world.node("plain")
    await world.control()
    await world.machine("web", **UEFI, **LARGER)
    assert "ovmf" in (await world.reach("web", "Pending"))["status"]["message"]
    await capable_node(world, "capable")
    await world.reach("web", "Running")
    request = world.runtimes["capable"].vms["kairon-default-web"]["request"]
    assert (request["firmware"], request["disk_size_mib"]) == ("uefi", 2048)


async def test_edits_are_reported_as_pending(world):
    await capable_node(world, "a")
    await world.control()
    await world.machine("web")
    await world.reach("web", "Running")
    await world.change("web", **UEFI, image={"diskSize": "lots"})
    pending = await world.until(lambda: world.seen("web")["status"].get("pendingChanges"))
    assert pending == ["spec.image.diskSize", "spec.runtime.firmware"]
    assert world.phase("web") == "Running"


async def test_no_automatic_cold_migration_discards_the_variables(world):
    for name in "ab":
        await capable_node(world, name, live=False)
    await world.control()
    await world.machine("web", image=None, runtime={"firmware": "uefi", "kernel": "disk.img"})
    await world.reach("web", "Running")
    blocked = await world.reach(await world.migrate("web"), "Blocked")
    assert "--discard-disk" in blocked["status"]["message"]


class CarryingRuntime(CapableRuntime):
    variables = "saved"

    async def capabilities(self):
        return await super().capabilities() | {"features": ["uefi", "uefiVariables"]}

    async def get(self, record, path):
        is_readable = path == "uefi-variables" and self.vms[record.name]["status"] == "stopped"
        return {"data": self.variables} if is_readable else {}


async def machine_with_only_variables(world):
    world.runtimes |= {"a": CarryingRuntime(), "b": CarryingRuntime()}
    await world.node("a", live=False)
    await world.control()
    await world.machine("web", image=None, runtime={"firmware": "uefi", "kernel": "disk.img"})
    await world.reach("web", "Running")
    await world.node("b", live=False)
    return world.runtimes["a"], world.runtimes["b"]


@pytest.mark.parametrize("is_stopped", [False, True])
async def test_a_cold_migration_holds_the_variables_until_the_target_starts(world, is_stopped):
    source, target = await machine_with_only_variables(world)
    target.refuses["create"] = RuntimeFault(502, "no QEMU")
    await world.reach(await world.migrate("web", strategy="cold"), "Failed")
    assert "saved" not in world.seen("web")["status"]["uefiVariables"]
    if is_stopped:
        await world.stop("web")
        await world.reach("web", "Stopped")
        await world.change("web", powerState="Running")
    target.refuses.clear()
    assert "uefiVariables" not in (await world.reach("web", "Running"))["status"]
    assert target.vms["kairon-default-web"]["request"].get("uefi_variables") == (
        None if is_stopped else "saved"
    )
    assert not source.vms


async def test_variables_that_were_stored_without_encryption_reach_the_target(world):
    _, target = await machine_with_only_variables(world)
    target.refuses["create"] = RuntimeFault(502, "no QEMU")
    await world.reach(await world.migrate("web", strategy="cold"), "Failed")
    patch = {"status": {"uefiVariables": "plain"}}
    await world.client.patch(MACHINE, "web", patch, "default", subresource="status")
    await world.until(lambda: world.seen("web")["status"]["uefiVariables"] == "plain")
    await asyncio.sleep(60)
    del target.refuses["create"]
    await world.reach("web", "Running")
    assert target.vms["kairon-default-web"]["request"]["uefi_variables"] == "plain"


async def test_without_its_key_the_source_keeps_the_variables(world):
    source, _ = await machine_with_only_variables(world)
    await world.client.delete("Secret", "kairon-uefi-key", "kairon-system")
    await world.migrate("web", strategy="cold")
    status = (await world.reach("web", "Error"))["status"]
    assert "run kaironctl install" in status["message"] and "uefiVariables" not in status and source.vms


async def test_the_source_keeps_its_vm_until_the_variables_are_stored(world):
    source, target = await machine_with_only_variables(world)
    source.variables = ""
    migration = await world.migrate("web", strategy="cold")
    assert "UEFI variables" in (await world.reach("web", "Error"))["status"]["message"]
    assert source.vms
    source.variables = "late"
    await world.reach(migration, "Succeeded")
    assert target.vms["kairon-default-web"]["request"]["uefi_variables"] == "late"


async def test_the_warning_about_an_image_is_in_the_status_and_an_event(world):
    class WarningRuntime(MemoryRuntime):
        def put(self, request, status="running"):
            record = super().put(request, status)
            record["warning"] = "image disk.img is truncated"
            return record

    world.runtimes["a"] = WarningRuntime()
    await world.node("a")
    await world.control()
    await world.machine("web")
    assert (await world.reach("web", "Running"))["status"]["message"] == "image disk.img is truncated"
    await asyncio.sleep(2)
    assert "ImageProblem" in [one["reason"] for one in (await world.client.list("Event", "default")).items]


async def test_an_image_file_as_the_boot_volume_is_refused(world):
    claims = await world.storage()
    await world.node("a", claims=claims)
    await world.control()
    await world.claim("root")
    disk = disks.disk_of(claims, await world.client.get("PersistentVolumeClaim", "root", "default"))
    disk.parent.mkdir(parents=True, exist_ok=True)
    disk.write_bytes(b"QFI\xfb".ljust(1 << 20, b"\0"))
    await world.machine("web", image=None, volumes=[{"name": "root", "claimName": "root"}])
    assert "qcow2" in (await world.reach("web", "Error"))["status"]["message"]


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        ({"disk_size_mib": 1}, "requires an image"),
        ({"sandbox": {}, "firmware": "uefi"}, "cannot have UEFI"),
        ({"sandbox": {"template": "t"}, "disk_size_mib": 1}, "another disk size"),
    ],
)
def test_a_field_without_effect_is_refused(body, cause):
    with pytest.raises(BadRequest, match=cause):
        read(VmRequest, {"name": "a", "kernel": "k"} | body)
