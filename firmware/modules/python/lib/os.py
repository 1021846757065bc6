"""Files in the pod's volumes, and its environment. Directories are created with their first file."""

import _k32

getenv = _k32.getenv
sep = "/"


def listdir(path: str = "") -> list[str]:
    names = bytearray(2048)
    return [name.rstrip("/") for name in names[: _k32.fs_list(path, names)].decode().split("\n") if name]


def remove(path: str) -> None:
    _k32.fs_remove(path)


rmdir = remove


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
