"""Changes the names in a pod's volume. The functions raise OSError or NoRoom, in the firmware's order of checks."""

import errno
import os
import stat
from contextlib import suppress

from kube32.contract import ABI
from kube32.system import confined, names
from kube32.wasm.mounts import NoRoom, Place

_DIRECTORY_MODE = 0o700


class Refusal(Exception):
    """An error of the pod ABI that only the functions for directories return."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.code = ABI.errors[name]


def status_of(place: Place) -> os.stat_result | None:
    """None if nothing is there. A link or a special file does not exist for a pod."""
    with suppress(FileNotFoundError, NotADirectoryError):
        found = place.stat()
        if stat.S_ISREG(found.st_mode) or stat.S_ISDIR(found.st_mode):
            return found
    return None


def is_folder(found: os.stat_result | None) -> bool:
    return found is not None and stat.S_ISDIR(found.st_mode)


def check_change(place: Place) -> None:
    """Raises unless something may be removed or created there."""
    if place.room.mount.read_only:
        raise PermissionError(errno.EROFS, "read-only")
    if not place.names:
        raise OSError(errno.EINVAL, "the mount itself")


def make_folder(place: Place) -> None:
    if status_of(place):
        raise FileExistsError(errno.EEXIST, "exists")
    check_change(place)
    _check_parent(place)
    place.room.add_folder(place.names)
    try:
        confined.make_folder(place.room.mount.source, place.names, _DIRECTORY_MODE)
    except OSError:
        place.room.remove_folder(place.names)
        raise


def unlink(place: Place) -> os.stat_result:
    """Returns what was there."""
    check_change(place)
    found = status_of(place)
    if found is None:
        raise FileNotFoundError(errno.ENOENT, "missing")
    if is_folder(found):
        _check_empty(place)
        place.remove_directory()
    else:
        place.remove()
        place.room.remove_file(found.st_size, place.names)
    return found


def rename(source: Place, target: Place, spare_bytes: int) -> os.stat_result | None:
    """Returns what it has replaced. The pod can name paths that are `spare_bytes` longer than the target's."""
    check_change(source)
    check_change(target)
    room = source.room
    if room is not target.room:
        raise Refusal("K32_ERR_XDEV")
    found = status_of(source)
    if found is None:
        raise FileNotFoundError(errno.ENOENT, "missing")
    _check_parent(target)
    if target.names == source.names:
        return None
    if target.names[: len(source.names)] == source.names:
        raise OSError(errno.EINVAL, "into itself")
    replaced = status_of(target)
    if replaced and is_folder(replaced) != is_folder(found):
        raise Refusal("K32_ERR_ISDIR" if is_folder(replaced) else "K32_ERR_NOTDIR")
    freed = room.entry_bytes(target.names) if replaced else 0
    if is_folder(replaced):
        _check_empty(target)
    elif replaced:
        freed += replaced.st_size
    if is_folder(found) and room.path_bytes(target.names) > room.path_bytes(source.names):
        _check_reach(source, spare_bytes)
    growth = _path_growth(source, target, is_folder(found)) if room.is_limited else 0
    if not room.fits_snapshot(growth - freed):
        raise NoRoom
    confined.rename(room.mount.source, source.names, target.names)
    room.recount(paths=growth)
    if is_folder(replaced):
        room.remove_folder(target.names)
    elif replaced:
        room.remove_file(replaced.st_size, target.names)
    return replaced


def _check_parent(place: Place) -> None:
    if not is_folder(status_of(Place(place.room, place.names[:-1]))):
        raise FileNotFoundError(errno.ENOENT, "no parent")


def _check_empty(folder: Place) -> None:
    if folder.entries():
        raise Refusal("K32_ERR_NOTEMPTY")


def _check_reach(folder: Place, spare_bytes: int) -> None:
    """Raises if a path in the folder is more than `spare_bytes` longer than the folder's own."""
    below = confined.walk(names.join(folder.room.mount.source, folder.names))
    if any(len(os.fsencode(f"/{entry.path}")) > spare_bytes for entry in below):
        raise Refusal("K32_ERR_NAMETOOLONG")


def _path_growth(source: Place, target: Place, has_content: bool) -> int:
    """The bytes that a rename adds to the paths in an emptyDir, which must stay short enough to be opened."""
    room = source.room
    below = confined.walk(names.join(room.mount.source, source.names)) if has_content else ()
    paths = [target.names, *((*target.names, entry.path) for entry in below)]
    if max(map(room.path_bytes, paths)) > ABI.limits["file_path_bytes"]:
        raise Refusal("K32_ERR_NAMETOOLONG")
    return len(paths) * (room.path_bytes(target.names) - room.path_bytes(source.names))
