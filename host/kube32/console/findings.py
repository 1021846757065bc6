"""Lets the readers of a project's files continue after a mistake, so that one run can list all of them.

Outside `collected`, nothing here has an effect, and a reader raises its first error.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.formats.text_files import TextError


class Note(str):
    """The text of a warning that does not fail `check --strict`, because the project may be right as it is."""

    __slots__ = ()


@dataclass(frozen=True, slots=True)
class Finding:
    """`text` usually starts with FILE:LINE. If it does not, `place` is where the reader was."""

    text: str
    is_error: bool
    place: str = ""


@dataclass(frozen=True, slots=True)
class _Collector:
    kinds: tuple[type[Exception], ...]
    found: list[Finding]
    place: str = ""
    takes_new_errors: bool = True


_current: ContextVar[_Collector | None] = ContextVar("findings", default=None)


@contextmanager
def _using(collector: _Collector | None) -> Iterator[None]:
    token = _current.set(collector)
    try:
        yield
    finally:
        _current.reset(token)


@contextmanager
def collected(*kinds: type[Exception]) -> Iterator[list[Finding]]:
    """Collects the warnings, and the errors of these kinds. The same one may occur more than once."""
    collector = _Collector((TextError, *kinds), [])
    with _using(collector), tolerated():
        yield collector.found


def within(place: Path | str) -> AbstractContextManager[None]:
    """Sets the place of the findings that do not name their own. For a TextError, it must be the file."""
    collector = _current.get()
    return _using(collector and replace(collector, place=str(place)))


def on_trial() -> AbstractContextManager[None]:
    """For a caller that handles errors itself: each one is raised, unless it has been collected before."""
    collector = _current.get()
    return _using(collector and replace(collector, takes_new_errors=False))


@contextmanager
def tolerated() -> Iterator[None]:
    """Collects an error, and skips the rest of the block."""
    collector = _current.get()
    kinds = collector.kinds if collector else ()
    try:
        yield
    except kinds as error:
        report(error)


def report(error: Exception) -> None:
    """Collects an error, or else raises it."""
    if (collector := _current.get()) is None:
        raise error
    text = str(error)
    if isinstance(error, TextError) and error.file is None:
        text = f"{collector.place}:{error.line or 1}: {error.message}"
    finding = Finding(text, is_error=True, place=collector.place)
    if not collector.takes_new_errors and finding not in collector.found:
        raise error
    collector.found.append(finding)


def takes_warning(text: str) -> bool:
    """Collects a warning. Returns False if the caller must print it."""
    if collector := _current.get():
        collector.found.append(Finding(text, is_error=False, place=collector.place))
    return collector is not None


def is_collecting() -> bool:
    """Whether the readers continue after a mistake."""
    return _current.get() is not None


def error_count() -> int:
    """Lets a reader omit the checks whose findings would only follow from an earlier error."""
    collector = _current.get()
    return sum(each.is_error for each in collector.found) if collector else 0
