"""A disk that completes none of its requests is reported."""

import asyncio

import pytest

from kairon.runtime import records
from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu import storage
from kairon.runtime.request import VmRequest

pytestmark = pytest.mark.tier("medium")


class BusyMonitor:
    """One queue with a request in flight, which completes `progress` others between polls."""

    def __init__(self, progress):
        self.progress, self.polls = progress, 0

    async def ask(self, command, queue=0, **_):
        if command == "query-status":
            self.polls += 1
            if self.polls > 2:
                raise asyncio.CancelledError
            return {"status": "running"}
        if queue:
            raise VmmFault("no such queue")
        return {"inuse": 1, "used-idx": self.polls * self.progress}


@pytest.mark.parametrize(
    ("name", "kind", "progress", "reported"),
    [("own", "own", 0, "the local disk"), ("data", "volume", 0, "volume data"), ("own", "own", 1, "")],
)
async def test_a_disk_without_progress_is_reported(monkeypatch, name, kind, progress, reported):
    monkeypatch.setattr(storage, "POLL_S", 0)
    machine = records.new(VmRequest(name="m", image="os.img"), "qemu")
    machine.hardware.disks.append(records.Disk(name=name, kind=kind, path="disk", format="qcow2"))
    watched = storage.Storage(machine, BusyMonitor(progress))
    with pytest.raises(asyncio.CancelledError):
        await watched.watch()
    assert watched.last_error.partition(" has not responded")[0] == reported
