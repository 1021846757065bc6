"""All log lines of a test's pods, in the order in which the test has learned of them."""

from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import islice

from kube32.testing import logs
from kube32.testing.history.spool import Spool
from kube32.testing.logs import Line

STEP = ""
"""The name in place of a pod's for the line that marks the start of a step."""
_TAIL_LINES = 200
# More lines than the buffers of a node hold.
_KNOWN_LINES = 50_000


class LogHistory:
    """`lines` has each line with the name of its pod. A search begins at the index `first_searched`."""

    def __init__(self) -> None:
        self.lines: Spool[tuple[str, Line]] = Spool()
        self.first_searched = 0
        self._tails: defaultdict[str, deque[Line]] = defaultdict(partial(deque, maxlen=_TAIL_LINES))
        self._known: dict[tuple[str, Line], None] = {}

    def add(self, pod: str, unix_us: int, text: str) -> Line:
        """Adds a line that a node has sent, or one of the test's own."""
        line = Line(unix_us, text, len(self.lines))
        self._append(pod, line)
        return line

    def merge(self, pod: str, lines: Iterable[Line]) -> None:
        """Adds the lines of a node's buffer that no earlier read has returned."""
        for line in lines:
            key = pod, line
            if key in self._known:
                del self._known[key]
            else:
                self._append(pod, line)
            self._known[key] = None
        excess = max(0, len(self._known) - _KNOWN_LINES)
        for key in list(islice(self._known, excess)):
            del self._known[key]

    @property
    def pods(self) -> set[str]:
        """The names of the pods that have logged."""
        return self._tails.keys() - {STEP}

    def tail(self, pod: str) -> list[Line]:
        """Returns the newest lines of a pod."""
        return list(self._tails.get(pod, ()))

    def _append(self, pod: str, line: Line) -> None:
        self.lines.append((pod, line))
        self._tails[pod].append(line)


class Search:
    """Finds a text, which may span lines, in the logs of the pods that `is_searched` accepts."""

    def __init__(self, log: LogHistory, wanted: str, is_searched: Callable[[str], bool]) -> None:
        self._log = log
        self._wanted = wanted
        self._is_searched = is_searched
        self._next = log.first_searched
        span = wanted.removesuffix("\n").count("\n") + 1
        self._windows: defaultdict[str, deque[Line]] = defaultdict(partial(deque, maxlen=span))

    def further_matches(self) -> Iterator[Line]:
        """Yields the first line of each occurrence that no earlier call has reached."""
        for pod, line in self._log.lines.since(self._next):
            self._next += 1
            window = self._windows[pod]
            window.append(line)
            first = next(logs.matches(window, self._wanted), None)
            if first and pod != STEP and self._is_searched(pod):
                yield first
