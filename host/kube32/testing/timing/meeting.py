"""Lets the simulator and the firmware begin each step at the same time of the test."""

import threading
from concurrent.futures import Future


class Meeting:
    """For the threads of `sides` clusters."""

    def __init__(self, sides: int) -> None:
        self._sides = sides
        self._lock = threading.Lock()
        self._arrivals: list[int] = []
        self._latest = self._new_round()

    def arrive(self, at_ms: int) -> Future[int]:
        """The result is the latest time at which a side has arrived."""
        with self._lock:
            latest = self._latest
            self._arrivals.append(at_ms)
            self._end_round_if_complete()
            return latest

    def leave(self) -> None:
        """The others no longer wait for this side."""
        with self._lock:
            self._sides -= 1
            self._end_round_if_complete()

    def _end_round_if_complete(self) -> None:
        if self._arrivals and len(self._arrivals) >= self._sides:
            self._latest.set_result(max(self._arrivals))
            self._arrivals, self._latest = [], self._new_round()

    @staticmethod
    def _new_round() -> Future[int]:
        latest: Future[int] = Future()
        latest.set_running_or_notify_cancel()  # so that no single side can cancel it
        return latest
