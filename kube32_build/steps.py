"""What every build step uses: its error, a lock on its folder, and a way to run a tool."""

import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kube32.console.errors import UserError

_SILENT_WAIT_S = 1


@contextmanager
def alone(folder: Path) -> Iterator[None]:
    """Waits until no other process works in this folder."""
    from filelock import FileLock, Timeout  # slow to import, and most commands take no lock

    folder.mkdir(parents=True, exist_ok=True)
    lock = FileLock(folder / "lock")
    try:
        lock.acquire(timeout=_SILENT_WAIT_S)
    except Timeout:
        print(f"Waiting for another command that works in {folder}...", file=sys.stderr, flush=True)
        lock.acquire()
    try:
        yield
    finally:
        lock.release()


def run(
    command: Sequence[str],
    environment: dict[str, str] | None = None,
    folder: Path | None = None,
    on_line: Callable[[str], None] | None = None,
) -> None:
    """Runs a command quietly in `folder`, passing its output to `on_line`. Raises UserError with it if it fails."""
    lines = []
    with subprocess.Popen(
        command,
        env=environment,
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        try:
            for line in process.stdout or ():
                lines.append(line)
                if on_line is not None:
                    on_line(line)
        except BaseException:
            process.kill()
            raise
    if process.returncode != 0:
        raise UserError(f"{command[0]} failed:\n{''.join(lines).rstrip()}")
