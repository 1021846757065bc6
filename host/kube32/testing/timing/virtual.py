"""The time of a test with `advance` or `stays`: docs/internals/testing.md."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from contextlib import asynccontextmanager, suppress
from typing import Any, override

from kube32.console.errors import UserError
from kube32.system.virtual_time.loop import VirtualLoop
from kube32.testing.timing.conductor import Conductor
from kube32.testing.timing.meeting import Meeting
from kube32.testing.timing.real import RealTime
from kube32.testing.timing.timeline import next_start_ms


class VirtualTime(RealTime):
    """The steps of each cluster run on a thread of their own, whose event loop follows that cluster's clock."""

    is_virtual = True

    def __init__(self, meeting: Meeting) -> None:
        super().__init__()
        self.conductor = Conductor(self._note_fault)
        self._meeting = meeting
        self._main_loop = asyncio.get_running_loop()
        self._loop = VirtualLoop(self.conductor)
        self._step_limit: asyncio.Timeout | None = None
        self._interruption: BaseException | None = None

    @property
    @override
    def node_ms(self) -> int:
        return self.conductor.now_ms

    @override
    def unix_us_at(self, node_ms: int) -> int:
        return 1000 * (node_ms + self.conductor.unix_offset_ms)

    @override
    def label(self, unix_s: float) -> str:
        return self.timeline.label(self.test_ms_of(unix_s))

    def shift_date(self, shift_ms: int) -> None:
        """As Timeline.shift_date."""
        self.timeline.shift_date(self.conductor.now_ms, shift_ms)
        self.conductor.pod_offset_ms = self.timeline.pod_offset_ms

    @override
    def unix_s(self) -> float:
        return (self.conductor.now_ms + self.conductor.unix_offset_ms) / 1000

    @override
    async def run(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """The nodes exit at its end."""
        task = self._loop.create_task(work())
        thread = asyncio.ensure_future(asyncio.to_thread(self._run_on_thread, task))
        try:
            await asyncio.shield(thread)
        except asyncio.CancelledError:
            self.conductor.is_abandoned = True
            with suppress(RuntimeError):  # it has just ended
                self._loop.call_soon_threadsafe(task.cancel)
            await asyncio.gather(thread, return_exceptions=True)
            raise

    def _run_on_thread(self, task: asyncio.Task[None]) -> None:
        async def finish() -> None:
            await task

        try:
            asyncio.run(finish(), loop_factory=lambda: self._loop)
        finally:
            self._meeting.leave()

    async def command(self, work: Coroutine[Any, Any, None]) -> None:
        """Runs a process that starts a node. The main loop does that, since only it can on every system."""
        self.conductor.pace_from_joins = self.conductor.joins + 1
        try:
            await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(work, self._main_loop))
        finally:
            self.conductor.pace_from_joins = None

    @override
    async def step[T](self, work: Awaitable[T]) -> T:
        try:
            async with asyncio.timeout(0 if self.fault or self._interruption else None) as self._step_limit:
                return await work
        except TimeoutError:
            if self.fault:
                raise self.fault from None
            raise
        finally:
            self._step_limit = None
            self.raise_interruption()

    def interrupt(self, error: BaseException) -> None:
        """Ends the present step, or else the next one, with an error of the test's own code. The first one counts."""
        if self._interruption is None:
            self._interruption = error
            self._end_step()
        self.conductor.wake_loop()

    @override
    def raise_interruption(self) -> None:
        error, self._interruption = self._interruption, None
        if error is not None:
            raise error from error.__cause__

    def _end_step(self) -> None:
        if self._step_limit and not self._step_limit.expired():
            self._step_limit.reschedule(self._loop.time())

    def _note_fault(self, fault: UserError) -> None:
        if self.fault is None:
            self.fault = UserError(f"at {self.timeline.label(self.test_ms)}, {fault}", 1)
            self._end_step()

    @override
    @asynccontextmanager
    async def starting(self, outage_ms: int = 0) -> AsyncIterator[None]:
        """No container starts meanwhile, and the test's time stands, because a boot takes the computer's time."""
        self.before_pause()
        self.timeline.pause(self.conductor.now_ms)
        self.conductor.holds_pods = True
        yield
        await self._sleep_ms(next_start_ms(self.conductor.now_ms + 1) - self.conductor.now_ms)
        self.timeline.resume(self.conductor.now_ms, outage_ms)
        self.conductor.pod_offset_ms = self.timeline.pod_offset_ms
        self.conductor.holds_pods = False

    @override
    @asynccontextmanager
    async def taking(self, length_ms: int, *, holds_pods: bool = False) -> AsyncIterator[None]:
        """It takes that time or a multiple of it, although a process starts at the computer's pace."""
        begun_ms = self.test_ms
        self.conductor.holds_pods = holds_pods
        yield
        await self._sleep_ms(length_ms - (self.test_ms - begun_ms) % length_ms)
        self.conductor.holds_pods = False

    @override
    async def align(self, *, after_start: bool) -> None:
        """The side that has finished a step first catches up with the other."""
        latest = self._meeting.arrive(next_start_ms(self.test_ms) if after_start else self.test_ms)
        self.conductor.standstills += 1
        try:
            latest_ms = await asyncio.wrap_future(latest)
        finally:
            self.conductor.standstills -= 1
        await self._sleep_ms(latest_ms - self.test_ms)

    async def _sleep_ms(self, ms: int) -> None:
        await asyncio.sleep(ms / 1000)
