"""Finds truncated images."""

import asyncio
import json
import struct
from pathlib import Path

from kairon.runtime import disks
from kairon.runtime.errors import VmmFault

# Of qemu-img check. Leaked clusters only waste space.
_LEAKS_STATUS = 3
_SECTOR = 512
# An MBR, and a GPT with its usual 128 entries.
_HEAD_BYTES = 34 * _SECTOR
_EXT_SUPERBLOCK = 1024


async def damage(image: Path, kind: str) -> str:
    """What is wrong with a self-contained image, or "". Only its metadata is read."""
    if kind == "raw":
        size, needed = await asyncio.to_thread(_raw_sizes, image)
        if size >= needed:
            return ""
        return (
            f"is truncated: it has {size} bytes, but its partitions or file system need {needed}; "
            f"copy it again, or if its maker left out the empty end, run truncate -s {needed} on the raw image"
        )
    try:
        if await _is_whole(image, kind):
            return ""
    except VmmFault:  # qemu-img has found invalid metadata
        pass
    return "is truncated or damaged: copy it again"


async def _is_whole(image: Path, kind: str) -> bool:
    """QEMU itself refuses a truncated VHD or VHDX."""
    arguments = ("--force-share", "--output=json", "-f", kind, str(image))
    if kind in ("qcow2", "vmdk"):
        await disks._img("check", *arguments, accepted=_LEAKS_STATUS)
    if kind != "vdi":
        return True
    size = image.stat().st_size
    extents = json.loads(await disks._img("map", *arguments))
    return all(one["offset"] + one["length"] <= size for one in extents if "offset" in one)


def _raw_sizes(image: Path) -> tuple[int, int]:
    """The size of a raw image, and the least that its content implies."""
    with image.open("rb") as file:
        head = file.read(_HEAD_BYTES).ljust(_HEAD_BYTES, b"\0")
    return image.stat().st_size, _gpt_end(head) or _mbr_end(head) or _ext_end(head)


def _gpt_end(head: bytes) -> int:
    """That of the last partition. An image boots without the copy of the table that follows it."""
    if not head.startswith(b"EFI PART", _SECTOR):
        return 0
    first_sector, count, entry_size = struct.unpack_from("<QII", head, _SECTOR + 72)
    entries = struct.iter_unpack("<16s24xQ80x", head[first_sector * _SECTOR :][: count * 128])
    ends = [last + 1 for kind, last in entries if any(kind) and entry_size == 128]
    return int(max(ends, default=1)) * _SECTOR


def _mbr_end(head: bytes) -> int:
    """The status bytes reveal a boot sector that has code in place of a table. Type 0xEE stands for a GPT."""
    entries = list(struct.iter_unpack("<B3xB3xII", head[446:510]))
    if head[510:512] != b"\x55\xaa" or any(status not in (0, 0x80) for status, *_ in entries):
        return 0
    ends = [start + count for _, kind, start, count in entries if kind not in (0, 0xEE)]
    return int(max(ends, default=0)) * _SECTOR


def _ext_end(head: bytes) -> int:
    """That of an ext2, ext3 or ext4 file system without a partition table."""
    blocks, size_exponent, magic = struct.unpack_from("<4xI16xI28xH", head, _EXT_SUPERBLOCK)
    return int(blocks) << (10 + int(size_exponent)) if magic == 0xEF53 and size_exponent <= 6 else 0
