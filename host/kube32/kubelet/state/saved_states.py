"""The values that workloads keep on this node (docs/guide/storage.md#saved-state).

Each has one file, named after a hash of the workload's path: the line "PATH UID GENERATION", then the value.
The firmware's kubelet/saved_states.cpp uses the same format.
"""

import asyncio
import errno
import logging
import math
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.contract import ABI, K32S, NAMES, Limits, text
from kube32.formats.k32s.own_sections import pack, unpack
from kube32.formats.k32s.records import Buffer, SnapshotRefused
from kube32.formats.text_files import read_bounded
from kube32.model import state_records
from kube32.model.objects import Obj
from kube32.model.state_records import MAX_GENERATION, VALUE_BYTES, StateRecord
from kube32.model.workloads import KINDS, Workload, workload_of
from kube32.system.disk import sync_directory, write_atomic

_LOG = logging.getLogger(__name__)
_ERRORS = ABI.errors


class SavedStates:
    """Pods call `save` and `load` on their own threads. A change of `listing` calls `on_listing`, on any thread."""

    def __init__(self, folder: Path, node: str, limits: Limits) -> None:
        self.on_listing: Callable[[], None] = lambda: None
        self._folder = folder
        self._node = node
        self._limits = limits
        self._lock = threading.Lock()
        self._generations = {record.workload: record.generation for record in self._read_all()}
        # When a workload's write budget is full again, and since when a workload has been gone.
        self._budget_full_at: dict[str, float] = {}
        self._missing_since: dict[Workload, float] = {}
        # By when a workload's pod has repeated a save that the write limit refused.
        self._retried_by: dict[Workload, float] = {}

    def listing(self) -> list[str]:
        """The entries of the Node's volumesInUse. The state of a DaemonSet never leaves its node."""
        return sorted(
            f"{NAMES.saved_state_prefix}{workload.path}/{generation}"
            for workload, generation in self._generations.copy().items()
            if workload.path.split("/")[1] != "daemonsets"
        )

    def load(self, pod: Obj) -> bytes | int:
        """The value, or an error of the pod ABI."""
        try:
            record = self._read(workload_of(pod))
        except OSError:
            return _ERRORS["K32_ERR_IO"]
        return _ERRORS["K32_ERR_NOENT"] if record is None else record.value

    def save(self, pod: Obj, value: bytes, *, is_stopping: bool = False) -> int:
        """Returns 0 once the value is durable, or an error of the pod ABI."""
        workload = workload_of(pod)
        with self._lock:
            self._retried_by.pop(workload, None)
            if self.load(pod) == value:
                return 0
            if wait_s := self._take_budget(workload, len(value), is_stopping=is_stopping):
                self._retried_by[workload] = time.monotonic() + wait_s + self._limits.state_retry_ms / 1000
                return _ERRORS["K32_ERR_AGAIN"]
            return self._write(StateRecord(workload, self._generations.get(workload, 0), value))

    def retry_wait_s(self, pod: Obj) -> float:
        """How long a new pod must wait, so that it loads the value which an old pod has yet to write."""
        return max(self._retried_by.get(workload_of(pod), -math.inf) - time.monotonic(), 0)

    def section(self, pod: Obj) -> bytes | None:
        """The STATE section of the pod's snapshot, or None if it has no state. Raises OSError."""
        record = self._read(workload_of(pod))
        if record is None:
            return None
        kind = K32S.own_entries["STATE"].kinds["value"]
        return pack("STATE", [(kind, record.generation, self._node, record.value)])

    def restore(self, pod: Obj, section: Buffer) -> None:
        """Stores the state that came with a snapshot. Raises SnapshotRefused, or OSError if it may work later."""
        workload = workload_of(pod)
        for _, generation, node, value in unpack("STATE", section):
            if len(value) > VALUE_BYTES:
                raise SnapshotRefused(  # not a limit of this node: no other would take it
                    text.refusals.section_limit(
                        name="STATE", found=len(value), unit="bytes", limit=VALUE_BYTES
                    )
                )
            with self._lock:
                if node == self._node and self._read(workload) is not None:
                    continue  # the snapshot was taken here, so the file is at least as new
                newest = min(max(generation, self._generations.get(workload, 0)) + 1, MAX_GENERATION)
                if self._write(StateRecord(workload, newest, bytes(value))):
                    raise OSError(text.statuses.state_unstored(limit=self._limits.node_saved_states))

    def records(self) -> list[StateRecord]:
        """The state of all workloads, including the deleted ones."""
        with self._lock:
            return list(self._read_all())

    def put(self, record: StateRecord) -> int:
        """Stores a record from another node or a backup. Returns 0, or an error of the pod ABI."""
        with self._lock:
            return self._write(record)

    def delete(self, workload: Workload) -> None:
        """Deletes the workload's state, if it has any. Raises OSError."""
        with self._lock:
            self._remove(workload)

    async def collect(self, client: ApiClient, pods: Callable[[], Iterable[Obj]]) -> None:
        """Deletes the state of workloads that have not existed for a while. `pods` returns those of this node."""

        def is_here(workload: Workload) -> bool:
            return workload in map(workload_of, pods())

        for workload in self._generations.copy():
            missing_s = time.monotonic() - self._missing_since.get(workload, math.inf)
            is_due = missing_s >= self._limits.state_orphan_ms / 1000
            if workload in self._missing_since and not is_due and not is_here(workload):
                continue
            is_gone = not is_here(workload) and await _is_deleted(client, workload)
            if not is_gone or is_here(workload):
                self._missing_since.pop(workload, None)
            elif is_due:
                with suppress(OSError):
                    await asyncio.to_thread(self.delete, workload)
            elif workload in self._generations:
                self._missing_since.setdefault(workload, time.monotonic())

    def has_unused(self, pods: Iterable[Obj]) -> bool:
        """Whether a workload has state here but none of these pods, so that `collect` has to check on it."""
        return bool(self._missing_since) or not self._generations.copy().keys() <= set(map(workload_of, pods))

    def _remove_orphan(self) -> bool:
        """Frees space for another workload. False if no state belongs to a deleted workload."""
        orphan = next(iter(self._missing_since.copy()), None)
        if orphan is not None:
            with suppress(OSError):
                self._remove(orphan)
        return orphan is not None

    def _take_budget(self, workload: Workload, length: int, *, is_stopping: bool) -> float:
        """Returns 0 if the write is allowed, and otherwise the seconds until it will be."""
        limits, now = self._limits, time.monotonic()
        self._budget_full_at = {path: at for path, at in self._budget_full_at.items() if at > now}
        cost_s = (length + limits.state_overhead_bytes) / limits.state_bytes_per_s
        full_at = self._budget_full_at.get(workload.path, now) + cost_s
        allowed_bytes = limits.state_burst_bytes + (limits.state_stop_bytes if is_stopping else 0)
        wait_s = full_at - now - allowed_bytes / limits.state_bytes_per_s
        if wait_s > 0:
            return wait_s
        self._budget_full_at[workload.path] = full_at
        return 0

    def _file(self, workload: Workload) -> Path:
        return self._folder / state_records.file_name(workload)

    def _read(self, workload: Workload) -> StateRecord | None:
        """A recreated Device gets the value of the deleted one, but its outputs start as in any new Device."""
        record = _parse(self._file(workload))
        if record is None or record.workload != workload:
            return None
        if record.workload.uid != workload.uid and workload.path.split("/")[1] == "devices":
            return replace(record, value=state_records.without_levels(record.value))
        return record

    def _read_all(self) -> Iterable[StateRecord]:
        for file in self._folder.glob("*"):
            with suppress(OSError):
                if (record := _parse(file)) is not None and file == self._file(record.workload):
                    yield record

    def _write(self, record: StateRecord) -> int:
        workload = record.workload
        others = {other: generation for other, generation in self._generations.items() if other != workload}
        self._missing_since.pop(workload, None)
        if len(others) >= self._limits.node_saved_states:
            return self._write(record) if self._remove_orphan() else _ERRORS["K32_ERR_NOSPC"]
        try:
            if not self._folder.exists():
                self._folder.mkdir(parents=True, mode=0o700)
                sync_directory(self._folder.parent)
            write_atomic(self._file(workload), record.encoded())
        except OSError as error:
            if error.errno == errno.ENOSPC and self._remove_orphan():
                return self._write(record)
            _LOG.warning("cannot store the saved state of %s: %s", workload.path, error)
            return _ERRORS["K32_ERR_NOSPC" if error.errno == errno.ENOSPC else "K32_ERR_IO"]
        if self._generations.get(workload) != record.generation:
            self._generations = others | {workload: record.generation}
            self.on_listing()
        return 0

    def _remove(self, workload: Workload) -> None:
        self._missing_since.pop(workload, None)
        self._retried_by.pop(workload, None)
        if workload in self._generations:
            self._file(workload).unlink(missing_ok=True)
            sync_directory(self._folder)
            del self._generations[workload]
            self.on_listing()


def _parse(file: Path) -> StateRecord | None:
    """None if the file is missing or damaged. Raises OSError."""
    try:
        return state_records.parse(read_bounded(file, state_records.RECORD_BYTES))
    except FileNotFoundError, ValueError:
        return None


async def _is_deleted(client: ApiClient, workload: Workload) -> bool:
    """A node may not read a workload, but it gets 404 instead of 403 for one that does not exist."""
    namespace, plural, name = workload.path.split("/")
    try:
        return await client.find(KINDS[plural], name, namespace) is None
    except ApiError, OSError:
        return False
