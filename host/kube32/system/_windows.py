"""The Windows API calls that the standard library lacks. They raise OSError."""

# ruff: noqa: E402
import sys

assert sys.platform == "win32"

import ctypes
import errno
import msvcrt
import os
import struct
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Any

import pywintypes
import win32api
import win32event
import win32file
import win32security

_KERNEL = ctypes.WinDLL("kernel32", use_last_error=True)
_KERNEL.GetTickCount64.restype = ctypes.c_uint64
_SHARE_ALL = win32file.FILE_SHARE_READ | win32file.FILE_SHARE_WRITE | win32file.FILE_SHARE_DELETE
_ACCESS = {
    os.O_RDONLY: win32file.GENERIC_READ,
    os.O_WRONLY: win32file.GENERIC_WRITE,
    os.O_RDWR: win32file.GENERIC_READ | win32file.GENERIC_WRITE,
}
_DISPOSITIONS = {
    0: win32file.OPEN_EXISTING,
    os.O_TRUNC: win32file.TRUNCATE_EXISTING,
    os.O_CREAT: win32file.OPEN_ALWAYS,
    os.O_CREAT | os.O_TRUNC: win32file.CREATE_ALWAYS,
    os.O_CREAT | os.O_EXCL: win32file.CREATE_NEW,
}
# From the Windows SDK's headers.
_DELETE = 0x10000
_FILE_RENAME_INFO_EX = 22
_REPLACE_WITH_POSIX_SEMANTICS = 3
_LOCK_FAIL_IMMEDIATELY, _LOCK_EXCLUSIVE = 1, 2
_ERROR_LOCK_VIOLATION = 33
_PROCESS_SUSPEND_RESUME = 0x800
_VIRTUAL_TERMINAL_PROCESSING = 4
# Locks are mandatory, so ours cover one byte far beyond any content.
_LOCK_OFFSET_HIGH = 0x7FFFFFFF


@contextmanager
def _os_errors(path: object = None) -> Iterator[None]:
    try:
        yield
    except pywintypes.error as error:
        raise OSError(0, error.strerror.rstrip("."), path and str(path), error.winerror) from None


@cache
def _owner_only() -> Any:
    """Security attributes for this user and the system alone. A folder passes them on, and inherits nothing."""
    with closing(
        win32security.OpenProcessToken(win32api.GetCurrentProcess(), win32security.TOKEN_QUERY)
    ) as token:
        user = win32security.ConvertSidToStringSid(
            win32security.GetTokenInformation(token, win32security.TokenUser)[0]
        )
    attributes = win32security.SECURITY_ATTRIBUTES()
    attributes.bInheritHandle = False
    attributes.SECURITY_DESCRIPTOR = win32security.ConvertStringSecurityDescriptorToSecurityDescriptor(
        f"D:P(A;OICI;FA;;;{user})(A;OICI;FA;;;SY)", win32security.SDDL_REVISION_1
    )
    return attributes


def _open(path: str | Path, access: int, disposition: int, flags: int = 0, security: Any = None) -> Any:
    with _os_errors(path):
        return win32file.CreateFile(str(path), access, _SHARE_ALL, security, disposition, flags, None)


def open_file(path: str | Path, flags: int, *, private: bool) -> int:
    """Like os.open, but binary, and the file can be renamed and deleted while it is open."""
    access = _ACCESS[flags & (os.O_WRONLY | os.O_RDWR)]
    disposition = _DISPOSITIONS[flags & (os.O_CREAT | os.O_EXCL | os.O_TRUNC)]
    try:
        handle = _open(path, access, disposition, 0, _owner_only() if private else None)
    except PermissionError:
        if Path(path).is_dir():
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), str(path)) from None
        raise
    return msvcrt.open_osfhandle(handle.Detach(), flags & os.O_APPEND | os.O_NOINHERIT)


def make_private_folder(path: Path) -> None:
    with _os_errors(path):
        win32file.CreateDirectoryW(str(path), _owner_only())


