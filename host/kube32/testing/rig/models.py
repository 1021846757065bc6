"""The models of the world around the board, which a test in Python calls at regular intervals."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from kube32.testing.timing.real import RealTime


@dataclass(slots=True)
class _Model:
    step: Callable[[], Awaitable[None]]
    period_ms: int
    due_ms: int


class Models:
    """No model runs while `lock` is held. The calls that were due meanwhile follow afterwards, in their order."""

    def __init__(self, time: RealTime) -> None:
        self.lock = asyncio.Lock()
        self.after_step: Callable[[], None] = lambda: None
        self._time = time
        self._models: list[_Model] = []
        self._task: asyncio.Task[None] | None = None

    def add(self, period_ms: int, step: Callable[[], Awaitable[None]]) -> None:
        """The first call of `step` comes after one period. The caller holds the lock."""
        self._models.append(_Model(step, period_ms, self._time.test_ms + period_ms))
        self.close()
        self._task = asyncio.create_task(self._follow())

    async def catch_up(self, until_ms: int) -> None:
        """Makes all calls that are due until that time of the test. The caller holds the lock."""
        while self._models and (model := self._next()).due_ms <= until_ms:
            model.due_ms += model.period_ms
            await model.step()
            self.after_step()

    def close(self) -> None:
        if self._task:
            self._task.cancel()

    def _next(self) -> _Model:
        return min(self._models, key=lambda model: model.due_ms)

    async def _follow(self) -> None:
        while True:
            await asyncio.sleep((self._next().due_ms - self._time.test_ms) / 1000)
            async with self.lock:
                await self.catch_up(self._time.test_ms)
