"""Where a pod's paths lead: mounts, `..` never leaves one, no symlink is followed, an emptyDir's room."""

import errno
import os
import shutil
import stat
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path

from kube32.system import confined
from kube32.system.names import shown


class NoSuchPath(Exception):
    """The path is outside every mount, or `..` would leave one."""


class NoRoom(Exception):
    """A write or a new file goes past what the mount may hold."""


@dataclass(slots=True)
class Quota:
    """A limit, None for none, and how much of it is used."""

    limit: int | None = None
    used: int = 0


@dataclass(frozen=True, slots=True)
class VolumeQuotas:
    """What all mounts of the volume at `root` share. All volumes of a pod share `snapshot`, where a file takes its
    content, its path below `root`, and `entry_bytes`.
    """

    content: Quota
    files: Quota
    snapshot: Quota
    root: Path
    entry_bytes: int = 0
    folders: Quota = field(default_factory=Quota)


@dataclass(slots=True)
class Mount:
    """A volume in a container. `path` is where the pod sees it; `quota` is in bytes, None for no limit.

    `claim`: it is a PersistentVolumeClaim's. `shared` takes the place of `quota`. `before_growth` gets the bytes
    and the number of the files or folders that a change needs, before the quotas decide. `locate` gives the names
    that a path below the mount has on the medium, or raises OSError. `measure` gives the capacity and the free
    bytes of a simulated board. `may_grow` decides whether a file may go from one size, None if it is new, to another.
    """

    path: str
    source: Path
    read_only: bool
    quota: int | None = None
    claim: bool = False
    shared: VolumeQuotas | None = None
    before_growth: Callable[[int, int], None] | None = None
    locate: Callable[[tuple[str, ...]], tuple[str, ...]] | None = None
    measure: Callable[[], tuple[int, int]] | None = None
    may_grow: Callable[[int | None, int], bool] | None = None


@dataclass(frozen=True, slots=True)
class Place:
    """A file's place: the mount, and the names below its source."""

    room: "Room"
    names: tuple[str, ...]

    def open(self, flags: int, mode: int) -> int:
        """An OS descriptor. None of the names may be a symlink."""
        return confined.open_fd(self.room.mount.source, self.names, flags, mode)

    def entries(self) -> list[tuple[str, bool]]:
        """The names in a directory, each with whether it is a directory."""
        return confined.entries(self.room.mount.source, self.names)

    def stat(self) -> os.stat_result:
        """What is there, a symlink itself."""
        return confined.status(self.room.mount.source, self.names)

    def remove(self) -> None:
        """Removes a file."""
        if not self.names:
            raise IsADirectoryError
        confined.remove(self.room.mount.source, self.names)

    def remove_directory(self) -> None:
        """Removes an empty directory below the mount."""
        if not self.names:
            raise PermissionError(errno.EINVAL, "the mount itself")
        confined.remove(self.room.mount.source, self.names, folder=True)
        self.room.remove_folder(self.names)


