"""The files of a pod's emptyDir volumes: how they get into a snapshot (FILES), and from one into place.

Whoever has access to the node can put anything there, and a snapshot may come from anywhere: links are never
followed, in either direction, and no number is believed before it is checked. All of it blocks: call it on a thread.
"""

import os
import stat
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import accumulate
from pathlib import Path, PurePosixPath

from kube32.contract import K32S, NAMES, Limits, text
from kube32.formats.k32s import SnapshotRefused
from kube32.formats.k32s.own_sections import Entry, pack, unpack
from kube32.formats.k32s.records import Buffer
from kube32.formats.quantity import whole_quantity
from kube32.kubelet.inputs.blocker import Blocker
from kube32.model.footprint import Footprint
from kube32.model.luggage import split_path
from kube32.model.objects import Obj, annotation, spec_of
from kube32.system import confined, names
from kube32.system.files import open_fd, remove_tree
from kube32.wasm.mounts import Quota, VolumeQuotas

_KINDS = K32S.own_entries["FILES"].kinds
_FILE, _FOLDER = _KINDS["file"], _KINDS["folder"]
_DISCARD = "Discard"
_DIRECTORY_MODE = 0o700
_FILE_MODE = 0o600


def place_of(pod_directory: Path, volume: str) -> Path:
    """Where an emptyDir lies. `volume` is a name that the API server has checked."""
    return names.join(pod_directory, ("volumes", volume))


def quota_of(volume: Obj, limits: Limits) -> int:
    """The most bytes that an emptyDir may hold."""
    asked = whole_quantity((volume.get("emptyDir") or {}).get("sizeLimit", ""))
    return limits.pod_empty_dir_bytes if asked is None else min(limits.pod_empty_dir_bytes, asked)


@dataclass(slots=True)
class Packed:
    """The content of FILES, and what it is without: a reason for each volume or file."""

    content: bytes = b""
    left: list[str] = field(default_factory=list)


@dataclass(slots=True)
class _Volume:
    """An emptyDir as it is now: what it takes in a snapshot, its files, and what no snapshot can hold."""

    name: str
    root: Path
    size: int = 0
    files: int = 0
    folders: int = 0
    content_bytes: int = 0
    strange: list[str] = field(default_factory=list)


class _Grown(Exception):
    """A volume has become larger while it was read."""


class EmptyDirs:
    """The emptyDir volumes of one pod, whose own folder on the node is `directory`."""

    def __init__(self, pod: Obj, directory: Path, limits: Limits) -> None:
        self.discard = annotation(pod, NAMES.ann_empty_dir) == _DISCARD
        self._limits = limits
        self._volumes = {
            str(volume["name"]): volume
            for volume in spec_of(pod).get("volumes") or []
            if volume.get("emptyDir") is not None
        }
        self._places = {name: place_of(directory, name) for name in self._volumes}

    def __bool__(self) -> bool:
        """Whether the pod has any."""
        return bool(self._volumes)

    def quotas(self, *, movable: bool) -> dict[str, VolumeQuotas]:
        """The quotas of each volume. Those of a movable pod share what one snapshot holds. Raises OSError."""
        limits, volumes = self._limits, [self._measure(name) for name in self._volumes]
        most = limits.k32s_files_bytes if movable and not self.discard else None
        snapshot = Quota(most, sum(volume.size for volume in volumes))
        return {
            volume.name: VolumeQuotas(
                Quota(quota_of(self._volumes[volume.name], limits), volume.content_bytes),
                Quota(limits.pod_empty_dir_files, volume.files),
                snapshot,
                volume.root,
                len(pack("FILES", [(_FILE, f"{volume.name}/", b"")])),
                Quota(limits.pod_empty_dir_files, volume.folders),
            )
            for volume in volumes
        }

    # --- into a snapshot ---

    def footprint(self) -> Footprint:
        """The sizes of what would get into a snapshot now."""
        chosen = self._choose()[0]
        return {
            "filesBytes": sum(volume.size for volume in chosen),
            "volumeBytes": max((volume.content_bytes for volume in chosen), default=0),
            "volumeFiles": max((volume.files for volume in chosen), default=0),
        }

    def blockers(self) -> list[str]:
        """What would not get into a snapshot now, by sizes alone."""
        return self._choose()[1]

    def pack(self) -> Packed:
        """Reads the files. The volumes that are small go first, so that as many as possible fit."""
        chosen, left = self._choose()
        parts: dict[str, bytes] = {}
        room = self._limits.k32s_files_bytes
        for volume in chosen:
            try:
                parts[volume.name] = pack("FILES", _entries(volume, room))
            except _Grown:
                left.append(_too_large(volume, room + 1, "bytes", room))
            except OSError as error:
                left.append(_fault(volume, error))
            room -= len(parts.get(volume.name, b""))
        return Packed(b"".join(part for _, part in sorted(parts.items())), left)

    def _choose(self) -> tuple[list[_Volume], list[str]]:
        """The volumes that fit, the smallest first, and what does not."""
        chosen, left, room = [], [], self._limits.k32s_files_bytes
        measured = []
        for name in self._volumes:
            try:
                measured.append(self._measure(name))
            except OSError as error:
                left.append(_fault(_Volume(name, self._places[name]), error))
        for volume in sorted(measured, key=lambda v: (v.size, v.name)):
            left += [text.blockers.empty_dir_file(volume=volume.name, path=path) for path in volume.strange]
            if problems := self._check(volume, room):
                left += problems
            else:
                chosen.append(volume)
                room -= volume.size
        return chosen, left

    def _check(self, volume: _Volume, room: int) -> list[str]:
        most = self._limits.pod_empty_dir_files
        if volume.files > most:
            return [_too_large(volume, volume.files, "files", most)]
        return [_too_large(volume, volume.size, "bytes", room)] if volume.size > room else []

    def _measure(self, name: str) -> _Volume:
        volume = _Volume(name, self._places[name])
        for found in _walk(volume.root):
            if found.kind is None:
                volume.strange.append(found.shown)
                continue
            volume.size += _entry_bytes(volume, found) + found.size
            volume.content_bytes += found.size
            volume.files += found.kind == _FILE
            volume.folders += found.kind == _FOLDER
        return volume

    # --- into place ---

    def unpack(self, content: Buffer) -> None:
        """Makes the volumes hold exactly what a snapshot has. Raises SnapshotRefused, and leaves nothing then."""
        try:
            self._clear()
            self._write(content)
        except BaseException:
            self._clear()
            raise

    def _clear(self) -> None:
        for place in self._places.values():
            remove_tree(place)

    def _write(self, content: Buffer) -> None:
        rooms = {
            name: _Room(name, quota_of(v, self._limits), self._limits) for name, v in self._volumes.items()
        }
        for kind, path, data in unpack("FILES", content):
            volume, below = split_path("FILES", path)
            if volume not in rooms:
                raise SnapshotRefused(text.refusals.file_path(name="FILES", path=path[:200]))
            place, room = self._places[volume], rooms[volume]
            try:
                room.folders(place, below if kind == _FOLDER else below.parent)
                if kind == _FILE:
                    room.file(names.join(place, below.parts), data)
            except FileExistsError:  # the snapshot has the path twice, so no other node would take it either
                raise SnapshotRefused(text.refusals.file_path(name="FILES", path=path[:200])) from None
            except OSError as error:
                raise SnapshotRefused(
                    text.refusals.file_fault(path=path[:200], cause=error.strerror or str(error)),
                    text.causes.node_limit(),
                ) from None


