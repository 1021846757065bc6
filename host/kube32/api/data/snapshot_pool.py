"""The snapshot pool: holds the data of Checkpoints outside the object store, in memory or in files.

Implements "Checkpoint objects and data" of the specification. If space runs out, the snapshots of finished
migrations are dropped and then the oldest, except those that a move uses, a pod refers to or a user keeps, and each
pod's latest periodic checkpoint. That one makes way only for its complete successor. Without files bytes count as soon
as they arrive, so that memory stays bounded. With files others go only when a snapshot is complete: it may break off,
since nodes die.
"""

import asyncio
import logging
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from kube32.api.data.snapshot_files import SnapshotDamaged, SnapshotFacts, SnapshotFiles, read_facts
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.model.checkpoints import awaits, is_kept, is_open, is_periodic, latest_periodic, phase_of
from kube32.model.objects import Obj, name_of, namespace_of, spec_of
from kube32.store import Change, Entry, NotFound, StorageFull, Store

_LOG = logging.getLogger(__name__)
_IN_USE_PHASES = ("Saving", "Moving")

_SEGMENT = 65536


class SnapshotTooLarge(Exception):
    """A snapshot is larger than the pool, or than what periodic and kept checkpoints leave of it."""


class NoRoom(SnapshotTooLarge):
    """A snapshot does not fit now, because others are in use or on their way. Later it may."""


@dataclass(frozen=True, slots=True, eq=False)
class StoredSnapshot:
    """The bytes of a snapshot, or the file that has them.

    Bytes stay valid while somebody holds this object, even if the pool drops it.
    """

    segments: tuple[bytearray, ...]
    size: int
    facts: SnapshotFacts
    file: Path | None = None

    def chunks(self) -> Iterator[memoryview]:
        """Yields the bytes in order without copying them."""
        left = self.size
        for segment in self.segments:
            yield memoryview(segment)[: min(left, len(segment))].toreadonly()
            left -= len(segment)

    def __bytes__(self) -> bytes:
        return b"".join(self.chunks())


class Incoming:
    """A snapshot that is being received. Until `commit`, the snapshot that it replaces stays available.

    `slot` is the key of that one: its own key, or that of the pod's previous periodic checkpoint.
    """

    def __init__(self, pool: "SnapshotPool", key: str, announced: int) -> None:
        self.key = key
        self.slot = pool.slot_of(key)
        self.size = 0
        self.announced = announced
        self._pool = pool
        self._segments: list[bytearray] = []
        self._file: Path | None = None
        self._open = True

    def write(self, data: bytes | memoryview) -> None:
        """Adds received bytes.

        Raises SnapshotTooLarge if the pool is full, ValueError if the announced size is exceeded.
        """
        view = memoryview(data)
        if self.size + len(view) > self.announced:
            raise ValueError(f"the snapshot exceeds its declared size of {self.announced} bytes")
        if self._pool.files is None:
            self._pool.make_room(self, len(view))
        while view:
            used = self.size % _SEGMENT
            if not used:
                # Allocate at most one segment ahead: the client may not send as much as it announced.
                self._segments.append(bytearray(min(_SEGMENT, self.announced - self.size)))
            part = min(len(view), _SEGMENT - used)
            self._segments[-1][used : used + part] = view[:part]
            self.size += part
            view = view[part:]

    async def keep(self, uid: str, facts: SnapshotFacts) -> None:
        """Makes the received bytes durable, if the pool keeps files. `uid` is the Checkpoint's. Raises OSError."""
        files = self._pool.files
        if files is None:
            return
        writing = asyncio.ensure_future(asyncio.to_thread(files.write, uid, facts, self._chunks()))
        try:
            self._file = await asyncio.shield(writing)
        except asyncio.CancelledError:
            # The thread cannot be stopped: what it writes goes when it is done.
            writing.add_done_callback(self._remove_written)
            raise

    def make_room(self) -> None:
        """Drops what has to go for the complete snapshot. Raises SnapshotTooLarge if there is no room for it now."""
        self._pool.make_room(self, 0)

    @property
    def is_written(self) -> bool:
        """Whether the received bytes are in a file."""
        return self._file is not None

    def _remove_written(self, writing: "asyncio.Future[Path]") -> None:
        if not writing.cancelled() and writing.exception() is None:
            self._pool.remove(self.key, writing.result())

    def _chunks(self) -> list[memoryview]:
        left = self.size
        found = []
        for segment in self._segments:
            found.append(memoryview(segment)[: min(left, len(segment))])
            left -= len(segment)
        return found

    def commit(self, facts: SnapshotFacts) -> StoredSnapshot:
        """Stores the received bytes. They replace an older snapshot of the same key."""
        segments = () if self._file is not None else tuple(self._segments)
        snapshot = StoredSnapshot(segments, self.size, facts, self._file)
        self._pool.store(self, snapshot)
        self._open = False
        return snapshot

    def abort(self) -> None:
        """Drops the received bytes, unless they have been committed."""
        if self._open:
            self._open = False
            self._pool.end(self)
            if self._file is not None:
                self._pool.remove(self.key, self._file)


