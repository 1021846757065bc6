"""The one record against which the steps of a test are judged.

In virtual time, the nodes send each event, log line and exit. In real time, the record has the pin changes, and what
the monitor reads from the nodes' buffers.
"""

import asyncio
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

from kube32.system.virtual_time.protocol import Entry, Kind, entries_in
from kube32.testing.history.log import STEP, LogHistory
from kube32.testing.history.messages import Message, MessageHistory, is_reserved
from kube32.testing.history.pins import PinHistory
from kube32.testing.history.readings import ReadingHistory
from kube32.testing.incidents import Incidents
from kube32.testing.logs import Line
from kube32.testing.timing.real import RealTime

_RUN_LINES = 200
# A traceback that a node sends in two parts is found with so many earlier lines.
_OVERLAP_LINES = 60


class Record:
    """Devices and pods of `namespace` go by their names, and others by NAMESPACE/NAME.

    The pods in `built_in` run none of the project's code, so their logs are not searched for exceptions.
    """

    def __init__(self, pin_file: Path, time: RealTime) -> None:
        self.time = time
        self.pins = PinHistory(pin_file, time.timeline)
        self.readings = ReadingHistory()
        self.log = LogHistory()
        self.messages = MessageHistory()
        self.incidents = Incidents()
        self.namespace = "default"
        self.built_in: Collection[str] = ()
        self.stops_at = 0
        """The kinds of entry that the nodes must send at once."""
        self._is_awaited: Callable[[], bool] = lambda: False
        self._is_message_awaited: Callable[[], bool] = lambda: False
        self._news = asyncio.Event()
        self._runs: defaultdict[str, deque[Line]] = defaultdict(partial(deque, maxlen=_RUN_LINES))
        """The last lines of each pod since its last exit."""

    def begin(self, step: str) -> None:
        """Attributes all that follows to the step with this title."""
        self.update()
        self.pins.step = self.incidents.step = step
        self.note(step)

    def note(self, text: str) -> None:
        """Adds a line of the test's own to the log."""
        self.log.add(STEP, self.time.unix_us_at(self.time.node_ms), text)

    def label(self, test_ms: int) -> str:
        """Returns how a report shows a time of the test."""
        return self.time.timeline.label(test_ms) if self.time.is_virtual else f"{test_ms / 1000:.3f} s"

    def update(self) -> None:
        """Reads the pin changes until now."""
        self.pins.update(self.time.node_ms)

    def note_stop(self) -> None:
        """Records that the nodes are about to stop. A later step no longer finds the earlier lines and messages."""
        self.pins.open_all(self.time.node_ms)
        self.readings.end_all(self.time.test_ms)
        self.log.first_searched = len(self.log.lines)
        self.messages.first_searched = len(self.messages.all)
        self._runs.clear()

    def note_stop_of(self, board: str, devices: Collection[str]) -> None:
        """Records that one board is about to stop, with its Devices. `board` is as in a Pin."""
        self.pins.open_all(self.time.node_ms, board)
        self.readings.end_all(self.time.test_ms, devices)

    def wake(self) -> None:
        """Ends a `rest` now."""
        self._news.set()

    @contextmanager
    def awaiting(self, kind: Kind, is_awaited: Callable[[], bool]) -> Iterator[None]:
        """Meanwhile, `rest` ends at the first entry of this kind after which `is_awaited` returns true."""
        self.stops_at, self._is_awaited = kind.value, is_awaited
        try:
            yield
        finally:
            self.stops_at, self._is_awaited = 0, lambda: False

    @contextmanager
    def awaiting_message(self, is_awaited: Callable[[], bool]) -> Iterator[None]:
        """Meanwhile, `rest` ends at the first MQTT message after which `is_awaited` returns true."""
        self._is_message_awaited = is_awaited
        try:
            yield
        finally:
            self._is_message_awaited = lambda: False

    def add_message(self, topic: str, payload: bytes, is_retained: bool) -> None:
        """Adds an MQTT message that the cluster has just published. The log gets only those of pods."""
        message = Message(self.time.test_ms, topic, payload, is_retained)
        self.messages.all.append(message)
        if not is_reserved(topic):
            self.note(f"MQTT from the project: {message}")
        if self._is_message_awaited():
            self._news.set()

    async def rest(self, seconds: float) -> None:
        """Lets time pass. It returns early after an exception, an exit or an awaited entry."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._news.wait()
        self._news.clear()
        self.update()

    def take(self, trailer: bytes) -> bool:
        """Adds the entries of a node's report. Returns whether the test must run before the clock moves on."""
        count, kinds = self.incidents.count, 0
        new_lines: defaultdict[str, int] = defaultdict(int)
        for entry in entries_in(trailer):
            kinds |= entry.kind
            name = entry.source.removeprefix(f"{self.namespace}/")
            if entry.kind == Kind.EVENT:
                self._add_event(name, entry)
            elif entry.kind == Kind.LINE:
                self._add_line(name, entry)
                new_lines[name] += 1
                if new_lines[name] + _OVERLAP_LINES >= _RUN_LINES:
                    self._find_incidents(name, new_lines.pop(name))
            elif entry.kind == Kind.EXIT:
                self._add_exit(name, entry)
            else:
                self.update()
        for pod, line_count in new_lines.items():
            self._find_incidents(pod, line_count)
        has_news = self.incidents.count > count or (bool(kinds & self.stops_at) and self._is_awaited())
        if has_news:
            self._news.set()
        return has_news

    def _add_event(self, device: str, entry: Entry) -> None:
        timeline = self.time.timeline
        if not timeline.is_paused(entry.at_ms):
            self.readings.add(device, timeline.test_ms(entry.at_ms), entry.payload)

    def _add_line(self, pod: str, entry: Entry) -> None:
        line = self.log.add(pod, self.time.unix_us_at(entry.at_ms), entry.payload.decode(errors="replace"))
        self._runs[pod].append(line)

    def _find_incidents(self, pod: str, line_count: int) -> None:
        if pod not in self.built_in:
            self.incidents.add_log(pod, list(self._runs[pod])[-line_count - _OVERLAP_LINES :])

    def _add_exit(self, pod: str, entry: Entry) -> None:
        code, _, message = entry.payload.decode(errors="replace").partition(" ")
        unix_us = self.time.unix_us_at(entry.at_ms)
        note = self.log.add(STEP, unix_us, f"pod {pod} exited with code {code}")
        terminated = {"exitCode": int(code), "message": message}
        lines = list(self._runs.pop(pod, ()))
        self.incidents.add_exit(pod, f"{pod}/{note.repeat}", terminated, lines, unix_us / 1e6)
