"""The time of a test without `advance` and `stays`. VirtualTime is that of the others."""

import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager
from datetime import datetime
from pathlib import Path
from typing import Any

from kube32.console.errors import UserError
from kube32.testing.timing.timeline import Timeline


class RealTime:
    """The computer's clock. Steps wait with asyncio, whose loop follows the test's clock."""

    fault: UserError | None = None
    """Why the clock cannot continue."""
    is_virtual = False
    hold_file: Path
    """The nodes start no container while it exists."""

    def __init__(self) -> None:
        self.timeline = Timeline()
        self.before_pause: Callable[[], None] = lambda: None

    @property
    def node_ms(self) -> int:
        """The clock with which the nodes stamp pin changes."""
        return time.monotonic_ns() // 1_000_000

    @property
    def test_ms(self) -> int:
        return self.timeline.test_ms(self.node_ms)

    def unix_us_at(self, node_ms: int) -> int:
        """Returns the time stamp of a line that is logged at a time of that clock."""
        return round(1e6 * self.unix_s()) + 1000 * (node_ms - self.node_ms)

    def test_ms_of(self, unix_s: float) -> int:
        """Returns the test's time at a node's time stamp."""
        return self.timeline.test_ms(round(1000 * unix_s) - self.unix_us_at(0) // 1000)

    def label(self, unix_s: float) -> str:
        """Returns the date and time that a report shows for a node's time stamp."""
        return datetime.fromtimestamp(unix_s).isoformat(" ", "milliseconds")

    def unix_s(self) -> float:
        """The time with which the nodes stamp logs and exits."""
        return time.time()

    async def run(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs everything that talks to the cluster."""
        await work()

    async def step[T](self, work: Awaitable[T]) -> T:
        """Raises UserError if the clock cannot continue."""
        return await work

    def raise_interruption(self) -> None:
        """Raises the error of a Python part that has failed outside a step. Only virtual time has such parts."""

    @asynccontextmanager
    async def starting(self, outage_ms: int = 0) -> AsyncIterator[None]:
        """Entered while the nodes stop and start. No container starts meanwhile, so none sees an input's default."""
        self.before_pause()
        self.timeline.pause(self.node_ms)
        self.hold_file.touch()
        yield
        self.timeline.resume(self.node_ms, outage_ms)
        self.hold_file.unlink()

    @asynccontextmanager
    async def taking(self, length_ms: int, *, holds_pods: bool = False) -> AsyncIterator[None]:
        """Entered while a node or a pod starts and the others run. Only virtual time fixes how long that takes."""
        yield

    async def align(self, *, after_start: bool) -> None:
        """Called between steps. `after_start` is true if the last one has started nodes or pods."""
