"""Finds a boot volume that holds an image file instead of a raw disk."""

from pathlib import Path

from kairon.kinds.image_formats import format_of
from kube32.client.objects import Obj


def misplaced_format(request: Obj) -> str:
    """That file's format, or "". The volume stays raw, because a guest can write any header."""
    if request.get("image") or request.get("kernel") or not request.get("volumes"):
        return ""
    volume = request["volumes"][0]
    try:
        found = format_of(Path(volume["path"]))
    except OSError:  # an iSCSI address, or a device that only the runtime can open
        return ""
    return "" if found == volume.get("format", "raw") else found
