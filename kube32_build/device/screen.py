"""What the verbs show while they work: bars on a terminal, a line for each step elsewhere."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from rich.console import Console
from rich.progress import BarColumn, DownloadColumn, Progress, TextColumn, TimeRemainingColumn

from kube32.console.terminal import escaped, unescaped
from kube32_build.device.loader import Progress as Advance


class Terminal:
    """Writes to standard error, since standard output is for results."""

    def __init__(self) -> None:
        self._console = Console(file=unescaped(sys.stderr), highlight=False, markup=False, soft_wrap=True)

    def say(self, text: str) -> None:
        """Writes a line."""
        self._console.print(escaped(text))

    @contextmanager
    def progress(self, text: str, total: int) -> Iterator[Advance]:
        """A bar while the step lasts. Without a total there is nothing to count."""
        columns = (TextColumn("{task.description}"), BarColumn(), DownloadColumn(), TimeRemainingColumn())
        is_quiet = not self._console.is_terminal
        with Progress(
            *columns if total else columns[:2], console=self._console, transient=True, disable=is_quiet
        ) as bar:
            task = bar.add_task(escaped(text), total=total or None)
            yield lambda count: bar.advance(task, count)
