"""The object store: revisions, compare-and-swap, scans, subscribers (specification, "Object store").

A write takes the lock, checks the expected version and the room in the journal, takes the next revision and changes
the tree. Then it releases the lock, and the change is committed to the journal and delivered (see deliveries.py).

In a thread, the write returns when its commit has ended. An event loop must not wait like that: there the write
returns at once, a task makes the commits, and `await settle()` waits for them. Until then `settled`, from which the
API server answers, shows the object as it was before.
"""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import RLock, get_ident
from typing import Any
from weakref import WeakKeyDictionary

import orjson

from kube32.contract import NAMES, Limits
from kube32.store.deliveries import Deliveries
from kube32.store.entry import Change, Entry, encode, parsed_if_as_long, restamp, same_content
from kube32.store.errors import AlreadyExists, Conflict, JournalFailed, NotEncodable, NotFound, TooLarge
from kube32.store.journal import Journal, text_of
from kube32.store.persist_policy import Persist, PersistPolicy
from kube32.store.radix_tree import RadixTree
from kube32.store.recovery import Write
from kube32.store.settled import SettledStore

# As many revisions may be used between a look at what is reserved and the next one.
_REVISIONS_LEFT = 500

# How long a commit waits for the store's lock. Its holder may itself be waiting for the commit.
_RESCUE_S = 1.0

# A revision, and a future of a loop that waits for it to be settled.
_Waiter = tuple[int, asyncio.AbstractEventLoop, "asyncio.Future[None]"]


