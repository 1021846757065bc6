"""Files in the pod's volumes, and its environment."""

import _k32

if False:  # for deploy to pack it with a program that names it
    from . import path as path

getenv = _k32.getenv
sep = "/"


def listdir(path: str = "") -> list[str]:
    import _volume

    return _volume.listed(_volume.names, path)


def remove(path: str) -> None:
    _k32.fs_unlink(path)


unlink = remove


def stat(path: str) -> tuple[int, ...]:
    import _volume

    return _volume.stat(path)


def urandom(count: int) -> bytes:
    return bytes([_k32.random_byte() for _ in range(count)])


def rename(old: str, new: str) -> None:
    import _files

    _files.rename(old, new)


def __getattr__(name: str) -> object:
    if name == "path":
        try:
            return __import__("os." + name, None, None, True)
        except ImportError:
            raise AttributeError(name)
    import _files

    return getattr(_files, name)
