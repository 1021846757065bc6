"""Machines without QEMU, for tests of many and of faults. A guest is a file with a counter that grows while it runs; it
outlives the daemon, moves between daemons over TCP, and says so to whoever asks its agent.
"""

import asyncio
import base64
import json
import os
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit
from weakref import WeakSet

from kairon.kinds import boot
from kairon.runtime.errors import BadRequest, NoRoom, NotOffered, Unheard, VmmFault
from kairon.runtime.records import Disk, Machine, Options
from kairon.runtime.vmm import DISK_FULL, Changed, Guest, Progress, Template

_FILE = "fake.json"
_TICKS_A_SECOND = 100
# What POST /v1/faults may ask for.
FAULTS = {
    "disk full": "creating a machine fails with 507",
    "start fails": "starting a machine fails with 502",
    "agent silent": "guest agent requests fail with 503",
    "not received": "this node rejects an incoming migration as unsupported",
    "transfer fails": "a transfer fails, and the guest keeps running",
    "transfer stalls": "a transfer stalls until it is cancelled",
    "not loaded": "a transfer completes on the source, but the target never loads the guest",
    "commit fails": "resuming an incoming guest fails with 502",
    "stalls": "a guest stalls on a full disk, until this fault is set to 0 times",
    "dies": "a running machine exits at its next state change",
}


class Faults:
    """What shall go wrong, and how often."""

    def __init__(self) -> None:
        self._left: Counter[str] = Counter()
        self.guests: WeakSet[FakeGuest] = WeakSet()

    def ask(self, name: str, times: int) -> None:
        """Raises BadRequest for a fault that nobody knows."""
        if name not in FAULTS:
            raise BadRequest(f'unknown fault "{name}"; the faults are {", ".join(sorted(FAULTS))}')
        self._left[name] = times
        for guest in list(self.guests):
            guest.check_disk()

    def holds(self, name: str) -> bool:
        """Whether a lasting fault is set."""
        return self._left[name] > 0

    def now(self, name: str) -> bool:
        """Whether it shall go wrong this time."""
        if self._left[name] <= 0:
            return False
        self._left[name] -= 1
        return True


