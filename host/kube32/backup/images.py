"""Lays a restored cluster out as a board's journal and modules partitions (firmware/src/storage/flash_files.cpp)."""

import zlib
from dataclasses import dataclass

from kube32.backup import levels, states
from kube32.backup.credentials import CA_FILE
from kube32.backup.model import BackupError
from kube32.backup.plan import Plan, too_large
from kube32.contract import K32L, k32l
from kube32.formats.k32l import FILES_PREFIX, Geometry, Scan, resolve, scan
from kube32.model import output_levels, state_records
from kube32.model.output_levels import PinLevel
from kube32.model.state_records import StateRecord
from kube32.store.flash_log import LogFull
from kube32.store.flash_memory import MemoryFlash
from kube32.store.journal import open_log
from kube32.store.recovery import Write

MODULES_BYTES = k32l.MODULES_PARTITION_BYTES
_SECTOR = K32L.sector_bytes
_BLANK = bytes([K32L.blank])
_CA_KEY = FILES_PREFIX + CA_FILE.encode()
_UNFINISHED = k32l.FILE_CONTENT + b"a restore was interrupted"


@dataclass(frozen=True, slots=True)
class Images:
    """The whole journal partition, and the start of the modules partition."""

    journal: bytes
    modules: bytes


def build(plan: Plan, journal_bytes: int, modules_bytes: int) -> Images:
    """Raises BackupError if the partitions are too small.

    The journal begins with an invalid CA and ends with the real one. The firmware therefore refuses to serve a
    journal that was written only in part, whose missing pods the workers would stop.
    """
    backup, limits = plan.backup, plan.target.limits
    if journal_bytes < limits.journal_bytes:
        raise BackupError(
            f"the journal partition has {journal_bytes} bytes, but a control plane needs "
            f"{limits.journal_bytes}: run kube32-build flash with a board type that can be a control plane, "
            "such as devkit"
        )
    modules = {f"modules/{digest}.wasm": backup.read_module(digest) for digest in backup.module_sizes}
    space, records = bytearray(), {}
    for path, data in {**plan.files, **modules}.items():
        record = k32l.FILE_CONTENT + data
        if len(data) > k32l.FILE_INLINE_BYTES and not path.startswith(f"{states.FOLDER}/"):
            place = k32l.FILE_PLACE.pack(len(space) // _SECTOR, len(data), zlib.crc32(data))
            record = k32l.FILE_IN_PARTITION + place
            space += data + _BLANK * (-len(data) % _SECTOR)
        records[FILES_PREFIX + path.encode()] = record
    if len(space) > modules_bytes:
        raise too_large("bytes in the modules partition", len(space), modules_bytes)
    revision = plan.next_revision - 1
    authority = Write(_CA_KEY, records.pop(_CA_KEY), revision)
    flash = MemoryFlash(Geometry(journal_bytes // _SECTOR))
    log = open_log(flash, limits)
    try:
        log.commit([Write(_CA_KEY, _UNFINISHED, revision)], plan.next_revision)
        log.commit([*(Write(key, record, revision) for key, record in records.items()), *plan.writes])
        log.commit([authority])
    except LogFull as error:
        raise BackupError(f"the backup does not fit this control plane's journal: {error}") from None
    return Images(bytes(flash.image), bytes(space))


def _scan(journal: bytes) -> Scan:
    return scan(journal, Geometry(len(journal) // _SECTOR))


def has_cluster(journal: bytes) -> bool:
    """Whether a board's journal holds a cluster, rather than a worker's files or an interrupted restore."""
    found = _scan(journal)
    live = resolve(found).live if found.records else {}
    if _CA_KEY in live:
        return found.value(live[_CA_KEY]) != _UNFINISHED
    return any(not key.startswith(FILES_PREFIX) for key in live)


def authority_sectors(journal: bytes) -> list[int]:
    """The offsets of the sectors with a CA. Without them, no worker trusts what is left of the journal."""
    records = (record for record in _scan(journal).records if record.key == _CA_KEY)
    return sorted({record.address // _SECTOR * _SECTOR % len(journal) for record in records})


def _files_below(journal: bytes, folder: str) -> dict[str, bytes]:
    """The files of a folder that a board keeps in its journal, by path."""
    if not journal or len(journal) % _SECTOR or not (found := _scan(journal)).records:
        return {}
    prefix = FILES_PREFIX + folder.encode() + b"/"
    return {
        key.removeprefix(FILES_PREFIX).decode(errors="replace"): found.value(record).removeprefix(
            k32l.FILE_CONTENT
        )
        for key, record in resolve(found).live.items()
        if key.startswith(prefix)
    }


def saved_states(journal: bytes) -> tuple[StateRecord, ...]:
    """The saved state in a board's journal."""
    return tuple(filter(None, map(state_records.parse, _files_below(journal, states.FOLDER).values())))


def saved_levels(journal: bytes) -> list[PinLevel]:
    """The levels of outputs in a board's journal."""
    files = _files_below(journal, levels.FOLDER).items()
    return [level for path, data in files if (level := output_levels.of_file(path.partition("/")[2], data))]


def credential_files(journal: bytes) -> dict[str, bytes]:
    """The credentials in the journal of a board that is a control plane."""
    return _files_below(journal, "pki")


def next_revision(journal: bytes) -> int:
    """The first revision that a journal has not used; 0 if it is empty or unreadable."""
    if not journal or len(journal) % _SECTOR:
        return 0
    found = _scan(journal)
    return resolve(found).next_revision if found.records else 0
