"""The time of a test without `advance` and `stays`. VirtualTime overrides each of its methods."""

import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager
from typing import Any

from kube32.console.errors import UserError


class RealTime:
    """The computer's clock. Steps wait with asyncio, whose loop follows the test's clock."""

    fault: UserError | None = None
    """Why the clock cannot continue."""

    def unix_s(self) -> float:
        """The time with which the nodes stamp logs and exits."""
        return time.time()

    async def run(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs everything that talks to the cluster."""
        await work()

    async def step[T](self, work: Awaitable[T]) -> T:
        """Raises UserError if the clock cannot continue."""
        return await work

    @asynccontextmanager
    async def starting(self) -> AsyncIterator[None]:
        """Entered while the nodes stop and start."""
        yield

    async def align(self, *, after_start: bool) -> None:
        """Called between steps. `after_start` is true if the last one has started nodes or pods."""