class FakeGuest:
    """One guest."""

    def __init__(self, folder: Path, state: dict[str, Any], faults: Faults, changed: Changed) -> None:
        self.folder, self.faults, self.changed = folder, faults, changed
        self.state = state
        self.error = self.storage_error = self.cpu_vendor = ""
        self.progress: Progress | None = None
        self.server: asyncio.Server | None = None
        self._transfer: asyncio.Task[None] | None = None
        faults.guests.add(self)

    @property
    def stall(self) -> str:
        """As in the file."""
        return str(self.state.get("stall", ""))

    def check_disk(self) -> None:
        """A running guest writes all the time, so it stalls as soon as the disk is full."""
        if self.status == "running" and self.faults.holds("stalls"):
            self.become("running")

    @property
    def status(self) -> str:
        """As in the file."""
        return str(self.state["status"])

    @property
    def pid(self) -> int:
        """The daemon's: there is no other process."""
        return os.getpid()

    started = 0

    @property
    def count(self) -> int:
        """What the guest has counted to."""
        since = self.state["since"]
        return int(
            self.state["count"] + (time.time() - since) * _TICKS_A_SECOND if since else self.state["count"]
        )

    def become(self, status: str) -> None:
        """Changes the state, for good, and tells."""
        if status == "running" and self.faults.now("dies"):
            status, self.error = "failed", "the guest crashed (injected fault)"
        if status == "running" and self.faults.holds("stalls"):
            status, self.state["stall"] = "paused", DISK_FULL
        elif status != "paused":
            self.state["stall"] = ""
        self.state["count"] = self.count
        self.state["since"] = time.time() if status == "running" else 0
        self.state["status"] = status
        with suppress(FileNotFoundError):  # deleted meanwhile
            (self.folder / _FILE).write_text(json.dumps(self.state))
        self.changed()

    async def pause(self) -> None:
        self.become("paused")

    async def resume(self) -> None:
        self.become("running")

    async def set_link(self, is_up: bool) -> None:
        self.state["link_down"] = not is_up
        self.become(self.status)

    async def retry(self) -> None:
        self.become("running")

    async def stop(self, patience_s: float) -> str:
        forced = DISK_FULL if patience_s and self.faults.holds("stalls") else ""
        await self._end_transfer()
        if self.server is not None:
            self.server.close()
        self.become("stopped")
        return forced

    async def save(self, tag: str) -> None:
        self.state["saved"][tag] = self.count
        self.become(self.status)

    async def delete_snapshot(self, tag: str) -> None:
        del self.state["saved"][tag]
        self.become(self.status)

    @property
    def second_agent(self) -> Guest:
        """The same simulated agent."""
        return self

    async def snapshots(self) -> list[str]:
        return sorted(self.state["saved"])

    async def ask_agent(
        self, command: str, arguments: dict[str, Any], patience_s: float, listens_s: float = 0
    ) -> Any:
        """Runs nothing: any program prints its arguments, `count` what the guest has counted to."""
        if self.status != "running" or self.faults.now("agent silent"):
            raise Unheard("the guest agent is not responding")
        if command == "guest-exec":
            line = [arguments["path"], *arguments.get("arg", [])]
            self.state["said"] = str(self.count) if line[0] == "count" else " ".join(line)
            return {"pid": 1}
        if command == "guest-exec-status":
            said = base64.b64encode(f"{self.state['said']}\n".encode()).decode()
            return {"exited": True, "exitcode": 0, "out-data": said}
        if command.startswith("guest-file"):
            raise NotOffered("a simulated guest (kairon-runtime --vmm fake) has no files")
        if command.startswith("guest-fsfreeze"):
            verb = command.removeprefix("guest-fsfreeze-")
            if verb == "status":
                return "frozen" if self.state.get("frozen") else "thawed"
            before, self.state["frozen"] = self.state.get("frozen", False), verb == "freeze"
            return int(before != self.state["frozen"])
        return [] if command == "guest-network-get-interfaces" else {}

    async def save_template(self, folder: Path) -> None:
        await self.stop(0)
        (folder / _FILE).write_text(json.dumps(self.state))

    async def open_port(self, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        raise NotOffered("a simulated guest (kairon-runtime --vmm fake) does not accept connections")

    async def plug(self, vcpus: int = 0, memory_mib: int = 0) -> None:
        """Nothing to do: the record has the numbers."""

    async def resize(self, disk: Disk, size: int) -> None:
        os.truncate(disk.path, size)

    async def send(self, endpoint: str, peer: str, options: Options) -> None:
        if options.mode == "post-copy":
            raise NotOffered("post-copy is not supported, because it cannot be rolled back: use pre-copy")
        self.progress = Progress(phase="active", ram_total=1 << 20, ram_remaining=1 << 20)
        self._transfer = asyncio.get_running_loop().create_task(self._send(endpoint))

    async def follow(self, endpoint: str, peer: str, options: Options) -> None:
        phase = "completed" if self.state.get("sent") else "failed"
        self.progress = Progress(phase=phase, message="kairon-runtime was restarted")

    async def _send(self, endpoint: str) -> None:
        progress = self.progress
        assert progress is not None
        began, before = time.monotonic(), self.status
        try:
            while self.faults.now("transfer stalls"):
                self.faults.ask("transfer stalls", 1)
                await asyncio.sleep(0.05)
            if self.faults.now("transfer fails"):
                raise OSError("the connection was lost (injected fault)")
            url = urlsplit(endpoint)
            reader, writer = await asyncio.open_connection(url.hostname, url.port)
            self.state["sent"] = True
            self.become("paused")
            kept = {
                key: self.state[key] for key in ("count", "saved", "frozen", "link_down") if key in self.state
            }
            writer.write(json.dumps(kept).encode() + b"\n")
            await reader.readline()
            writer.close()
            progress.ram_transferred, progress.ram_remaining = progress.ram_total, 0
            progress.total_time_ms = progress.downtime_ms = int((time.monotonic() - began) * 1000)
            progress.phase = "completed"
        except OSError as error:
            progress.phase, progress.message = "failed", str(error)
            self.state["sent"] = False
            self.become(before)
        self.changed()

    async def _end_transfer(self) -> None:
        if self._transfer is not None and not self._transfer.done():
            self._transfer.cancel()
            await asyncio.wait([self._transfer])
            assert self.progress is not None
            self.progress.phase = "cancelled"

    async def come_back(self, paused: bool) -> None:
        await self._end_transfer()
        self.state["sent"] = False
        self.become("paused" if paused else "running")

    async def take_over(self, paused: bool) -> None:
        if self.faults.now("commit fails"):
            raise VmmFault("the guest cannot resume (injected fault)")
        if self.status == "receiving":
            raise VmmFault("the migrated VM state has not been fully received yet")
        self.become("paused" if paused else "running")

    async def wait_for_state(self) -> str:
        """Listens for the guest; the endpoint."""
        self.server = await asyncio.start_server(self._load, "127.0.0.1", 0)
        return f"fake://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"

    async def _load(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        line = await reader.readline()
        if line and not self.faults.now("not loaded"):
            self.state |= json.loads(line)
            self.become("paused")
        writer.write(b"\n")
        with suppress(OSError):
            await writer.drain()
        writer.close()

    async def disconnect(self) -> None:
        self.faults.guests.discard(self)
        if self._transfer is not None:
            self._transfer.cancel()
        if self.server is not None:
            self.server.close()


class Fake:
    """The VMM."""

    backend = "qemu"  # it stands in for it

    def __init__(self) -> None:
        self.faults = Faults()
        self.cpu_controls = ["ibpb", "ssbd"]
        self.withheld_cpu_controls: frozenset[str] = frozenset()

    def capabilities(self) -> dict[str, Any]:
        return {
            "apiVersion": "v1",
            "simulated": True,
            "machineTypes": ["fake"],
            "cpuControls": self.cpu_controls,
            "features": [boot.UEFI],
            "migration": [
                {
                    "backend": "qemu",
                    "live": True,
                    "preCopy": True,
                    "postCopy": False,
                    "multifd": False,
                    "requiresSharedStorage": False,
                    "transports": ["fake"],
                }
            ],
            "snapshot": [{"backend": "qemu", "vmState": True}],
        }

    async def prepare(self, machine: Machine, folder: Path) -> None:
        if self.faults.now("disk full"):
            raise NoRoom(f"{folder / _FILE}: no space left (injected fault)")
        machine.hardware.machine_type, machine.hardware.cpu_model = "fake", machine.request.cpu_model
        for volume in machine.request.volumes:
            machine.hardware.disks.append(
                Disk(name=volume.name, kind="volume", path=volume.path, format=volume.format)
            )
        if machine.request.firmware == boot.UEFI:
            machine.hardware.disks.append(Disk(name="uefi", kind="nvram", path="", format="qcow2"))

    async def start(
        self, machine: Machine, folder: Path, changed: Changed, tag: str = "", *, still: bool = False
    ) -> Guest:
        if self.faults.now("start fails"):
            raise VmmFault("the machine cannot start (injected fault)")
        if not tag:
            machine.hardware.cpu_controls = [
                name for name in self.cpu_controls if name not in self.withheld_cpu_controls
            ]
        saved = self._state(folder).get("saved", {})
        guest = self._guest(folder, changed, count=saved[tag] if tag else 0, saved=saved)
        guest.become("paused" if still else "running")
        return guest

    async def clone(self, machine: Machine, folder: Path, changed: Changed, template: Template) -> Guest:
        await self.prepare(machine, folder)
        guest = self._guest(folder, changed, count=self._state(template.folder)["count"])
        guest.become("paused")
        return guest

    def _guest(self, folder: Path, changed: Changed, **state: Any) -> FakeGuest:
        first = {"status": "receiving", "since": 0, "count": 0, "saved": {}}
        return FakeGuest(folder, first | state, self.faults, changed)

    def _state(self, folder: Path) -> dict[str, Any]:
        try:
            return dict(json.loads((folder / _FILE).read_text()))
        except OSError, ValueError:
            return {}

    async def find(self, machine: Machine, folder: Path, changed: Changed) -> Guest | None:
        state = self._state(folder)
        if state.get("status") in (None, "stopped", "failed", "receiving"):
            return None
        return FakeGuest(folder, state, self.faults, changed)

    async def receive(
        self, machine: Machine, folder: Path, source: str, changed: Changed
    ) -> tuple[Guest, str]:
        if self.faults.now("not received"):
            raise NotOffered("incoming migrations are rejected (injected fault)")
        guest = self._guest(folder, changed)
        return guest, await guest.wait_for_state()

    async def saved(self, machine: Machine, folder: Path) -> list[str]:
        return sorted(self._state(folder).get("saved", {}))
