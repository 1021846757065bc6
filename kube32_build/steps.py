"""What every build step uses: its error, a lock on its folder, and a way to run a tool."""

import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path


class BuildError(Exception):
    """A build failed; str() says what is missing or went wrong."""


@contextmanager
def alone(folder: Path) -> Iterator[None]:
    """Waits until no other process works in this folder."""
    from filelock import FileLock  # slow to import, and most commands take no lock

    folder.mkdir(parents=True, exist_ok=True)
    with FileLock(folder / "lock"):
        yield


def run(
    command: Sequence[str], environment: dict[str, str] | None = None, folder: Path | None = None
) -> None:
    """Runs a command quietly in `folder`. Raises BuildError with its output if it fails."""
    done = subprocess.run(
        command,
        env=environment,
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise BuildError(f"{command[0]} failed:\n{done.stdout.rstrip()}")
