"""Journal: which changes of the store reach the log, and when (specification, "Persistence journal").

A durable change goes with the next commit, and its writer waits for that. Changes that arrive during a commit share
the next one. A controller's change and a heartbeat wait until they are due, and only the newest state of a key is
written. The journal also reserves revisions, so that no revision is used again after a restart.
"""

import logging
import time
from collections.abc import Callable
from dataclasses import dataclass
from heapq import nsmallest
from threading import Condition, Lock, Thread

from kube32.contract import K32L, NAMES, Limits, text
from kube32.formats.k32l import FILES_PREFIX, stored_bytes
from kube32.store.entry import Change, Entry, parsed_if_as_long, same_content
from kube32.store.errors import JournalFailed, StorageFull
from kube32.store.flash import Flash, FlashError
from kube32.store.flash_log import FlashLog
from kube32.store.persist_policy import Persist
from kube32.store.recovery import Write

_log = logging.getLogger(__name__)
# After a shorter time the pace is not known.
_TELLING_S = 600.0
_YEAR_S = 365.25 * 86400
_BIGGEST = 3
# A flush is begun this much before it is due, so that it is done in time.
_LEAD = 0.8
_NOW = float("-inf")
# Key bytes beside the largest value.
_KEY_BYTES = 1024


@dataclass(slots=True)
class _Pending:
    """A key's newest state, which is not in the log yet. `base` is the state that is, or None."""

    entry: Entry | None
    base: Entry | None
    due: float
    revision: int


def text_of(key: bytes) -> str:
    """Returns a key of the log as text, also if it is not UTF-8 (which no store writes)."""
    return key.decode("utf-8", "backslashreplace")


def open_log(flash: Flash, limits: Limits) -> FlashLog:
    """Recovers the log on `flash` and returns it. Raises LogUnreadable, FlashError."""
    return FlashLog.open(
        flash,
        live_bytes=limits.journal_live_bytes + limits.journal_update_reserve_bytes,
        record_bytes=stored_bytes(_KEY_BYTES, limits.store_value_bytes),
        revision_block=limits.journal_revision_block,
    )


