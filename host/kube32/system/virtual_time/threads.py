"""Runs the threads of a node's pods one at a time, in a fixed order.

A thread that waits passes the turn to the next one, and the last back to the event loop. So nothing here needs a lock.
"""

import heapq
import itertools
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import NoReturn

from kube32.system.virtual_time.loop import ClockSelector, whole_ms
from kube32.system.virtual_time.protocol import NEVER, Fault

_LOOK_S = 0.5


@dataclass(frozen=True, slots=True)
class Rules:
    """The contract's constants `virtual_*`."""

    start_step_ms: int
    busy_reads: int
    busy_wait_ms: int
    stuck_cpu_ms: int
    stuck_calls: int
    log_bytes: int


class _Thread:
    """`wait` numbers its present wait, and is 0 while it runs or is about to.

    `busy_ms` is how much longer it has been busy than waiting, since it last caught up.
    """

    __slots__ = ("busy_ms", "busy_since_cpu_s", "busy_until_ms", "gate", "pod", "wait")

    def __init__(self, pod: str) -> None:
        self.pod = pod
        self.gate = threading.Lock()
        self.gate.acquire()
        self.wait = 0
        self.busy_ms = self.busy_until_ms = 0
        self.busy_since_cpu_s = 0.0


class Threads:
    """`fail` gets a fault and the name of its pod. The threads may move the clock up to the time that `limit` gives."""

    def __init__(
        self,
        clock: ClockSelector,
        rules: Rules,
        fail: Callable[[Fault, str], NoReturn],
        limit: Callable[[], int],
    ) -> None:
        self._limit = limit
        self._clock = clock
        self._rules = rules
        self._fail = fail
        self._runnable: deque[_Thread] = deque()
        self._sleepers: list[tuple[int, int, _Thread]] = []
        self._waits = itertools.count(1)
        self._running = _Thread("")
        self._turn_over = threading.Lock()
        self._turn_over.acquire()
        self._reads = 0
        self._turns = self._turns_at_ms = 0
        self._test_wait = 0
        """Numbers the present wait for the test, or is 0."""
        self._idle_cpu_s = 0.0
        """The CPU time that timer threads have used during long waits for the test."""

    # --- for any thread that has the turn ---

    def new_event(self) -> _Event:
        return _Event(self)

    def start(self, target: Callable[[], None], name: str, pod: str) -> None:
        thread = _Thread(pod)

        def main() -> None:
            thread.gate.acquire()
            try:
                target()
            finally:
                self._pass_turn()

        threading.Thread(target=main, name=name, daemon=True).start()
        self._runnable.append(thread)

    def wake(self, thread: _Thread) -> None:
        if thread.wait:
            thread.wait = 0
            self._runnable.append(thread)

    def wait_for_test[T](self, receive: Callable[[], T]) -> T:
        """Keeps the turn while `receive` blocks. The test may stand at a breakpoint, which is no fault of the pod."""
        self._test_wait = next(self._waits)
        try:
            return receive()
        finally:
            self._test_wait = 0

    def _cpu_s(self) -> float:
        return time.process_time() - self._idle_cpu_s

    # --- for a pod's thread ---

    @property
    def running(self) -> _Thread:
        return self._running

    def park(self, most_ms: int | None) -> None:
        """Gives up the turn until `wake`, or for this long."""
        thread = self._running
        thread.wait = next(self._waits)
        if most_ms is not None:
            heapq.heappush(self._sleepers, (self._clock.now_ms + most_ms, thread.wait, thread))
        self._pass_turn()
        thread.gate.acquire()

    def note_clock_read(self) -> None:
        """A pod that keeps reading the clock is waiting for it."""
        self._reads += 1
        if self._reads < self._rules.busy_reads:
            return
        thread, now_ms = self._running, self._clock.now_ms
        thread.busy_ms = max(0, thread.busy_ms - (now_ms - thread.busy_until_ms)) + 1
        thread.busy_until_ms = now_ms + 1
        if thread.busy_ms == 1:
            thread.busy_since_cpu_s = self._cpu_s()
        used_ms = 1000 * (self._cpu_s() - thread.busy_since_cpu_s)
        if thread.busy_ms > self._rules.busy_wait_ms or used_ms > self._rules.stuck_cpu_ms:
            self._fail(Fault.BUSY_WAIT, thread.pod)
        self.park(1)

    def _pass_turn(self) -> None:
        due_ms = self._wake_sleepers()
        if not self._runnable and due_ms <= self._limit():
            self._clock.now_ms = due_ms
            self._wake_sleepers()
        if self._runnable:
            self._give_turn()
        else:
            self._turn_over.release()

    def _wake_sleepers(self) -> int:
        """Returns the time of the next one."""
        sleepers, now_ms = self._sleepers, self._clock.now_ms
        while sleepers and (sleepers[0][0] <= now_ms or sleepers[0][1] != sleepers[0][2].wait):
            _, wait, thread = heapq.heappop(sleepers)
            if wait == thread.wait:
                self.wake(thread)
        return sleepers[0][0] if sleepers else NEVER

    def _give_turn(self) -> None:
        thread, now_ms = self._runnable.popleft(), self._clock.now_ms
        self._turns = self._turns + 1 if now_ms == self._turns_at_ms else 0
        self._turns_at_ms = now_ms
        if self._turns >= self._rules.stuck_calls:
            self._fail(Fault.CALLS, thread.pod)
        self._running, self._reads = thread, 0
        thread.gate.release()

    # --- for the event loop's thread ---

    def run(self) -> int:
        """Runs the threads until the loop has work. Returns the time at which the first of them wakes by itself."""
        due_ms = self._wake_sleepers()
        if not self._runnable:
            return due_ms
        self._give_turn()
        watched, begun_s = None, 0.0
        test_wait, looked_s = 0, 0.0
        while not self._turn_over.acquire(timeout=_LOOK_S):
            if test_wait and test_wait == self._test_wait:
                self._idle_cpu_s += time.process_time() - looked_s
            test_wait, looked_s = self._test_wait, time.process_time()
            if watched != (turn := (self._turns_at_ms, self._turns)):
                watched, begun_s = turn, self._cpu_s()
            elif self._running.pod and self._cpu_s() - begun_s > self._rules.stuck_cpu_ms / 1000:
                self._fail(Fault.COMPUTING, self._running.pod)
        return self._wake_sleepers()


class _Event:
    __slots__ = ("_is_set", "_threads", "_waiter")

    def __init__(self, threads: Threads) -> None:
        self._threads = threads
        self._is_set = False
        self._waiter: _Thread | None = None

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        self._is_set = True
        if self._waiter:
            self._threads.wake(self._waiter)

    def clear(self) -> None:
        self._is_set = False

    def wait(self, timeout: float | None = None) -> bool:
        if not self._is_set:
            self._waiter = self._threads.running
            self._threads.park(None if timeout is None else whole_ms(timeout))
            self._waiter = None
        return self._is_set
