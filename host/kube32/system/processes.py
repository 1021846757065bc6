"""Starting, signalling and limiting processes. Windows has no signals, so named events stand in for them."""

import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

if sys.platform == "win32":
    from kube32.system import _windows

    # Python defines few signals here. Ones that we never send stand for those that `send_signal` emulates.
    KILL, PAUSE, RESUME = signal.SIGABRT, signal.SIGILL, signal.SIGFPE
    HANGUP = signal.SIGBREAK
    # Not DETACHED_PROCESS, with which a virtual environment's launcher would open a console for its child.
    DETACHED: dict[str, Any] = {
        "creationflags": subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW
    }
else:
    import resource

    KILL, PAUSE, RESUME = signal.SIGKILL, signal.SIGSTOP, signal.SIGCONT
    HANGUP = signal.SIGHUP
    DETACHED: dict[str, Any] = {"start_new_session": True}
    """Popen's arguments for a process that outlives this one, and gets none of its terminal's signals."""

CAN_FORK = sys.platform == "linux"
"""The system libraries of macOS do not survive a fork."""

# malloc.h of glibc
_M_TRIM_THRESHOLD = -1
_M_MMAP_THRESHOLD = -3
_MACOS_OPEN_MAX = 10240


def without_launcher(
    command: Sequence[str], environment: Mapping[str, str]
) -> tuple[list[str], dict[str, str]]:
    """The command and environment with which the process ID of a Python child is that of the interpreter.

    On Windows, the python.exe of a virtual environment only starts the interpreter.
    """
    if sys.platform == "win32" and command[0] == sys.executable and sys.prefix != sys.base_prefix:
        interpreter = vars(sys)["_base_executable"]  # as multiprocessing does
        return [interpreter, *command[1:]], {**environment, "__PYVENV_LAUNCHER__": sys.executable}
    return list(command), dict(environment)


def fork() -> int:
    """Like os.fork, where CAN_FORK. The child is detached from the terminal."""
    if sys.platform == "linux":
        if (pid := os.fork()) == 0:
            os.setsid()
        return pid
    else:
        raise NotImplementedError


class Forked:
    """A child made by `fork`, with part of subprocess.Popen's interface."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.returncode: int | None = None

    def poll(self) -> int | None:
        """The exit code, None while it runs."""
        return self._reap(wait=False)

    def send_signal(self, number: int) -> None:
        """Does nothing once it has exited."""
        if self.poll() is None:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        """Sends SIGTERM."""
        self.send_signal(signal.SIGTERM)

    def wait(self) -> int:
        """Waits for the exit code."""
        code = self._reap(wait=True)
        assert code is not None
        return code

    def _reap(self, *, wait: bool) -> int | None:
        if sys.platform == "linux" and self.returncode is None:
            found, status = os.waitpid(self.pid, 0 if wait else os.WNOHANG)
            if found:
                self.returncode = os.waitstatus_to_exitcode(status)
        return self.returncode


def event_name(pid: int, number: int) -> str:
    """The Windows event that stands for a signal to a process. Only that process's user may set it."""
    return f"Global\\kube32-{pid}-signal-{number:d}"


def send_signal(pid: int, number: int) -> None:
    """Like os.kill. A process that has no handler for the signal (see loop.py) is terminated."""
    if sys.platform == "win32":
        if _windows.has_exited(pid):
            raise ProcessLookupError(pid)
        if number in (PAUSE, RESUME):
            _windows.set_paused(pid, number == PAUSE)
            return
        try:
            _windows.set_event(event_name(pid, number))
        except FileNotFoundError:
            try:
                os.kill(pid, signal.SIGTERM)  # TerminateProcess
            except OSError:
                if not _windows.has_exited(pid):
                    raise
    else:
        os.kill(pid, number)


def blocks_its_files(pid: int) -> bool:
    """Whether the process keeps others from deleting its open files and working directory.

    On Windows it does until it has exited.
    """
    if sys.platform == "win32":
        return not _windows.has_exited(pid)
    else:
        return False


def signal_child(process: Any, number: int) -> None:
    """Signals a child of subprocess or asyncio, unless it has exited."""
    with suppress(ProcessLookupError):
        if sys.platform != "win32":
            process.send_signal(number)
        elif process.returncode is None:
            send_signal(process.pid, number)


def signal_group(pid: int, number: int) -> None:
    """Signals a DETACHED process and its children, unless they have exited. Windows always terminates them."""
    if sys.platform == "win32":
        subprocess.run(["taskkill", "/F", "/T", "/PID", str(pid)], capture_output=True, check=False)
    else:
        # macOS refuses a group that has only zombies left.
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(pid, number)


def allow_many_connections() -> None:
    """Raises the soft limit of open files: shells start with 1,024 or 256, and each watch needs one."""
    if sys.platform != "win32":
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        # macOS reports an unlimited hard limit, but may refuse a soft one above OPEN_MAX.
        for wanted in (hard, max(soft, _MACOS_OPEN_MAX)):
            with suppress(ValueError, OSError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
                return


def keep_heap_small() -> None:
    """Makes glibc return large blocks at once. Its own adaptive thresholds keep megabytes of freed bodies.

    It keeps 4 MiB, because clearing new pages would dominate the cost of a streamed body.
    """
    if sys.platform == "linux":
        import ctypes

        with suppress(OSError, AttributeError):
            mallopt = ctypes.CDLL(None).mallopt
            mallopt(_M_MMAP_THRESHOLD, 128 * 1024)
            mallopt(_M_TRIM_THRESHOLD, 4 * 1024 * 1024)
