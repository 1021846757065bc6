"""What a node has promised in live migrations: one JSON file each, written before the promise is kept."""

import errno
import logging
import os
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, Generic, TypeVar

from pydantic import BaseModel, ConfigDict, Field, ValidationError

from kairon.kinds import files

_LOG = logging.getLogger(__name__)
_KEEP = timedelta(days=1)
# Room that is kept: a guest stands still between two entries, and a full disk must not hold it there.
_RESERVE, _STEP = 256 * 1024, 16 * 1024
# A change of phase overwrites these fields in place. They fit in one sector, which a disk writes atomically.
_HEAD, _HEAD_BYTES = {"phase", "mayHaveRun", "updatedAt"}, 128
_FULL = (errno.ENOSPC, errno.EDQUOT)
Name = Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9._-]*$", max_length=253)]
Id = Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9._-]*$", max_length=128)]


def now() -> str:
    """The time as in Kubernetes."""
    return datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z")


class Entry(BaseModel):
    """What every entry has."""

    model_config = ConfigDict(extra="forbid")
    id: Id
    updatedAt: str = Field(default_factory=now)


class Session(Entry):
    """One live migration as source and target both know it. `hardware` is what the source's adapter offered: the
    target's understands it. `mayHaveRun`: the guest may have run at the target, so the source's memory of it is old.
    """

    namespace: Name
    machine: Name
    sourceNode: Name
    targetNode: Name
    runtimeID: str = ""
    phase: str = ""
    backend: str = ""
    endpoint: str = ""
    transferSupported: bool = False
    reason: str = ""
    dataPlaneEncrypted: bool = False
    mayHaveRun: bool = False
    multifdChannels: int = 0
    migrationNetwork: str = ""
    networkSnapshot: Any = None
    hardware: Any = None
    createdAt: str = Field(default_factory=now)

    @property
    def identity(self) -> tuple[str, ...]:
        """What must be the same for the same id."""
        return (self.id, self.namespace, self.machine, self.sourceNode, self.targetNode, self.runtimeID)

    def answer(self) -> dict[str, Any]:
        """What a source is told of it."""
        names = (
            "phase",
            "transferSupported",
            "endpoint",
            "backend",
            "reason",
            "dataPlaneEncrypted",
            "mayHaveRun",
        )
        return {"sessionID": self.id, **{name: getattr(self, name) for name in names}}


class Phase(StrEnum):
    """The target's. From Committing on the guest is its own."""

    PREPARING = "Preparing"
    PREPARED = "Prepared"
    UNSUPPORTED = "Unsupported"
    COMMITTING = "Committing"
    COMMITTED = "Committed"
    ABORTED = "Aborted"


OVER = (Phase.UNSUPPORTED, Phase.COMMITTED, Phase.ABORTED)
E = TypeVar("E", bound=Entry)


class Journal(Generic[E]):
    """The entries below a folder, all in memory too. Nobody else writes there."""

    def __init__(self, folder: Path, kind: type[E]) -> None:
        """Reads them. Raises OSError if the folder cannot be used."""
        folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        self._folder = folder
        self._reserve = folder / ".reserve"
        self._entries: dict[str, E] = {}
        # What follows the head in the files that this process wrote.
        self._bodies: dict[str, bytes] = {}
        for path in sorted(folder.glob("*.json")):
            try:
                entry = kind.model_validate_json(path.read_bytes())
                self._entries[entry.id] = entry
            except (ValidationError, ValueError) as error:
                _LOG.error("ignoring the invalid migration journal entry %s: %s", path, error)
        self._fill_reserve()

    def get(self, identity: str) -> E | None:
        """The entry, if there is one."""
        return self._entries.get(identity)

    def all(self) -> list[E]:
        """Every entry."""
        return list(self._entries.values())

    def put(self, entry: E) -> None:
        """Returns once the entry would outlast a power cut. Raises OSError; then the old one holds."""
        entry = entry.model_copy(update={"updatedAt": now()})
        head = (entry.model_dump_json(include=_HEAD)[:-1] + ",").encode().ljust(_HEAD_BYTES)
        body = entry.model_dump_json(exclude=_HEAD, indent=2)[1:].encode() + b"\n"
        same_body = self._bodies.pop(entry.id, None) == body
        if not (same_body and len(head) == _HEAD_BYTES and self._overwrite(entry.id, head)):
            self._replace(entry.id, head + body)
        self._entries[entry.id] = entry
        if len(head) == _HEAD_BYTES:
            self._bodies[entry.id] = body

    def _overwrite(self, identity: str, head: bytes) -> bool:
        """Costs one disk flush, where a replacement costs two commits of the file system's journal."""
        try:
            descriptor = os.open(self._path(identity), os.O_WRONLY)
            try:
                written = os.write(descriptor, head)
                os.fdatasync(descriptor)
            finally:
                os.close(descriptor)
        except OSError:
            return False
        return written == len(head)

    def _replace(self, identity: str, data: bytes) -> None:
        while True:
            try:
                files.write(self._path(identity), data)
                return
            except OSError as error:
                # Only what is under way may use the reserve: a new migration waits for room.
                if error.errno not in _FULL or identity not in self._entries or not self.free_reserve():
                    raise

    def drop(self, identity: str) -> None:
        """Forgets an entry."""
        self._bodies.pop(identity, None)
        files.remove(self._path(identity))
        self._entries.pop(identity, None)
        self._fill_reserve()

    def _fill_reserve(self) -> None:
        """Takes the room again, as far as there is any."""
        with suppress(OSError), self._reserve.open("ab") as file:
            os.posix_fallocate(file.fileno(), 0, _RESERVE)

    def free_reserve(self) -> bool:
        """Gives a part of the reserve back to the disk; False if nothing is left of it."""
        try:
            size = self._reserve.stat().st_size
            os.truncate(self._reserve, max(0, size - _STEP))
        except OSError:
            return False
        return size > 0

    def drop_old(self, over: set[str]) -> None:
        """Forgets those of `over` about which nobody has said anything for a day."""
        limit = datetime.now(UTC) - _KEEP
        for identity in over:
            entry = self._entries.get(identity)
            if entry is not None and datetime.fromisoformat(entry.updatedAt) < limit:
                self.drop(identity)

    def _path(self, identity: str) -> Path:
        return self._folder / f"{identity}.json"
