"""k32_blob_*: large read-only files of the node, which the pod's annotation kube32.io/blobs names."""

import os
import re
from collections.abc import Callable

from kube32.contract import ABI
from kube32.system import confined, files
from kube32.wasm.abi.state import utf8
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory

_ERRORS, _CONSTANTS = ABI.errors, ABI.constants
_PERM, _NOENT, _IO = _ERRORS["K32_ERR_PERM"], _ERRORS["K32_ERR_NOENT"], _ERRORS["K32_ERR_IO"]
_BADF, _FAULT, _INVAL = _ERRORS["K32_ERR_BADF"], _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"]
_MFILE, _TOO_LONG, _NODEV = (
    _ERRORS["K32_ERR_MFILE"],
    _ERRORS["K32_ERR_NAMETOOLONG"],
    _ERRORS["K32_ERR_NODEV"],
)
_NAME = re.compile(r"(?!\.\.?$)[A-Za-z0-9._-]+")


class _Blob:
    """An open file. It closes itself with the pod's instance."""

    def __init__(self, fd: int) -> None:
        self.fd = fd
        self.size = os.fstat(fd).st_size

    def __del__(self) -> None:
        os.close(self.fd)


class BlobFunctions:
    """Handles count from 0, the lowest free one first. A snapshot does not carry them."""

    def __init__(self, services: HostServices, memory: PodMemory) -> None:
        self._folder = services.blobs
        self._granted = services.blob_names
        self._memory = memory
        self._open: dict[int, _Blob] = {}

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_blob_open": self._open_blob,
            "k32_blob_size": lambda blob: self._open[blob].size if blob in self._open else _BADF,
            "k32_blob_read": self._read,
            # The functions for linear algebra, which would read it in place, are not here yet.
            "k32_blob_mapped": lambda blob: 0 if blob in self._open else _BADF,
            "k32_blob_close": lambda blob: _BADF if self._open.pop(blob, None) is None else 0,
        }

    def _open_blob(self, name: int, length: int) -> int:
        if self._folder is None:
            return _NODEV
        if not length:
            return _INVAL
        if length > _CONSTANTS["K32_BLOB_NAME_MAX"]:
            return _TOO_LONG
        if not self._memory.holds(name, length):
            return _FAULT
        wanted = utf8(self._memory.read(name, length)) or ""
        if not _NAME.fullmatch(wanted):
            return _INVAL
        if wanted not in self._granted:
            return _PERM
        handle = next((n for n in range(_CONSTANTS["K32_BLOB_MAX_OPEN"]) if n not in self._open), None)
        if handle is None:
            return _MFILE
        try:
            self._open[handle] = _Blob(confined.open_fd(self._folder, (wanted,), os.O_RDONLY))
        except FileNotFoundError:
            return _NOENT
        except OSError:
            return _IO
        return handle

    def _read(self, blob: int, offset: int, buffer: int, length: int) -> int:
        """The bytes read: fewer than asked for only at the end, 0 past it."""
        found = self._open.get(blob)
        if found is None:
            return _BADF
        if not self._memory.holds(buffer, length):
            return _FAULT
        try:
            return files.read_into(found.fd, self._memory.view(buffer, length), offset) if length else 0
        except OSError:
            return _IO
