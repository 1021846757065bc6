"""The base class of the errors that a user can correct."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


class UserError(Exception):
    """A command prints it as one message, and exits with `code`.

    `code` is 1 if the cluster or a compiler refused, and 2 if an argument, a file or the connection is wrong.
    An error about a file has its place in `file` and `line`, and not in `message`. `line` is 0 if it is unknown.
    """

    def __init__(self, message: str, code: int = 2, *, file: Path | None = None, line: int = 0) -> None:
        super().__init__(message)
        self.message = message
        self.code = code
        self.file = file
        self.line = line

    def __str__(self) -> str:
        if self.file is None:
            return f"line {self.line}: {self.message}" if self.line else self.message
        place = f"{self.file}:{self.line}" if self.line else self.file
        return f"{place}: {self.message}"


@contextmanager
def about_file(file: Path) -> Iterator[None]:
    """Names the file in a UserError that has none, and turns an OSError into a UserError."""
    try:
        yield
    except UserError as error:
        error.file = error.file or file
        raise
    except OSError as error:
        raise UserError(error.strerror or str(error), file=file) from None
