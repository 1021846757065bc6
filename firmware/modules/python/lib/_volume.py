"""Reads the names in the pod's volumes, by the node's own paths."""

import _k32

FILE, FOLDER = 0x8000, 0x4000


def names(place: str, after: str = "") -> object:
    """Yields those in a folder, in order. The name of a folder ends with a slash."""
    piece = bytearray(320)
    while count := _k32.fs_list_after(place, after, piece):
        for after in str(piece[: count - 1], "utf-8").split("\0"):
            yield after


def stat(place: str) -> tuple[int, ...]:
    size = bytearray(4)
    kind = _k32.fs_stat(place, size)
    return kind, 0, 0, 0, 0, 0, int.from_bytes(size, "little"), 0, 0, 0


def kind_of(place: str) -> int:
    """FILE, FOLDER, or 0 if nothing is there."""
    try:
        return stat(place)[0]
    except OSError as error:
        if error.errno not in (2, 22):  # ENOENT, EINVAL
            raise
    return 0