def restrict(path: Path) -> None:
    which = win32security.DACL_SECURITY_INFORMATION | win32security.PROTECTED_DACL_SECURITY_INFORMATION
    rights = _owner_only().SECURITY_DESCRIPTOR.GetSecurityDescriptorDacl()
    with _os_errors(path):
        win32security.SetNamedSecurityInfo(
            str(path), win32security.SE_FILE_OBJECT, which, None, None, rights, None
        )


def lock(fd: int, *, shared: bool, wait: bool) -> None:
    place = pywintypes.OVERLAPPED()
    place.OffsetHigh = _LOCK_OFFSET_HIGH
    flags = (0 if shared else _LOCK_EXCLUSIVE) | (0 if wait else _LOCK_FAIL_IMMEDIATELY)
    try:
        with _os_errors():
            win32file.LockFileEx(msvcrt.get_osfhandle(fd), flags, 1, 0, place)
    except OSError as error:
        if error.winerror == _ERROR_LOCK_VIOLATION:
            raise BlockingIOError(errno.EAGAIN, error.strerror) from None
        raise


def flush_folder(path: Path) -> None:
    access, flags = win32file.GENERIC_WRITE, win32file.FILE_FLAG_BACKUP_SEMANTICS
    with closing(_open(path, access, win32file.OPEN_EXISTING, flags)) as handle, _os_errors(path):
        win32file.FlushFileBuffers(handle)


def replace_open_file(source: Path, target: Path) -> bool:
    """Replaces a file that others have opened with `open_file`. False if that fails: only NTFS supports it."""
    name = str(target.absolute()).encode("utf-16-le", "surrogatepass")
    request = struct.pack("@IPI", _REPLACE_WITH_POSIX_SEMANTICS, 0, len(name)) + name + bytes(4)
    with suppress(OSError), closing(_open(source, _DELETE, win32file.OPEN_EXISTING)) as handle:
        file = ctypes.c_void_p(int(handle))
        return bool(_KERNEL.SetFileInformationByHandle(file, _FILE_RENAME_INFO_EX, request, len(request)))
    return False


def create_event(name: str) -> Any:
    with _os_errors():
        return win32event.CreateEvent(None, False, False, name)


def wait_for_event(event: Any) -> None:
    win32event.WaitForSingleObject(event, win32event.INFINITE)


def set_event(name: str) -> None:
    """Raises FileNotFoundError if no process has created it."""
    with _os_errors(), closing(win32event.OpenEvent(win32event.EVENT_MODIFY_STATE, False, name)) as event:
        win32event.SetEvent(event)


def on_console_event(handler: Callable[[int], bool]) -> None:
    """The handler runs on a thread of its own, and returns whether it has handled the event."""
    win32api.SetConsoleCtrlHandler(handler, True)


def has_exited(pid: int) -> bool:
    try:
        with _os_errors(), closing(win32api.OpenProcess(win32event.SYNCHRONIZE, False, pid)) as process:
            return bool(win32event.WaitForSingleObject(process, 0) == win32event.WAIT_OBJECT_0)
    except OSError as error:
        return not isinstance(error, PermissionError)


def set_paused(pid: int, paused: bool) -> None:
    library = ctypes.WinDLL("ntdll")
    with _os_errors(), closing(win32api.OpenProcess(_PROCESS_SUSPEND_RESUME, False, pid)) as process:
        (library.NtSuspendProcess if paused else library.NtResumeProcess)(ctypes.c_void_p(int(process)))


def enable_escape_sequences(fd: int) -> None:
    console, mode = ctypes.c_void_p(msvcrt.get_osfhandle(fd)), ctypes.c_ulong()
    if _KERNEL.GetConsoleMode(console, ctypes.byref(mode)):
        _KERNEL.SetConsoleMode(console, mode.value | _VIRTUAL_TERMINAL_PROCESSING)


def uptime_ms() -> int:
    return int(_KERNEL.GetTickCount64())