class SnapshotPool:
    """All snapshots, by the store key of their Checkpoint.

    `protected` says which ones must not be dropped; `on_dropped` gets the key of each that was dropped for another.
    The `obsolete` ones are dropped first. `lasting` are the protected ones that are not worth waiting for.
    `predecessor` gives the key of the snapshot that a new one supersedes, or "". Those that are `kept`
    may together take half of the pool, so that periodic checkpoints have space.
    """

    def __init__(
        self,
        limits: Limits,
        protected: Callable[[str], bool],
        on_dropped: Callable[[str], None] = lambda _: None,
        files: SnapshotFiles | None = None,
        obsolete: Callable[[str], bool] = lambda _: False,
        lasting: Callable[[str], bool] = lambda _: False,
        predecessor: Callable[[str], str] = lambda _: "",
        kept: Callable[[str], bool] = lambda _: False,
    ) -> None:
        self._kept = kept
        self.files = files
        self._lasting = lasting
        self._predecessor = predecessor
        self._obsolete = obsolete
        self._limit = limits.snapshot_pool_bytes
        self._protected = protected
        self._on_dropped = on_dropped
        self._stored: dict[str, StoredSnapshot] = {}  # oldest first
        self._stored_bytes = 0
        self._incoming: set[Incoming] = set()

    @property
    def used_bytes(self) -> int:
        """The number of bytes in use. A snapshot and its replacement count as the larger of the two."""
        received: dict[str, int] = {}
        for incoming in self._incoming:
            received[incoming.slot] = received.get(incoming.slot, 0) + incoming.size
        extra = sum(max(0, size - self._size(key)) for key, size in received.items())
        return self._stored_bytes + extra

    def get(self, key: str) -> StoredSnapshot | None:
        """Returns the snapshot of a Checkpoint, or None."""
        return self._stored.get(key)

    def slot_of(self, key: str) -> str:
        """The key of the stored snapshot that a new one for `key` replaces; `key` itself if there is none."""
        older = "" if key in self._stored else self._predecessor(key)
        return older if older in self._stored else key

    def forget(self, key: str) -> None:
        """Drops a snapshot if it exists."""
        snapshot = self._stored.pop(key, None)
        if snapshot is not None:
            self._stored_bytes -= snapshot.size
            if snapshot.file is not None:
                snapshot.file.unlink(missing_ok=True)

    def remove(self, key: str, file: Path) -> None:
        """Deletes a file that was written in vain, unless it is the stored snapshot of the key."""
        stored = self._stored.get(key)
        if stored is None or stored.file != file:
            file.unlink(missing_ok=True)

    def adopt(self, key: str, snapshot: StoredSnapshot) -> None:
        """Takes a snapshot of an earlier life of the control plane."""
        self._stored[key] = snapshot
        self._stored_bytes += snapshot.size

    def begin(self, key: str, size: int) -> Incoming:
        """Starts to receive `size` bytes, for which there will be room. Raises SnapshotTooLarge if they cannot fit.

        Drops nothing yet.
        """
        self.check(key, size)
        incoming = Incoming(self, key, size)
        self._incoming.add(incoming)
        return incoming

    def put(self, key: str, data: bytes, facts: SnapshotFacts) -> StoredSnapshot:
        """Stores a complete snapshot. Raises SnapshotTooLarge."""
        incoming = self.begin(key, len(data))
        try:
            incoming.write(data)
            return incoming.commit(facts)
        finally:
            incoming.abort()

    def check(self, key: str, size: int) -> None:
        """Raises SnapshotTooLarge if a snapshot of `size` bytes cannot be stored under `key`."""
        if size > self._limit:
            raise SnapshotTooLarge(text.answers.snapshot_too_large(found=size, limit=self._limit))
        if self._kept(key):
            self._check_kept(key, size)
        slot = self.slot_of(key)
        awaited = {i.slot: i.announced for i in self._incoming if i.slot != slot}
        if size <= self._limit - self._stored_bytes - sum(awaited.values()):
            return
        for other, snapshot in self._stored.items():
            if other != slot and snapshot.size > awaited.get(other, 0) and self._protected(other):
                awaited[other] = snapshot.size
        if size > self._limit - sum(awaited.values()):
            refusal = self._no_room(size, self._limit - sum(awaited.values()))
            lasting = sum(self._size(other) for other in awaited if self._lasting(other))
            raise SnapshotTooLarge(str(refusal)) if size > self._limit - lasting else refusal

    def _check_kept(self, key: str, size: int) -> None:
        sizes = [(other, snapshot.size) for other, snapshot in self._stored.items()]
        sizes += [(incoming.key, incoming.announced) for incoming in self._incoming]
        taken = sum(count for other, count in sizes if other != key and self._kept(other))
        free = max(self._limit // 2 - taken, 0)
        if size > free:
            raise SnapshotTooLarge(text.answers.snapshot_kept(found=size, free=free))

    def make_room(self, incoming: Incoming, more: int) -> None:
        """Drops the oldest other snapshots until `more` bytes fit. Raises SnapshotTooLarge if that is impossible."""
        used = self.used_bytes
        own = sum(i.size for i in self._incoming if i.slot == incoming.slot)
        stored = self._size(incoming.slot)
        need = used + max(0, own + more - stored) - max(0, own - stored) - self._limit
        if need <= 0:
            return
        dropped = []
        for key, snapshot in sorted(self._stored.items(), key=lambda item: not self._obsolete(item[0])):
            if need <= 0:
                break
            if (
                key not in (incoming.key, incoming.slot)
                and not self._protected(key)
                and not self._is_replaced(key)
            ):
                dropped.append(key)
                need -= snapshot.size
        if need > 0:
            raise self._no_room(incoming.size + more, incoming.size + more - need)
        for key in dropped:
            self.forget(key)
            self._on_dropped(key)

    def store(self, incoming: Incoming, snapshot: StoredSnapshot) -> None:
        """Completes an Incoming: its snapshot becomes the stored one. A predecessor goes if both do not fit."""
        self._incoming.discard(incoming)
        older = self.slot_of(incoming.key)
        before = self._stored.get(incoming.key)
        if before is not None and before.file is not None and before.file == snapshot.file:
            # The same snapshot came again: its file stays.
            self._stored_bytes -= before.size
            del self._stored[incoming.key]
        self.forget(incoming.key)
        self._stored[incoming.key] = snapshot
        self._stored_bytes += snapshot.size
        if older != incoming.key and self.used_bytes > self._limit:
            self.forget(older)
            self._on_dropped(older)

    def end(self, incoming: Incoming) -> None:
        """Forgets an Incoming that was aborted."""
        self._incoming.discard(incoming)

    def _size(self, key: str) -> int:
        snapshot = self._stored.get(key)
        return 0 if snapshot is None else snapshot.size

    def _is_replaced(self, key: str) -> bool:
        """Whether a replacement is being received. Dropping the old snapshot would then free little or no memory."""
        return any(incoming.slot == key for incoming in self._incoming)

    def _no_room(self, size: int, free: int) -> NoRoom:
        fields = {"found": size, "free": max(free, 0), "limit": self._limit}
        return NoRoom(text.answers.snapshot_no_room(**fields))


def make_pool(store: Store, limits: Limits, files: SnapshotFiles | None = None) -> SnapshotPool:
    """Creates the pool of a store. It protects snapshots in use and drops those of deleted Checkpoints.

    With `files` it has the snapshots from before a restart. Checkpoints whose data are gone say so. Raises OSError.
    """
    pool = SnapshotPool(
        limits,
        lambda key: is_in_use(store, key),
        lambda key: note_gone(store, key, text.answers.data_displaced()),
        files,
        lambda key: _is_obsolete(store, key),
        lambda key: _is_lasting(store, key),
        lambda key: _predecessor(store, key),
        lambda key: (entry := store.get(key)) is not None and is_kept(entry.obj),
    )
    if files is not None:
        _take_up(pool, store, limits, files)
    for entry in store.scan(resource_of("Checkpoint").prefix)[0]:
        status = entry.obj.get("status") or {}
        if "sizeBytes" in status and "dataGone" not in status and pool.get(entry.key) is None:
            note_gone(store, entry.key, text.answers.data_restarted())

    def changed(change: Change) -> None:
        if change.type == "DELETED" or (
            change.old is not None and uid_of(change.old) != uid_of(change.entry)
        ):
            pool.forget(change.key)

    store.subscribe(resource_of("Checkpoint").prefix, changed)
    return pool


def _take_up(pool: SnapshotPool, store: Store, limits: Limits, files: SnapshotFiles) -> None:
    """Gives Checkpoints their snapshots of before the restart, and deletes the files of those that are gone."""
    files.open()
    by_uid = {uid_of(entry): entry for entry in store.scan(resource_of("Checkpoint").prefix)[0]}
    for uid, path, size in files.found():
        entry = by_uid.get(uid)
        if entry is None or pool.used_bytes + size > limits.snapshot_pool_bytes:
            path.unlink(missing_ok=True)
            continue
        try:
            # A power cut may have taken the status.
            is_measured = {"sizeBytes", "footprint"} <= (entry.obj.get("status") or {}).keys()
            facts = read_facts(path, limits, measure=not is_measured)
        except SnapshotDamaged:
            path.unlink(missing_ok=True)
            continue
        except OSError as error:
            _LOG.warning("cannot load snapshot %s; retrying at the next start: %s", path, error)
            continue
        # The last second of the status may be lost, the file is not. Of two files the later one counts.
        pool.forget(entry.key)
        with suppress(StorageFull):  # the Checkpoint says less than it could, and people can make room
            store.update(entry.key, partial(_with_data, facts=facts, size=size), agent=True)
        pool.adopt(entry.key, StoredSnapshot((), size, facts, path))


def _with_data(checkpoint: dict[str, Any], facts: SnapshotFacts, size: int) -> dict[str, Any]:
    status = {k: v for k, v in (checkpoint.get("status") or {}).items() if k != "dataGone"}
    lasts = {"dataLasts": True} if is_open(checkpoint) else {}
    checkpoint["status"] = {**status, **facts.status(size), **facts.footprint_over(status), **lasts}
    return checkpoint


def note_gone(store: Store, key: str, cause: str) -> None:
    """Writes into a Checkpoint's status why it has no data any more."""

    def note(checkpoint: dict[str, Any]) -> dict[str, Any]:
        checkpoint["status"] = {**checkpoint["status"], "dataGone": cause}
        return checkpoint

    with suppress(NotFound, StorageFull):  # deleted meanwhile, or there is no room to say it
        store.update(key, note, agent=True)


def is_in_use(store: Store, key: str) -> bool:
    """Whether a Checkpoint's data must stay: it is Saving, Moving or lasting, or a pod will be restored from it."""
    entry = store.get(key)
    if entry is None:
        return False
    if (entry.obj.get("status") or {}).get("phase") in _IN_USE_PHASES or _is_lasting(store, key):
        return True
    metadata = entry.obj["metadata"]
    pods, _ = store.scan(resource_of("Pod").object_key(metadata["namespace"], ""))
    return any(
        (pod.obj["metadata"].get("annotations") or {}).get(NAMES.ann_restore_from) == metadata["name"]
        for pod in pods
    )


def _is_lasting(store: Store, key: str) -> bool:
    """Whether the Checkpoint is kept, or is its pod's latest periodic checkpoint."""
    entry = store.get(key)
    if entry is None:
        return False
    latest = _latest_periodic(store, entry.obj)
    return is_kept(entry.obj) or (latest is not None and name_of(latest) == name_of(entry.obj))


def _predecessor(store: Store, key: str) -> str:
    """For a periodic checkpoint that is being saved: the key of the pod's previous one, unless that has to stay."""
    entry = store.get(key)
    older = _latest_periodic(store, entry.obj) if entry and phase_of(entry.obj) == "Saving" else None
    if older is None or is_kept(older):
        return ""
    pods, _ = store.scan(resource_of("Pod").object_key(namespace_of(older), ""))
    if any(awaits(pod.obj, older) for pod in pods):
        return ""
    return resource_of("Checkpoint").object_key(namespace_of(older), name_of(older))


def _latest_periodic(store: Store, checkpoint: Obj) -> Obj | None:
    """The latest periodic checkpoint of the same pod; None if this one is not periodic."""
    if not is_periodic(checkpoint):
        return None
    namespace = namespace_of(checkpoint)
    entries, _ = store.scan(resource_of("Checkpoint").object_key(namespace, ""))
    return latest_periodic((e.obj for e in entries), (namespace, str(spec_of(checkpoint).get("podName"))))


def _is_obsolete(store: Store, key: str) -> bool:
    """Whether the Checkpoint is that of a finished migration, after which any copy may be discarded."""
    entry = store.get(key)
    return entry is not None and phase_of(entry.obj) in ("Completed", "Failed")


def uid_of(entry: Entry) -> str:
    return str(entry.obj["metadata"].get("uid", ""))
