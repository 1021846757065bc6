"""What a guest sees of its runtime: identity, clock, disks and commands."""

import re
import uuid
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from kairon.ctl import relay
from kairon.ctl.cluster import Cluster
from kairon.node.request import Parts, request_for
from kairon.runtime import agent, records, seed
from kairon.runtime.errors import Unheard, VmmFault
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.machine import QemuGuest
from kairon.runtime.request import VmRequest, read

pytestmark = pytest.mark.tier("medium")


def test_a_recreated_vm_keeps_its_identity_until_its_cloud_init_changes(tmp_path):
    def identity(uid, hostname):
        spec = {"resources": {"cpu": "1", "memory": "128Mi"}, "cloudInit": {"hostname": hostname}}
        machine = {
            "metadata": {"namespace": "default", "name": "m", "uid": str(uuid.UUID(int=uid))},
            "spec": spec,
        }
        record = records.new(read(VmRequest, request_for(machine, Parts(kernel="k"))), "qemu")
        seed.write(tmp_path / "seed", record)
        return record.hardware.uuid, re.search(rb'instance-id": "(.*?)"', (tmp_path / "seed").read_bytes())[1]

    first, changed = identity(1, "a"), identity(1, "b")
    assert identity(1, "a") == first and not set(identity(2, "a")) & set(first)
    assert changed[0] == first[0] and changed[1] != first[1]


async def run(*statuses):
    guest = SimpleNamespace(ask_agent=AsyncMock(side_effect=[{"pid": 1}, *statuses]))
    return await agent.run(guest, "/bin/sh", [], agent.Limits(30, 30))


@pytest.mark.parametrize("error", [VmmFault("Command guest-exec-status has been disabled"), Unheard("busy")])
async def test_a_command_outlasts_a_freeze(clock, error):
    assert (await run(error, error, {"exited": True, "exitcode": 3}))["exit_code"] == 3


async def test_exec_prints_bytes_and_fails_if_they_are_truncated(world, monkeypatch, capsysbinary):
    result = await run({"exited": True, "exitcode": 0, "out-data": "//4=", "out-truncated": True})
    monkeypatch.setattr(relay, "_heard", AsyncMock(return_value=result))
    await world.machine("m", guestAgent={"enabled": True})
    capsysbinary.readouterr()
    assert await relay.execute(Cluster(world.client, "default"), "m", ["printf"], 30) == 1
    output, errors = capsysbinary.readouterr()
    assert output == b"\xff\xfe" and b"the guest agent truncated stdout" in errors


async def test_saved_states_are_found_beside_a_seed_disk(tmp_path):
    record = records.new(VmRequest(name="m", image="i"), "qemu")
    record.hardware.disks = [
        records.Disk(name=kind, kind=kind, path=kind, format="qcow2") for kind in ("own", "seed")
    ]
    guest = QemuGuest(record, tmp_path, Host(), lambda: None)
    nodes = [
        {"node-name": "disk-seed", "image": {}},
        {"node-name": "disk-own", "image": {"snapshots": [{"name": "one"}]}},
    ]
    guest.monitor.ask = AsyncMock(return_value=nodes)
    assert await guest.snapshots() == ["one"]
