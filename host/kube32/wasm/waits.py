"""How a pod's thread waits for others: for clients that read slowly, for answers of other pods."""

import time
from collections.abc import Callable
from contextlib import AbstractContextManager

from kube32.system import virtual_time


class Waits:
    """Waits inside a call of the pod. `aside` is entered meanwhile: the time is not the call's.

    `until` is for the pod's thread, the rest for any thread.
    """

    def __init__(self, aside: Callable[[], AbstractContextManager[None]]) -> None:
        self._aside = aside
        self._news = virtual_time.new_event()
        self.interrupted = False
        # The HTTP calls that have failed during the call that runs.
        self.failed_calls = 0

    def wake(self, *_: object) -> None:
        """Something has changed: whoever waits looks again."""
        self._news.set()

    def interrupt(self) -> None:
        """Ends all waiting for good."""
        self.interrupted = True
        self._news.set()

    def until(self, done: Callable[[], bool], most_s: float | None = None) -> bool:
        """Waits until `done`, which is looked at after each `wake`; returns what it says at the end.

        With `most_s` it ends after this time. It also ends when the pod is interrupted.
        """
        if done():
            return True
        end = None if most_s is None else time.monotonic_ns() + round(most_s * 1e9)
        with self._aside():
            while True:
                self._news.clear()
                if done() or self.interrupted:
                    break
                left_s = None if end is None else (end - time.monotonic_ns()) / 1e9
                if left_s is not None and left_s <= 0:
                    break
                self._news.wait(left_s)
        return done()
