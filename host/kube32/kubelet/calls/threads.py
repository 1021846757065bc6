"""A node's own threads: each pod's, those that load modules, the Lease's. What CPU time they take is the node's."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from typing import ParamSpec, TypeVar

from kube32.system import virtual_time
from kube32.system.clocks import thread_clock

P = ParamSpec("P")
R = TypeVar("R")


class ThreadTime:
    """CPU time of one thread in ns, for any thread to read.

    Where the system does not tell it of another thread (macOS, Windows), it is that of the last `note`.
    """

    __slots__ = ("_clock", "_ns")

    def __init__(self) -> None:
        self._clock: Callable[[], int] | None = None
        self._ns = 0

    @property
    def ns(self) -> int:
        """The time so far; all of it when the thread has ended."""
        clock = self._clock
        if clock is not None:
            with contextlib.suppress(OSError):  # it ends at this moment
                return clock()
        return self._ns

    def begin(self) -> None:
        """Called by the thread itself: of another one, which may end meanwhile, the clock must not be asked for."""
        self._clock = thread_clock()

    def note(self) -> None:
        """Called by the thread itself, now and then, for systems that do not tell its time to others."""
        if self._clock is None:
            self._ns = time.thread_time_ns()

    def end(self) -> None:
        """Called by the thread itself, last of all."""
        self._ns = time.thread_time_ns()
        self._clock = None


class NodeThreads:
    """The threads of one node. Thread-safe."""

    def __init__(self) -> None:
        self._began_ns = time.monotonic_ns()
        self._lock = threading.Lock()
        self._running: set[ThreadTime] = set()
        self._ended_ns = 0

    @property
    def cpu_ns(self) -> int:
        """CPU time of all threads, those that have ended included: it never goes back."""
        with self._lock:
            return self._ended_ns + sum(thread.ns for thread in self._running)

    @property
    def age_ms(self) -> int:
        """How long the node is there, in ms."""
        return (time.monotonic_ns() - self._began_ns) // 1_000_000

    @contextlib.contextmanager
    def count(self, thread: ThreadTime | None = None) -> Iterator[None]:
        """Counts the calling thread for as long as it is inside."""
        thread = thread or ThreadTime()
        thread.begin()
        with self._lock:
            self._running.add(thread)
        try:
            yield
        finally:
            with self._lock:
                thread.end()
                self._running.discard(thread)
                self._ended_ns += thread.ns

    async def run(self, function: Callable[P, R], *args: P.args, **kwargs: P.kwargs) -> R:
        """A function's result or exception, from a thread of its own.

        For work that may take as long as a hostile module wants: on the loop's few workers it would keep others
        waiting. When nobody waits for it any more, a result with `close` is closed.
        """
        loop = asyncio.get_running_loop()
        done: asyncio.Future[R] = loop.create_future()

        def settle(result: R | None, fault: BaseException | None) -> None:
            if done.done():
                _close(result)
            elif fault is not None:
                done.set_exception(fault)
            else:
                done.set_result(result)  # type: ignore[arg-type]

        def work() -> None:
            result, fault = None, None
            try:
                with self.count():
                    result = function(*args, **kwargs)
            except BaseException as error:
                fault = error
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(settle, result, fault)

        virtual_time.start_thread(work, function.__name__)
        try:
            return await done
        except asyncio.CancelledError:
            if done.done() and not done.cancelled() and done.exception() is None:  # it arrived just before
                _close(done.result())
            raise


def _close(result: object) -> None:
    if close := getattr(result, "close", None):
        close()
