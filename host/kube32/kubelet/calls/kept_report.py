"""Tells when the report of a built-in driver changes, so that rules need not poll it.

A built-in driver that declares itself idle in a tick also publishes in each tick that changes its report. An output's
event lacks a part of that report, so the node requests the report when such an event repeats.
firmware/src/kubelet/kept_report.hpp gives the same results.
"""

import re
from collections.abc import Callable
from typing import Literal

News = Literal["tick", "event"]
"""What the watchers of a Device must get after a change."""

DRIVER_SUFFIX = "-driver"
"""The name of a driver's pod is that of its Device with this suffix."""

_TIMES = re.compile(rb'"(?:at|uptime_ms)":\d+')
_LAST_SERIAL = 2**31 - 1


class KeptReport:
    """The report of one run of a driver. `announce` tells its watchers, and must work on any thread.

    The run's thread calls the `note_` methods. Hold that thread's lock for `end_call`, `keep` and `drop`.
    """

    def __init__(self, announce: Callable[[News], None]) -> None:
        self.is_in_tick = False
        self._announce = announce
        self._event: bytes | None = None
        # It is None unless the node has requested the report since it changed.
        self._response: bytes | None = None
        self._serial = 0
        self._is_kept = False
        # The present call has changed the report, or has repeated an event.
        self._is_changing = self._has_repeated = False
        self._are_events_whole = False

    @property
    def serial(self) -> int:
        """The serial is 0 while the report is not kept, and during a call that has changed it. Any thread."""
        return self._serial if not self._is_changing and self._is_kept else 0

    @property
    def needs_response(self) -> bool:
        """Whether the node must request the report before the present tick ends."""
        return self._has_repeated and not self._is_changing and not self._are_events_whole

    def note_event(self, payload: bytes) -> bool:
        """Returns whether the event only repeats the previous one."""
        event = _TIMES.sub(b"", payload)
        is_repeat = self._is_kept and self.is_in_tick and event == self._event
        self._event = event
        if is_repeat:
            self._has_repeated = True
        else:
            self.note_change()
        return is_repeat

    def note_refusal(self) -> None:
        """The node has refused the last event, so the next one is no repetition."""
        self._event = None

    def note_change(self) -> None:
        """The present call changes the report, or may do so."""
        self._is_changing = True
        self._response = None

    def note_response(self, body: bytes) -> None:
        """Compares the report that the node has requested with the previous one."""
        response = _TIMES.sub(b"", body)
        self._are_events_whole = response == self._event
        self._is_changing |= not self._are_events_whole and response != self._response
        self._response = response

    def end_call(self) -> None:
        """Announces a change. An idle watcher has skipped a repeated event, so it gets another."""
        if self._is_changing and self._is_kept:
            self._advance_serial()
            self._is_changing = False
            self._announce("event" if self._has_repeated else "tick")
        self._is_changing = self._has_repeated = self.is_in_tick = False

    def keep(self, first_serial: int) -> None:
        """Begins to keep the report. `first_serial` is used if the run has none yet."""
        if self._is_kept:
            return
        self._serial = self._serial or first_serial - 1
        self._advance_serial()
        self._response = None
        self._is_kept = True

    def drop(self, *, announces: bool = True) -> None:
        """Stops keeping the report, because the driver stops or may change it silently."""
        was_kept, self._is_kept = self._is_kept, False
        if was_kept and announces:
            self._announce("event")

    def _advance_serial(self) -> None:
        self._serial = self._serial % _LAST_SERIAL + 1
