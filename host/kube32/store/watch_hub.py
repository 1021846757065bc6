"""WatchHub: feeds watches from the store (specification, "Versions and watches").

The store tells it of changes by ascending revision, in any thread, without the store's lock. Who needs both locks
takes the hub's first; so a function given to `Store.update`, which runs under the store's, must not open a
watch. watch_stream.py says what a watch goes through.
"""

import asyncio
from collections.abc import Callable, Hashable, Iterator
from threading import Lock, RLock

from kube32.contract import Limits
from kube32.store.entry import Change, Entry, restamp
from kube32.store.errors import TooManyStreams, WatchExpired
from kube32.store.reading import ReadingStore
from kube32.store.ring import EventRing, Match, resource_of_key
from kube32.store.watch_stream import Scope, WatchEvent, WatchStream

_REFRESH_SHARE = 1 / 8


class WatchHub:
    """All watches of a store, and the count of the streams that have a cap.

    Watches cannot resume from before the hub was made: the revision at that time is the boot revision.
    `places` is another hub whose streams count together with this one's. `loop` is not used: a stream belongs to
    the event loop that reads it.
    """

    def __init__(
        self,
        store: ReadingStore,
        limits: Limits,
        *,
        loop: asyncio.AbstractEventLoop | None = None,
        places: "WatchHub | None" = None,
    ) -> None:
        self.lock = RLock()
        self._store = store
        self._limits = limits
        self._closed = False
        # By prefix, so that a change costs only the watches that it may concern.
        self._streams: dict[str, list[WatchStream]] = {}
        self._releases: dict[WatchStream, Callable[[], None]] = {}
        self._identities: dict[WatchStream, Hashable] = {}  # the oldest first
        self._places: _Places = _Places(limits) if places is None else places._places
        self._turned = 0.0
        with self.lock:
            # A computed store delivers changes when it is first read: the boot revision is the one after that.
            self._ring = self._empty_ring()
            self._unsubscribe = store.subscribe("/registry/", self._changed)
            self._ring = self._empty_ring()

    def _empty_ring(self) -> EventRing:
        return EventRing(self._limits.watch_ring_events, self._limits.watch_ring_bytes, self._store.revision)

    @property
    def stream_count(self) -> int:
        """Open streams that count against `watch_streams` or `node_watch_streams`, logs included."""
        return self._places.count

    @property
    def seen(self) -> int:
        """The revision up to which streams have been fed."""
        return self._ring.seen

    def take_stream(self, *, node: bool = False) -> Callable[[], None]:
        """Takes one of `watch_streams` places, or of `node_watch_streams`. Returns a function that frees it.

        Raises TooManyStreams.
        """
        return self._places.take(node)

    def open(
        self,
        prefix: str,
        *,
        resource_prefix: str,
        since: int | None,
        match: Match | None = None,
        bookmarks: bool = False,
        initial_events_end: bool = False,
        counted: bool = True,
        node: bool = False,
        identity: Hashable = None,
    ) -> WatchStream:
        """Returns a watch of the keys under `prefix`, which is within `resource_prefix` ("/registry/pods/").

        `since` None or 0: ADDED for what `match` accepts now, then what happens. `since` N: what happened
        after N. An object that begins or ceases to match is ADDED or DELETED. `initial_events_end` ends the
        list with a marked BOOKMARK; `bookmarks` asks for the others. Raises WatchExpired if the ring has lost
        an event of the resource later than N, if N is before the boot revision or is not in use yet;
        TooManyStreams if `counted` and no place is free; `node`: a node's place.

        A newer watch with the same `identity` means that the client has abandoned the older one, whose connection
        may never report that. When a watch with an identity is refused, abandoned ones end, so that its retry succeeds.
        """
        resource = resource_of_key(resource_prefix)
        if not prefix.startswith(resource_prefix) or resource.count("/") != 3:
            raise ValueError(f"prefix {prefix!r} is not within a resource's {resource_prefix!r}")
        scope = Scope(prefix, resource, match, bookmarks, initial_events_end)
        with self.lock:
            if since:
                self._check(since, resource)
            try:
                release = self.take_stream(node=node) if counted else None
            except TooManyStreams:
                if identity is not None:
                    self._end_abandoned(identity)
                raise
            stream = WatchStream(self, scope, self._limits, since or 0)
            if release is not None:
                self._releases[stream] = release
                if identity is not None:
                    self._identities[stream] = identity
            self._streams.setdefault(prefix, []).append(stream)
            try:
                if since:
                    stream.go_live(self._ring.after(since))
                else:
                    stream.list_entries(*self._store.scan(prefix))
            except Exception:  # the match function's
                stream.close()
                raise
            if self._closed:
                stream.close()
        return stream

    def _end_abandoned(self, refused: Hashable) -> None:
        newer = {refused}
        for stream, identity in reversed(list(self._identities.items())):
            if identity in newer:
                stream.close()
            newer.add(identity)

    def _check(self, since: int, resource: str) -> None:
        oldest = self._ring.oldest(resource)
        if since < oldest or since > self._store.revision:
            raise WatchExpired(since, oldest)

    def catch_up(self, stream: WatchStream) -> None:
        """Goes on with a stream whose list is read: live if the ring reaches back to the list, otherwise with a
        list of the differences.
        """
        with self.lock:
            if self._ring.oldest(stream.scope.resource) <= stream.revision:
                stream.go_live(self._ring.after(stream.revision))
            else:
                entries, revision = self._store.scan(stream.scope.prefix)
                stream.list_further(_difference(stream, entries, revision), revision)

    def detach(self, stream: WatchStream) -> None:
        """Stops feeding the stream and frees its place."""
        with self.lock:
            streams = self._streams.get(stream.scope.prefix, [])
            if stream in streams:
                streams.remove(stream)
                if not streams:
                    del self._streams[stream.scope.prefix]
            self._identities.pop(stream, None)
            release = self._releases.pop(stream, None)
            if release is not None:
                release()

    def end(self, prefix: str) -> None:
        """Ends the watches of keys under `prefix`, after the events that they have until now."""
        with self.lock:
            for stream in self._all():
                if stream.scope.prefix.startswith(prefix):
                    stream.finish()

    def close(self) -> None:
        """Ends all streams and the subscription to the store. A watch that is opened later ends at once."""
        self._unsubscribe()
        with self.lock:
            self._closed = True
            for stream in self._all():
                stream.close()

    def _all(self) -> list[WatchStream]:
        return [stream for streams in self._streams.values() for stream in streams]

    def _changed(self, change: Change) -> None:
        with self.lock:
            if change.revision <= self._ring.boot:
                return
            record = self._ring.append(change)
            for prefix in _prefixes(change.key):
                for stream in self._streams.get(prefix, ())[:]:
                    if stream.live:
                        stream.feed(record)
            self._refresh(record.size)

    def _refresh(self, size: int) -> None:
        """Whenever a share of the ring is new, looks for readers who would soon be too far behind to resume."""
        limits = self._limits
        self._turned += max(1 / limits.watch_ring_events, size / limits.watch_ring_bytes)
        if self._turned >= _REFRESH_SHARE:
            self._turned = 0.0
            fading = self._ring.fading
            for stream in self._all() if fading else ():
                stream.refresh(self._ring.newest(stream.scope.resource), fading)


