"""What every kube32-sim process needs around its work: data directory lock, ready file, signals, event loop."""

import asyncio
import io
import os
import signal
import sys
import time
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import orjson

from kube32.console.errors import UserError
from kube32.console.terminal import escape_output
from kube32.sim.options import prepare_data_dir
from kube32.system import files, loop, virtual_time
from kube32.system.disk import is_full, write_atomic
from kube32.system.processes import allow_many_connections, keep_heap_small

_LOCK_TRIES = 5
_LOCK_AGAIN_S = 0.02


class DataDirLock:
    """Holds DIR/lock while the process lives, so that no two processes share a data directory."""

    def __init__(self, data_dir: Path) -> None:
        self._path = data_dir / "lock"
        self._fd = -1

    def __enter__(self) -> Self:
        try:
            self._fd = files.open_fd(self._path, os.O_RDWR | os.O_CREAT)
        except OSError as error:
            raise UserError(f"{error.strerror}; choose another --data-dir", file=self._path) from None
        if not self._take():
            pid = os.read(self._fd, 32).decode("ascii", "replace").strip()
            owner = f"process {pid}" if pid else "another process"
            os.close(self._fd)
            folder = self._path.parent
            if (folder / "cluster.json").exists():  # another folder would be another, empty cluster
                raise UserError(
                    f"{folder.name} is already running ({owner}); to stop it: kube32-sim stop {folder.name}"
                ) from None
            raise UserError(f"{folder} is in use by {owner}; choose another --data-dir") from None
        self.name_holder(os.getpid())
        return self

    @property
    def fd(self) -> int:
        """A process that gets this file holds the lock too, as long as it lives."""
        return self._fd

    def name_holder(self, pid: int) -> None:
        """Says which process holds it."""
        with suppress(OSError):  # only a full disk keeps it from that
            os.ftruncate(self._fd, 0)
            files.write_at(self._fd, f"{pid}\n".encode(), 0)

    def _take(self) -> bool:
        """Takes the lock; False if another process holds it. Who only looks whether one does, holds it for a moment."""
        for _ in range(_LOCK_TRIES):
            try:
                files.lock(self._fd)
                return True
            except OSError:
                time.sleep(_LOCK_AGAIN_S)
        return False

    def __exit__(
        self, kind: type[BaseException] | None, value: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.release()

    def release(self) -> None:
        """Unlocks, unless that is done."""
        if self._fd >= 0:
            os.close(self._fd)
            self._fd = -1


@contextmanager
def used_data_dir(path: Path) -> Iterator[None]:
    """Makes and holds the data directory while the process lives. Raises UserError.

    A new one in which nothing came to run is deleted again: `kube32-sim ls` would list it for ever.
    """
    new = not path.exists()
    prepare_data_dir(path)
    try:
        with DataDirLock(path):
            yield
    except BaseException:
        # Both are written once the process serves, or has joined.
        if new and not any((path / name).exists() for name in ("kubeconfig", "node/credentials.json")):
            files.remove_tree(path)
        raise


def write_private(path: Path, content: str) -> None:
    """Writes a file of mode 0600, whole or not at all; one that has this content already is left alone.

    Raises OSError, which names the file.
    """
    with suppress(OSError, UnicodeDecodeError):
        if path.read_text(encoding="utf-8") == content:
            return
    write_atomic(path, content.encode())


def write_ready_file(path: Path | None, facts: dict[str, Any]) -> None:
    """Writes `facts` as JSON for whoever waits until the process serves."""
    if path is None:
        return
    try:
        write_private(
            path, orjson.dumps({"pid": os.getpid(), **facts}, option=orjson.OPT_INDENT_2).decode() + "\n"
        )
    except OSError as error:
        raise UserError(f"--ready-file {path}: {error.strerror}") from None


class StopSignal:
    """SIGINT or SIGTERM, from when this is made: before the first pod runs, since pods are saved at the end.

    A further Ctrl-C ends the process at once. With `can_skip`, it only cancels the work of `skippable`, and the next
    one ends the process. A second SIGTERM does neither, because it may come from another `kube32-sim stop`.
    """

    def __init__(self, *, can_skip: bool = False) -> None:
        self._came = asyncio.Event()
        self._can_skip = can_skip
        self.skipped = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.on_signal(number, partial(self._on_signal, number))

    def _on_signal(self, number: signal.Signals) -> None:
        if self._came.is_set() and number == signal.SIGINT:
            if self.skipped.is_set() or not self._can_skip:
                os._exit(130)
            self.skipped.set()
        self._came.set()

    async def wait(self) -> None:
        """Returns when it has come."""
        await self._came.wait()

    async def comes_before(self, work: Coroutine[Any, Any, None]) -> bool:
        """Waits for the end of some work, or for the signal. Then the work is given up."""
        return await _is_set_before(self._came, work)

    async def skippable(self, work: Coroutine[Any, Any, None]) -> None:
        """Runs `work` until it ends or a second Ctrl-C cancels it."""
        await _is_set_before(self.skipped, work)


async def _is_set_before(event: asyncio.Event, work: Coroutine[Any, Any, None]) -> bool:
    """Runs `work`. Cancels it and returns True if `event` is set first."""
    working, waiting = asyncio.ensure_future(work), asyncio.ensure_future(event.wait())
    try:
        await asyncio.wait((working, waiting), return_when=asyncio.FIRST_COMPLETED)
        if not working.done():
            return True
        working.result()
        return False
    finally:
        working.cancel()
        waiting.cancel()


class _Log(io.FileIO):
    """A stream to a file that may lie on a full disk: what finds no room there is dropped."""

    def write(self, data: Any) -> int:
        """As FileIO.write."""
        try:
            return super().write(data) or 0
        except OSError as error:
            if not is_full(error):
                raise
            return len(data)


def speak_patiently() -> None:
    """Keeps a process, and the state of its pods, from ending because there is no room for what it says."""
    for name in ("stdout", "stderr"):
        file = io.BufferedWriter(_Log(getattr(sys, name).fileno(), "wb", closefd=False))
        stream = io.TextIOWrapper(
            file, encoding="utf-8", errors="backslashreplace", newline="\n", line_buffering=True
        )
        setattr(sys, name, stream)
    escape_output()


def run_process(main: Callable[[], Coroutine[Any, Any, None]]) -> None:
    """Runs the process, on uvloop if it is installed."""
    speak_patiently()
    keep_heap_small()
    allow_many_connections()
    if address := os.environ.get(virtual_time.VARIABLE):
        _run_in_virtual_time(address, main)
    else:
        loop.run(main(), uvloop=True)


def _run_in_virtual_time(address: str, main: Callable[[], Coroutine[Any, Any, None]]) -> None:
    from kube32.contract import CONSTANTS
    from kube32.system.virtual_time import node, threads

    rules = threads.Rules(
        CONSTANTS.virtual_start_step_ms,
        CONSTANTS.virtual_busy_reads,
        CONSTANTS.virtual_busy_wait_ms,
        CONSTANTS.virtual_stuck_cpu_ms,
        CONSTANTS.virtual_stuck_calls,
        CONSTANTS.virtual_log_bytes,
    )
    try:
        clock = node.join(address, rules)
    except OSError, ValueError:
        raise UserError(f"{virtual_time.VARIABLE} names no running test") from None
    node.run(clock, main())
