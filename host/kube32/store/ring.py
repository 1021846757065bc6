"""The last changes of all kinds, for watches that resume (specification, "Versions and watches").

A change that falls out of the ring raises the low-water mark of its resource. So a watch is too old only if the
ring has lost a change of the watch's own resource that it has not seen.
"""

from collections import deque
from collections.abc import Callable
from itertools import takewhile
from typing import Any

from kube32.store.entry import Change, Entry, restamp

Match = Callable[[dict[str, Any]], bool]
# Watches that keep up read only the newest records. The others hold just the JSON, which the capacity counts.
_PARSED_RECORDS = 256


def resource_of_key(key: str) -> str:
    """Returns the resource of a key or prefix: "/registry/pods/" for "/registry/pods/default/web"."""
    first = key.find("/", 1)
    second = key.find("/", first + 1)
    return key[: second + 1] if first > 0 and second > 0 else key


class Record:
    """A change in the ring."""

    __slots__ = ("_left", "change", "resource", "size")

    def __init__(self, change: Change) -> None:
        self.change = change
        self.resource = resource_of_key(change.key)
        # What it keeps in memory beside the store: the states that are no longer there.
        self.size = len(change.old.value) if change.old is not None else 0
        if change.type == "DELETED":
            self.size += len(change.entry.value)
        self._left: Entry | None = None

    def seen_through(self, match: Match | None) -> tuple[str, Entry] | None:
        """Returns the type and object of the event that a watch with `match` sees; None if it sees none."""
        change = self.change
        if match is None:
            return change.type, change.entry
        before = change.old is not None and match(change.old.obj)
        if change.type != "DELETED" and match(change.entry.obj):
            return "MODIFIED" if before else "ADDED", change.entry
        return ("DELETED", self._last_seen()) if before else None

    def shrink(self) -> None:
        """Frees the parsed forms of the states that only the ring keeps."""
        self._left = None
        if self.change.old is not None:
            self.change.old.drop_parsed()
        if self.change.type == "DELETED":
            self.change.entry.drop_parsed()

    def _last_seen(self) -> Entry:
        """Returns the old object with the change's revision, for watches that no longer match it."""
        if self.change.type == "DELETED" or self.change.old is None:
            return self.change.entry
        if self._left is None:
            self._left = restamp(self.change.old, self.change.revision)
        return self._left


class EventRing:
    """`size` records at most, which keep `capacity` bytes of old states. A record that needs more by itself is not
    kept: it would cost all other resources their history.

    Watches may resume from `boot` on. Guarded by the hub's lock.
    """

    def __init__(self, size: int, capacity: int, boot: int) -> None:
        self.size = size
        self.boot = boot
        self.seen = boot
        self._capacity = capacity
        self._bytes = 0
        self._records: deque[Record] = deque()
        self._lost: dict[str, int] = {}
        self._newest: dict[str, int] = {}

    def append(self, change: Change) -> Record:
        """Adds a change, and drops the oldest ones if the ring is full."""
        records = self._records
        record = Record(change)
        if record.size > self._capacity:
            self._lose(record)
        else:
            records.append(record)
            self._bytes += record.size
            if len(records) > _PARSED_RECORDS:
                records[-_PARSED_RECORDS - 1].shrink()
        while len(records) > self.size or self._bytes > self._capacity:
            oldest = records.popleft()
            self._bytes -= oldest.size
            self._lose(oldest)
        self.seen = self._newest[record.resource] = change.revision
        return record

    def _lose(self, record: Record) -> None:
        self._lost[record.resource] = max(self._lost.get(record.resource, 0), record.change.revision)

    def oldest(self, resource: str) -> int:
        """Returns the resource's low-water mark: the earliest revision from which a watch misses nothing."""
        return max(self._lost.get(resource, 0), self.boot)

    def newest(self, resource: str) -> int:
        """Returns the revision of the resource's last change; 0 if there was none."""
        return self._newest.get(resource, 0)

    def after(self, revision: int) -> list[Record]:
        """Returns the records with later revisions, oldest first."""
        found = list(takewhile(lambda record: record.change.revision > revision, reversed(self._records)))
        found.reverse()
        return found

    @property
    def fading(self) -> int:
        """The revision before which the ring soon loses changes; 0 while it has room."""
        if not self._records or (2 * len(self._records) < self.size and 2 * self._bytes < self._capacity):
            return 0
        return self._records[len(self._records) // 2].change.revision
