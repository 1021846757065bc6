"""Linux's process handles. A Python that was built for an old Linux, as conda's is, has no functions for them."""

import ctypes
import os
import signal

# The same on x86-64 and AArch64.
_PIDFD_SEND_SIGNAL, _PIDFD_OPEN = 424, 434


def open_process(pid: int) -> int:
    """Returns a file descriptor that becomes readable when the process exits. Raises ProcessLookupError."""
    if hasattr(os, "pidfd_open"):
        return os.pidfd_open(pid)
    return _system_call(_PIDFD_OPEN, pid, 0)


def kill(handle: int) -> None:
    """Sends SIGKILL. Raises ProcessLookupError."""
    if hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(handle, signal.SIGKILL)
    else:
        _system_call(_PIDFD_SEND_SIGNAL, handle, signal.SIGKILL, 0, 0)


def _system_call(*arguments: int) -> int:
    result: int = ctypes.CDLL(None, use_errno=True).syscall(*map(ctypes.c_long, arguments))
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return result
