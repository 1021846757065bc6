"""Files: k32_fs_* below the pod's claim. A path that begins with / is one below the pod's mounts, as in its spec."""

import struct
from collections.abc import Callable
from functools import partial

from kube32.contract import ABI
from kube32.wasm.abi.state import signed, utf8
from kube32.wasm.files import FileTable
from kube32.wasm.memory import PodMemory

_ERRORS, _MOST = ABI.errors, ABI.limits
_PERM, _FAULT, _INVAL = _ERRORS["K32_ERR_PERM"], _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"]
_TOO_LONG = _ERRORS["K32_ERR_NAMETOOLONG"]
_TOO_BIG = _ERRORS["K32_ERR_TOOBIG"]
_SIZE, _SPACE = struct.Struct("<I"), struct.Struct("<QQ")
_PLAIN = frozenset("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-")


class FileFunctions:
    """The functions k32_fs_*."""

    def __init__(self, files: FileTable, memory: PodMemory) -> None:
        self._files = files
        self._memory = memory

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_fs_open": self._open,
            "k32_fs_read": lambda fd, at, length: self._move(self._files.read, fd, at, length),
            "k32_fs_write": lambda fd, at, length: self._move(self._files.write, fd, at, length),
            "k32_fs_seek": lambda fd, offset, origin: self._files.seek(fd, signed(offset), origin),
            "k32_fs_close": self._files.close,
            "k32_fs_size": self._files.size,
            "k32_fs_list": self._list,
            "k32_fs_remove": self._remove,
            "k32_fs_stat": self._stat,
            "k32_fs_rename": self._rename,
            "k32_fs_mkdir": lambda path, length: self._change(self._files.make_directory, path, length),
            "k32_fs_unlink": lambda path, length: self._change(self._files.unlink, path, length),
            "k32_fs_list_after": self._list_after,
            "k32_fs_space": self._space,
        }

    def _open(self, path: int, length: int, flags: int) -> int:
        place = self._path(path, length)
        return place if isinstance(place, int) else self._files.open(place, flags)

    def _move(
        self, operation: Callable[[int, memoryview], int], descriptor: int, pointer: int, length: int
    ) -> int:
        length = min(length, _MOST["file_piece_bytes"])
        if not self._memory.holds(pointer, length):
            return _FAULT
        return operation(descriptor, self._memory.view(pointer, length))

    def _list(self, path: int, length: int, out: int, capacity: int) -> int:
        """Names with a line end each, directories with a / before it; whole names only."""
        if not self._memory.holds(out, capacity):
            return _FAULT
        place = self._path(path, length, root=True)
        if isinstance(place, int):
            return place
        found = self._files.names(place)
        if isinstance(found, int):
            return found
        room, text = min(capacity, _MOST["file_piece_bytes"]), b""
        for name in found:
            line = f"{name}\n".encode("utf-8", "surrogateescape")
            if len(text) + len(line) > room:
                break
            text += line
        self._memory.write(out, text)
        return len(text)

    def _remove(self, path: int, length: int) -> int:
        place = self._path(path, length)
        return place if isinstance(place, int) else self._files.remove(place)

    def _change(self, operation: Callable[[str], int], path: int, length: int) -> int:
        place = self._any_path(path, length)
        return place if isinstance(place, int) else operation(place)

    def _rename(self, path: int, length: int, target: int, target_length: int) -> int:
        source = self._any_path(path, length)
        if isinstance(source, int):
            return source
        rename = partial(self._files.rename, source, spare_bytes=_MOST["file_path_bytes"] - target_length)
        return self._change(rename, target, target_length)

    def _stat(self, path: int, length: int, out: int) -> int:
        if not self._memory.holds(out, _SIZE.size):
            return _FAULT
        place = self._any_path(path, length)
        found = place if isinstance(place, int) else self._files.stat(place)
        if isinstance(found, int):
            return found
        kind, size = found
        self._memory.write(out, _SIZE.pack(size))
        return kind

    def _space(self, path: int, length: int, out: int) -> int:
        if not self._memory.holds(out, _SPACE.size):
            return _FAULT
        place = self._any_path(path, length)
        found = place if isinstance(place, int) else self._files.space(place)
        if isinstance(found, int):
            return found
        self._memory.write(out, _SPACE.pack(*found))
        return 0

    def _list_after(
        self, path: int, length: int, after: int, after_length: int, out: int, capacity: int
    ) -> int:
        if not (self._memory.holds(after, after_length) and self._memory.holds(out, capacity)):
            return _FAULT
        if after_length > _MOST["file_piece_bytes"]:
            return _TOO_LONG
        place = self._any_path(path, length)
        found = place if isinstance(place, int) else self._files.names(place)
        if isinstance(found, int):
            return found
        last = bytes(self._memory.read(after, after_length))
        encoded = (name.encode("utf-8", "surrogateescape") for name in found)
        following = sorted(name for name in encoded if name > last)
        most, text = min(capacity, _MOST["file_piece_bytes"]), b""
        for name in following:
            if len(text) + len(name) >= most:
                break
            text += name + b"\0"
        self._memory.write(out, text)
        return _TOO_BIG if following and not text else len(text)

    def _any_path(self, pointer: int, length: int) -> str | int:
        """Where a path leads below the mounts, or an error. An empty one is the claim itself."""
        if not self._memory.holds(pointer, length):
            return _FAULT
        if length > _MOST["file_path_bytes"]:
            return _TOO_LONG
        shown = utf8(self._memory.read(pointer, length))
        if shown is None or "\0" in shown:
            return _INVAL
        if shown.startswith("/"):
            return shown
        return _PERM if self._files.claim is None else f"{self._files.claim}/{shown}"

    def _path(self, pointer: int, length: int, *, root: bool = False) -> str | int:
        """The same for the first functions of the ABI, whose relative paths have only plain names.

        It may be empty with `root`.
        """
        found = self._any_path(pointer, length)
        if isinstance(found, int):
            return found
        shown = bytes(self._memory.read(pointer, length)).decode()
        if shown.startswith("/") or (root and not shown):
            return found
        if any(name in ("", ".", "..") or not _PLAIN.issuperset(name) for name in shown.split("/")):
            return _INVAL
        return found
