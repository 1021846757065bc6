"""Relates the nodes' clock to the test's own time, which stands while they start, and to the pods' date."""

from bisect import bisect_right
from dataclasses import dataclass
from datetime import UTC, datetime, tzinfo

from kube32.contract import CONSTANTS
from kube32.system.virtual_time.protocol import NEVER

FIRST_DATE_MS = round(datetime(2027, 1, 1, 12, tzinfo=UTC).timestamp() * 1000)
"""The pods' date at the test's time 0, unless a step sets another."""


def next_start_ms(ms: int) -> int:
    """The first time from `ms` on at which containers start."""
    return ms + -ms % CONSTANTS.virtual_start_step_ms


@dataclass(slots=True)
class _Span:
    """From `start_ms` to `end_ms` of the nodes' clock, the test's time is `skipped_ms` behind."""

    start_ms: int
    skipped_ms: int
    end_ms: int = NEVER


class Timeline:
    """It begins paused, at the time 0."""

    def __init__(self) -> None:
        self.zone: tzinfo = UTC
        self._spans: list[_Span] = []
        self._dates = [(0, FIRST_DATE_MS)]
        """From each test time on, the pods' Unix time at the test time 0."""

    def pause(self, node_ms: int) -> None:
        if self._spans:
            self._spans[-1].end_ms = node_ms

    def resume(self, node_ms: int, outage_ms: int = 0) -> None:
        """At a time at which containers start. After the outage, the test's time continues at the next such time."""
        self._spans.append(_Span(node_ms, node_ms - next_start_ms(self.test_ms(node_ms) + outage_ms)))

    def test_ms(self, node_ms: int) -> int:
        """The test's time at a time of the nodes' clock."""
        span = self._span_before(node_ms)
        return min(node_ms, span.end_ms) - span.skipped_ms if span else 0

    def is_paused(self, node_ms: int) -> bool:
        span = self._span_before(node_ms)
        return span is None or node_ms >= span.end_ms

    def shift_date(self, node_ms: int, shift_ms: int) -> None:
        """Sets the pods' date to `shift_ms` after the default one."""
        self._dates.append((self.test_ms(node_ms), FIRST_DATE_MS + shift_ms))

    @property
    def pod_offset_ms(self) -> int:
        """The pods' Unix time minus the nodes' clock."""
        return self._dates[-1][1] - (self._spans[-1].skipped_ms if self._spans else 0)

    def label(self, test_ms: int) -> str:
        """The pods' local date and time, or the test's time while their clock is unset."""
        _, base_ms = self._dates[bisect_right(self._dates, test_ms, key=lambda date: date[0]) - 1]
        seconds, milliseconds = divmod(base_ms + test_ms, 1000)
        if seconds < CONSTANTS.wall_clock_min_s:
            return f"{test_ms / 1000:.3f} s"
        return f"{datetime.fromtimestamp(seconds, self.zone):%Y-%m-%d %H:%M:%S}.{milliseconds:03}"

    def _span_before(self, node_ms: int) -> _Span | None:
        count = bisect_right(self._spans, node_ms, key=lambda span: span.start_ms)
        return self._spans[count - 1] if count else None
