"""The less common functions of `os`."""

import _k32
import _volume

_COPY = ".k32copy"
_BLOCK_BYTES = 512


def rename(old: str, new: str) -> None:
    _volume.before_creating[0](new)
    _move(old, new)


def _move(old: str, new: str) -> None:
    try:
        _k32.fs_rename(old, new)
    except OSError as error:
        is_other_volume = error.errno == 18  # EXDEV
        if not is_other_volume or _volume.kind_of(old) != _volume.FILE:
            raise
        with open(old, "rb", -2) as source:  # see streams.c
            _store(source, new)
        _k32.fs_unlink(old)


def _store(source: object, place: str) -> None:
    """What is at `place` stays until the copy is complete."""
    copy = place[: place.rfind("/") + 1] + _COPY
    try:
        with open(copy, "wb", -2) as target:
            while chunk := source.read(_BLOCK_BYTES):
                target.write(chunk)
        _k32.fs_rename(copy, place)
    except Exception:
        if _volume.kind_of(copy):
            _k32.fs_unlink(copy)
        raise


def mkdir(path: str) -> None:
    _volume.before_creating[0](path)
    _k32.fs_mkdir(path)


def rmdir(path: str) -> None:
    import os

    if os.stat(path)[0] != _volume.FOLDER:
        raise OSError(20, path)  # ENOTDIR
    os.remove(path)


def ilistdir(path: str = "") -> object:
    import _listing

    return _listing.entries(path, _volume.names(path), _normal)


def _normal(path: str) -> str:
    return "/" * path.startswith("/") + "/".join([part for part in path.split("/") if part not in ("", ".")])


def statvfs(path: str) -> tuple[int, ...]:
    """The root folder stands for the PVC."""
    space = bytearray(16)
    try:
        _k32.fs_space("" if path == "/" else path, space)
    except OSError as error:
        if error.errno == 1:  # EPERM
            raise OSError(1, path + " is in no volume: add 'storage: true' to devices.yaml")
        raise
    total = int.from_bytes(space[:8], "little") // _BLOCK_BYTES
    free = int.from_bytes(space[8:], "little") // _BLOCK_BYTES
    return _BLOCK_BYTES, _BLOCK_BYTES, total, free, free, 0, 0, 0, 0, 96


def sync() -> None:
    for descriptor in range(4):
        try:
            _k32.fs_write(descriptor, b"")
        except OSError as error:
            if error.errno not in (2, 9):  # it is removed, or not open for writing
                raise


def getcwd() -> str:
    return "/"


def uname() -> tuple[str, ...]:
    import sys
    from collections import namedtuple

    release = "%d.%d.%d" % sys.implementation.version[:3]
    fields = namedtuple("uname", "sysname nodename release version machine")
    return fields(sys.platform, sys.platform, release, sys.version, sys.platform)