class _Places:
    """How many streams are open, of users and of nodes."""

    def __init__(self, limits: Limits) -> None:
        self._most = {False: limits.watch_streams, True: limits.node_watch_streams}
        self._taken = {False: 0, True: 0}
        self._lock = Lock()

    @property
    def count(self) -> int:
        return sum(self._taken.values())

    def take(self, node: bool) -> Callable[[], None]:
        taken = [True]
        with self._lock:
            if self._taken[node] >= self._most[node]:
                raise TooManyStreams(self._most[node])
            self._taken[node] += 1

        def release() -> None:
            with self._lock:
                if taken:
                    taken.clear()
                    self._taken[node] -= 1

        return release


def _prefixes(key: str) -> Iterator[str]:
    """Yields what a watch that covers a key may have as its prefix: the key, its namespace, its resource."""
    yield key
    end = key.rfind("/")
    while end > 0:
        yield key[: end + 1]
        end = key.rfind("/", 0, end)


def _difference(stream: WatchStream, entries: list[Entry], revision: int) -> list[WatchEvent]:
    """Returns the events that lead from what the stream has listed to `entries`, the state at `revision`."""
    match = stream.scope.match
    gone = dict(stream.listed)
    events: list[WatchEvent] = []
    for entry in entries:
        known = gone.get(entry.key)
        if entry.revision <= stream.revision:
            gone.pop(entry.key, None)
        elif match is None or match(entry.obj):
            gone.pop(entry.key, None)
            events.append(WatchEvent("MODIFIED" if known else "ADDED", entry, entry.revision))
    events.sort(key=lambda event: event.revision)
    events.extend(WatchEvent("DELETED", restamp(entry, revision), revision) for entry in gone.values())
    return events
