"""Saves a test's record: the log as text, and the pins as a Value Change Dump (IEEE 1364, section 18) and a plot."""

import heapq
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from kube32.console.errors import about_file
from kube32.operations.board.pin_conditions import FULL_DUTY
from kube32.system.disk import atomic_file
from kube32.testing.history import plot
from kube32.testing.history.log import STEP
from kube32.testing.history.pins import Change, PinHistory, has_had_a_duty
from kube32.testing.history.record import Record


@dataclass(frozen=True, slots=True)
class Files:
    """The names of one side's files begin with `prefix`, in `folder`."""

    folder: Path
    prefix: str = ""

    @property
    def log(self) -> Path:
        return self.folder / f"{self.prefix}log.txt"

    @property
    def vcd(self) -> Path:
        return self.folder / f"{self.prefix}pins.vcd"

    @property
    def svg(self) -> Path:
        return self.folder / f"{self.prefix}pins.svg"

    def save(self, record: Record) -> None:
        """Only a test in virtual time has a pin history. Raises UserError."""
        _write(self.log, map(str.encode, _log_lines(record)))
        if record.time.is_virtual:
            _write(self.vcd, (f"{line}\n".encode() for line in vcd_lines(record.pins)))
            _write(self.svg, [plot.svg(record.pins, record.readings)])

    def remove(self) -> None:
        """Raises OSError."""
        for file in (self.log, self.vcd, self.svg):
            file.unlink(missing_ok=True)


def _write(path: Path, parts: Iterable[bytes]) -> None:
    with about_file(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        with atomic_file(path, mode=0o644, durable=False) as file:
            file.writelines(parts)


def _log_lines(record: Record) -> Iterator[str]:
    for pod, line in record.log.lines:
        source = "==" if pod == STEP else f"{pod}:"
        yield f"{record.time.label(line.unix_us / 1e6)} {source} {line.text}\n"


def vcd_lines(history: PinHistory) -> Iterator[str]:
    """A pin that has had a PWM duty is a vector, and any other a single bit. An open pin is `z`."""
    yield f"$comment time 0 is {history.timeline.label(0)} $end"
    yield from ("$timescale 1 ms $end", "$scope module pins $end")
    values = []
    for index, (pin, changes) in enumerate(sorted(history.changes.items())):
        is_pwm = has_had_a_duty(changes)
        code, name = f"p{index}", "_".join(re.findall("[A-Za-z0-9]+", history.title(pin)))
        yield f"$var wire {FULL_DUTY.bit_length() if is_pwm else 1} {code} {name} $end"
        values.append(_vcd_values(changes, code, is_pwm))
    yield from ("$upscope $end", "$enddefinitions $end")
    now_ms = -1
    for at_ms, value in heapq.merge(*values, key=lambda each: each[0]):
        if at_ms != now_ms:
            now_ms = at_ms
            yield f"#{at_ms}"
        yield value
    if now_ms < history.end_ms:
        yield f"#{history.end_ms}"


def _vcd_values(changes: Iterable[Change], code: str, is_pwm: bool) -> Iterator[tuple[int, str]]:
    yield 0, _vcd_value(None, is_pwm) + code
    for at_ms, duty, _ in changes:
        yield at_ms, _vcd_value(duty, is_pwm) + code


def _vcd_value(duty: int | None, is_pwm: bool) -> str:
    if is_pwm:
        return "bz " if duty is None else f"b{duty:b} "
    return "z" if duty is None else str(duty // FULL_DUTY)
