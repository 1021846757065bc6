"""Where the disks of claims and their snapshots lie, and how one is copied, if a cluster's storage is a folder."""

import errno
import fcntl
import os
from pathlib import Path
from typing import BinaryIO

from kairon.kinds import upgrade
from kairon.kinds.tables import NAMES, VOLUME_SNAPSHOT
from kube32.client.objects import Obj, annotation, key_of, name_of, namespace_of, spec_of, uid_of
from kube32.system.disk import commit_file

_SNAPSHOTS = "snapshots"
_CHUNK_BYTES = 1 << 20


def disk_of(folder: Path, claim: Obj) -> Path:
    """Returns the file of a PersistentVolumeClaim. A later claim of the same name gets another one."""
    return folder / f"{'.'.join(key_of(claim))}.{uid_of(claim)[:8]}.img"


def claim_of(path: str) -> str:
    """Returns the name of the claim whose disk that is."""
    return ".".join(Path(path).name.split(".")[1:-2])


def claim_in(volume: Obj) -> str:
    """Returns the name of the claim behind a volume of the runtime."""
    return str(volume.get("claim") or claim_of(volume["path"]))


def snapshot_of(folder: Path, snapshot: Obj) -> Path:
    """Returns the file of a VolumeSnapshot."""
    return folder / _SNAPSHOTS / f"{'.'.join(key_of(snapshot))}.{uid_of(snapshot)[:8]}.img"


def source_of(claim: Obj) -> tuple[str, str]:
    """Kind and name of what a new claim is made from, "" for an empty disk."""
    source = spec_of(claim).get("dataSource") or spec_of(claim).get("dataSourceRef") or {}
    return str(source.get("kind") or ""), str(source.get("name") or "")


def is_made_from(claim: Obj, snapshot: Obj) -> bool:
    """Whether the claim's source is this VolumeSnapshot, and not an earlier one of the same name."""
    if source_of(claim) != (VOLUME_SNAPSHOT.kind, name_of(snapshot)):
        return False
    if uid := annotation(claim, NAMES.ann_source_uid):
        return uid == uid_of(snapshot)
    return annotation(claim, NAMES.ann_restore) is None or upgrade.is_restored_from(claim, snapshot)


def restored_from(folder: Path, claim: Obj) -> Path | None:
    """Returns the file of the snapshot that a restore has recorded in the claim. It may outlast its VolumeSnapshot."""
    uid, name = annotation(claim, NAMES.ann_source_uid), source_of(claim)[1]
    # Users can write both, and must not reach the files of another namespace.
    if not uid or "/" in uid + name:
        return None
    return snapshot_of(folder, {"metadata": {"namespace": namespace_of(claim), "name": name, "uid": uid}})


def make(path: Path, size: int) -> None:
    """Makes an empty disk if there is none, which takes room only for what is written. One that is too small grows."""
    try:
        file = os.open(path, os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o600)
    except FileExistsError:
        if path.stat().st_size < size:
            os.truncate(path, size)
        return
    try:
        os.ftruncate(file, size)
    finally:
        os.close(file)


def copy(source: Path, target: Path) -> None:
    """Copies what is written of a disk, all of it or nothing. File systems that can share the blocks of both do so.

    A target that is there stays as it is, since a machine may have written it. Raises BlockingIOError while somebody
    else copies it: two machines may want the same new disk, and whoever has lost its work may not know yet.
    """
    target.parent.mkdir(parents=True, exist_ok=True)
    path = target.with_suffix(".part")
    with os.fdopen(os.open(path, os.O_CREAT | os.O_RDWR, 0o600), "r+b") as draft:
        # The lock ends with its process, so what that has left behind is written again.
        fcntl.flock(draft, fcntl.LOCK_EX | fcntl.LOCK_NB)
        if not path.exists() or not os.path.samestat(path.stat(), os.fstat(draft.fileno())):
            raise BlockingIOError(
                errno.EAGAIN, "another process copied the disk at the same time", str(target)
            )
        if target.exists():
            path.unlink()
            return
        try:
            _copy_into(source, draft)
        except BaseException:
            # What it took is missed by the machines whose disks lie beside it.
            path.unlink()
            raise
        commit_file(path, target)


def _copy_range(source: int, target: int, size: int, offset: int) -> int:
    """Copies up to `size` bytes, and returns how many. Some builds of Python, such as conda's, lack the faster call."""
    if hasattr(os, "copy_file_range"):
        return os.copy_file_range(source, target, size, offset, offset)
    return os.pwrite(target, os.pread(source, min(size, _CHUNK_BYTES), offset), offset)


def _copy_into(source: Path, new: BinaryIO) -> None:
    with source.open("rb") as old:
        size = os.fstat(old.fileno()).st_size
        os.ftruncate(new.fileno(), 0)
        os.ftruncate(new.fileno(), size)
        at = 0
        while at < size:
            try:
                start = os.lseek(old.fileno(), at, os.SEEK_DATA)
            except OSError as error:
                if error.errno != errno.ENXIO:
                    raise
                break  # only a hole is left
            end = os.lseek(old.fileno(), start, os.SEEK_HOLE)
            while start < end:
                copied = _copy_range(old.fileno(), new.fileno(), end - start, start)
                if not copied:
                    raise OSError(errno.EIO, f"the copy ended after {start} of {size} bytes", str(source))
                start += copied
            at = end
        os.fsync(new.fileno())
