"""What a test and its nodes exchange: the settings in an environment variable, and the costs of calls in a file."""

import os
from dataclasses import dataclass, field
from pathlib import Path

import orjson

from kube32.system import files

VARIABLE = "KUBE32_COSTS"
SLOW_S = 1.0
"""A call that is estimated to block its pod for longer is recorded also without a profile."""


@dataclass(frozen=True, slots=True)
class Settings:
    """`board` and `is_native` are those of the tested board. A node that models another board uses that."""

    file: str
    board: str
    is_native: bool
    is_profile: bool

    def encoded(self) -> str:
        """The value of VARIABLE."""
        return orjson.dumps(self).decode()


@dataclass(frozen=True, slots=True)
class Record:
    """The cost of one call, in the units of the counters."""

    workload: str
    board: str
    is_native: bool
    call: str
    units: int
    blocking_units: int
    """The part of `units` that no time slice of the Python runtime would interrupt."""
    count: int = 1
    sum_units: int = 0
    """These two are for all such calls since the previous record, with this one."""
    is_request: bool = False
    """Whether it is a request to a program, of which none is left out of a profile."""
    functions: list[tuple[str, int, int]] = field(default_factory=list)
    """The names of the costliest, each with its units with and without the functions that it calls."""


def settings() -> Settings | None:
    """Those of this process. None outside a test."""
    encoded = os.environ.get(VARIABLE)
    return Settings(**orjson.loads(encoded)) if encoded else None


def append(file: str, record: Record) -> None:
    """Uses a single write, because several nodes share the file."""
    with open(file, "ab", buffering=0, opener=files.open_fd) as out:
        out.write(orjson.dumps(record) + b"\n")


def read(file: Path, position: int) -> tuple[list[Record], int]:
    """The complete records from `position` on, and the position after them."""
    with open(file, "rb", opener=files.open_fd) as source:
        source.seek(position)
        complete, newline, _ = source.read().rpartition(b"\n")
    records = [Record(**orjson.loads(row)) for row in complete.splitlines()]
    return records, position + len(complete) + len(newline)