class Journal:
    """What stands between a store and its log. Any thread may call.

    `start` starts a thread that flushes what is due. Tests, which have a clock of their own, call `flush_due`.
    """

    def __init__(
        self,
        log: FlashLog,
        limits: Limits,
        clock: Callable[[], float] = time.monotonic,
        first_revision: int = 0,
    ) -> None:
        self._log = log
        self._first = first_revision
        self._clock = clock
        self._began = clock()
        self._capacity = limits.journal_live_bytes
        self._reserve_bytes = limits.journal_update_reserve_bytes
        self._growth_bytes = limits.journal_update_growth_bytes
        self._block = limits.journal_revision_block
        self._controller_s = limits.journal_controller_flush_ms / 1000
        self._heartbeat_s = limits.journal_heartbeat_flush_ms / 1000
        self._lock = Lock()
        self._committing = Lock()
        self._changed = Condition(self._lock)
        self._pending: dict[str, _Pending] = {}
        self._sizes = {text_of(key): size for key, size in log.sizes()}
        self._live = sum(self._sizes.values())
        self._noted = 0
        self._heartbeats_from = self._began
        self._wanted_mark = 0
        self._thread: Thread | None = None
        self._stopping = False
        self._writes_since: float | None = None
        self.durable_upto = 0
        self.failure = ""

    # --- what the store asks ---

    def check(self, key: str, size: int, old: Entry | None, *, agent: bool, vital: bool) -> None:
        """Raises StorageFull if there is no room for a key with a value of `size` bytes.

        A value may always shrink. A new object must fit into the live capacity. Beyond that is a reserve. Updates
        by nodes and controllers may use half of it, small ones by users three quarters. `vital` ones and Nodes, new
        ones too, may use the whole: so people can always make room, and no move stops half-way.
        """
        known = self._sizes.get(key, 0)
        growth = stored_bytes(len(key.encode()), size) - known
        if growth <= 0:
            return
        room = self._capacity
        if vital or key.startswith(NAMES.nodes_prefix):
            room += self._reserve_bytes
        elif old is not None and agent:
            room += self._reserve_bytes // 2
        elif old is not None and growth <= self._growth_bytes:
            room += self._reserve_bytes * 3 // 4
        if self._live + growth > room:
            raise StorageFull(key, self._full(growth))

    @property
    def hangs_s(self) -> float:
        """For how long the disk has not answered."""
        since = self._writes_since
        return 0.0 if since is None else self._clock() - since

    def check_open(self, key: str) -> None:
        """Raises JournalFailed if a write of the journal has ever failed."""
        if self.failure:
            raise JournalFailed(key, self.failure)

    def note(self, change: Change, persist: Persist) -> None:
        """Takes the store's next change. Called under the store's lock, so by ascending revision."""
        entry = None if change.type == "DELETED" else change.entry
        # One critical section: a commit in between would declare the revision durable without its change.
        with self._lock:
            self._use(change.revision)
            if persist == Persist.NEVER:
                return
            self._resize(change.key, entry)
            due = self._due(persist)
            waiting = self._pending.get(change.key)
            if waiting is None:
                waiting = self._pending[change.key] = _Pending(entry, change.old, due, change.revision)
            else:
                waiting.entry, waiting.revision = entry, change.revision
                waiting.due = min(waiting.due, due)
            if persist == Persist.DURABLE:
                # Written even if the log has the same content: the answer names this revision.
                waiting.base = None
            else:
                self._changed.notify()

    def note_revision(self, revision: int) -> None:
        """Notes that a revision is used, and has another block reserved before this one is used up."""
        with self._lock:
            self._use(revision)

    def _use(self, revision: int) -> None:
        self._noted = revision
        if revision > self._log.reserved - self._block // 2:
            self._wanted_mark = max(self._wanted_mark, revision + self._block)
            self._changed.notify()

    def _due(self, persist: Persist) -> float:
        now = self._clock()
        if persist == Persist.DURABLE:
            return _NOW
        if persist == Persist.CONTROLLER:
            return now + self._controller_s * _LEAD
        return max(now, self._heartbeats_from + self._heartbeat_s)

    def _resize(self, key: str, entry: Entry | None) -> None:
        size = 0 if entry is None else stored_bytes(len(key.encode()), len(entry.value))
        self._live += size - self._sizes.pop(key, 0)
        if size:
            self._sizes[key] = size

    @property
    def first_revision(self) -> int:
        """Where the store's counter starts after this boot: above all that the log knows of, and not below the
        `first_revision` that the journal was opened with.
        """
        return max(self._log.next_revision, self._first)

    @property
    def reserved(self) -> int:
        """The first revision that must not be used yet."""
        return self._log.reserved

    def rescue_with(self, newest: Callable[[bytes], Write | None]) -> None:
        """Sets where the log finds the state of a key whose record turns out to be damaged when it is moved."""
        self._log.rescue = newest

    def take_recovered(self) -> list[Write]:
        """Returns the objects that the log had at boot, once: they are not kept here."""
        return [write for write in self._log.take_recovered() if not write.key.startswith(FILES_PREFIX)]

    @property
    def faults(self) -> list[str]:
        """What recovery and reclaiming found damaged, a line each."""
        return self._log.report.faults

    @property
    def torn(self) -> list[str]:
        """What a power cut has left after the last commit, a line each. Nobody was told that it was stored."""
        return self._log.report.torn

    # --- commits ---

    def commit(self, unless: int = 0) -> None:
        """Makes everything durable that is due now. Raises JournalFailed.

        Does nothing if revision `unless` is durable by the time that other commits have ended.
        """
        with self._committing:
            if 0 < unless <= self.durable_upto:
                return
            self.check_open("")
            now = self._clock()
            with self._lock:
                writes, upto, mark = self._take(now)
            self._writes_since = now
            try:
                self._log.commit(writes, mark or None)
            except Exception as error:  # also a fault of ours must not leave writers waiting
                self._fail(error)
                raise JournalFailed("", self.failure) from None
            finally:
                self._writes_since = None
            self.durable_upto = upto

    def flush_due(self) -> None:
        """Commits if anything is due. Raises JournalFailed."""
        with self._lock:
            now = self._clock()
            due = self._wanted_mark > self._log.reserved or any(p.due <= now for p in self._pending.values())
        if due:
            self.commit()

    def reserve_now(self) -> None:
        """Reserves another block of revisions, and returns when that is durable. Raises JournalFailed."""
        with self._lock:
            self._wanted_mark = max(self._wanted_mark, self._noted + 2 * self._block)
        self.commit()

    def _take(self, now: float) -> tuple[list[Write], int, int]:
        """Takes the writes that are due. Returns them, the revision up to which all that had to be durable is
        among them, and the mark to be set (0: none).
        """
        mark = self._wanted_mark if self._wanted_mark > self._log.reserved else 0
        due = [key for key, waiting in self._pending.items() if waiting.due <= now]
        if due and self._log.live_bytes + sum(map(self._growth, due)) > self._log.capacity:
            # What makes room for them has not been written yet.
            due = list(self._pending)
        writes = []
        for key in due:
            waiting = self._pending.pop(key)
            write = self._write_of(key, waiting)
            if write is not None:
                writes.append(write)
            if waiting.due > _NOW and now >= self._heartbeats_from + self._heartbeat_s:
                self._heartbeats_from = now
        return writes, self._noted, mark

    def _growth(self, key: str) -> int:
        return self._sizes.get(key, 0) - self._log.live_size(key.encode())

    def _write_of(self, key: str, waiting: _Pending) -> Write | None:
        """Returns the write that the log needs; None if it has that state already."""
        entry, name = waiting.entry, key.encode()
        if entry is None:
            return Write(name, None, waiting.revision) if self._log.live_size(name) else None
        base = waiting.base
        if base is not None and self._log.live_size(name) and _same(base, entry):
            return None
        return Write(name, entry.value, entry.revision)

    def _fail(self, error: Exception) -> None:
        self.failure = text.journal.failed(cause=str(error))
        _log.error("%s", self.failure, exc_info=None if isinstance(error, FlashError) else error)

    # --- the flushing thread ---

    def start(self) -> None:
        """Starts a thread that flushes what is due."""
        self._thread = Thread(target=self._run, name="journal", daemon=True)
        self._thread.start()

    def close(self) -> None:
        """Ends the thread, flushes everything that waits, and closes the flash. Raises nothing if the journal has
        failed.
        """
        with self._lock:
            self._stopping = True
            self._changed.notify()
        if self._thread is not None:
            self._thread.join()
        with self._lock:
            for waiting in self._pending.values():
                waiting.due = _NOW
        try:
            if not self.failure:
                self.commit()
        except JournalFailed:
            pass
        self._log.flash.close()

    def _run(self) -> None:
        while True:
            with self._lock:
                if self._stopping or self.failure:
                    return
                wait = self._wait_s()
                if wait is None or wait > 0:
                    self._changed.wait(wait)
                    continue
            try:
                self.commit()
            except JournalFailed:
                return

    def _wait_s(self) -> float | None:
        """Returns the seconds until something is due for which no writer waits; None if nothing will be."""
        if self._wanted_mark > self._log.reserved:
            return 0
        due = min((p.due for p in self._pending.values() if p.due > _NOW), default=None)
        return None if due is None else max(0.0, due - self._clock())

    # --- facts ---

    def _full(self, growth: int) -> str:
        biggest = nsmallest(_BIGGEST, self._sizes.items(), key=lambda item: (-item[1], item[0]))
        return text.journal.full(
            live=self._live,
            capacity=self._capacity,
            growth=growth,
            biggest=", ".join(f"{key} ({size})" for key, size in biggest),
        )

    def stats(self) -> dict[str, int | float | str]:
        """Returns facts for people. What is counted is counted since the start."""
        log = self._log
        with self._lock:
            uptime = max(0.0, self._clock() - self._began)
            pending = len(self._pending)
        accepted = log.accepted_bytes
        life = projected_life(log.sectors, log.opened, uptime) if uptime >= _TELLING_S else None
        return {
            "liveKeys": len(self._sizes),
            "liveBytes": self._live,
            "capacityBytes": self._capacity,
            "sectors": log.sectors,
            "sectorsUsed": log.sectors_used,
            "sectorsFree": log.sectors - log.sectors_used,
            "sectorsOpened": log.opened,
            "revision": self._noted or log.next_revision,
            "reservedRevision": log.reserved,
            "pendingKeys": pending,
            "programmedBytes": log.programmed_bytes,
            "acceptedBytes": accepted,
            "writeAmplification": round(log.programmed_bytes / accepted, 2) if accepted else 0.0,
            "uptimeSeconds": round(uptime, 1),
            "projectedLifeYears": "unknown yet" if life is None else life,
            "recoveryFaults": len(log.report.faults),
            "failure": self.failure,
        }


def projected_life(sectors: int, opened: int, seconds: float) -> float | None:
    """Years until every sector has borne all its erases, if `opened` sectors in `seconds` is the pace.

    None if no sector was opened: no pace is known then.
    """
    if not opened:
        return None
    return round(sectors * K32L.erase_cycles / opened * seconds / _YEAR_S, 1)


def _same(base: Entry, entry: Entry) -> bool:
    """Whether two states are equal, resourceVersion apart."""
    parsed = parsed_if_as_long(base, entry.value, entry.revision)
    return parsed is not None and same_content(base, parsed)
