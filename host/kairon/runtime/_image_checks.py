"""Finds truncated images."""

import json
from pathlib import Path

from kairon.runtime import disks
from kairon.runtime.errors import VmmFault

# Of qemu-img check. Leaked clusters only waste space.
_LEAKS_STATUS = 3


async def damage(image: Path, kind: str) -> str:
    """What is wrong with a self-contained image, or "". Only its metadata is read."""
    try:
        if await _is_whole(image, kind):
            return ""
    except VmmFault:  # qemu-img has found invalid metadata
        pass
    return "is truncated or damaged: copy it again"


async def _is_whole(image: Path, kind: str) -> bool:
    """QEMU itself refuses a truncated VHD or VHDX, and a raw image does not record its size."""
    arguments = ("--force-share", "--output=json", "-f", kind, str(image))
    if kind in ("qcow2", "vmdk"):
        await disks._img("check", *arguments, accepted=_LEAKS_STATUS)
    if kind != "vdi":
        return True
    size = image.stat().st_size
    extents = json.loads(await disks._img("map", *arguments))
    return all(one["offset"] + one["length"] <= size for one in extents if "offset" in one)
