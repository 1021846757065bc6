"""Looks all the time whether two copies of the guest run, and whether it forgets or repeats anything."""

import http.client
import itertools
import threading
from contextlib import suppress
from pathlib import Path

from tests.kairon.daemons import count
from tests.kairon.system import Node, System

# QEMU's lock on a byte of the disk's file: its holder may write there.
_WRITES = " 101 101"


class Judge:
    """Beside a test."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._faults: list[str] = []
        self._panics = self._count_panics()
        self.told: list[tuple[str, list[int]]] = []
        self._ends = threading.Event()
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._look, self._talk)]
        for thread in self._threads:
            thread.start()

    def _look(self) -> None:
        a, b = self._system.nodes.values()
        while not self._ends.wait(0.05):
            before, other, after = running(a), running(b), running(a)
            # The same process ran before and after: so it did while the other one was seen.
            if before and other and before == after:
                self._faults.append(f"two copies run: {before} on node a, {other} on node b")
            claims = str(self._system.folder / "claims")
            if len(writers := [pid for node in (a, b) for pid in node.pids() if _writes(pid, claims)]) > 1:
                self._faults.append(f"processes {writers} write on the same disk")

    def _talk(self) -> None:
        """Asks the guest, first at one node, then at the other."""
        while not self._ends.wait(0.05):
            for node in self._system.nodes.values():
                with suppress(OSError, http.client.HTTPException, ValueError):
                    if found := count(node.address, self._system.port, 0.5):
                        self.told.append((node.name, found))

    def end(self) -> None:
        """Looks no longer."""
        self._ends.set()
        for thread in self._threads:
            thread.join()
        before = self._panics
        self._panics = {path: count - before.get(path, 0) for path, count in self._count_panics().items()}

    def _count_panics(self) -> dict[Path, int]:
        """How often each machine's kernel has crashed. The guest boots then."""
        found = {}
        for path in self._system.folder.glob("*/vms/*/console.log"):
            with suppress(FileNotFoundError):
                found[path] = path.read_bytes().count(b"Kernel panic")
        return found

    def give_verdict(self, boots: bool) -> None:
        """Raises AssertionError. `boots`: the guest may have started from its disk, once."""
        assert not self._faults, self._faults[:5]
        assert not any(self._panics.values()), "the guest's kernel has crashed"
        assert self.told, "the guest never answered"
        starts = 0
        for (_, old), (_, new) in itertools.pairwise(self.told):
            assert new[2] >= old[2], f"the disk went back: {self.told}"
            starts += new[0] <= old[0] or new[1] < old[1]
        assert starts <= boots, f"the guest forgot what it knew: {self.told}"


def running(node: Node) -> int:
    """The process of the machine that runs there, as its runtime says; 0 if none does, or nobody answers."""
    machine = node.machine()
    return int(machine["pid"]) if machine.get("status") == "running" else 0


def _writes(pid: int, claims: str) -> bool:
    """Whether a QEMU has the lock of a claim's disk, to write there."""
    try:
        descriptors = list(Path(f"/proc/{pid}/fd").iterdir())
    except FileNotFoundError, ProcessLookupError, PermissionError:
        # The process has exited; the descriptors of a zombie belong to root.
        return False
    for path in descriptors:
        with suppress(OSError):
            if str(path.readlink()).startswith(claims):
                lines = Path(f"/proc/{pid}/fdinfo/{path.name}").read_text().splitlines()
                if any(line.startswith("lock:") and line.endswith(_WRITES) for line in lines):
                    return True
    return False
