"""Waits for conditions, so that no test depends on how long something takes."""

import asyncio
import time

from tests.patience import PATIENCE_S


async def until(check, timeout_s=PATIENCE_S, interval_s=0.005):
    """Returns the result of `check`, which may be async, as soon as it is true."""
    async with asyncio.timeout(timeout_s):
        while True:
            found = check()
            if asyncio.iscoroutine(found):
                found = await found
            if found:
                return found
            await asyncio.sleep(interval_s)


async def until_changed(changed, check, timeout_s=PATIENCE_S):
    """As `until`, but checks again only when the event `changed` is set."""
    async with asyncio.timeout(timeout_s):
        while not (found := check()):
            changed.clear()
            await changed.wait()
    return found


def poll(what, check, timeout_s=PATIENCE_S):
    """Blocks until `check` is true, and returns its result. It is called less often as the wait grows.

    A missing key or index counts as false: a wait can see any intermediate state, such as a pod without a node.
    """
    began = time.monotonic()
    while True:
        missing = None
        try:
            if found := check():
                return found
        except LookupError as error:
            missing = error
        waited_s = time.monotonic() - began
        if waited_s >= timeout_s:
            raise AssertionError(f"not within {timeout_s} s: {what}") from missing
        time.sleep(min(max(waited_s / 8, 0.05), 0.5))


def completed_calls(monkeypatch, owner, name):
    """Returns a list that gets the arguments of each call of an async function, once it has returned or raised."""
    calls, original = [], getattr(owner, name)

    async def recorded(*arguments, **options):
        try:
            return await original(*arguments, **options)
        finally:
            calls.append(arguments)

    monkeypatch.setattr(owner, name, recorded)
    return calls
