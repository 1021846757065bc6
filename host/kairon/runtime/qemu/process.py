"""QEMU's process: started so that it outlives the daemon, found again by its number and time of start."""

import asyncio
import logging
import os
import re
import select
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu import pidfd

_LOG = logging.getLogger(__name__)
_LOG_END = 600
_LOG_READ = 1 << 14
# What QEMU logged longer ago than this is not why it exited.
_RECENT_S = 10.0
_KILL_S = 20.0
# What people cause and can mend, in words that do not need QEMU's source.
_PLAINLY = (
    (
        r'[^;]*Failed to get "[^"]*" lock; Is another process using the image \[([^]]*)\]\?',
        r"another machine or process uses the disk \1",
    ),
    (
        r"[^;]*Could not set up host forwarding rule '(\w+):([^']*):(\d+)-[^']*'",
        r"port \3/\1 at \2 is in use, or kairon-runtime is not allowed to bind it",
    ),
    (
        r"unable to map backing store for guest RAM: Cannot allocate memory",
        "the node has too few free huge pages: raise its sysctl vm.nr_hugepages, or unset spec.resources.hugepages",
    ),
)


class Process:
    """A process that need not be a child of this one. `ended` is called once when it is gone."""

    def __init__(self, pid: int, started: int, ended: Callable[[], None], child: bool) -> None:
        self.pid, self.started = pid, started
        self.gone = asyncio.Event()
        # As subprocess has it: negative for a signal. Only a parent learns it.
        self.exit_code: int | None = None
        self._ended, self._child = ended, child
        try:
            self._handle = pidfd.open_process(pid)
        except ProcessLookupError:
            self._handle = -1
            asyncio.get_running_loop().call_soon(self._tell)
            return
        asyncio.get_running_loop().add_reader(self._handle, self._over)

    def _over(self) -> None:
        self.forget()
        if self._child:
            with suppress(ChildProcessError):
                pid, status = os.waitpid(self.pid, os.WNOHANG)
                self.exit_code = os.waitstatus_to_exitcode(status) if pid else None
        self._tell()

    def _tell(self) -> None:
        self.gone.set()
        self._ended()

    def kill(self) -> None:
        """At once; it may be gone already."""
        if self._handle >= 0:
            with suppress(ProcessLookupError):
                pidfd.kill(self._handle)

    def forget(self) -> None:
        """Leaves it alone."""
        if self._handle >= 0:
            asyncio.get_running_loop().remove_reader(self._handle)
            os.close(self._handle)
            self._handle = -1


def start(
    command: Sequence[str], log: Path, ended: Callable[[], None], descriptors: Sequence[int] = ()
) -> Process:
    """Starts it in a session of its own, with a log file. It inherits `descriptors`. Raises VmmFault."""
    with log.open("ab") as output:
        try:
            popen = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
                pass_fds=descriptors,
            )
        except OSError as error:
            raise VmmFault(f"cannot start {command[0]}: {error.strerror}") from None
    popen.returncode = 0  # waited for by Process, not by this object
    return Process(popen.pid, _started(popen.pid), ended, child=True)


def find(pid: int, started: int, word: str, ended: Callable[[], None]) -> Process | None:
    """The process if it still runs: its number may be another's by now, without `word` in its command."""
    if pid and _started(pid) == started:
        with suppress(OSError):
            if word.encode() in Path(f"/proc/{pid}/cmdline").read_bytes():
                return Process(pid, started, ended, child=False)
    return None


def end_lost(word: str) -> None:
    """Ends a process with `word` in its command that nobody knows: its daemon died before it had noted the number."""
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):  # gone meanwhile
            handle = pidfd.open_process(int(path.parent.name))
            try:
                if word.encode() in path.read_bytes():
                    _LOG.warning("killing orphaned QEMU process %s", path.parent.name)
                    pidfd.kill(handle)
                    select.select([handle], [], [], _KILL_S)
            finally:
                os.close(handle)


def _started(pid: int) -> int:
    """When it began, in the kernel's ticks since the host's start, which no set clock changes; 0 if it is gone."""
    try:
        text = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return 0
    state, *facts = text.rpartition(") ")[2].split()
    return 0 if state in "ZX" else int(facts[18])


def cause_of_exit(log: Path, exit_code: int | None) -> str:
    """Why QEMU exited, or "" if nothing points to a failure."""
    if exit_code == -signal.SIGKILL:
        return "QEMU was killed by SIGKILL, perhaps because the host ran out of memory (see dmesg)"
    words = ""
    with suppress(OSError):
        if (exit_code or 0) > 0 or time.time() - log.stat().st_mtime < _RECENT_S:
            words = last_words(log)
    if exit_code and exit_code < 0:
        return (
            f"QEMU was killed by signal {-exit_code} ({signal.strsignal(-exit_code)})"
            + f": {words}" * bool(words)
        )
    return words or f"QEMU exited with status {exit_code}" * bool(exit_code)


def last_words(log: Path) -> str:
    """The last lines of QEMU's log, without warnings."""
    try:
        lines = log.read_bytes()[-_LOG_READ:].decode(errors="replace").strip().splitlines()
    except OSError:
        return ""
    errors = [line.removeprefix("qemu-system-x86_64: ") for line in lines if "warning: " not in line]
    text = "; ".join(errors[-3:])[-_LOG_END:]
    for pattern, words in _PLAINLY:
        text = re.sub(pattern, words, text)
    return text
