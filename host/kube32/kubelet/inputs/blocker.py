"""A blocker of a migration that the control plane must tell apart from others."""

from collections.abc import Iterable
from typing import Self


class Blocker(str):
    """The blocker's message, with one of `text.causes`."""

    cause_name: str

    def __new__(cls, message: str, cause_name: str = "") -> Self:
        """Creates it."""
        blocker = super().__new__(cls, message)
        blocker.cause_name = cause_name
        return blocker


def common_cause(blockers: Iterable[str]) -> str:
    """The cause that all blockers have, or an empty string."""
    names = {blocker.cause_name if isinstance(blocker, Blocker) else "" for blocker in blockers}
    return names.pop() if len(names) == 1 else ""
