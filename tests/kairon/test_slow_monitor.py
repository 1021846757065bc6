"""A restarted runtime adopts a guest whose QEMU is slow to respond."""

import asyncio

from kairon.runtime import records
from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu import process
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.machine import QemuGuest
from tests.patience import PATIENCE_S


async def test_a_guest_is_adopted_although_the_first_query_times_out(pair, monkeypatch):
    folder = pair.source.root / "vms" / pair.run()
    pair.source.kill()
    machine, changed = records.read(folder), asyncio.Event()
    guest = QemuGuest(machine, folder, Host(), changed.set)

    async def time_out(command):
        raise VmmFault(f"no response to {command}")

    with monkeypatch.context() as patch:
        patch.setattr(guest.monitor, "ask", time_out)
        await guest.find(process.find(machine.pid, machine.started, machine.hardware.uuid, guest.ended))
    try:
        assert guest.status == "creating"
        await asyncio.wait_for(changed.wait(), PATIENCE_S)
        assert guest.status == "running"
    finally:
        await guest.disconnect()
