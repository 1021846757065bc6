"""Snapshots on disk, so that they outlive the control plane: one file for each, UID.DIGEST.k32s, for its user alone.

A file is whole or not there: it is written under another name, synced and then renamed. What is read is checked against
the snapshot's own digest. Each cluster has a folder of its own, so that two may be given the same directory.
"""

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from kube32.contract import K32S, Limits, text
from kube32.formats.k32s import Reader, SnapshotRefused
from kube32.model.footprint import ANY_NODE, Footprint, of_snapshot
from kube32.model.migrations import for_stored_snapshots
from kube32.model.objects import Obj
from kube32.system.disk import atomic_file, is_passing
from kube32.system.files import make_private_folder, read_shared
from kube32.system.names import child, shown

_SUFFIX, _PART = ".k32s", ".part"
_DIGEST_CHARS = 16
_TRAILER_BYTES = 32


class SnapshotDamaged(Exception):
    """A file is not what was written. str() says it."""


@dataclass(frozen=True, slots=True)
class SnapshotFacts:
    """Facts about a stored snapshot. Digests are in lower-case hex; `unix_time_ms` is 0 if the node had no time."""

    snapshot_sha256: str
    image_sha256: str
    pod_time_ms: int
    unix_time_ms: int = 0
    footprint: Footprint = field(default_factory=dict, compare=False)

    def status(self, size: int) -> dict[str, str | int]:
        """What the Checkpoint's status says of it."""
        return {
            "sizeBytes": size,
            "snapshotSha256": self.snapshot_sha256,
            "imageSha256": self.image_sha256,
            "podTimeMs": self.pod_time_ms,
        }

    def footprint_over(self, status: Obj) -> Obj:
        """The field status.footprint: what the pod's node has reported, corrected by the snapshot."""
        return {"footprint": {**(status.get("footprint") or {}), **self.footprint}}


class SnapshotFiles:
    """The files of one cluster, in DIRECTORY/CLUSTER. Its methods block, so they are called in threads."""

    def __init__(self, directory: Path, cluster: str) -> None:
        self._folder = child(directory, cluster)

    def open(self) -> None:
        """Makes the folder, and removes what an interrupted write has left. Raises OSError."""
        make_private_folder(self._folder)
        for part in self._folder.glob(f"*{_PART}"):
            part.unlink(missing_ok=True)

    def write(self, uid: str, facts: SnapshotFacts, chunks: Iterable[bytes | memoryview]) -> Path:
        """Writes the snapshot of the Checkpoint with this uid; durable on return. Raises OSError and leaves nothing."""
        path = child(self._folder, f"{uid}.{facts.snapshot_sha256[:_DIGEST_CHARS]}{_SUFFIX}")
        with atomic_file(path) as file:
            file.writelines(chunks)
        return path

    def found(self) -> Iterator[tuple[str, Path, int]]:
        """Yields uid, path and size of each snapshot, the oldest first."""
        files = [(path.stat(), path) for path in self._folder.glob(f"*{_SUFFIX}")]
        for stat, path in sorted(files, key=lambda f: (f[0].st_mtime_ns, f[1])):
            yield shown(path.name).partition(".")[0], path, stat.st_size


def read_snapshot(path: Path) -> bytearray:
    """Returns a file's bytes. Raises SnapshotDamaged if they are not those that were written, or are gone.

    Raises OSError if they cannot be read now.
    """
    try:
        data = bytearray(read_shared(path))
    except OSError as error:
        if is_passing(error):
            raise
        raise SnapshotDamaged(text.answers.data_unreadable(cause=error.strerror or error)) from None
    view = memoryview(data)
    if (
        len(data) < _TRAILER_BYTES
        or hashlib.sha256(view[:-_TRAILER_BYTES]).digest() != view[-_TRAILER_BYTES:]
    ):
        raise SnapshotDamaged(text.answers.data_damaged())
    return data


def read_facts(path: Path, limits: Limits, *, measure: bool = False) -> SnapshotFacts:
    """Returns what a file says of itself, from its first and last bytes. Raises SnapshotDamaged, and OSError.

    With `measure` it reads the whole file for the footprint.
    """
    reader = Reader(limits=for_stored_snapshots(limits), keep_memory=False)
    try:
        with path.open("rb") as file:
            reader.feed(file.read(K32S.header.size))
            file.seek(max(0, path.stat().st_size - _TRAILER_BYTES))
            trailer = file.read()
    except SnapshotRefused as error:
        raise SnapshotDamaged(str(error)) from None
    if reader.header is None:
        raise SnapshotDamaged(text.answers.data_damaged())
    header = reader.header
    return SnapshotFacts(
        trailer.hex(),
        header.image_sha256.hex(),
        header.pod_time_ms,
        header.unix_time_ms,
        _footprint(path) if measure else {},
    )


def _footprint(path: Path) -> Footprint:
    reader = Reader(limits=ANY_NODE, keep_memory=False)
    try:
        with path.open("rb") as file:
            while chunk := file.read(1 << 20):
                reader.feed(chunk)
        reader.finish()
    except SnapshotRefused:
        return {}  # damage is reported when the snapshot is loaded
    return of_snapshot(reader)
