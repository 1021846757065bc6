"""What the host's kernel does for a machine's process: limits, freezing, measuring, by control groups v2; and cores."""

import asyncio
import os
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil

from kairon.runtime.errors import BadRequest, NotOffered, VmmFault
from kairon.runtime.request import Limits

_PERIOD_US = 100_000
_FREEZE_S = 5.0


def mount() -> Path | None:
    """Where the control groups v2 are, if this host has them."""
    for line in Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines():
        _, where, kind = line.split(" ")[:3]
        if kind == "cgroup2":
            return Path(where)
    return None


class Groups:
    """One group a machine, below `<mount>/kairon`."""

    def __init__(self, root: Path | None) -> None:
        self.root = root and root / "kairon"

    def _join(self, identity: str, pid: int) -> Path:
        """The machine's group, with its process in it. Raises NotOffered."""
        if self.root is None or not self.root.parent.exists():
            raise NotOffered("this host does not have cgroup v2, which resource limits and freezing require")
        group = self.root / identity
        try:
            group.mkdir(parents=True, exist_ok=True)
            if str(pid) not in (group / "cgroup.procs").read_text(encoding="ascii").split():
                (group / "cgroup.procs").write_text(str(pid), encoding="ascii")
        except OSError as error:
            raise NotOffered(
                f"kairon-runtime cannot use cgroup {group}: {error.strerror}; "
                "it needs write access: start it with kairon-runtime.service, or as root"
            ) from None
        return group

    def measure(self, identity: str, pid: int) -> None:
        """Gives a new process its group, if the kernel accounts pressure and the daemon may."""
        if pid != os.getpid() and Path("/proc/pressure").exists():
            with suppress(NotOffered):
                self._join(identity, pid)

    def limit(self, identity: str, pid: int, limits: Limits) -> None:
        """Sets all limits; what is not given has none. Raises NotOffered for one that the host cannot keep."""
        quota = limits.cpu_quota_percent
        wanted = {
            "cpu.max": f"{quota * _PERIOD_US // 100 if quota else 'max'} {_PERIOD_US}",
            "memory.max": str(limits.memory_max_bytes or "max"),
            "io.weight": f"default {limits.io_weight or 100}",
            "pids.max": str(limits.pids_max or "max"),
        }
        given = {
            "cpu.max": quota,
            "memory.max": limits.memory_max_bytes,
            "io.weight": limits.io_weight,
            "pids.max": limits.pids_max,
        }
        group = self._join(identity, pid)
        assert self.root is not None
        for parent in (self.root.parent, self.root):
            self._delegate(parent, {name.partition(".")[0] for name, value in given.items() if value})
        for name, text in wanted.items():
            file = group / name
            if given[name] and not file.exists():
                raise NotOffered(
                    f"this host's cgroups do not support {name}: make its cgroup v2 controller "
                    "available to kairon-runtime, or remove the limit from spec.resources.limits"
                )
            if file.exists():
                try:
                    file.write_text(text, encoding="ascii")
                except OSError as error:
                    raise BadRequest(
                        f'cannot set the cgroup limit {name} to "{text}": {error.strerror}'
                    ) from None

    def _delegate(self, parent: Path, controllers: set[str]) -> None:
        try:
            there = set((parent / "cgroup.controllers").read_text(encoding="ascii").split())
            words = " ".join(f"+{name}" for name in sorted(controllers & there))
            if words:
                (parent / "cgroup.subtree_control").write_text(words, encoding="ascii")
        except OSError:
            pass  # the limit's file is missing then, which says more

    async def freeze(self, identity: str, pid: int, frozen: bool) -> None:
        """Stops or continues the whole process, even one that no longer answers."""
        if pid == os.getpid():
            raise NotOffered("a simulated machine (kairon-runtime --vmm fake) has no process to freeze")
        group = self._join(identity, pid)
        (group / "cgroup.freeze").write_text(str(int(frozen)), encoding="ascii")
        try:
            async with asyncio.timeout(_FREEZE_S):
                while self.frozen(identity) != frozen:  # noqa: ASYNC110  # the kernel sends no event
                    await asyncio.sleep(0.01)
        except TimeoutError:
            raise VmmFault(
                f"the machine's process did not {'freeze' if frozen else 'thaw'} within {_FREEZE_S:g} s; "
                "the request stays in effect and may still complete"
            ) from None

    def frozen(self, identity: str) -> bool:
        """Whether its process stands still."""
        try:
            events = (self.root or Path()) / identity / "cgroup.events"
            return "frozen 1" in events.read_text(encoding="ascii")
        except OSError:
            return False

    def remove(self, identity: str) -> None:
        """After the machine's end; a group that still has a process stays."""
        if self.root is not None and (self.root / identity).exists():
            try:
                (self.root / identity).rmdir()
            except OSError:
                pass

    def stats(self, identity: str, pid: int) -> dict[str, Any]:
        """Processor time, memory and pressure of its process."""
        try:
            process = psutil.Process(pid)
            with process.oneshot():
                times, memory = process.cpu_times(), process.memory_info()
                disk = process.io_counters()
        except psutil.Error as error:
            raise VmmFault(f"cannot read the resource usage of process {pid}: {error}") from None
        return {
            "cpu_seconds": round(times.user + times.system, 3),
            "memory_bytes": memory.rss,
            "disk_read_bytes": disk.read_bytes,
            "disk_write_bytes": disk.write_bytes,
            "pressure": self._pressure(identity),
        }

    def _pressure(self, identity: str) -> dict[str, str]:
        found = {}
        for name in ("cpu", "memory", "io"):
            file = (self.root or Path()) / identity / f"{name}.pressure"
            try:
                found[name] = file.read_text(encoding="ascii").strip()
            except OSError:
                continue  # this host does not measure it
        return found

    def cpus(self, pid: int) -> list[int]:
        """The cores on which its process may run."""
        return sorted(os.sched_getaffinity(pid))


def pin(pid: int, cpuset: str) -> None:
    """Keeps all threads of a process on some cores, such as 2-5,8. Raises BadRequest."""
    cores = parse(cpuset)
    try:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            with suppress(ProcessLookupError):  # the thread has exited since it was listed
                os.sched_setaffinity(int(thread.name), cores)
    except OSError as error:
        raise BadRequest(f'cannot pin the machine to cpuset "{cpuset}": {error.strerror}') from None


def parse(cpuset: str) -> set[int]:
    """The numbers in a list such as 2-5,8. Raises BadRequest."""
    found: set[int] = set()
    try:
        for part in cpuset.split(","):
            first, _, last = part.partition("-")
            numbers = range(int(first), int(last or first) + 1)
            if not numbers or numbers[0] < 0 or numbers[-1] > 4095:
                raise ValueError
            found.update(numbers)
    except ValueError:
        raise BadRequest(
            f'cpuset "{cpuset}" is not a list of cores such as 2-5,8: '
            "use numbers from 0 to 4095 and ascending ranges"
        ) from None
    return found
