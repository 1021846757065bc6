"""Writes a pin history as a Value Change Dump (IEEE 1364, section 18), and as an SVG plot."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement, tostring

from kube32.console.errors import about_file
from kube32.operations.board.pin_conditions import FULL_DUTY
from kube32.system.disk import write_atomic
from kube32.testing.history.pins import Change, PinHistory

_WIDTH, _LABELS, _LANE, _SWING, _MARGIN = 1000, 220, 44, 28, 90
_TICKS = 4


def stem_for(side: str, output: Path, junit: Path | None) -> Path:
    """The path of a side's two files without their suffix: beside the JUnit report, or else with the screenshots."""
    return junit.with_name(f"{junit.stem}-{side}-pins") if junit else output / side / "pins"


def files_of(stem: Path) -> tuple[Path, Path]:
    return stem.with_name(f"{stem.name}.vcd"), stem.with_name(f"{stem.name}.svg")


def save(history: PinHistory, stem: Path) -> None:
    """Raises UserError."""
    for file, render in zip(files_of(stem), (vcd, svg), strict=True):
        with about_file(file):
            file.parent.mkdir(parents=True, exist_ok=True)
            write_atomic(file, render(history), mode=0o644, durable=False)


def vcd(history: PinHistory) -> bytes:
    """A pin that has had a PWM duty is a vector, and any other a single bit. An open pin is `z`."""
    lines = [
        f"$comment time 0 is {history.timeline.label(0)} $end",
        "$timescale 1 ms $end",
        "$scope module pins $end",
    ]
    values: list[tuple[int, str]] = []
    for index, (pin, changes) in enumerate(sorted(history.changes.items())):
        is_pwm = _has_had_a_duty(changes)
        code, name = f"p{index}", "_".join(re.findall("[A-Za-z0-9]+", history.title(pin)))
        lines.append(f"$var wire {FULL_DUTY.bit_length() if is_pwm else 1} {code} {name} $end")
        values += [(at_ms, _vcd_value(duty, is_pwm) + code) for at_ms, duty, _ in (Change(0, None), *changes)]
    lines += ["$upscope $end", "$enddefinitions $end"]
    values.sort(key=lambda value: value[0])
    for at_ms, group in groupby(values, key=lambda value: value[0]):
        lines += [f"#{at_ms}", *(value for _, value in group)]
    if not values or values[-1][0] < history.end_ms:
        lines.append(f"#{history.end_ms}")
    return "".join(f"{line}\n" for line in lines).encode()


def _has_had_a_duty(changes: Sequence[Change]) -> bool:
    return any(change.duty not in (None, 0, FULL_DUTY) for change in changes)


def _vcd_value(duty: int | None, is_pwm: bool) -> str:
    if is_pwm:
        return "bz " if duty is None else f"b{duty:b} "
    return "z" if duty is None else str(duty // FULL_DUTY)


def svg(history: PinHistory) -> bytes:
    """One lane for each pin, with a gap where it is open."""
    height, end_ms = _LANE * len(history.changes), max(history.end_ms, 1)
    size = {"width": str(_LABELS + _WIDTH + _MARGIN), "height": str(height + _LANE)}
    root = Element("svg", size, xmlns="http://www.w3.org/2000/svg", style="font: 13px sans-serif")
    SubElement(root, "rect", size, fill="white")
    for tick in range(_TICKS + 1):
        x = _LABELS + _WIDTH * tick // _TICKS
        SubElement(root, "path", d=f"M{x} 0V{height + 8}", stroke="#ccc")
        label = SubElement(root, "text", {"text-anchor": "middle"}, x=str(x), y=str(height + 26))
        label.text = history.timeline.label(end_ms * tick // _TICKS)
    for lane, (pin, changes) in enumerate(sorted(history.changes.items()), 1):
        SubElement(root, "text", x="8", y=str(_LANE * lane - 8)).text = history.title(pin)
        if _has_had_a_duty(changes):
            _add_scale(root, _LANE * lane)
        path = "".join(_trace(changes, end_ms, _LANE * lane))
        SubElement(root, "path", {"stroke-width": "1.5"}, d=path, fill="none", stroke="#0b62c4")
    return bytes(tostring(root, encoding="utf-8"))


def _add_scale(root: Element, bottom: int) -> None:
    for label, y in (("100%", bottom - _SWING), ("0%", bottom)):
        SubElement(root, "path", d=f"M{_LABELS} {y}h{_WIDTH}", stroke="#eee")
        SubElement(root, "text", x=str(_LABELS + _WIDTH + 8), y=str(y + 4)).text = label


def _trace(changes: Sequence[Change], end_ms: int, bottom: int) -> Iterator[str]:
    """The changes within one pixel become a line from their least duty to their greatest, so no pulse is lost."""
    is_driven = False
    for x, column in groupby(changes, key=lambda change: _LABELS + _WIDTH * change.at_ms // end_ms):
        duties = [change.duty for change in column]
        heights = [bottom - _SWING * duty / FULL_DUTY for duty in duties if duty is not None]
        if is_driven:
            yield f"H{x}"
        if heights:
            yield "" if is_driven else f"M{x} {heights[0]:.1f}"
            yield "".join(f"V{y:.1f}" for y in (min(heights), max(heights), heights[-1]))
        is_driven = duties[-1] is not None
    if is_driven:
        yield f"H{_LABELS + _WIDTH}"
