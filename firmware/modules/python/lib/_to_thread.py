"""`asyncio.to_thread`, which deploy packs as asyncio.threads for a program that names it."""

import asyncio

import _k32
from micropython import const

_POLL_MS = const(10)

_turn = asyncio.Lock()
_is_running = False


async def to_thread(function: object, *arguments: object, **keywords: object) -> object:
    """Calls take turns in the second thread. One whose task is cancelled still runs to its end, as in CPython."""
    global _is_running
    outcome, ended = [], asyncio.ThreadSafeFlag()

    def run() -> None:
        global _is_running
        try:
            outcome[:] = function(*arguments, **keywords), None
        except BaseException as error:
            outcome[:] = None, error
        _is_running = False  # no branch follows, at which the thread could be suspended
        ended.set()

    async with _turn:
        while _is_running:
            await asyncio.sleep_ms(_POLL_MS)
        _is_running = True
        try:
            if not _k32.spawn(run, False):
                raise RuntimeError("to_thread needs the second thread, but start_new_thread has taken it")
        except Exception:
            _is_running = False
            raise
        await ended.wait()
    if outcome[1] is not None:
        raise outcome[1]
    return outcome[0]