class Room:
    """A mount and what its files take: bytes and their number, counted from what is there at first."""

    def __init__(self, mount: Mount, files_limit: int) -> None:
        self.mount = mount
        most = None if mount.quota is None else files_limit
        self._quotas = mount.shared or VolumeQuotas(
            Quota(mount.quota), Quota(most), Quota(), mount.source, folders=Quota(most)
        )
        self._below = tuple(map(shown, mount.source.relative_to(self._quotas.root).parts))
        if mount.shared is None and mount.quota is not None:
            self._count(mount.source)

    def resize(self, before: int, after: int) -> None:
        """Counts a file that goes from `before` to `after` bytes. Raises NoRoom if it may not."""
        self._check_medium(before, after)
        self._charge(after - before, 0, 0)

    def add_file(self, names: tuple[str, ...] = ()) -> None:
        """Counts a new file at this path below the mount. Raises NoRoom if it does not fit."""
        self._check_medium(None, 0)
        self._charge(0, 1, self.entry_bytes(names))

    def remove_file(self, size: int, names: tuple[str, ...] = ()) -> None:
        """Counts a file of `size` bytes less."""
        self._charge(-size, -1, -self.entry_bytes(names))

    def add_folder(self, names: tuple[str, ...]) -> None:
        """Counts a new folder. Raises NoRoom if it does not fit."""
        self._check_medium(None, 0)
        self._charge(0, 0, self.entry_bytes(names), folders=1)

    def remove_folder(self, names: tuple[str, ...]) -> None:
        """Counts a folder less."""
        self._charge(0, 0, -self.entry_bytes(names), folders=-1)

    def recount(self, content: int = 0, paths: int = 0) -> None:
        """Counts a change in the bytes of contents and of paths that has happened, whatever the limits are."""
        self._quotas.content.used += content
        self._quotas.snapshot.used += content + paths

    def fits_snapshot(self, more: int) -> bool:
        """Whether the volume can grow by so many bytes of a snapshot."""
        snapshot = self._quotas.snapshot
        return more <= 0 or snapshot.limit is None or snapshot.used + more <= snapshot.limit

    @property
    def is_limited(self) -> bool:
        """Whether it has a quota, as an emptyDir does."""
        return self._quotas.content.limit is not None

    def space(self) -> tuple[int, int]:
        """The capacity and the free bytes. Raises OSError."""
        content = self._quotas.content
        if self.mount.measure:
            return self.mount.measure()
        if content.limit is not None:
            return content.limit, max(content.limit - content.used, 0)
        if self.mount.read_only and not self.mount.claim:
            return 0, 0
        disk = shutil.disk_usage(self.mount.source)
        return disk.used + disk.free, disk.free

    def path_bytes(self, names: tuple[str, ...]) -> int:
        """The length of a path in the whole volume."""
        return len(os.fsencode("/".join((*self._below, *names)) or "."))

    def entry_bytes(self, names: tuple[str, ...]) -> int:
        """What a file or a folder takes of a snapshot, beside its content."""
        return self._quotas.entry_bytes + self.path_bytes(names)

    def _check_medium(self, before: int | None, after: int) -> None:
        if self.mount.may_grow and not self.mount.may_grow(before, after):
            raise NoRoom

    def _charge(self, content: int, files: int, entry: int, folders: int = 0) -> None:
        quotas = self._quotas
        if self.mount.before_growth and max(content, files, folders) > 0:
            entries = max(quotas.files.used + files, quotas.folders.used + folders)
            self.mount.before_growth(quotas.content.used + content, entries)
        charges = [(quotas.content, content), (quotas.files, files), (quotas.folders, folders)]
        charges.append((quotas.snapshot, content + entry))
        if any(more > 0 and q.limit is not None and q.used + more > q.limit for q, more in charges):
            raise NoRoom
        for quota, more in charges:
            quota.used += more

    def _count(self, source: Path) -> None:
        if not source.is_dir():  # a single file, there or not yet
            if source.is_file():
                self._quotas.files.used, self._quotas.content.used = 1, source.stat().st_size
            return
        for found in confined.walk(source, ignore_errors=True):
            if stat.S_ISREG(found.status.st_mode):
                self._quotas.files.used += 1
                self._quotas.content.used += found.status.st_size
            elif stat.S_ISDIR(found.status.st_mode):
                self._quotas.folders.used += 1


class MountTable:
    """A container's mounts by path."""

    def __init__(self, mounts: Iterable[Mount], files_limit: int) -> None:
        self._rooms = {_names(m.path): Room(m, files_limit) for m in mounts}

    def resolve(self, path: str) -> Place:
        """The place of a path. Raises OSError, or NoSuchPath if it is in no mount. Relative paths start at "/"."""
        stack: list[str] = []
        for name in path.split("/"):
            if name in ("", "."):
                continue
            if name != "..":
                stack.append(name)
                continue
            if tuple(stack) in self._rooms:
                raise NoSuchPath(path)
            del stack[-1:]
        for depth in range(len(stack), -1, -1):
            room = self._rooms.get(tuple(stack[:depth]))
            if room is not None:
                below, locate = tuple(stack[depth:]), room.mount.locate
                return Place(room, locate(below) if locate else below)
        raise NoSuchPath(path)


def _names(path: str) -> tuple[str, ...]:
    return tuple(n for n in path.split("/") if n not in ("", "."))