class Store:
    """All objects of a control plane by key. Any thread may call.

    A write that equals what is stored, `metadata.resourceVersion` apart, makes no revision and no event.
    `first_revision` counts as used, so that an empty store has a resourceVersion to watch from. With a journal the
    store begins with the journal's objects, and above every revision that was used before.
    `keeps_periodic` is PersistPolicy's.
    """

    def __init__(
        self,
        limits: Limits,
        first_revision: int = 1,
        journal: Journal | None = None,
        *,
        keeps_periodic: bool = False,
    ) -> None:
        self._limit = limits.store_value_bytes
        self._lock = RLock()
        self._tree: RadixTree[Entry] = RadixTree()
        self._revision = first_revision
        self._deliveries = Deliveries(self._lock)
        self._updating_thread = 0
        self._journal = journal
        self._policy = PersistPolicy(keeps_periodic=keeps_periodic)
        self._pool: ThreadPoolExecutor | None = None
        self._committer: asyncio.Task[None] | None = None
        self._waiters: list[_Waiter] = []
        # The last held write of each task of an event loop, until the task waits for it.
        self._unsettled: WeakKeyDictionary[asyncio.Task[Any], int] = WeakKeyDictionary()
        # The first revision that was withdrawn when the journal failed; 0 if none was.
        self._lost_from = 0
        self.settled = SettledStore(self, self._tree, self._deliveries, self._lock)
        if journal is not None:
            journal.rescue_with(self._newest)
            self._load(journal)

    @property
    def journal(self) -> Journal | None:
        """What makes writes durable; None if objects are kept in memory only."""
        return self._journal

    @property
    def revision(self) -> int:
        """The last revision used."""
        return self._revision

    def get(self, key: str) -> Entry | None:
        """Returns the object at `key`; None if missing."""
        with self._lock:
            return self._tree.get(key)

    def scan(self, prefix: str, *, after: str = "", limit: int = 0) -> tuple[list[Entry], int]:
        """Returns objects by key, under `prefix` and after key `after`, `limit` at most (0: all), and the
        revision.
        """
        with self._lock:
            return self._tree.scan(prefix, after, limit), self._revision

    def stats(self) -> dict[str, int | float | str]:
        """Returns how many objects there are, their bytes, and the revision."""
        with self._lock:
            entries = self._tree.scan("")
            size = sum(len(entry.value) for entry in entries)
            return {"liveKeys": len(entries), "liveBytes": size, "revision": self._revision}

    def count(self, prefix: str) -> int:
        """Returns how many objects are under `prefix`."""
        with self._lock:
            return self._tree.count(prefix)

    def put(
        self, key: str, obj: dict[str, Any], *, expected_version: int | None = None, agent: bool = False
    ) -> Entry:
        """Writes the object, whatever is there, and returns what is stored.

        With `expected_version` it writes only if that is the stored revision; 0 means that the key must be free.
        (The specification and the firmware call this form `put_extended`.) `agent`: a node or a controller
        writes. Raises AlreadyExists, NotFound, Conflict, TooLarge, NotEncodable, StorageFull, JournalFailed.
        """
        self._ensure_revisions()
        with self._lock:
            current = self._tree.get(key)
            if expected_version is not None:
                _check(key, expected_version, current)
            entry = self._replace(key, current, obj, agent)
            held = self._deliveries.held > 0
        self._settle(entry.revision, held)
        return entry

    def check(self, key: str, obj: dict[str, Any], *, agent: bool = False) -> None:
        """Raises what `put` would raise for an object that is too large, or for which there is no room."""
        with self._lock:
            try:
                entry = Entry(key, encode(obj, self._revision + 1), self._revision + 1)
            except TypeError as error:
                raise NotEncodable(key, str(error)) from error
            self._admit(self._tree.get(key), entry, obj, agent)

    def update(
        self, key: str, fn: Callable[[dict[str, Any]], dict[str, Any] | None], *, agent: bool = False
    ) -> Entry:
        """Writes what `fn` returns for a copy of the object. If that is None, the object stays as it is.

        `agent` as for `put`. `fn` runs under the lock and must be quick. Raises NotFound, and what `put` and `fn`
        raise.
        """
        self._ensure_revisions()
        revision, held = 0, False
        try:
            with self._lock:
                outer, self._updating_thread = self._updating_thread, get_ident()
                try:
                    changed = fn(orjson.loads(self._existing(key).value))
                    current = self._existing(key)
                    entry = current if changed is None else self._replace(key, current, changed, agent)
                finally:
                    self._updating_thread = outer
                    revision, held = self._revision, self._deliveries.held > 0
        finally:
            # Also what `fn` has written before it failed.
            self._settle(revision, held)
        return entry

    def delete(self, key: str, *, expected_version: int | None = None, agent: bool = False) -> Entry:
        """Removes the object and returns its last state, with the deletion's revision.

        Raises NotFound, Conflict, JournalFailed.
        """
        self._ensure_revisions()
        with self._lock:
            current = self._existing(key)
            if expected_version is not None:
                _check(key, expected_version, current)
            if self._journal is not None:
                self._journal.check_open(key)
            entry = restamp(current, self._revision + 1)
            persist = self._policy.classify(key, current, None, agent)
            self._tree.pop(key)
            self._changed(Change("DELETED", key, entry, current, entry.revision), persist)
            held = self._deliveries.held > 0
        self._settle(entry.revision, held)
        return entry

    def claim(self) -> int:
        """Returns a new revision for a change of something that is not stored, so that all changes have one order."""
        self._ensure_revisions()
        with self._lock:
            self._revision += 1
            if self._journal is not None:
                self._journal.note_revision(self._revision)
            return self._revision

    def subscribe(self, prefix: str, callback: Callable[[Change], None]) -> Callable[[], None]:
        """Calls `callback` for every later change under `prefix`, by ascending revision, one at a time.

        It runs in the thread of some writer, without the lock, so it may use the store. It must not wait. What it
        raises is logged. Returns a function that ends the subscription.
        """
        return self._deliveries.subscribe(prefix, callback)

    def _existing(self, key: str) -> Entry:
        entry = self._tree.get(key)
        if entry is None:
            raise NotFound(key)
        return entry

    def _replace(self, key: str, current: Entry | None, obj: dict[str, Any], agent: bool) -> Entry:
        """Under the lock: replaces `current` by `obj`, unless they are equal."""
        revision = self._revision + 1
        try:
            value = encode(obj, revision)
        except TypeError as error:
            raise NotEncodable(key, str(error)) from error
        parsed = parsed_if_as_long(current, value, revision) if current else None
        if current and parsed and same_content(current, parsed):
            return current
        entry = Entry(key, value, revision, parsed)
        persist = self._admit(current, entry, obj, agent)
        self._tree.set(key, entry)
        self._changed(Change("MODIFIED" if current else "ADDED", key, entry, current, revision), persist)
        return entry

    def _admit(self, current: Entry | None, entry: Entry, obj: dict[str, Any], agent: bool) -> Persist:
        """Under the lock: returns the class of a write, if there is room for it."""
        key, size = entry.key, len(entry.value)
        if size > self._limit:
            raise TooLarge(key, size, self._limit)
        if self._journal is None:
            return Persist.NEVER
        self._journal.check_open(key)
        persist = self._policy.classify(key, current, entry, agent)
        if persist != Persist.NEVER:
            step = agent and current is not None and _is_step(key, persist)
            self._journal.check(key, size, current, agent=agent, vital=step or _is_leaving(obj))
        return persist

    def _changed(self, change: Change, persist: Persist) -> None:
        """Under the lock: uses up the change's revision, and queues the change for journal and subscribers."""
        self._revision = change.revision
        if self._journal is None:
            self._deliveries.add(change, durable=False)
        else:
            self._journal.note(change, persist)
            self._deliveries.add(change, durable=persist == Persist.DURABLE)

    # --- the journal ---

    def _load(self, journal: Journal) -> None:
        """Loads the objects that the journal had at boot. What is not a JSON object is left out and reported."""
        for write in journal.take_recovered():
            value = write.value or b""
            try:
                key = write.key.decode()
                parsed = orjson.loads(value)
                if not isinstance(parsed["metadata"], dict):
                    raise TypeError
            except ValueError, TypeError, KeyError:
                journal.faults.append(f"the record of {write.key!r} is not a valid object")
                continue
            self._tree.set(key, Entry(key, value, write.revision))
        self._revision = journal.first_revision
        journal.note_revision(self._revision)

    def _newest(self, key: bytes) -> Write | None:
        """Returns the state of a key whose record is damaged; None if missing, or if the lock is not to be had."""
        if not self._lock.acquire(timeout=_RESCUE_S):
            return None
        try:
            entry = self._tree.get(text_of(key))
        finally:
            self._lock.release()
        return None if entry is None else Write(key, entry.value, entry.revision)

    def _ensure_revisions(self) -> None:
        """Waits for a block of revisions if the journal's thread has not reserved one in time."""
        journal = self._journal
        if journal is not None and self._revision + _REVISIONS_LEFT >= journal.reserved:
            journal.check_open("")
            journal.reserve_now()

    def _settle(self, revision: int, held: bool) -> None:
        """After a write has released the lock: has it committed and delivered. Raises JournalFailed.

        `held` is whether anything was held when the write was made. To ask only now would be wrong: if another
        thread's commit has failed meanwhile and withdrawn this write, nothing is held any more either.
        """
        if self._updating_thread == get_ident():
            return
        if not held:
            if self._deliveries.waiting:
                self._deliveries.deliver(0)
            return
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            self._commit_here(revision)
            return
        with self._lock:
            task = asyncio.current_task()
            if task is not None:
                self._unsettled[task] = max(revision, self._unsettled.get(task, 0))
            self._begin_commit(loop)

    def _commit_here(self, revision: int) -> None:
        """Waits in this thread until a revision is durable, and makes the commit if nobody else has."""
        assert self._journal is not None
        try:
            if self._journal.durable_upto < revision:
                self._journal.commit(unless=revision)
        except JournalFailed:
            self._withdraw()
            raise
        self._deliveries.deliver(self._journal.durable_upto)

    def _begin_commit(self, loop: asyncio.AbstractEventLoop) -> None:
        """Under the lock: starts the task that makes commits until nothing is held, if it does not run."""
        if self._committer is None or self._committer.done():
            self._committer = loop.create_task(self._commit_behind(loop))

    async def _commit_behind(self, loop: asyncio.AbstractEventLoop) -> None:
        assert self._journal is not None
        if self._pool is None:
            self._pool = ThreadPoolExecutor(1, "commit")
        while self._goes_on():
            if self._deliveries.first_durable > self._journal.durable_upto:
                try:
                    await loop.run_in_executor(self._pool, self._journal.commit)
                except JournalFailed:
                    self._withdraw()
            else:
                # Another thread has made the commit, and is still delivering.
                await asyncio.sleep(0)
            self._deliveries.deliver(self._journal.durable_upto)

    def _goes_on(self) -> bool:
        """Wakes those whose writes are settled or lost. Returns whether the task has more to do."""
        with self._lock:
            self._wake()
            if not self._deliveries.held:
                self._committer = None
            return self._committer is not None

    def _withdraw(self) -> None:
        """After the journal has failed: undoes what is not durable, which nobody has seen."""
        assert self._journal is not None
        with self._lock:
            for change in self._deliveries.withdraw(self._journal.durable_upto):
                self._lost_from = change.revision
                if change.old is None:
                    self._tree.pop(change.key)
                else:
                    self._tree.set(change.key, change.old)

    def _failure(self, revision: int) -> JournalFailed | None:
        """Returns the error for the writer of a revision if that was withdrawn, else None."""
        if self._journal is None or not 0 < self._lost_from <= revision:
            return None
        return JournalFailed("", self._journal.failure)

    async def settle(self) -> None:
        """Waits until readers see all that was written until now. Raises JournalFailed if they never will.

        Must be awaited by the task that wrote: only that one is told of a failure that came before this call.
        """
        loop, task = asyncio.get_running_loop(), asyncio.current_task()
        assert task is not None
        with self._lock:
            failure = self._failure(self._unsettled.pop(task, 0))
            if failure is not None:
                raise failure
            if not self._deliveries.held:
                return
            waiter = loop.create_future()
            self._waiters.append((self._revision, loop, waiter))
            self._begin_commit(loop)
        await waiter

    def _wake(self) -> None:
        """Under the lock: wakes those in `settle` whose writes are settled or lost."""
        here = asyncio.get_running_loop()
        first = self._deliveries.first_held
        waiting: list[_Waiter] = []
        for waiter in self._waiters:
            revision, loop, future = waiter
            failure = self._failure(revision)
            if failure is None and 0 < first <= revision:
                waiting.append(waiter)
            elif loop is here:
                _resolve(future, failure)
            else:
                with suppress(RuntimeError):  # the waiter's loop has ended
                    loop.call_soon_threadsafe(_resolve, future, failure)
        self._waiters = waiting

    async def close(self) -> None:
        """Commits what is held, flushes the journal and closes it. No write may follow."""
        try:
            await self.settle()
        except JournalFailed:
            pass
        if self._pool is not None:
            self._pool.shutdown()
        if self._journal is not None:
            await asyncio.to_thread(self._journal.close)


def _resolve(waiter: "asyncio.Future[None]", failure: JournalFailed | None) -> None:
    if waiter.done():
        return
    if failure is None:
        waiter.set_result(None)
    else:
        waiter.set_exception(failure)


def _is_step(key: str, persist: Persist) -> bool:
    """Whether an update by a node or a controller is a step of a move, say, which would else stop half-way."""
    return persist == Persist.DURABLE or key.startswith(NAMES.checkpoints_prefix)


def _is_leaving(obj: dict[str, Any]) -> bool:
    return bool((obj.get("metadata") or {}).get("deletionTimestamp"))


def _check(key: str, expected: int, current: Entry | None) -> None:
    """Raises AlreadyExists, NotFound or Conflict if `current` is not what a write expects; 0: nothing."""
    if expected == 0:
        if current is not None:
            raise AlreadyExists(key, current)
    elif current is None:
        raise NotFound(key)
    elif current.revision != expected:
        raise Conflict(key, expected, current)
