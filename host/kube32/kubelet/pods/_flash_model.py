"""The space that a simulated node's files would take in a board's flash."""

import stat
from dataclasses import dataclass
from pathlib import Path

from kube32.boards.flash_storage import bytes_needed
from kube32.system import confined
from kube32.wasm import Mount


@dataclass(frozen=True, slots=True)
class FlashModel:
    """`root` has the files of all pods, which share `capacity` bytes."""

    root: Path | None
    capacity: int

    def used(self) -> int:
        """It stops counting beyond the capacity."""
        used = bytes_needed([0])
        for found in confined.walk(self.root, ignore_errors=True) if self.root else ():
            used += bytes_needed([found.status.st_size if stat.S_ISREG(found.status.st_mode) else 0])
            if used > self.capacity:
                break
        return used

    def space(self) -> tuple[int, int]:
        """The capacity and the free bytes."""
        return self.capacity, max(self.capacity - self.used(), 0)

    def limit(self, mount: Mount) -> None:
        """Makes a claim report this space, and refuse to grow beyond it."""
        if mount.claim:
            mount.measure = self.space
            mount.may_grow = self.may_grow

    def may_grow(self, before: int | None, after: int) -> bool:
        """`before` is None for a new file or folder."""
        growth = bytes_needed([after]) - (0 if before is None else bytes_needed([before]))
        return growth <= 0 or growth <= self.space()[1]
