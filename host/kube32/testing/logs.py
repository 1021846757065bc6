"""Parses a container's log into lines that keep their identity between reads, and finds tracebacks in it."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from kube32.formats.times import unix_ns

PREFIX = "log: "
"""It marks a line of the log in a report."""
_TRACEBACK = "Traceback (most recent call last):"
# What the runtime and the node add after an exception or a trap.
_EPILOGUE = ("[python] the pod's memory limit", "[kube32] exit code", "[kube32]   at")


@dataclass(frozen=True, slots=True)
class Line:
    """`repeat` distinguishes equal lines. A migration to a board keeps only the microseconds of the time."""

    unix_us: int
    text: str
    repeat: int


def parse(log: bytes) -> list[Line]:
    """The lines of a log that was requested with timestamps."""
    lines = []
    counts: Counter[tuple[int, str]] = Counter()
    unix_us = 0
    for row in log.decode(errors="replace").split("\n")[:-1]:
        stamp, _, text = row.partition(" ")
        if (time_ns := unix_ns(stamp)) is None:  # the continuation of a message with a line break
            text = row
        else:
            unix_us = time_ns // 1000
        counts[unix_us, text] += 1
        lines.append(Line(unix_us, text, counts[unix_us, text]))
    return lines


def matches(lines: Sequence[Line], wanted: str) -> Iterator[Line]:
    """The line in which each occurrence of `wanted` begins. It may span several lines."""
    text = "".join(f"{line.text}\n" for line in lines)
    number = offset = 0
    for found in re.finditer(re.escape(wanted), text):
        number += text.count("\n", offset, found.start())
        offset = found.start()
        yield lines[number]


def tracebacks(lines: Sequence[Line]) -> Iterator[list[Line]]:
    """Each complete Python traceback, which ends with the first line of the exception's message."""
    found: list[Line] = []
    for line in lines:
        if line.text.endswith(_TRACEBACK):
            found = [line]
        elif found:
            found.append(line)
            if not line.text.startswith("  "):
                yield found
                found = []


def cause_of_exit(lines: Sequence[Line]) -> list[Line]:
    """The traceback or the trap with which the log of a terminated container ends, if any."""
    end = len(lines)
    while end and lines[end - 1].text.startswith(_EPILOGUE):
        end -= 1
    traceback = next((found for found in tracebacks(lines) if found[-1] == lines[end - 1]), [])
    return [*traceback, *lines[end:]]
