"""The baseline of the benchmark "qemu", a guest migrated by QMP alone, and the downtime measurement of both sides."""

import asyncio
import re
import shlex
import shutil
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from bench.cluster import BenchCluster, Process, free_port
from bench.programs import BenchFailed
from kairon.runtime.qemu.command import command
from kairon.runtime.qemu.host import PROGRAM, Host
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.qemu.transfer import FIRST_DOWNTIME_MS
from kairon.runtime.records import Machine
from kairon.runtime.vmm import ENDED

_EVENT = re.compile(r"^(?:\d+@([0-9.]+):|(\S+Z) )vm_state_notify running ([01])", re.MULTILINE)


class Trace:
    """`program` is a QEMU that logs when its vCPUs stop and start. QEMU's own figure omits the target's part."""

    def __init__(self, folder: Path) -> None:
        if (qemu := shutil.which(PROGRAM)) is None:
            raise BenchFailed(f"{PROGRAM} is not installed: make deps")
        folder.mkdir()
        self.program = folder / PROGRAM
        words = [qemu, "-msg", "timestamp=on", "-trace", "vm_state_notify", "-D", f"{folder}/%d.log"]
        self.program.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
        self.program.chmod(0o755)

    def last_downtime_ms(self) -> float:
        """The time between the latest start of a guest and the stop before it."""
        times: dict[str, list[float]] = {"0": [], "1": []}
        for log in self.program.parent.glob("*.log"):
            for seconds, iso, running in _EVENT.findall(log.read_text()):
                times[running].append(float(seconds or datetime.fromisoformat(iso).timestamp()))
        if not times["0"]:
            raise BenchFailed("this QEMU was built without the log trace backend")
        resumed = max(times["1"])
        return (resumed - max(stopped for stopped in times["0"] if stopped < resumed)) * 1000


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

    async def migrate(self, tuned: bool) -> None:
        """Plaintext, and the target resumes by itself. `tuned` sets Kairon's bandwidth and first downtime limit."""
        (process, source), uri = self._qemus[-1], f"tcp:127.0.0.1:{free_port()}"
        await self.start("-incoming", uri)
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
