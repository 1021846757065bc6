"""The event loop, and how signals and typed lines reach it."""

import asyncio
import errno
import os
import select
import selectors
import signal
import sys
import threading
import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from pathlib import Path
from typing import Any

from kube32.system import processes
from kube32.system.unix_paths import short_path

_SELECT_SOCKETS = 512
_POLL_S = 0.005
_CLOSE_S = 5.0  # Windows terminates a process this long after its console was closed


def loop_time() -> float:
    """Returns the running loop's clock. A wait that sleeps must use it, so that it follows a test's virtual time."""
    return asyncio.get_running_loop().time()


class BatchingSelector(selectors.SelectSelector):
    """Windows' select takes at most 512 sockets. Beyond that, this polls them in batches."""

    def _select(self, readers: Any, writers: Any, _: Any, timeout: float | None = None) -> Any:
        readers, writers = list(readers), list(writers)
        count = max(len(readers), len(writers))
        if count > _SELECT_SOCKETS:
            timeout = _POLL_S if timeout is None else min(timeout, _POLL_S)
        readable: list[int] = []
        writable: list[int] = []
        for start in reversed(range(0, count, _SELECT_SOCKETS)):
            batch = slice(start, start + _SELECT_SOCKETS)
            wait = 0 if start or readable or writable else timeout
            # Windows reports a failed connect as an exceptional condition.
            ready, free, failed = select.select(readers[batch], writers[batch], writers[batch], wait)
            readable += ready
            writable += free + failed
        return readable, writable, []


def run(main: Coroutine[Any, Any, None], *, uvloop: bool = False) -> None:
    """Runs a server on a loop that has add_reader, which Windows' default loop lacks. It cannot start processes."""
    factory: Callable[[], asyncio.AbstractEventLoop] | None = None
    if sys.platform == "win32":
        factory = _windows_loop
    elif uvloop:
        with suppress(ImportError):
            from uvloop import new_event_loop

            factory = new_event_loop
    with asyncio.Runner(loop_factory=factory) as runner:
        runner.run(main)


def _windows_loop() -> asyncio.AbstractEventLoop:
    return asyncio.SelectorEventLoop(BatchingSelector())


if sys.platform == "win32":
    from kube32.system import _windows

    _handlers: dict[int, tuple[asyncio.AbstractEventLoop, Callable[[], object]]] = {}
    _listening: set[int] = set()
    _CTRL_CLOSE_EVENT = 2

    def _deliver(number: int) -> bool:
        with suppress(KeyError, RuntimeError):  # no handler, or its loop is closed
            loop, callback = _handlers[number]
            loop.call_soon_threadsafe(callback)
            return True
        return False

    def _on_console_event(event: int) -> bool:
        handled = _deliver(signal.SIGINT if event == signal.CTRL_C_EVENT else signal.SIGTERM)
        if handled and event >= _CTRL_CLOSE_EVENT:
            time.sleep(_CLOSE_S)  # the process ends when this returns
        return handled

    def _listen(event: object, number: int) -> None:
        while True:
            _windows.wait_for_event(event)
            if not _deliver(number):
                signal.raise_signal(number)


def on_signal(number: int, callback: Callable[[], object]) -> None:
    """Has the running loop call `callback` at each such signal. On Windows, closing the console is a SIGTERM."""
    loop = asyncio.get_running_loop()
    if sys.platform == "win32":
        _handlers[number] = loop, callback
        if not _listening:
            _windows.on_console_event(_on_console_event)
        if number not in _listening:
            _listening.add(number)
            event = _windows.create_event(processes.event_name(os.getpid(), number))
            threading.Thread(target=_listen, args=(event, number), name="signals", daemon=True).start()
    else:
        loop.add_signal_handler(number, callback)


def forget_signal(number: int) -> None:
    """Undoes `on_signal`."""
    if sys.platform == "win32":
        _handlers.pop(number, None)
    else:
        asyncio.get_running_loop().remove_signal_handler(number)


async def open_unix_connection(path: Path) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """As asyncio's, for a path of any length. Raises OSError, on Windows always."""
    if sys.platform != "win32":
        with short_path(path) as short:
            return await asyncio.open_unix_connection(short)
    raise OSError(errno.EAFNOSUPPORT, "Unix domain sockets need Linux or macOS")


async def input_ready() -> None:
    """Returns when the user answers on the terminal. It reads nothing, so it can be cancelled."""
    if sys.platform == "win32":
        import msvcrt

        while not msvcrt.kbhit():  # noqa: ASYNC110
            await asyncio.sleep(10 * _POLL_S)
    else:
        loop, ready = asyncio.get_running_loop(), asyncio.Event()
        loop.add_reader(sys.stdin, ready.set)
        try:
            await ready.wait()
        finally:
            loop.remove_reader(sys.stdin)
