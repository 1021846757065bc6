"""Base images. A local disk is valid only on the exact image that it was created on, and users replace image files.

So each machine and template has a read-only copy in its directory, `base-SHA256`. Those of one image are hard links to
one file, whose space is freed with the last of them.
"""

import asyncio
import fcntl
import logging
import os
import threading
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from kairon.kinds import files
from kairon.runtime import disks, space
from kairon.runtime.errors import NotOffered, RuntimeFault, disk_faults
from kairon.runtime.records import Disk
from kube32.system.disk import atomic_file

_LOG = logging.getLogger(__name__)
_BLOCK = 1 << 20
_FICLONE = 0x40049409
_locks: dict[str, threading.Lock] = {}


async def attach(disk: Disk, name: str, images: Path) -> None:
    """Puts a disk that is not in use on its own image, which was called `name`. Raises NotOffered if that is gone."""
    if (backing := await disks.backing_file(disk)) is None:
        disk.base = ""  # a migration has copied the image into the disk
        return
    candidates = _candidates(backing, images)
    base = await asyncio.to_thread(keep, disk.base, Path(disk.path).parent, candidates)
    if base is None:
        raise NotOffered(
            f"image {name} was replaced or removed after the local disk was created on it, and another image would "
            f"corrupt the disk: copy the original (sha256:{disk.base}) into {images} under any name, "
            "or discard the disk with kaironctl stop --discard-disk"
        )
    if base != backing:
        await disks.set_backing_file(disk, base)


def keep(digest: str, folder: Path, candidates: Iterable[Path] = (), *, is_new: bool = False) -> Path | None:
    """Returns the copy of an image in `folder`, made from the first candidate with that digest if the node has none.

    None means that the image is gone. If the copy fails, as on a full disk, a disk that `is_new` is refused with a
    RuntimeFault. An existing one must still start, so its result is that candidate.
    """
    copy = copy_in(folder, digest)
    with _locks.setdefault(digest, threading.Lock()):
        if copy.exists():
            return copy
        for kind in ("vms", "templates", "conversions"):
            for other in folder.parent.parent.glob(f"{kind}/*/{copy.name}"):
                with suppress(OSError):  # deleted meanwhile, or on another file system
                    copy.hardlink_to(other)
                    files.sync_folder(folder)
                    return copy
        for image in candidates:
            try:
                version = disks.version(image)
                if disks.digest(image) != digest:
                    continue
            except OSError:
                continue
            try:
                with disk_faults(folder):
                    _copy(image, copy, version)
                return copy
            except RuntimeFault as error:
                if is_new:
                    raise
                _LOG.warning("cannot copy image %s, so do not replace it: %s", image, files.why(error))
                if image.exists() and disks.version(image) == version:
                    return image
    return None


def copy_in(folder: Path, digest: str) -> Path:
    """Where the copy of an image is, or would be."""
    return folder / f"base-{digest}"


def _candidates(backing: Path, images: Path) -> Iterator[Path]:
    """The file that the disk names, then all images, because it may have been renamed."""
    yield backing
    yield from (path for path in sorted(images.rglob("*")) if path.is_file())


def _copy(image: Path, copy: Path, version: tuple[int, ...]) -> None:
    for draft in copy.parent.glob(".base-*.part"):  # left by a crash
        draft.unlink()
    with image.open("rb") as source, atomic_file(copy, mode=0o400) as target:
        try:
            fcntl.ioctl(target, _FICLONE, source.fileno())
        except OSError:
            with space.reserved(
                copy.parent, os.fstat(source.fileno()).st_blocks * 512, f"the copy of image {image.name}"
            ):
                _copy_sparse(source, target)
        if disks.version(image) != version:
            raise OSError("it changed while it was copied")


def _copy_sparse(source: BinaryIO, target: BinaryIO) -> None:
    zeros = bytes(_BLOCK)
    while block := source.read(_BLOCK):
        if block == zeros[: len(block)]:
            target.seek(len(block), os.SEEK_CUR)
        else:
            target.write(block)
    target.truncate()
