"""Resumes guests that stopped although nobody paused them, such as on a full disk."""

import asyncio
import logging
from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, suppress

from kairon.runtime import agent
from kairon.runtime.errors import RuntimeFault
from kairon.runtime.held import Held

_LOG = logging.getLogger(__name__)
_RETRY_S = 1.0


class Stalls:
    """One task for each stalled guest. `changing` locks a machine, and raises if it must be left alone."""

    def __init__(self, changing: Callable[[Held], AbstractAsyncContextManager[None]]) -> None:
        self._changing = changing
        self._tasks: dict[str, asyncio.Task[None]] = {}

    def watch(self, held: Held) -> None:
        """Starts to retry, if the guest has stalled."""
        if held.guest is not None and held.guest.stall and held.record.id not in self._tasks:
            _LOG.warning("machine %s has stalled: %s", held.record.request.name, held.guest.stall)
            self._tasks[held.record.id] = asyncio.get_running_loop().create_task(self._retry(held))

    async def _retry(self, held: Held) -> None:
        try:
            while held.guest is not None and held.guest.stall:
                await asyncio.sleep(_RETRY_S)
                with suppress(RuntimeFault):
                    async with self._changing(held):
                        if held.record.wanted == "running":
                            await held.live.retry()
            _LOG.info("machine %s is no longer stalled, and is %s", held.record.request.name, held.status)
        finally:
            del self._tasks[held.record.id]
        if held.guest is not None and held.status == "running" and held.record.request.qga.enabled:
            await agent.set_clock(held.guest)

    def close(self) -> None:
        """The next daemon finds the stalled guests again."""
        for task in self._tasks.values():
            task.cancel()
