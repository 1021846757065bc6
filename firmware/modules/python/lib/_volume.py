"""Reads the names in the pod's volumes, by the node's own paths."""

import _k32

FILE = 0x8000
FOLDER = 0x4000
before_creating = [id]  # `ilistdir` puts its own function here


def names(place: str, after: str = "") -> object:
    """Yields those in a folder, in order. The name of a folder ends with a slash."""
    piece = bytearray(320)
    while count := _k32.fs_list_after(place, after, piece):
        for after in str(memoryview(piece)[: count - 1], "utf-8").split("\0"):
            yield after


def listed(entries: object, path: str) -> list[str]:
    """The sorted names that `entries(path)` yields."""
    try:
        found = [name.rstrip("/") for name in entries(path)]
    except MemoryError:  # a growing list finds no gap between its own names, so it is allocated first
        found = [""] * sum(1 for _ in entries(path))
        count = 0
        for name in entries(path):
            found[count : count + 1] = [name.rstrip("/")]
            count += 1
        del found[count:]
    found.sort()
    return found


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
