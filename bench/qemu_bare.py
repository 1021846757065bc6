"""The baseline of the benchmark "qemu", a guest migrated by QMP alone, and the downtime measurement of both sides."""

import asyncio
import re
import shlex
import shutil
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from bench.cluster import BenchCluster, Process
from bench.programs import BenchFailed
from kairon.runtime.qemu.command import command, credentials
from kairon.runtime.qemu.host import PROGRAM, Host
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.qemu.transfer import FIRST_DOWNTIME_MS
from kairon.runtime.records import Machine
from kairon.runtime.vmm import ENDED
from kube32.system.sockets import free_port

_STOPPED, _RESUMED = "vm_state_notify running 0", "vm_state_notify running 1"
_LOADED = "process_incoming_migration_co_end"
_EVENT = re.compile(rf"^(?:\d+@([0-9.]+):|(\S+Z) )({_STOPPED}|{_RESUMED}|{_LOADED})", re.MULTILINE)


class Trace:
    """`program` is a QEMU that logs when its vCPUs stop and start. QEMU's own figure omits the target's part."""

    def __init__(self, folder: Path) -> None:
        if (qemu := shutil.which(PROGRAM)) is None:
            raise BenchFailed(f"{PROGRAM} is not installed: make deps")
        folder.mkdir()
        self.program = folder / PROGRAM
        words = [qemu, "-msg", "timestamp=on", "-trace", "vm_state_notify", "-trace", _LOADED]
        words += ["-D", f"{folder}/%d.log"]
        self.program.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
        self.program.chmod(0o755)

    def last_downtime_ms(self) -> dict[str, float]:
        """The latest migration's downtime, and its parts before and after the target had loaded the guest."""
        times: dict[str, list[float]] = {_STOPPED: [], _LOADED: [], _RESUMED: []}
        for log in self.program.parent.glob("*.log"):
            for seconds, iso, event in _EVENT.findall(log.read_text()):
                times[event].append(float(seconds or datetime.fromisoformat(iso).timestamp()))
        if not times[_STOPPED]:
            raise BenchFailed("this QEMU was built without the log trace backend")
        loaded, resumed = max(times[_LOADED]), max(times[_RESUMED])
        stopped = max(time for time in times[_STOPPED] if time < loaded)
        spans = {"downtime": resumed - stopped, "transfer": loaded - stopped, "commit": resumed - loaded}
        return {name: seconds * 1000 for name, seconds in spans.items()}


class BareGuest:
    """A guest with the command line of Kairon's `machine`, on a disk of its own."""

    def __init__(self, bench: BenchCluster, machine: Machine, images: Path, trace: Trace) -> None:
        self._bench, self._machine, self._images, self._trace = bench, machine, images, trace
        self._qemus: list[tuple[Process, Monitor]] = []
        disk = bench.folder / "bare.raw"
        disk.write_bytes(bytes(Path(machine.hardware.disks[0].path).stat().st_size))
        machine.hardware.disks[0].path = str(disk)
        self.address = ""

    async def start(self, *options: str) -> Monitor:
        """Starts the next QEMU, with the guest's port at a new `address`."""
        number = len(self._qemus) + 1
        self.address, folder = f"127.0.44.{number}", self._bench.folder / f"bare-{number}"
        words = command(self._machine, folder, Host(self.address, self._images))
        process = self._bench.spawn(folder.name, str(self._trace.program), *words[1:], *options)
        monitor = Monitor(folder.name, lambda event, data: None)
        self._qemus.append((process, monitor))
        while True:
            process.check()
            with suppress(OSError):
                await monitor.connect(folder / "qmp.sock", 60)
                return monitor
            await asyncio.sleep(0.05)

    async def migrate(self, tuned: bool, tls: Path | None = None) -> None:
        """The target resumes by itself.

        `tuned` sets Kairon's bandwidth and first downtime limit. `tls` has the certificates of node a, for both ends.
        """
        (process, source), uri = self._qemus[-1], f"tcp:127.0.0.1:{free_port()}"
        target = await self.start("-incoming", "defer")
        for monitor, end in ((target, "server"), (source, "client")):
            if tls:
                await monitor.give("object-add", credentials(tls, end) | {"id": end})
            await monitor.ask("migrate-set-parameters", tls_creds=end if tls else "")
        if tls:
            await source.ask("migrate-set-parameters", tls_hostname="a")
        await target.ask("migrate-incoming", uri=uri)
        if tuned:
            await source.ask(
                "migrate-set-parameters", max_bandwidth=1 << 30, downtime_limit=FIRST_DOWNTIME_MS
            )
        await source.ask("migrate", uri=uri)
        while (status := (await source.ask("query-migrate"))["status"]) not in ENDED:  # noqa: ASYNC110
            await asyncio.sleep(0.25)
        if status != "completed":
            raise BenchFailed(f"a bare migration ended as {status}")
        await source.close()
        process.stop()

    async def close(self) -> None:
        """Ends the guest."""
        for process, monitor in self._qemus:
            await monitor.close()
            process.stop()
