"""Lets a synchronous test drive a session that runs on another thread.

Only one of the two runs at a time. While the test's thread does, the session's event loop is blocked, so a virtual
clock stands, also at a breakpoint.
"""

import asyncio
import contextvars
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, auto
from queue import SimpleQueue
from typing import Any

from kube32.testing.session import Session

type Work[T] = Callable[[Session], Awaitable[T]]


class _Order(Enum):
    RESUME = auto()
    """The function that the session has asked for has returned."""
    STOP = auto()


@dataclass(frozen=True, slots=True)
class _Done:
    value: Any = None
    error: BaseException | None = None


class Bridge:
    """`depth` is the number of the test's functions that are running at the session's request."""

    def __init__(self) -> None:
        self.depth = 0
        self.is_broken = False
        """Whether a step has been left unfinished, because such a function has raised an exception."""
        self._to_session: SimpleQueue[Work[Any] | _Order] = SimpleQueue()
        self._to_test: SimpleQueue[_Done | Callable[[], object]] = SimpleQueue()
        self._thread: threading.Thread | None = None
        self._cancel: Callable[[], object] = lambda: None
        self._is_listening = False
        self._late_error: BaseException | None = None

    @property
    def is_listening(self) -> bool:
        """Whether the session waits for a call, as it does unless the test was interrupted or the session has ended."""
        return self._is_listening

    def start(self, run: Callable[[], Awaitable[None]], context: contextvars.Context) -> None:
        """Begins `run`, which must call `serve`, and returns when it has. Raises what `run` raises until then."""
        self._thread = threading.Thread(target=self._run_thread, args=(run,), context=context, daemon=True)
        self._thread.start()
        self._await_reply()

    def call[T](self, work: Work[T]) -> T:
        """Has the session do some work, and meanwhile runs the functions that it calls back."""
        __tracebackhide__ = True
        self._to_session.put(work)
        result: T = self._await_reply()
        return result

    def close(self) -> None:
        """Ends the session, also in the middle of a step. Raises what it raises while it ends."""
        if self._thread is None:
            return
        self._to_session.put(_Order.STOP)
        if not self._is_listening:
            with suppress(RuntimeError):  # it has ended
                self._cancel()
        self._thread.join()
        self._thread, self._is_listening = None, False
        if self._late_error:
            raise self._late_error

    async def serve(self, session: Session) -> None:
        """Carries out the test's calls until it closes the bridge."""
        self._session = session
        self._script = asyncio.create_task(self._serve_steps())
        try:
            await asyncio.wait([self._script])
        finally:
            self._script.cancel()

    async def call_back(self, function: Callable[[], object]) -> None:
        """Runs a function on the test's thread, and carries out its calls. The caller holds the models' lock."""
        self._to_test.put(function)
        while (work := await self._next()) is not None:
            self._to_test.put(await self._attempt(work))

    async def _serve_steps(self) -> None:
        """Models run only during a call, and those that are due at its last instant run before it returns."""
        rig, done = self._session.rig, _Done()
        while True:
            async with rig.models.lock:
                if rig.time.fault is None and not done.error:
                    done = await self._attempt(lambda _: rig.models.catch_up(rig.time.test_ms), done)
                self._to_test.put(done)
                work = await self._next()
            assert work is not None
            done = await self._attempt(work)

    async def _attempt(self, work: Work[Any], otherwise: _Done | None = None) -> _Done:
        try:
            value = await work(self._session)
        except asyncio.CancelledError:
            raise
        except BaseException as error:  # a part may call pytest.fail, which raises no Exception
            return _Done(error=error)
        return otherwise or _Done(value)

    async def _next(self) -> Work[Any] | None:
        """A physical board's lease must be renewed meanwhile, so only virtual time blocks the loop."""
        is_virtual = self._session.rig.time.is_virtual
        order = self._to_session.get() if is_virtual else await asyncio.to_thread(self._to_session.get)
        if order is _Order.STOP:
            self._script.cancel()
            raise asyncio.CancelledError
        return None if isinstance(order, _Order) else order

    def _await_reply(self) -> Any:
        __tracebackhide__ = True
        while True:
            self._is_listening = False
            reply = self._to_test.get()
            self._is_listening = reply is not _ENDED
            if isinstance(reply, _Done):
                return self._outcome_of(reply)
            self.depth += 1
            try:
                reply()
            except BaseException:
                self.is_broken = True
                raise
            finally:
                self.depth -= 1
            self._to_session.put(_Order.RESUME)

    def _outcome_of(self, reply: _Done) -> Any:
        __tracebackhide__ = True
        if reply is _ENDED:
            self.is_broken = True
            error, self._late_error = self._late_error, None
            raise error or RuntimeError("the cluster of this case has ended")
        if reply.error:
            raise reply.error
        return reply.value

    def _run_thread(self, run: Callable[[], Awaitable[None]]) -> None:
        async def main() -> None:
            loop, task = asyncio.get_running_loop(), asyncio.ensure_future(run())
            self._cancel = lambda: loop.call_soon_threadsafe(task.cancel)
            with suppress(asyncio.CancelledError):
                await task

        try:
            asyncio.run(main())
        except Exception as error:
            self._late_error = error
        self._to_test.put(_ENDED)


_ENDED = _Done()
