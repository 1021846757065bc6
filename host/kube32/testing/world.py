"""What is outside the board in a test: the wall clock, and the hosts that are mocked."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date, datetime, time, tzinfo

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at

METHODS = ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS")


@dataclass(frozen=True, slots=True)
class Clock:
    """Sets the wall clock of pods. Without `time_of_day` it is unset; without `day` the date stays.

    With `shift_ms`, it moves the clock by that much instead.
    """

    day: date | None
    time_of_day: time | None
    shift_ms: int = 0

    def unix_s(self, now_s: float, zone: tzinfo) -> float:
        """The new time, 0 for an unset clock. `zone` applies unless the step has a UTC offset."""
        if self.shift_ms:
            return now_s + self.shift_ms / 1000
        if self.time_of_day is None:
            return 0
        zone = self.time_of_day.tzinfo or zone
        day = self.day or datetime.fromtimestamp(now_s, zone).date()
        return datetime.combine(day, self.time_of_day, zone).timestamp()


@dataclass(frozen=True, slots=True)
class Mock:
    """The response to a pod's calls of a URL. An empty `method` matches all.

    One that `is_unreachable` stands for its whole host, until a newer mock names that host.
    """

    url: str
    method: str
    status: int
    body: bytes
    reason: str | None = None
    headers: tuple[tuple[str, str], ...] = ()
    delay_s: float = 0
    is_unreachable: bool = False


def method_of(given: Mapping[str, yaml.Node], default: str) -> str:
    """The field `method` of a step. Raises TextError."""
    if "method" not in given:
        return default
    if (method := fields.text(given["method"], "method").upper()) not in METHODS:
        raise error_at(given["method"], f"method must be one of {', '.join(METHODS)}")
    return method
