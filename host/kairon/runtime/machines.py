"""All machines of this node: their life from POST to DELETE, each in a folder of its own."""

import asyncio
import logging
import os
import shutil
import uuid
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from kairon.kinds import files
from kairon.runtime import agent, console_logs, hotplug, records
from kairon.runtime.cgroups import Groups, parse, pin
from kairon.runtime.errors import (
    BadRequest,
    Conflict,
    NotFound,
    NotOffered,
    RuntimeFault,
    VmmFault,
    disk_faults,
)
from kairon.runtime.held import Held
from kairon.runtime.network.taps import Taps
from kairon.runtime.request import Limits, VmRequest
from kairon.runtime.stalls import Stalls
from kairon.runtime.upgrade import upgrade
from kairon.runtime.vmm import Guest, Template, Vmm

_LOG = logging.getLogger(__name__)
# Of a Unix socket's path, without the final zero.
_LONGEST_PATH = 107
_LONGEST_SOCKET = "serial.sock"
_SHUTDOWN_S = 30.0


class Machines:
    """What the routes ask. One change a machine at a time; everything durable before it is answered."""

    def __init__(self, root: Path, vmm: Vmm, groups: Groups, taps: Taps | None = None) -> None:
        longest = root / "vms" / ("x" * 36) / _LONGEST_SOCKET
        if len(str(longest).encode()) > _LONGEST_PATH:
            raise BadRequest(
                f"{root} is too long: socket paths in it would exceed {_LONGEST_PATH} bytes; "
                "choose a shorter --root"
            )
        self.root = root / "vms"
        self.vmm, self._groups = vmm, groups
        self.taps = taps or Taps()
        self._held: dict[str, Held] = {}
        self._by_name: dict[str, Held] = {}
        self._making = asyncio.Lock()
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self._stalls = Stalls(self.changing)

    async def open(self) -> None:
        """Finds the machines of a former daemon, with those that still run."""
        self.root.mkdir(parents=True, exist_ok=True, mode=0o700)
        shutil.rmtree(self.root.with_name("conversions"), ignore_errors=True)
        await self.taps.open()
        for folder in sorted(self.root.iterdir()):
            if not _is_identity(folder.name):
                _LOG.warning("ignoring %s, which is not a machine directory", folder)
                continue
            try:
                await self._adopt(folder)
            except RuntimeFault as error:
                _LOG.error("ignoring a machine that cannot be loaded: %s", error)

    async def _adopt(self, folder: Path) -> None:
        if not (folder / records.FILE).exists():
            shutil.rmtree(folder)  # it was never durable, so nobody was told of it
            return
        held = Held(folder, records.read(folder))
        held.guest = await self.vmm.find(held.record, folder, lambda: self._changed(held))
        if held.guest is None and held.record.wanted == "creating":
            await self.taps.detach(held.record)
            shutil.rmtree(folder)
            return
        if held.guest is not None and held.record.wanted == "creating":
            held.record.wanted = "running"
        _LOG.info("machine %s is %s", held.record.request.name, held.status)
        self._know(held)
        if not held.record.unclaimed:
            # In the background, because copying a large image must not delay the daemon's start.
            self._spawn(lambda _: upgrade(held.record, folder, held.guest.pid if held.guest else 0), held)
        self._stalls.watch(held)
        await self._attach(held)

    async def _attach(self, held: Held) -> None:
        await self.taps.attach(held.record, lambda: held.status == "running")

    async def trim_logs(self) -> None:
        """Rotates the machines' console logs until it is cancelled."""
        await console_logs.rotate_forever(self)

    async def close(self) -> None:
        """Lets go of all machines; they run on."""
        await self.taps.close()
        self._stalls.close()
        for timer in self._timers.values():
            timer.cancel()
        for held in self._held.values():
            if held.guest is not None:
                await held.guest.disconnect()
        for task in self._tasks:
            task.cancel()

    def __iter__(self) -> Iterator[Held]:
        return iter(list(self._held.values()))

    def get(self, identity: str) -> Held:
        """Raises NotFound."""
        try:
            return self._held[identity]
        except KeyError:
            raise NotFound(f"machine ID {identity} not found") from None

    def named(self, name: str) -> Held | None:
        """The machine of that name, if there is one."""
        return self._by_name.get(name)

    def check(self, request: VmRequest) -> None:
        """Raises NotOffered for a backend or cores that this node lacks."""
        if request.backend not in ("auto", self.vmm.backend):
            raise NotOffered(
                f"backend {request.backend} is not supported on this node; use {self.vmm.backend} or auto"
            )
        _check_cpuset(request)

    async def create(
        self, request: VmRequest, *, template: Template | None = None, unclaimed: bool = False
    ) -> tuple[Held, bool]:
        """Makes and starts a machine; True if it is new. The same request again finds the same machine."""
        self.check(request)
        async with self._making:
            known = self._by_name.get(request.name)
            if known is None:
                held = self._folder(records.new(request, self.vmm.backend))
                held.record.unclaimed = unclaimed
        if known is not None:
            if known.record.request != request:
                raise Conflict(
                    f"machine {request.name} already exists with a different configuration: "
                    "delete it, or use another name"
                )
            async with known.lock:  # still being made: its maker's answer is awaited
                if known.gone:
                    raise VmmFault(
                        f"machine {request.name} was deleted, or a concurrent request to create it failed: "
                        "send the request again"
                    )
            return known, False
        async with held.lock:
            try:
                if template is None:
                    self.taps.assign(held.record)
                    await self.vmm.prepare(held.record, held.folder)
                held.write()
                await self._start(held, template=template)
            except BaseException as error:
                await self._forget(held)
                if isinstance(error, RuntimeFault):
                    raise type(error)(_without(held.folder, str(error))) from None
                raise
        return held, True

    def claim(self, held: Held, request: VmRequest) -> None:
        """Turns a running, unclaimed machine into the one of `request`. Raises Conflict if that name is taken."""
        record = held.record
        if request.name in self._by_name:
            raise Conflict(
                f"machine {request.name} already exists with a different configuration: "
                "delete it, or use another name"
            )
        del self._by_name[record.request.name]
        record.request, record.wanted, record.unclaimed = request, "running", False
        record.created_at = records.now()
        self._know(held)
        held.write()
        self._restrict(held)

    def _folder(self, record: records.Machine) -> Held:
        held = Held(self.root / record.id, record)
        with disk_faults(self.root):
            held.folder.mkdir(mode=0o700)
        self._know(held)
        return held

    def _know(self, held: Held) -> None:
        record = held.record
        self._held[record.id] = self._by_name[record.request.name] = held
        if record.request.ttl_seconds:
            end = datetime.fromisoformat(record.created_at) + timedelta(seconds=record.request.ttl_seconds)
            self._expire_in(held, (end - datetime.now(UTC)).total_seconds())

    def _expire_in(self, held: Held, seconds: float) -> None:
        loop = asyncio.get_running_loop()
        self._timers[held.record.id] = loop.call_later(max(0.0, seconds), self._spawn, self._expire, held)

    async def _expire(self, held: Held) -> None:
        try:
            await self.delete(held.record.id)
        except Conflict:
            self._expire_in(held, 10)

    def _spawn(self, function: Callable[[Held], Any], held: Held) -> None:
        task = asyncio.get_running_loop().create_task(function(held))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def start(self, held: Held, tag: str = "") -> None:
        """Boots a stopped machine or takes it back to a snapshot; one that runs is left alone unless `tag` is there."""
        async with self.changing(held):
            if held.status not in ("stopped", "failed"):
                if tag:
                    raise Conflict(
                        f"machine {held.record.request.name} is {held.status}; "
                        "stop it first to start it from a saved state"
                    )
                return
            if tag and tag not in await self.vmm.saved(held.record, held.folder):
                raise NotFound(
                    f"machine {held.record.request.name} has no saved state {tag}: see kaironctl state list"
                )
            async with hotplug.as_saved(held, tag):
                await self._start(held, tag)
            if tag:
                self._spawn(_set_clock, held)

    async def save(self, held: Held, tag: str) -> None:
        """Saves the VM's state, and records which hot-plugged hardware it contains."""
        async with self.changing(held):
            try:
                await held.live.save(tag)
            finally:
                self.set_clock(held)
            held.offer_is_stale = True
            hardware = held.record.hardware
            held.record.saved_hardware[tag] = records.Plugged(
                vcpus=hardware.plugged_vcpus, dimms=len(hardware.plugged_memory_mib)
            )
            held.write()

    async def restore(self, held: Held, tag: str) -> None:
        """Returns a machine to a saved state. It is one change, so nobody can boot it between stop and start."""
        async with self.changing(held):
            if tag not in await held.live.snapshots():
                raise NotFound(
                    f"machine {held.record.request.name} has no saved state {tag}: see kaironctl state list"
                )
            held.restoring = True
            try:
                await self._stop(held, 0)
                async with hotplug.as_saved(held, tag):
                    await self._start(held, tag)
            finally:
                held.restoring, held.offer_is_stale = False, True
                self.taps.changed()
            self._spawn(_set_clock, held)

    async def _thaw(self, held: Held) -> None:
        """A frozen guest cannot shut down, and would lose its unsynced writes."""
        if held.guest is not None and self._groups.frozen(held.record.id):
            await self._groups.freeze(held.record.id, held.guest.pid, False)

    async def _start(self, held: Held, tag: str = "", template: Template | None = None) -> None:
        self._groups.remove(held.record.id)  # it may still be frozen
        await self._attach(held)
        if template is None:
            guest = await self._boot(held, tag)
        else:
            with disk_faults(held.folder):
                guest = await self.vmm.clone(held.record, held.folder, lambda: self._changed(held), template)
        held.guest, held.record.error, held.record.forced_off = guest, "", ""
        self._stalls.watch(held)
        held.record.pid, held.record.started, held.record.wanted = guest.pid, guest.started, "running"
        held.write()
        self._restrict(held)
        self.taps.changed()
        held.tell()

    async def _boot(self, held: Held, tag: str) -> Guest:
        """A guest whose link is down does not run before that is set. A saved state contains its own link state."""
        is_down = bool(held.record.link_down)
        guest = await self.vmm.start(
            held.record, held.folder, lambda: self._changed(held), tag, still=is_down
        )
        try:
            if is_down or tag:
                await guest.set_link(not is_down)
            if is_down:
                await guest.resume()
        except BaseException:
            await guest.stop(0)
            raise
        return guest

    async def set_link(self, held: Held, is_down: bool) -> None:
        """Disconnects or reconnects the guest's network, also during a migration and for its next starts."""
        async with held.lock:
            if held.gone:
                raise NotFound(f"machine {held.record.request.name} was deleted")
            self.refuse_if_frozen(held)
            if held.guest is not None:
                await held.guest.set_link(not is_down)
            held.record.link_down = is_down
            held.write()

    def _restrict(self, held: Held) -> None:
        """What the host keeps from it, as it was before. A host that has changed is no reason not to run it."""
        record, held.limits_error = held.record, ""
        self._groups.measure(record.id, record.pid)
        try:
            if record.request.cpuset:
                pin(record.pid, record.request.cpuset)
            if record.limits != Limits():
                self._groups.limit(record.id, record.pid, record.limits)
        except RuntimeFault as error:
            held.limits_error = f"the machine started without its resource limits or cores: {error}"

    async def stop(self, held: Held, patience_s: float = _SHUTDOWN_S) -> None:
        """Ends the process; record and disks stay."""
        await self._thaw(held)
        async with self.changing(held):
            await self._stop(held, patience_s)

    async def _stop(self, held: Held, patience_s: float) -> None:
        before, held.record.wanted = held.record.wanted, "stopped"
        try:
            held.write()
        except RuntimeFault:
            held.record.wanted = before
            raise
        if held.guest is not None and (forced := await held.guest.stop(patience_s)):
            held.record.forced_off = forced
            with suppress(RuntimeFault):  # the caller still learns of it
                held.write()
        held.guest, held.record.error = None, ""
        held.tell()

    async def pause(self, held: Held) -> None:
        """Its processors stand still, its memory stays."""
        async with self.changing(held):
            await held.live.pause()
            held.record.wanted = "paused"
            held.write()

    async def resume(self, held: Held) -> None:
        """Its processors go on."""
        async with self.changing(held):
            await held.live.resume()
            self._spawn(_set_clock, held)
            held.record.wanted = "running"
            held.write()

    def set_clock(self, held: Held) -> None:
        """Sets the clock of a guest that has been paused, in the background."""
        self._spawn(_set_clock, held)

    async def plug_vcpus(self, held: Held, more: int) -> int:
        """Adds vCPUs, up to `max_vcpus`. Returns the new total."""
        async with self.changing(held):
            return await hotplug.add_vcpus(held, more)

    async def plug_memory(self, held: Held, more: int) -> int:
        """Adds memory, up to `max_memory_mib`. Returns the new total in MiB."""
        async with self.changing(held):
            return await hotplug.add_memory(held, more)

    async def expand_volume(self, held: Held, name: str, size: int) -> None:
        """Enlarges a raw volume to at least `size` bytes. It never shrinks."""
        async with self.changing(held):
            await hotplug.expand_volume(held, name, size)

    async def delete(self, identity: str, session: str = "", shutdown_s: float = _SHUTDOWN_S) -> str:
        """Removes process, record and what lies in its folder. `session`: the migration that has it and is done.

        Volumes outlive the machine, so a guest that has any gets `shutdown_s` to shut down first.
        Returns why it had to be forced off, if so.
        """
        held = self.get(identity)
        await self._thaw(held)
        async with held.lock:
            if held.record.hold is not None and held.record.hold.session != session:
                self._refuse(held)
            owns_volumes = held.record.hold is None and bool(held.record.request.volumes)
            await self._forget(held, shutdown_s if owns_volumes else 0)
        return held.record.forced_off if owns_volumes else ""

    async def _forget(self, held: Held, shutdown_s: float = 0) -> None:
        if held.guest is not None:
            held.record.forced_off = await held.guest.stop(shutdown_s)
        held.guest, held.gone = None, True
        await self.taps.detach(held.record)
        if held.record.hold is not None:
            held.record.remove_proofs()
        # Without its record the rest is removed by the next start, should this one be cut short.
        if held.folder.exists():
            files.remove(held.folder / records.FILE)
            await asyncio.to_thread(shutil.rmtree, held.folder, ignore_errors=True)
        self._groups.remove(held.record.id)
        if timer := self._timers.pop(held.record.id, None):
            timer.cancel()
        self._held.pop(held.record.id, None)
        if self._by_name.get(held.record.request.name) is held:
            del self._by_name[held.record.request.name]
        held.tell()

    @asynccontextmanager
    async def changing(self, held: Held) -> AsyncIterator[None]:
        """For one change of a machine that is there and that no migration holds. Raises NotFound, Conflict."""
        async with held.lock:
            if held.gone:
                raise NotFound(f"machine {held.record.request.name} was deleted")
            if held.record.hold is not None:
                self._refuse(held)
            self.refuse_if_frozen(held)
            yield

    def refuse_if_frozen(self, held: Held) -> None:
        """Raises Conflict while the cgroup freezer holds the process, which cannot answer then."""
        if held.guest is not None and self._groups.frozen(held.record.id):
            raise Conflict(f"machine {held.record.request.name} is frozen; thaw it first with kaironctl thaw")

    def _refuse(self, held: Held) -> None:
        hold = held.record.hold
        assert hold is not None
        how = (
            f"is being sent to node {hold.peer}"
            if hold.role == "source"
            else f"is being received from node {hold.peer}"
        )
        raise Conflict(
            f"machine {held.record.request.name} {how} by migration {hold.session}; "
            "retry when the migration has finished"
        )

    def _changed(self, held: Held) -> None:
        """The guest's state is new: perhaps it has ended."""
        self.taps.changed()
        self._stalls.watch(held)
        guest = held.guest
        if guest is not None and guest.status in ("stopped", "failed") and held.record.hold is None:
            held.guest, held.record.error = None, guest.error
            self._spawn(lambda _: guest.disconnect(), held)
            _LOG.info(
                "machine %s has %s: %s",
                held.record.request.name,
                guest.status,
                guest.error or "no error was reported",
            )
            with suppress(RuntimeFault):
                held.write()
        held.tell()

    # What a live migration does with machines (migrations.py).

    async def receive(self, record: records.Machine) -> tuple[Held, str]:
        """Makes a machine that waits for its guest; the endpoint for that. What it is to be then is `record.wanted`."""
        assert record.hold is not None
        _check_cpuset(record.request)
        wanted, record.wanted = record.wanted, "creating"
        async with self._making:
            if record.request.name in self._by_name:
                raise NotOffered(
                    f"machine {record.request.name} already exists on this node; "
                    "migrate it to another node, or migrate it again after that copy has been deleted"
                )
            held = self._folder(record)
        async with held.lock:
            try:
                self.taps.assign(record)
                held.write()
                await self._attach(held)
                guest, endpoint = await self.vmm.receive(
                    record, held.folder, record.hold.peer, lambda: self._changed(held)
                )
                held.guest = guest
                record.pid, record.started, record.hold.endpoint = guest.pid, guest.started, endpoint
                record.wanted = wanted
                held.write()
                self._restrict(held)
            except BaseException:
                await self._forget(held)
                raise
        return held, endpoint

    # The caller of these has the lock.

    async def restart(self, held: Held) -> None:
        """Ends the process and boots from the disks."""
        if held.guest is not None:
            await held.guest.stop(0)
            held.guest = None
        await self._start(held)

    async def lay_open(self, held: Held) -> None:
        """Starts the process of a machine that is off, and stays so: its disks can be sent then."""
        await self._attach(held)
        guest = await self.vmm.start(held.record, held.folder, lambda: self._changed(held), still=True)
        held.guest, held.record.error = guest, ""
        held.record.pid, held.record.started = guest.pid, guest.started
        held.write()

    async def turn_off(self, held: Held) -> None:
        """Ends such a process."""
        await self._stop(held, 0)


async def _set_clock(held: Held) -> None:
    if held.guest is not None and held.record.request.qga.enabled:
        await agent.set_clock(held.guest)


def _check_cpuset(request: VmRequest) -> None:
    if request.cpuset and not parse(request.cpuset) <= os.sched_getaffinity(0):
        raise NotOffered(
            f'cpuset "{request.cpuset}" includes cores that are not available on this node: '
            "correct spec.resources.cpuSet, or the node label kairon.zyvor.dev/pinnable-cpus"
        )


def _is_identity(name: str) -> bool:
    """Whether a folder is one of ours. Others, such as somebody's copy of a machine, are not to be removed."""
    try:
        return str(uuid.UUID(name)) == name
    except ValueError:
        return False


def _without(folder: Path, text: str) -> str:
    """A fault in words that are the same at the next try: the folder has a new name each time, and is gone."""
    return text.replace(str(folder), str(folder.parent))
