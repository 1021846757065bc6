"""Draws the pin changes and the readings of a test as an SVG plot."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from itertools import groupby
from typing import Protocol
from xml.etree.ElementTree import Element, SubElement, tostring

from kube32.operations.board.pin_conditions import FULL_DUTY
from kube32.testing.history.pins import Change, PinHistory, has_had_a_duty
from kube32.testing.history.readings import ReadingHistory, Reported

_WIDTH, _LABELS, _LANE, _SWING, _MARGIN = 1000, 220, 44, 28, 90
_TICKS = 4
_PIN_COLOR, _READING_COLOR = "#0b62c4", "#b3540a"

_Point = tuple[int, float | None]
"""The test's time, and a value, which is None in a gap."""


class _Points(Protocol):
    def __call__(self) -> Iterator[_Point]: ...


@dataclass(frozen=True, slots=True)
class _Lane:
    """`scale` has the labels of the values `most` and `least`, if these need any."""

    title: str
    points: _Points
    least: float
    most: float
    scale: tuple[str, str] | None
    color: str


def svg(pins: PinHistory, readings: ReadingHistory) -> bytes:
    """Returns one lane for each pin, and for each reading that is a number or a truth value."""
    lanes = [*_pin_lanes(pins), *_reading_lanes(readings)]
    height, end_ms = _LANE * len(lanes), max(pins.end_ms, 1)
    size = {"width": str(_LABELS + _WIDTH + _MARGIN), "height": str(height + _LANE)}
    root = Element("svg", size, xmlns="http://www.w3.org/2000/svg", style="font: 13px sans-serif")
    SubElement(root, "rect", size, fill="white")
    for tick in range(_TICKS + 1):
        x = _LABELS + _WIDTH * tick // _TICKS
        SubElement(root, "path", d=f"M{x} 0V{height + 8}", stroke="#ccc")
        label = SubElement(root, "text", {"text-anchor": "middle"}, x=str(x), y=str(height + 26))
        label.text = pins.timeline.label(end_ms * tick // _TICKS)
    for number, lane in enumerate(lanes, 1):
        bottom = _LANE * number
        SubElement(root, "text", x="8", y=str(bottom - 8)).text = lane.title
        if lane.scale:
            _add_scale(root, lane.scale, bottom)
        path = "".join(_trace(lane, end_ms, bottom))
        SubElement(root, "path", {"stroke-width": "1.5"}, d=path, fill="none", stroke=lane.color)
    return bytes(tostring(root, encoding="utf-8"))


def _pin_lanes(pins: PinHistory) -> Iterator[_Lane]:
    for pin, changes in sorted(pins.changes.items()):
        scale = ("100%", "0%") if has_had_a_duty(changes) else None
        yield _Lane(pins.title(pin), partial(_duties, changes), 0, FULL_DUTY, scale, _PIN_COLOR)


def _duties(changes: Iterable[Change]) -> Iterator[_Point]:
    return ((change.at_ms, change.duty) for change in changes)


def _reading_lanes(readings: ReadingHistory) -> Iterator[_Lane]:
    for device, changes in sorted(readings.changes.items()):
        for name, (least, most) in _ranges(changes).items():
            title = "".join(filter(str.isprintable, f"{device}.{name}"))
            points = partial(_values, changes, name)
            if isinstance(least, bool):
                yield _Lane(title, points, 0, 1, None, _READING_COLOR)
            else:
                scale = ("" if most == least else f"{most:g}", f"{least:g}")
                yield _Lane(title, points, least, most, scale, _READING_COLOR)


def _ranges(changes: Iterable[Reported]) -> dict[str, tuple[float, float]]:
    """Returns the least and the greatest value of each reading that has had a number or a truth value."""
    ranges: dict[str, tuple[float, float]] = {}
    for change in changes:
        for name, value in (change.readings or {}).items():
            if isinstance(value, int | float):
                least, most = ranges.get(name, (value, value))
                ranges[name] = min(least, value), max(most, value)
    return ranges


def _values(changes: Iterable[Reported], name: str) -> Iterator[_Point]:
    for change in changes:
        value = (change.readings or {}).get(name)
        yield change.at_ms, value if isinstance(value, int | float) else None


def _add_scale(root: Element, labels: tuple[str, str], bottom: int) -> None:
    for label, y in zip(labels, (bottom - _SWING, bottom), strict=True):
        SubElement(root, "path", d=f"M{_LABELS} {y}h{_WIDTH}", stroke="#eee")
        SubElement(root, "text", x=str(_LABELS + _WIDTH + 8), y=str(y + 4)).text = label


def _trace(lane: _Lane, end_ms: int, bottom: int) -> Iterator[str]:
    """The changes within one pixel become a line from their least value to their greatest, so no pulse is lost."""
    has_value = False
    span = (lane.most - lane.least) or 1
    for x, column in groupby(lane.points(), key=lambda point: _LABELS + _WIDTH * point[0] // end_ms):
        values = [value for _, value in column]
        heights = [bottom - _SWING * (value - lane.least) / span for value in values if value is not None]
        if has_value:
            yield f"H{x}"
        if heights:
            yield "" if has_value else f"M{x} {heights[0]:.1f}"
            yield "".join(f"V{y:.1f}" for y in (min(heights), max(heights), heights[-1]))
        has_value = values[-1] is not None
    if has_value:
        yield f"H{_LABELS + _WIDTH}"
