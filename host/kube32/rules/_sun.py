"""Times that follow sunrise and sunset. The module computes both (firmware/modules/rules/sun.h)."""

import re
import struct
from dataclasses import dataclass
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import yaml

from kube32.console.errors import UserError
from kube32.formats.yaml_io.nodes import error_at
from kube32.rules import format as fmt
from kube32.rules.model import Term
from kube32.rules.words import Words, duration

NO_LOCATION = (
    "sunrise and sunset need the latitude and longitude: add a line such as 'location: [52.52, 13.40]'"
)
_ANCHORS = {"sunrise": fmt.FROM_SUNRISE, "sunset": fmt.FROM_SUNSET}
_DEGREES = re.compile(r"[-+]?[0-9]{1,3}(\.[0-9]+)?")
_LONGEST_OFFSET_H = 6
_NOON_MINUTE, _NIGHT_END_MINUTE = 12 * 60, 3 * 60
_WIDEST_ZONE_H = 3.5  # western China is 3 hours from its solar time


@dataclass(frozen=True, slots=True)
class Moment:
    """A number of minutes from midnight, sunrise or sunset."""

    minutes: int = 0
    anchor: int = fmt.FROM_MIDNIGHT

    @property
    def is_of_sun(self) -> bool:
        """Whether it differs from day to day."""
        return self.anchor != fmt.FROM_MIDNIGHT

    @property
    def is_morning(self) -> bool:
        """Whether it counts as before noon."""
        return self.anchor == fmt.FROM_SUNRISE if self.is_of_sun else self.minutes < _NOON_MINUTE

    def __str__(self) -> str:
        if not self.is_of_sun:
            return "{:02}:{:02}".format(*divmod(self.minutes, 60))
        offset = f" {'-' if self.minutes < 0 else '+'} {abs(self.minutes)}m" if self.minutes else ""
        return ("sunrise" if self.is_morning else "sunset") + offset


@dataclass(frozen=True, slots=True)
class SunTerm(Term):
    """A term with OP_AT or OP_BETWEEN, of which at least one time follows the sun."""

    start: Moment = Moment()
    end: Moment = Moment()

    @property
    def anchors(self) -> int:
        """The field `left` of its compiled form."""
        return self.start.anchor | self.end.anchor << fmt.ANCHOR_BITS | fmt.ENDS_NEXT_DAY * self._is_overnight

    @property
    def _is_overnight(self) -> bool:
        """It is the same all year, so that `sunset and 22:00` is empty when the sun sets later."""
        if self.start.anchor == self.end.anchor:
            return self.end.minutes < self.start.minutes
        ends_at_night = not self.end.is_of_sun and self.end.minutes < _NIGHT_END_MINUTE
        return ends_at_night or (self.end.is_morning and not self.start.is_morning)


def start_of(term: Term) -> Moment:
    """The first time of any term with OP_AT or OP_BETWEEN."""
    return term.start if isinstance(term, SunTerm) else Moment(int(term.value) >> 16)


def halves(high: int, low: int) -> int:
    """Two signed numbers as the value of a compiled term."""
    return int.from_bytes(struct.pack("<hh", low, high), "little", signed=True)


def moment_in(word: str, words: Words) -> Moment | None:
    """Reads the rest of a time that starts with `word`. None if that is neither sunrise nor sunset."""
    name, sign, written = word.partition("-")  # a hyphen does not end a word
    if name not in _ANCHORS:
        return None
    if not (sign := sign or words.accept("+", "-")):
        return Moment(0, _ANCHORS[name])
    minutes, rest = divmod(duration(written) if written else words.duration(), 60_000)
    if rest or minutes > _LONGEST_OFFSET_H * 60:
        raise UserError(f"an offset from {name} must be whole minutes, and at most {_LONGEST_OFFSET_H}h")
    return Moment(-minutes if sign == "-" else minutes, _ANCHORS[name])


def location_in(node: yaml.Node) -> tuple[float, float]:
    """The latitude and the longitude. Raises TextError."""
    items = node.value if isinstance(node, yaml.SequenceNode) else []
    texts = [item.value if isinstance(item, yaml.ScalarNode) else "" for item in items]
    if len(texts) != 2 or not all(map(_DEGREES.fullmatch, texts)):
        raise error_at(
            node, "write the location as [LATITUDE, LONGITUDE] in degrees, such as [39.74, -104.99]"
        )
    latitude, longitude = map(float, texts)
    if abs(latitude) > 90 or abs(longitude) > 180:
        raise error_at(node, "the latitude comes first, from -90 to 90; the longitude is from -180 to 180")
    return latitude, longitude


def mismatch(zone: ZoneInfo | None, location: tuple[float, float] | None) -> str:
    """A warning if the longitude seems to be wrong, or ""."""
    if not zone or not location or "/" not in zone.key:
        return ""
    offset = min(datetime(2026, month, 1, tzinfo=zone).utcoffset() or timedelta() for month in (1, 7))
    hours_apart = abs((offset / timedelta(hours=1) - location[1] / 15 + 12) % 24 - 12)
    if hours_apart <= _WIDEST_ZONE_H:
        return ""
    return f"the longitude {location[1]:g} is far from {zone}; it comes second, and is negative in the west"
