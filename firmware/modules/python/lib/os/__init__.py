"""Files in the pod's volumes, and its environment."""

import _k32

if False:  # for deploy to pack it with a program that names it
    from . import path as path

getenv = _k32.getenv
sep = "/"


def listdir(path: str = "") -> list[str]:
    names = bytearray(2048)
    return [name.rstrip("/") for name in names[: _k32.fs_list(path, names)].decode().split("\n") if name]


def remove(path: str) -> None:
    _k32.fs_remove(path)


rmdir = unlink = remove


def stat(path: str) -> tuple[int, ...]:
    try:
        with open(path, "rb") as file:
            mode, size = 0x8000, file.seek(0, 2)
    except OSError as error:
        if error.errno != 21:  # EISDIR
            raise
        mode, size = 0x4000, 0
    return mode, 0, 0, 0, 0, 0, size, 0, 0, 0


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


# deploy may enable: from _folders import getcwd, listdir, mkdir, remove, rename, rmdir, stat, unlink

try:  # a power cut may have interrupted rename()
    open(".renaming").close()
    __import__("_files").finish_renaming()
except OSError:
    pass
