"""A Machine's firmware and disk size, from its spec to the runtime's request."""

import asyncio

import pytest
from tests.unit.kairon.world import MemoryRuntime

from kairon.kinds import disks
from kairon.runtime.errors import BadRequest
from kairon.runtime.request import VmRequest, read

UEFI = {"runtime": {"firmware": "uefi"}}
LARGER = {"image": {"path": "disk.img", "diskSize": "2Gi"}}


class CapableRuntime(MemoryRuntime):
    async def capabilities(self):
        return await super().capabilities() | {"features": ["diskSize", "uefi"]}

    def put(self, request, status="running"):
        record = super().put(request, status)
        if request.get("firmware") == "uefi":
            record["hardware"]["disks"] = [{"kind": "nvram"}]
        return record


async def capable_node(world, name, **options):
    world.runtimes[name] = CapableRuntime()
    await world.node(name, **options)


@pytest.mark.parametrize(
    ("spec", "cause", "field", "value"),
    [(UEFI, "ovmf", "firmware", "uefi"), (LARGER, "spec.image.diskSize", "disk_size_mib", 2048)],
)
async def test_a_machine_waits_for_a_node_with_the_feature(world, spec, cause, field, value):
    await world.node("old")
    await world.control()
    await world.machine("web", **spec)
    assert cause in (await world.reach("web", "Pending"))["status"]["message"]
    await capable_node(world, "new")
    await world.reach("web", "Running")
    assert world.runtimes["new"].vms["kairon-default-web"]["request"][field] == value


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


async def test_an_image_file_as_the_boot_volume_is_reported(world):
    claims = await world.storage()
    await world.node("a", claims=claims)
    await world.control()
    await world.claim("root")
    disk = disks.disk_of(claims, await world.client.get("PersistentVolumeClaim", "root", "default"))
    disk.parent.mkdir(parents=True, exist_ok=True)
    disk.write_bytes(b"QFI\xfb".ljust(1 << 20, b"\0"))
    await world.machine("web", image=None, volumes=[{"name": "root", "claimName": "root"}])
    await world.reach("web", "Running")
    await asyncio.sleep(2)
    events = {one["reason"]: one["message"] for one in (await world.client.list("Event", "default")).items}
    assert "qcow2" in events["BootVolumeNotRaw"]


def test_a_request_without_these_fields_suits_an_older_runtime():
    assert not {"firmware", "disk_size_mib"} & VmRequest(name="a", image="a").model_dump().keys()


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