class _Room:
    """What a volume may still take. Its folders are made one by one, so that a long path is no deep recursion."""

    def __init__(self, volume: str, quota: int, limits: Limits) -> None:
        self._volume = volume
        self._quota = quota
        self._most = limits.pod_empty_dir_files
        self._bytes = 0
        self._files = 0
        self._made: set[Path] = set()

    def folders(self, place: Path, below: PurePosixPath) -> None:
        """Makes a folder and those above it."""
        for folder in accumulate(below.parts, names.child, initial=place):
            if folder not in self._made:
                self._check(len(self._made), self._most, "folders")
                folder.mkdir(mode=_DIRECTORY_MODE, parents=folder == place, exist_ok=folder == place)
                self._made.add(folder)

    def file(self, path: Path, data: memoryview) -> None:
        """Makes a file, which must not be there."""
        self._files += 1
        self._bytes += len(data)
        self._check(self._files, self._most, "files")
        self._check(self._bytes, self._quota, "bytes")
        flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL  # fails for a link too
        with os.fdopen(open_fd(path, flags, _FILE_MODE), "wb") as file:
            file.write(data)

    def _check(self, found: int, limit: int, unit: str) -> None:
        if found > limit:
            raise SnapshotRefused(
                text.refusals.file_room(found=found, unit=unit, volume=self._volume, limit=limit),
                text.causes.node_limit(),
            )


@dataclass(frozen=True, slots=True)
class _Found:
    """Something in a volume. `kind` is None for what is neither a file nor a folder, or has a name that is no text.

    `entry` can be read only until the walk continues.
    """

    path: str
    kind: int | None
    size: int
    entry: confined.Entry

    @property
    def shown(self) -> str:
        """The path for people."""
        return self.path.encode("utf-8", "replace").decode()

    def read(self, most: int) -> bytes:
        """The file's content. Raises _Grown if it has more than `most` bytes."""
        with os.fdopen(self.entry.open_fd(), "rb") as file:
            data = file.read(min(most, self.size) + 1)
            if self.size < len(data) <= most:
                data += file.read(most + 1 - len(data))
        if len(data) > most:
            raise _Grown
        return data


def _walk(root: Path) -> Iterator[_Found]:
    """All that is below a folder, a folder before what it holds, by name. Links are not followed. Raises OSError."""
    if not root.is_dir():
        return
    for entry in confined.walk(root):
        mode = entry.status.st_mode
        kind = _FILE if stat.S_ISREG(mode) else _FOLDER if stat.S_ISDIR(mode) else None
        if any("\ud800" <= letter <= "\udfff" for letter in entry.path):
            kind = None
        yield _Found(entry.path, kind, entry.status.st_size if kind == _FILE else 0, entry)


def _entries(volume: _Volume, room: int) -> Iterator[Entry]:
    """The volume's entries of FILES. Raises _Grown if they take more than `room` bytes."""
    for found in _walk(volume.root):
        if found.kind is None:
            continue
        room -= _entry_bytes(volume, found)
        if room < 0:
            raise _Grown
        data = found.read(room) if found.kind == _FILE else b""
        room -= len(data)
        yield found.kind, f"{volume.name}/{found.path}", data


def _entry_bytes(volume: _Volume, found: _Found) -> int:
    """What an entry takes beside its content."""
    return len(pack("FILES", [(found.kind, f"{volume.name}/{found.path}", b"")]))


def _too_large(volume: _Volume, found: int, unit: str, limit: int) -> str:
    message = text.blockers.empty_dir(volume=volume.name, found=found, unit=unit, limit=limit)
    return Blocker(message, text.causes.state_too_large())


def _fault(volume: _Volume, error: OSError) -> str:
    return str(text.blockers.empty_dir_fault(volume=volume.name, cause=error.strerror or str(error)))
