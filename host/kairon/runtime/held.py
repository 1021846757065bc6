"""The daemon's in-memory state of one machine."""

import asyncio
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from kairon.runtime import records
from kairon.runtime.errors import Conflict, disk_faults
from kairon.runtime.vmm import Guest


@dataclass(slots=True)
class Held:
    """A machine's record, its process if it has one, and the lock that serializes changes to it."""

    folder: Path
    record: records.Machine
    guest: Guest | None = None
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    changed: asyncio.Event = field(default_factory=asyncio.Event)
    gone: bool = False
    # Between the two processes of a state restore, which must not look like a crash.
    restoring: bool = False
    # A state was saved or restored after a migration's target was told about the machine.
    offer_is_stale: bool = False
    # Why the running process lacks the machine's resource limits or cores.
    limits_error: str = ""

    @property
    def status(self) -> str:
        """creating, running, paused, stopped, failed or receiving."""
        if self.restoring:
            return "creating"
        if self.guest is not None:
            return self.guest.status
        if self.record.wanted == "creating":
            return "creating"
        return "failed" if self.record.error else "stopped"

    @property
    def live(self) -> Guest:
        """Its process. Raises Conflict if there is none."""
        if self.guest is None or self.guest.status in ("stopped", "failed"):
            raise Conflict(f"machine {self.record.request.name} is {self.status}, not running")
        return self.guest

    def tell(self) -> None:
        """Wakes those who wait for a change."""
        self.changed.set()
        self.changed = asyncio.Event()

    def write(self) -> None:
        """Makes the record durable. Raises NoRoom or another RuntimeFault."""
        with disk_faults(self.folder):
            self.record.write(self.folder)

    def answer(self) -> dict[str, Any]:
        """The record as the API shows it."""
        record, guest = self.record, self.guest
        own = {disk.kind: disk.path for disk in reversed(record.hardware.disks)}
        request = records.as_json(record.request)
        for volume in request["volumes"]:
            (volume["chap"] or {}).pop("password", None)
        return {
            "id": record.id,
            "name": record.request.name,
            "tenant": record.request.tenant,
            "backend": record.hardware.backend,
            "status": self.status,
            "pid": guest.pid if guest else None,
            "workspace": str(self.folder),
            "disk": own.get("own") or own.get("volume"),
            "seed_disk": own.get("seed"),
            "log_path": str(self.folder / "console.log"),
            "guest_ip": record.guest_ip if guest else None,
            "tap_name": record.tap_name or None,
            "error": (guest.error if guest else "") or record.error or None,
            "stall": (guest.stall if guest and record.wanted == "running" else "") or None,
            "cpu_vendor": (guest.cpu_vendor if guest else "") or None,
            "storage_error": (guest.storage_error if guest else "") or None,
            "warning": record.warning or None,
            "forced_off": record.forced_off or None,
            "created_at": record.created_at,
            "link_down": record.link_down,
            "limits_error": self.limits_error or None,
            "network_quiesced": record.network_quiesced,
            "migration": {"session": record.hold.session, "role": record.hold.role} if record.hold else None,
            "arrived": {"session": record.arrived.session, "peer": record.arrived.peer}
            if record.arrived
            else None,
            "hardware": records.as_json(record.hardware),
            "request": {
                **request,
                "network": {**records.as_json(record.request.network), "mac": record.hardware.mac},
            },
        }
