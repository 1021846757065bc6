"""One machine's QEMU, as the daemon uses it."""

import asyncio
import logging
import time
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from kairon.kinds import files
from kairon.runtime import bases, space
from kairon.runtime.errors import Conflict, NotOffered, VmmFault, disk_faults
from kairon.runtime.qemu import command, loopback, microvm, process, state_space, tls, udp_replies
from kairon.runtime.qemu.guest import Agent
from kairon.runtime.qemu.host import Host, cpu_vendor
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.qemu.states import RunState, run_state
from kairon.runtime.qemu.storage import Storage
from kairon.runtime.qemu.transfer import Transfer
from kairon.runtime.records import Disk, Machine, Options
from kairon.runtime.vmm import Changed, Progress

_LOG = logging.getLogger(__name__)
_SNAPSHOT_S = 3600.0
_FLUSH_S = 5.0
_KILL_S = 20.0
# A saved state of many gigabytes is read before QEMU says its first word.
_START_S = 600.0
_FOUND_S = 10.0
_RETRY_S = 1.0
# What it is after its memory was sent: its disks are the target's then.
_SENT = ("finish-migrate", "postmigrate")


class QemuGuest:
    """A process and its monitor."""

    def __init__(self, machine: Machine, folder: Path, host: Host, changed: Changed) -> None:
        self.folder, self.host, self.machine = folder, host, machine
        self.status, self.error = "creating", ""
        self.stall = self._crash = ""
        self.has_rebooted = False
        self.monitor = Monitor(machine.request.name, self._heard)
        self.process: process.Process
        self._changed = changed
        self._agent = Agent(folder / "qga.sock")
        self.second_agent = Agent(folder / "agent.sock")
        self._transfer: Transfer | None = None
        self._news = asyncio.Event()
        self._jobs = asyncio.Event()
        self._connecting = asyncio.Lock()
        self._stopping = False
        self._watcher: asyncio.Task[None] | None = None
        self._storage = Storage(machine, self.monitor)
        self._storage_watcher: asyncio.Task[None] | None = None
        self._udp_relay: asyncio.Task[None] | None = None

    @property
    def pid(self) -> int:
        return self.process.pid

    @property
    def started(self) -> int:
        return self.process.started

    @property
    def progress(self) -> Progress | None:
        return self._transfer.progress if self._transfer else None

    @property
    def storage_error(self) -> str:
        return self._storage.last_error

    @property
    def cpu_vendor(self) -> str:
        """The host's, if the guest sees it."""
        return cpu_vendor() if self.machine.hardware.accelerator == "kvm" else ""

    # Its life.

    async def launch(self, *, tag: str = "", incoming: bool = False, still: bool = False) -> None:
        """Starts QEMU. Raises VmmFault with what it said if it ends at once."""
        log = self.folder / "qemu.log"
        log.write_bytes(b"")
        for socket in self.folder.glob("*.sock"):
            socket.unlink()
        with disk_faults(self.folder):
            for disk, chap in command.logins(self.machine).items():
                files.write(command.password_file(self.folder, disk), chap.password.encode())
        with loopback.filtered_link(self.machine, self.host.address) as link:
            words = command.command(
                self.machine, self.folder, self.host, tag=tag, incoming=incoming, still=still, link=link
            )
            self.process = process.start(words, log, self.ended, link)
        await self.connect()

    async def find(self, found: process.Process) -> None:
        """Takes over a process that a former daemon started. One that hangs is `creating` until it answers."""
        self.process = found
        try:
            await self._reconnect(_FOUND_S)
        except VmmFault as error:
            _LOG.warning("%s", error)
            self._watcher = asyncio.get_running_loop().create_task(self._find_later())

    async def _find_later(self) -> None:
        while not self.process.gone.is_set():
            with suppress(VmmFault):
                await self._reconnect(_START_S)
                return

    async def _reconnect(self, limit_s: float) -> None:
        await self.connect(limit_s)
        if self.machine.request.sandbox is not None:
            await microvm.close_forwards(self.monitor)  # the former daemon may have left one open

    async def connect(self, limit_s: float = _START_S) -> None:
        """Waits for the monitor. Raises VmmFault."""
        socket = self.folder / "qmp.sock"
        until = time.monotonic() + limit_s
        while not self.process.gone.is_set():
            if time.monotonic() > until:
                raise VmmFault(
                    f"the QEMU monitor at {socket} did not respond within {limit_s:g} s: "
                    f"see {self.folder / 'qemu.log'}"
                )
            with suppress(OSError):
                if socket.exists():
                    await self._greet(socket, limit_s)
                    await self._storage.recall()
                    await self.look()
                    self._watcher = asyncio.get_running_loop().create_task(self._watch())
                    self._storage_watcher = self._storage_watcher or asyncio.create_task(
                        self._storage.watch()
                    )
                    self._relay_udp_replies()
                    return
            with suppress(TimeoutError):
                await asyncio.wait_for(self.process.gone.wait(), 0.02)
        raise VmmFault(self.error or f"QEMU exited during startup: see {self.folder / 'qemu.log'}")

    def _relay_udp_replies(self) -> None:
        ports = loopback.udp_reply_ports(self.machine, self.host.address)
        if ports and self._udp_relay is None:
            self._udp_relay = asyncio.create_task(udp_replies.relay(self.folder, ports))

    async def _greet(self, socket: Path, limit_s: float) -> None:
        try:
            await self.monitor.connect(socket, limit_s)
        except VmmFault:
            # Perhaps it has just ended, and says why.
            with suppress(TimeoutError):
                await asyncio.wait_for(self.process.gone.wait(), 1)
                raise VmmFault(
                    self.error or f"QEMU exited during startup: see {self.folder / 'qemu.log'}"
                ) from None
            raise

    def ended(self) -> None:
        """The process is gone."""
        words = self._crash or process.cause_of_exit(self.folder / "qemu.log", self.process.exit_code)
        if self._udp_relay is not None:
            self._udp_relay.cancel()
        self.stall = ""
        self.status = "stopped" if self._stopping or not words else "failed"
        self.error = words if self.status == "failed" else ""
        if self._transfer is not None:
            self._transfer.lost(self.error)
        self._changed()

    def _heard(self, event: str, data: dict[str, Any]) -> None:
        """Handles an event, mostly by querying the state. Those within a migration's downtime take a shorter path."""
        if event in ("MIGRATION", "MIGRATION_PASS") and self._transfer is not None:
            self._transfer.news.set()
            if event == "MIGRATION_PASS":
                return
        if event == "MIGRATION" and data.get("status") == "completed" and self.status == "receiving":
            self.status = "paused"  # it was started with -S
            self._changed()
        if event == "SHUTDOWN" and data.get("reason") != "host-signal":
            self._stopping = True
        if event == "RESET":
            self.has_rebooted = True
            _LOG.info(
                "machine %s has rebooted: see %s", self.machine.request.name, self.folder / "console.log"
            )
        if event == "BLOCK_IO_ERROR":
            self._storage.failed(data)
        if event == "JOB_STATUS_CHANGE":
            self._jobs.set()
        self._news.set()

    async def _watch(self) -> None:
        while not self.process.gone.is_set():
            await self._news.wait()
            self._news.clear()
            with suppress(VmmFault):
                await self.look()

    async def look(self) -> str:
        """Asks QEMU what the machine does."""
        await self._run_state()
        return self.status

    async def _run_state(self) -> RunState:
        name = (await self.monitor.ask("query-status"))["status"]
        state = replace(run_state(name), cause=self._storage.cause) if name == "io-error" else run_state(name)
        if self.process.gone.is_set():
            return state
        if state.status == "failed":
            # It holds the locks of its disks, so it counts as failed only once it has exited.
            self.status, self._crash = "paused", state.cause
            self.process.kill()
        else:
            self.status = state.status
        self.stall = self.error = state.cause or self.stall
        if self._transfer is not None:
            self._transfer.news.set()
        self._changed()
        return state

    async def pause(self) -> None:
        await self.monitor.ask("stop")
        await self.look()

    async def resume(self) -> None:
        await self.monitor.ask((await self._run_state()).resume)
        await self.look()

    async def set_link(self, is_up: bool) -> None:
        # That of the backend also sets the card's, which is part of the guest's state.
        await self.monitor.give("set_link", {"name": "net0", "up": is_up})

    async def retry(self) -> None:
        if (await self._run_state()).cause:
            await self.resume()
        elif not self.process.gone.is_set():
            self.stall = self.error = ""
            self._changed()

    async def stop(self, patience_s: float) -> str:
        self._stopping, forced = True, ""
        if patience_s > 0:
            forced = await self._shut_down(patience_s)
        if forced:
            _LOG.warning("forcing machine %s off: %s", self.machine.request.name, forced)
            if self.machine.request.qga.enabled and not self.stall:
                with suppress(VmmFault):
                    await self._agent.ask("guest-fsfreeze-freeze", {}, _FLUSH_S)
        if not self.process.gone.is_set():
            with suppress(VmmFault, TimeoutError):
                # QEMU writes what it holds to its disks; one that hangs is killed.
                await self.monitor.ask("quit", limit_s=2)
                await asyncio.wait_for(self.process.gone.wait(), 5)
        if not self.process.gone.is_set():
            self.process.kill()
            try:
                await asyncio.wait_for(self.process.gone.wait(), _KILL_S)
            except TimeoutError:
                raise VmmFault(
                    f"process {self.pid} cannot be killed: it is blocked in the host's kernel; "
                    "check the host for unresponsive storage (dmesg)"
                ) from None
        await self.disconnect()
        return forced

    async def _shut_down(self, timeout_s: float) -> str:
        """Presses the power button, so that the guest writes its caches to its disks. Returns why that failed."""
        why, frozen, pressed = "", self.machine.files_frozen, False
        with suppress(TimeoutError):
            async with asyncio.timeout(timeout_s):
                while not self.process.gone.is_set():
                    try:
                        state = await self._run_state()
                        if not state.shuts_down:
                            return state.cause
                        why = state.cause
                        if state.status != "running":  # a paused guest has dirty pages too
                            await self.monitor.ask(state.resume)
                        if frozen:
                            with suppress(VmmFault):
                                await self._agent.ask("guest-fsfreeze-thaw", {}, _FLUSH_S)
                                frozen = False
                        if not pressed:
                            await self.monitor.ask("system_powerdown")
                            pressed = True
                    except VmmFault as error:
                        why = str(error)
                    with suppress(TimeoutError):
                        await asyncio.wait_for(self.process.gone.wait(), _RETRY_S)
        if self.process.gone.is_set():
            return ""
        return f"the guest did not shut down within {timeout_s:g} s" + (f" ({why})" if why else "")

    async def disconnect(self) -> None:
        if self._transfer is not None:
            self._transfer.leave()
        for watcher in (self._watcher, self._storage_watcher, self._udp_relay):
            if watcher is not None:
                watcher.cancel()
        await self.monitor.close()
        self.process.forget()

    # State under a name.

    async def save(self, tag: str) -> None:
        nodes, hardware = self._writable(), self.machine.hardware
        if tag in await self.snapshots():
            raise Conflict(f"the saved state {tag} already exists: delete it, or use another tag")
        try:
            with state_space.reserved(Path(hardware.disks[0].path), state_space.estimate(hardware, self.pid)):
                await self._job("snapshot-save", {"tag": tag, "vmstate": nodes[0], "devices": nodes})
        except VmmFault:
            try:
                await self._release_state(nodes[0])
            except VmmFault as error:
                _LOG.error("cannot free the space of the failed save: %s", error)
            raise

    async def _release_state(self, node: str) -> None:
        was_running = await self.look() == "running"
        await self.monitor.ask("stop")
        try:
            await state_space.release(self.monitor, node, self.machine.hardware)
        finally:
            if was_running:
                await self.resume()

    async def delete_snapshot(self, tag: str) -> None:
        await self._job("snapshot-delete", {"tag": tag, "devices": self._writable()})

    def _writable(self) -> list[str]:
        disks = [disk for disk in self.machine.hardware.disks if disk.kind != "seed"]
        for disk in disks:
            if disk.format != "qcow2":
                raise NotOffered(
                    f"disk {disk.name} has format {disk.format}; VM state can be saved only with qcow2 disks"
                    " (to save the data on PVCs, create a MachineSnapshot instead)"
                )
        if not disks:
            raise NotOffered(
                "the machine has no disk in which to save its state: "
                "saving requires a machine that was created with a disk image"
            )
        return [self._node(disk) for disk in disks]

    def _node(self, disk: Disk) -> str:
        return f"disk-{self.machine.hardware.key(disk)}"

    async def _job(self, name: str, arguments: dict[str, Any]) -> None:
        # The monitor does not respond while QEMU writes the state.
        await self.monitor.give(name, {"job-id": "state", **arguments}, _SNAPSHOT_S)
        async with asyncio.timeout(_SNAPSHOT_S):
            while True:
                self._jobs.clear()
                jobs = await self.monitor.ask("query-jobs", limit_s=_SNAPSHOT_S)
                job = next(job for job in jobs if job["id"] == "state")
                if job["status"] == "concluded":
                    break
                await self._jobs.wait()
        await self.monitor.ask("job-dismiss", id="state")
        await self.look()
        if "error" in job:
            # QEMU may report a full disk as an I/O error.
            hint = "; check that the host's disk has space for the guest's memory" * (
                "writing" in job["error"]
            )
            raise VmmFault(f"{name}: {job['error']}{hint}")

    async def snapshots(self) -> list[str]:
        names = [self._node(disk) for disk in self.machine.hardware.disks if disk.kind != "seed"]
        for device in await self.monitor.ask("query-named-block-nodes", flat=True):
            if device["node-name"] in names:
                return [one["name"] for one in device["image"].get("snapshots", [])]
        return []

    async def save_template(self, folder: Path) -> None:
        hardware = self.machine.hardware
        size = state_space.estimate(hardware, self.pid) + sum(
            Path(d.path).stat().st_size for d in hardware.disks
        )
        with space.reserved(folder, size, "the template"):
            await microvm.save_state(self.monitor, self.folder, folder / microvm.STATE)
            await self.stop(0)
            for disk in hardware.disks:
                await asyncio.to_thread(microvm.copy, Path(disk.path), folder)
                await asyncio.to_thread(bases.keep, disk.base, folder)

    # Inside and around the guest.

    async def open_port(self, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        async with self._connecting:
            return await microvm.connect(self.monitor, port)

    async def ask_agent(
        self, command: str, arguments: dict[str, Any], patience_s: float, listens_s: float = 0
    ) -> Any:
        if not self.machine.request.qga.enabled:
            raise NotOffered(
                "the machine was created without a guest agent: "
                "set spec.guestAgent.enabled (qga.enabled in the runtime API), "
                "then stop and start the machine (with any local disk, stop needs --discard-disk)"
            )
        if self.status != "running":
            raise VmmFault(f"the guest agent is unavailable while the machine is {self.status}")
        return await self._agent.ask(command, arguments, patience_s, listens_s)

    async def plug(self, vcpus: int = 0, memory_mib: int = 0) -> None:
        hardware = self.machine.hardware
        first = hardware.vcpus + hardware.plugged_vcpus
        for number in range(first, first + vcpus):
            await self.monitor.give("device_add", dict(command.processor(hardware.cpu_model, number)))
        if memory_mib:
            number = len(hardware.plugged_memory_mib)
            memory = {"qom-type": "memory-backend-ram", "id": f"memory{number}", "size": memory_mib << 20}
            await self.monitor.give("object-add", memory)
            dimm = {"driver": "pc-dimm", "id": f"dimm{number}", "memdev": f"memory{number}"}
            await self.monitor.give("device_add", dimm)

    async def resize(self, disk: Disk, size: int) -> None:
        await self.monitor.give("block_resize", {"node-name": self._node(disk), "size": size})

    # Live migration.

    async def send(self, endpoint: str, peer: str, options: Options) -> None:
        if self.host.certificates is not None:
            await tls.check(self.host.certificates, "source")
        if self._transfer is not None:
            self._transfer.leave()
        self._transfer = Transfer(self.monitor, self.folder, self.host, endpoint, peer, options)
        await self._transfer.begin(self._changed)

    async def follow(self, endpoint: str, peer: str, options: Options) -> None:
        self._transfer = Transfer(self.monitor, self.folder, self.host, endpoint, peer, options)
        self._transfer.go_on(self._changed)

    async def come_back(self, paused: bool) -> None:
        if self._transfer is not None:
            await self._transfer.cancel()
        state = (await self.monitor.ask("query-status"))["status"]
        # QEMU takes the disks again only with `cont`.
        if state in _SENT or (state != "running" and not paused):
            await self.monitor.ask("cont")
        if paused:
            await self.monitor.ask("stop")
        await self.look()

    async def take_over(self, paused: bool) -> None:
        if self.status != "paused" and await self.look() == "receiving":
            raise VmmFault("the migrated VM state has not been fully received yet")
        if any(disk.kind in ("own", "nvram") for disk in self.machine.hardware.disks):
            with suppress(VmmFault):  # an earlier attempt has stopped it
                await self.monitor.ask("nbd-server-stop")
        await self.monitor.ask("cont")
        if paused:
            await self.monitor.ask("stop")
        await self.look()
        announce = {"initial": 50, "max": 550, "rounds": 5, "step": 100}
        with suppress(VmmFault):  # it runs: who hears of it late is no reason to say it does not
            await self.monitor.give("announce-self", announce)
