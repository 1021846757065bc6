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
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.contract import ABI, K32S, NAMES, Limits, text
from kube32.formats.k32s.own_sections import pack, unpack
from kube32.formats.k32s.records import Buffer, SnapshotRefused
from kube32.formats.text_files import read_bounded
from kube32.model import state_records
from kube32.model.objects import Obj
from kube32.model.state_records import MAX_GENERATION, VALUE_BYTES, StateRecord
from kube32.model.workloads import KINDS, NO_UID, Workload, workload_of
from kube32.system.disk import sync_directory, write_atomic

_LOG = logging.getLogger(__name__)
_ERRORS = ABI.errors
# The scheduler does not place the pods of Devices and DaemonSets freely.
_SCHEDULED = ("pods", "deployments", "jobs")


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

    def listing(self) -> list[str]:
        """The entries of the Node's volumesInUse."""
        return sorted(
            f"{NAMES.saved_state_prefix}{workload.path}/{generation}"
            for workload, generation in self._generations.copy().items()
            if workload.path.split("/")[1] in _SCHEDULED and not self._is_orphan(workload)
        )

    def load(self, pod: Obj) -> bytes | int:
        """The value, or an error of the pod ABI."""
        try:
            record = self._read(workload_of(pod))
        except OSError:
            return _ERRORS["K32_ERR_IO"]
        return _ERRORS["K32_ERR_NOENT"] if record is None else record.value

    def save(self, pod: Obj, value: bytes) -> int:
        """Returns 0 once the value is durable, or an error of the pod ABI."""
        workload = workload_of(pod)
        with self._lock:
            if self.load(pod) == value:
                return 0
            if not self._take_budget(workload, len(value)):
                return _ERRORS["K32_ERR_AGAIN"]
            return self._write(StateRecord(workload, self._generations.get(workload, 0), value))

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
        """The state of all existing workloads."""
        with self._lock:
            return [record for record in self._read_all() if not self._is_orphan(record.workload)]

    def put(self, record: StateRecord) -> int:
        """Stores a record from another node or a backup. Returns 0, or an error of the pod ABI."""
        with self._lock:
            return self._write(record)

    async def collect(self, client: ApiClient, pods: Callable[[], Iterable[Obj]]) -> None:
        """Deletes the state of workloads that have not existed for a while. `pods` returns those of this node."""
        listed = self.listing()
        for workload in self._generations.copy():
            here = {workload_of(pod) for pod in pods()}
            # A pod without an owner is redeployed by deleting it and creating it again.
            kept_ms = (
                self._limits.state_collect_ms if workload.uid == NO_UID else self._limits.state_orphan_ms
            )
            is_due = time.monotonic() - self._missing_since.get(workload, math.inf) >= kept_ms / 1000
            if workload not in here and self._is_orphan(workload) and not is_due:
                continue
            is_replaced = any(other.path == workload.path for other in here)
            is_gone = workload not in here and (is_replaced or await _is_deleted(client, workload))
            if not is_gone or workload in {workload_of(pod) for pod in pods()}:
                self._missing_since.pop(workload, None)
            elif is_due:
                await asyncio.to_thread(self._remove_locked, workload)
            elif workload in self._generations:
                self._missing_since.setdefault(workload, time.monotonic())
        if self.listing() != listed:
            self.on_listing()

    def _is_orphan(self, workload: Workload) -> bool:
        """Whether the workload is deleted, so that only a restored backup can claim its state."""
        return workload.uid != NO_UID and workload in self._missing_since

    def _remove_orphan(self) -> bool:
        """Frees space for another workload. False if there is no orphan."""
        orphan = next(filter(self._is_orphan, self._missing_since.copy()), None)
        if orphan is not None:
            self._remove(orphan)
        return orphan is not None

    def _take_budget(self, workload: Workload, length: int) -> bool:
        now, rate = time.monotonic(), self._limits.state_bytes_per_s
        self._budget_full_at = {path: at for path, at in self._budget_full_at.items() if at > now}
        full_at = (
            self._budget_full_at.get(workload.path, now) + (length + self._limits.state_overhead_bytes) / rate
        )
        if full_at - now > self._limits.state_burst_bytes / rate:
            return False
        self._budget_full_at[workload.path] = full_at
        return True

    def _file(self, workload: Workload) -> Path:
        return self._folder / state_records.file_name(workload)

    def _read(self, workload: Workload) -> StateRecord | None:
        record = _parse(self._file(workload))
        return record if record is not None and record.workload == workload else None

    def _read_all(self) -> Iterable[StateRecord]:
        for file in self._folder.glob("*"):
            with suppress(OSError):
                if (record := _parse(file)) is not None and file == self._file(record.workload):
                    yield record

    def _write(self, record: StateRecord) -> int:
        workload = record.workload
        others = {w: generation for w, generation in self._generations.items() if w.path != workload.path}
        for replaced in self._generations.keys() - others.keys():
            self._missing_since.pop(replaced, None)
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

    def _remove_locked(self, workload: Workload) -> None:
        with self._lock:
            self._remove(workload)

    def _remove(self, workload: Workload) -> None:
        self._missing_since.pop(workload, None)
        if workload not in self._generations:
            return  # a new workload of the same name has overwritten it
        with suppress(OSError):
            self._file(workload).unlink(missing_ok=True)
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
