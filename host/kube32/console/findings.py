"""The errors, warnings and notes about a user's project, as values. Only a command prints them."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path

from kube32.console.errors import UserError


class Severity(StrEnum):
    """A note does not fail `check --strict`, because the project may be right as it is."""

    ERROR = "error"
    WARNING = "warning"
    NOTE = "note"


@dataclass(frozen=True, slots=True)
class Finding:
    """`message` does not contain the place. `line` is 0 for a whole file, and `file` is None for a whole project.

    The planner knows no lines, so it names a `device`, and perhaps the `setting` in its config.
    """

    severity: Severity
    message: str
    file: Path | None = None
    line: int = 0
    device: str = ""
    setting: str = field(default="", compare=False)

    @classmethod
    def of(cls, error: UserError) -> "Finding":
        """An error that was raised."""
        return cls(Severity.ERROR, error.message, error.file, error.line)

    @property
    def place(self) -> "Place":
        """Its file and line."""
        return Place(self.file, self.line)

    def __str__(self) -> str:
        subject = f"device/{self.device}" if self.device else str(self.place)
        return f"{subject}: {self.message}" if subject else self.message


def device_warning(device: str, message: str, setting: str = "") -> Finding:
    """`setting` is a key of the Device's config."""
    return Finding(Severity.WARNING, message, device=device, setting=setting)


@dataclass(frozen=True, slots=True)
class Place:
    """As in Finding."""

    file: Path | None = None
    line: int = 0

    def __str__(self) -> str:
        return f"{self.file}:{self.line}" if self.file and self.line else str(self.file or "")

    def error(self, message: str, code: int = 2) -> UserError:
        """To raise or to report."""
        return UserError(message, code, file=self.file, line=self.line)

    def finding(self, severity: Severity, message: str) -> Finding:
        """A finding at this place."""
        return Finding(severity, message, self.file, self.line)

    def warning(self, message: str) -> Finding:
        """A warning at this place."""
        return self.finding(Severity.WARNING, message)

    def note(self, message: str) -> Finding:
        """A note at this place."""
        return self.finding(Severity.NOTE, message)


class Errors:
    """Where a reader reports a mistake after which it could continue. This base class raises it instead."""

    @property
    def error_count(self) -> int:
        """Lets a reader omit the checks whose findings would only follow from an earlier error."""
        return 0

    def report(self, error: UserError) -> None:
        """Raises the error, or keeps it."""
        raise error

    @contextmanager
    def tolerated(self) -> Iterator[None]:
        """Reports a UserError, and skips the rest of the block."""
        try:
            yield
        except UserError as error:
            self.report(error)

    def at(self, place: Place) -> "Errors":
        """The same, and an error without a file gets this place."""
        return _Placed(self, place)


FIRST_ERROR = Errors()
"""For a caller that stops at the first mistake."""


@dataclass(frozen=True, slots=True)
class _Placed(Errors):
    outer: Errors
    place: Place

    @property
    def error_count(self) -> int:
        return self.outer.error_count

    def report(self, error: UserError) -> None:
        if error.file is None:
            error.file, error.line = self.place.file, error.line or self.place.line
        self.outer.report(error)


class Findings(Errors):
    """A list that has each finding once. `show` is called with each new one."""

    def __init__(self, found: Iterable[Finding] = (), show: Callable[[Finding], None] | None = None) -> None:
        self._found = dict.fromkeys(found)
        self._show = show
        self._error_count = 0
        self._first_error: UserError | None = None

    def __iter__(self) -> Iterator[Finding]:
        return iter(self._found)

    @property
    def error_count(self) -> int:
        """As in Errors. An error that is reported again counts again."""
        return self._error_count

    def report(self, error: UserError) -> None:
        """Keeps the error."""
        self._error_count += 1
        self._first_error = self._first_error or error
        self.add(Finding.of(error))

    def raise_first_error(self) -> None:
        """Returns if there is none."""
        if self._first_error:
            raise self._first_error

    def add(self, finding: Finding) -> None:
        """For a warning or a note."""
        if finding not in self._found:
            self._found[finding] = None
            if self._show:
                self._show(finding)

    def extend(self, found: Iterable[Finding]) -> None:
        """Adds each one."""
        for finding in found:
            self.add(finding)

    def warn(self, *messages: str) -> None:
        """Adds warnings that are about no file."""
        self.extend(map(Place().warning, messages))

    def clear(self) -> None:
        """Lets a command that repeats its work show the same warnings again."""
        self._found.clear()
