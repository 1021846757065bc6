"""A guest's storage errors: the requests that fail, which QEMU reports, and those that hang, which it does not."""

import asyncio
import itertools
import logging
import time
from contextlib import suppress
from typing import Any

from kairon.runtime import records
from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.records import Machine
from kairon.runtime.vmm import DISK_FULL

_LOG = logging.getLogger(__name__)
POLL_S = 10.0
# The same error counts as a new one after so long without it.
_EPISODE_S = 60.0


class Storage:
    """`cause` is why QEMU last stopped the guest. `last_error` stays after the storage has recovered."""

    def __init__(self, machine: Machine, monitor: Monitor) -> None:
        self._machine, self._monitor = machine, monitor
        self.cause, self.last_error = DISK_FULL, ""
        self._last = "", 0.0

    def _name(self, identifier: str) -> str:
        """The disk of a block node or a device."""
        hardware, key = self._machine.hardware, identifier.partition("-")[2]
        disk = next((one for one in hardware.disks if hardware.key(one) == key), None)
        return "a disk" if disk is None else "the local disk" if disk.kind == "own" else f"volume {disk.name}"

    def failed(self, event: dict[str, Any]) -> None:
        """Handles a BLOCK_IO_ERROR."""
        name = self._name(event.get("node-name", ""))
        failure = f"cannot {event['operation']} {name}: {event['reason']}"
        self.cause = DISK_FULL if event.get("nospace") else failure
        self._note(failure)

    def _note(self, text: str) -> None:
        (last, at), self._last = self._last, (text, time.monotonic())
        if text != last or time.monotonic() - at > _EPISODE_S:
            self.last_error = f"{text} (at {records.now()})"
            _LOG.warning("machine %s: %s", self._machine.request.name, text)

    async def recall(self) -> None:
        """Finds the cause of a stop whose event went to an earlier daemon."""
        for device in await self._monitor.ask("query-block"):
            if device.get("io-status") == "failed":
                self.cause = f"a request to {self._name(device['inserted']['node-name'])} has failed"

    async def watch(self) -> None:
        """Reports a disk that completes none of its requests between two polls. Runs until it is cancelled."""
        hardware = self._machine.hardware
        drives = [f"drive-{hardware.key(disk)}" for disk in hardware.disks if disk.kind in ("own", "volume")]
        before: set[tuple[str, int, int]] = set()
        while drives:
            await asyncio.sleep(POLL_S)
            waiting = set()
            with suppress(VmmFault):
                if (await self._monitor.ask("query-status"))["status"] == "running":
                    waiting = {queue for device in drives for queue in await self._busy_queues(device)}
            for device in {device for device, _, _ in waiting & before}:
                self._note(f"{self._name(device)} has not responded for {POLL_S:g} s")
            before = waiting

    async def _busy_queues(self, device: str) -> list[tuple[str, int, int]]:
        """Each queue with requests in flight, and how many it has completed. QEMU tells this since 7.2."""
        found = []
        is_pci = self._machine.hardware.machine_type != "microvm"
        path = f"/machine/peripheral/{device}" + "/virtio-backend" * is_pci
        with suppress(VmmFault):  # beyond the last queue
            for number in itertools.count():
                queue = await self._monitor.ask("x-query-virtio-queue-status", path=path, queue=number)
                if queue["inuse"]:
                    found.append((device, number, queue["used-idx"]))
        return found
