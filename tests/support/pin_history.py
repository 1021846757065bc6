"""Reads the pin changes that simulated boards record. host/kube32/hardware/history.py describes the format."""

import time
from collections import defaultdict
from pathlib import Path
from threading import Lock
from typing import NamedTuple


class Change(NamedTuple):
    """`at_s` is comparable with `time.monotonic()`. `duty` is None for a pin that is not driven."""

    at_s: float
    duty: int | None


class PinChanges:
    """Follows a file that nodes are still writing. Several threads may share it."""

    def __init__(self, file: Path):
        self.file = file
        self._offset, self._lock = 0, Lock()
        self._changes = defaultdict(list)

    def of(self, node, pin):
        """All changes until now, in the order of their times."""
        with self._lock:
            self._read()
            return sorted(self._changes[node, pin], key=lambda change: change.at_s)

    def cut_power(self, node, process, now=time.monotonic):
        """Kills a node, which cannot record that its pins float from then on."""
        killed_s = now()
        process.kill()
        process.wait()
        with self._lock:
            self._read()
            self._open_all(node, killed_s)

    def _read(self):
        with self.file.open("rb") as file:
            file.seek(self._offset)
            text = file.read()
        whole_lines = text[: text.rfind(b"\n") + 1]
        self._offset += len(whole_lines)
        for line in whole_lines.decode().splitlines():
            microseconds, node, pin, duty = line.split()
            at_s = int(microseconds) / 1e6
            if pin == "all":
                self._open_all(node, at_s)
            else:
                self._changes[node, int(pin)].append(Change(at_s, None if duty == "open" else int(duty)))

    def _open_all(self, node, at_s):
        for (owner, _), changes in self._changes.items():
            if owner == node and changes and changes[-1].duty is not None:
                changes.append(Change(max(at_s, changes[-1].at_s), None))
