"""Legacy k32_fs_*: descriptors start at 1, and flags and error codes differ from the current ABI's."""

from kube32.contract import ABI
from kube32.wasm.abi.legacy.common import EBADF, EINVAL, ENOENT, ENOMEM, ENOSPC, Functions, text_of
from kube32.wasm.abi.state import signed
from kube32.wasm.files import FileTable

_OPEN_FILES, _PATH_BYTES = 64, 1024
_READ, _WRITE = 1, 2
_ACCESS = {_READ: "RDONLY", _WRITE: "WRONLY", _READ | _WRITE: "RDWR"}
_WRITE_OPTIONS = {4: "CREAT", 8: "TRUNC", 16: "APPEND"}


def file_functions(files: FileTable) -> Functions:
    """Also raises the table's limit of open files to the legacy one."""
    files.max_open = _OPEN_FILES
    return {
        "k32_fs_open": ("bi", lambda path, flags: _open(files, text_of(path, _PATH_BYTES), flags)),
        "k32_fs_read": ("ib", lambda fd, out: _result(files.read(fd - 1, out))),
        "k32_fs_write": ("ib", lambda fd, data: _result(files.write(fd - 1, data))),
        "k32_fs_seek": ("iii", lambda fd, offset, whence: files.seek(fd - 1, signed(offset), whence)),
        "k32_fs_size": ("i", lambda fd: files.size(fd - 1)),
        "k32_fs_close": ("i", lambda fd: files.close(fd - 1)),
        "k32_fs_remove": ("b", lambda path: _remove(files, text_of(path, _PATH_BYTES))),
    }


def _open(files: FileTable, path: str, flags: int) -> int:
    access = flags & ~sum(_WRITE_OPTIONS)
    options = [name for bit, name in _WRITE_OPTIONS.items() if flags & bit]
    if access not in _ACCESS or (options and access == _READ):
        return EINVAL
    fd = files.open(path, sum(ABI.file_flags[f"K32_FS_O_{name}"] for name in (_ACCESS[access], *options)))
    return fd + 1 if fd >= 0 else _result(fd)


def _remove(files: FileTable, path: str) -> int:
    """Unlike the current ABI, it does not remove an empty directory."""
    return EINVAL if "\0" in path or files.names(path) == [] else _result(files.remove(path))


def _result(result: int) -> int:
    if result >= 0 or result in (ENOENT, EBADF, ENOMEM, ENOSPC):
        return result
    return ENOMEM if result == ABI.errors["K32_ERR_MFILE"] else EINVAL
