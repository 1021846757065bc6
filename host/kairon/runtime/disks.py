"""A machine's own disk: a qcow2 file that holds what differs from an image, which is never written."""

import asyncio
import errno
import hashlib
import json
import os
from pathlib import Path
from typing import Any, Literal

from kairon.runtime.errors import BadRequest, NoRoom, NotOffered, VmmFault
from kairon.runtime.records import Disk

_QCOW2 = b"QFI\xfb"
_digests: dict[tuple[int, ...], str] = {}


async def overlay(name: str, image: Path, path: Path, size: int = 0, base: str = "") -> Disk:
    """A new disk on a raw or qcow2 image, by default with the image's size and digest.

    Raises BadRequest for an image that names other files of the node, or is larger than `size`.
    """
    kind = await asyncio.to_thread(_format, image)
    facts = await _facts(image, kind)
    if other := _other_file(facts):
        raise BadRequest(f"image {image} {_not_self_contained(other)}")
    least = int(facts["virtual-size"])
    size = size or least
    if size < least:
        raise BadRequest(
            f"a disk of {size >> 20} MiB is smaller than its image: "
            f"raise spec.image.diskSize to at least {-(-least >> 20)}Mi"
        )
    await _create(path, size, image, kind)
    base = base or await asyncio.to_thread(digest, image)
    return Disk(name=name, kind="own", path=str(path), format="qcow2", size=size, base=base)


def _other_file(facts: dict[str, Any]) -> str:
    """A further file that an image refers to, "" if it has none."""
    details = facts.get("format-specific", {}).get("data", {})
    extents = [one["filename"] for one in details.get("extents", ()) if one["filename"] != facts["filename"]]
    return str(facts.get("backing-filename") or details.get("data-file") or next(iter(extents), ""))


def _not_self_contained(other: str) -> str:
    return (
        f"is not self-contained: it needs {other}; if you trust the image, flatten it with qemu-img convert"
    )


async def again(disk: Disk, image: Path | None, path: Path) -> Literal["top", "full"]:
    """The same disk on another node, still empty: what has to be copied into it, its own layer or all of it."""
    if image is not None and await asyncio.to_thread(digest, image) == disk.base:
        await _create(path, disk.size, image, await asyncio.to_thread(_format, image))
        return "top"
    await _create(path, disk.size)
    return "full"


async def tags(disk: Disk) -> list[str]:
    """The snapshots in a disk that nobody uses."""
    return [one["name"] for one in (await _facts(Path(disk.path), disk.format)).get("snapshots", [])]


async def backing_file(disk: Disk) -> Path | None:
    """The image that a disk's header names, if any."""
    name = (await _facts(Path(disk.path), disk.format)).get("backing-filename")
    return Path(disk.path).parent / name if name else None


async def set_backing_file(disk: Disk, image: Path) -> None:
    """Changes only the header of a disk that is not in use, so `image` must have the content of the former one."""
    kind = await asyncio.to_thread(_format, image)
    await _img("rebase", "-q", "-u", "-f", disk.format, "-b", str(image), "-F", kind, disk.path)


def version(image: Path) -> tuple[int, ...]:
    """Differs once the file is replaced or written, even if its size and modification time are kept."""
    state = image.stat()
    return state.st_dev, state.st_ino, state.st_size, state.st_mtime_ns, state.st_ctime_ns


def digest(image: Path) -> str:
    """SHA-256 of an image, read once as long as it is not changed."""
    key = version(image)
    if key not in _digests:
        with image.open("rb") as file:
            _digests[key] = hashlib.file_digest(file, "sha256").hexdigest()
    return _digests[key]


def _format(image: Path) -> Literal["qcow2", "raw"]:
    """Images are the node's own files: no guest writes them, so their first bytes can be believed."""
    with image.open("rb") as file:
        return "qcow2" if file.read(len(_QCOW2)) == _QCOW2 else "raw"


async def _facts(path: Path, kind: str) -> dict[str, Any]:
    return dict(json.loads(await _img("info", "--force-share", "--output=json", "-f", kind, str(path))))


async def _create(path: Path, size: int, image: Path | None = None, kind: str = "") -> None:
    below = ["-b", str(image), "-F", kind] if image else []
    await _img("create", "-q", "-f", "qcow2", *below, str(path), str(size))
    path.chmod(0o600)


async def _img(*arguments: str, accepted: int = 0) -> bytes:
    """Runs qemu-img. Raises VmmFault or NoRoom with its message, unless the exit status is 0 or `accepted`."""
    try:
        process = await asyncio.create_subprocess_exec(
            "qemu-img", *arguments, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE
        )
    except FileNotFoundError:
        raise NotOffered(
            "qemu-img is not installed on this node (Debian, Ubuntu: apt install qemu-utils)"
        ) from None
    output, errors = await process.communicate()
    if process.returncode not in (0, accepted):
        text = errors.decode(errors="replace").strip()
        raise (NoRoom if os.strerror(errno.ENOSPC) in text else VmmFault)(text)
    return output
