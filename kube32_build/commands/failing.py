"""How commands end that cannot do what they were told: one line on standard error, and exit code 2."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from kube32.boards.fields import BoardError
from kube32.boards.partition_table import PartitionError
from kube32_build.steps import BuildError


def failed(message: str) -> SystemExit:
    """Prints what went wrong and returns the end of the command."""
    print(f"kube32-build: {message}", file=sys.stderr)
    return SystemExit(2)


@contextmanager
def told() -> Iterator[None]:
    """Ends the command at what can go wrong in this package, and at files that cannot be read or written."""
    try:
        yield
    except (BoardError, BuildError, PartitionError) as error:
        raise failed(str(error)) from None
    except BrokenPipeError:  # click exits silently when the reader of the output has exited
        raise
    except OSError as error:
        raise failed(f"{error.filename}: {error.strerror}" if error.filename else str(error)) from None
