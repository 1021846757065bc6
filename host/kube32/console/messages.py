"""Prints errors and warnings on standard error, after the name of the program."""

import sys
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Messages:
    """The messages of one program."""

    program: str

    def say(self, message: object) -> None:
        """Prints an error, or a report of progress."""
        print(f"{self.program}: {message}", file=sys.stderr, flush=True)

    def warn(self, message: object) -> None:
        """Prints a warning."""
        self.say(f"warning: {message}")


CLI = Messages("kube32-cli")
SIM = Messages("kube32-sim")
BUILD = Messages("kube32-build")
