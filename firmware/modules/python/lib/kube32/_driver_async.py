"""Runs a reading that is a coroutine."""

import sys

import _k32

_has_own_loop = False


def result_of(coroutine: object) -> object:
    """It becomes a task of the program's event loop, if that runs."""
    global _has_own_loop
    core, outcome = sys.modules.get("asyncio.core"), []
    task = _keep(coroutine, outcome)
    if not core:
        for _ in task:
            pass
    elif _has_own_loop or not core._io_queue.map:
        _has_own_loop = True
        core.run(task)
    else:
        core.create_task(task)
    while not outcome:
        _k32.sleep(20, False)
    if isinstance(outcome[0], Exception):
        raise outcome[0]
    return outcome[0]


async def _keep(coroutine: object, outcome: list) -> None:
    try:
        outcome.append(await coroutine)
    except Exception as error:
        outcome.append(error)
