"""Reads journals offline: what they hold, whether they are damaged, how worn the flash is; and saves their objects."""

import base64
import os
import stat
from collections import Counter
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from zlib import crc32

import orjson

from kube32.console.errors import UserError
from kube32.contract import K32L, LIMITS, PROFILES, limits_for
from kube32.formats.k32l import (
    FILES_PREFIX,
    HEADER_BYTES,
    Fault,
    Geometry,
    Record,
    RecordType,
    Resolution,
    Scan,
    read_mark,
    resolve,
    scan,
    stored_bytes,
)
from kube32.formats.times import unix_seconds
from kube32.model.objects import Obj
from kube32.store.flash import FileFlash, FlashError
from kube32.store.flash_log import FlashLog, LogFull
from kube32.store.journal import projected_life
from kube32.store.recovery import Write
from kube32.system.disk import sync_directory

_MOST_BYTES = 0xFFFF * K32L.sector_bytes
_FEWEST_SECTORS = 4
_MOST_SEQUENCE = (1 << 32) - 1
_MOST_REVISION = (1 << 63) - 1
_KEY_BYTES = 1024
# A board's files include its keys and tokens.
_SECRETS = ("/registry/secrets/", FILES_PREFIX.decode())
_BIGGEST = 3
_TYPE_NAMES = {number: name for name, number in K32L.types.items()}
# Stamps that span less than this say nothing about years.
_SHORTEST_S = 600.0
_STAMPS = ("creationTimestamp", "lastHeartbeatTime", "lastTransitionTime", "startTime", "renewTime")


class Image:
    """A journal that was read from a file. Raises UserError if the file is not one."""

    def __init__(self, path: Path) -> None:
        self.path = path
        data = _read(path)
        size = K32L.sector_bytes
        if len(data) % size or len(data) < _FEWEST_SECTORS * size:
            raise UserError(
                f"{path} has {len(data)} bytes: a journal must have a whole number of {size}-byte "
                f"sectors, and at least {_FEWEST_SECTORS} of them",
                1,
            )
        self.scan: Scan = scan(data, Geometry(len(data) // size))
        self.says: Resolution = resolve(self.scan)
        if not self.scan.blank and not self.scan.records and self.scan.head < 0:
            raise UserError(f"{path} is not a K32L journal: it has no intact record, and is not blank", 1)

    @property
    def faults(self) -> list[str]:
        """Damage before the last commit, one line each."""
        return [self._line(fault) for fault in self.says.faults]

    @property
    def torn(self) -> list[str]:
        """What commits left that were interrupted, one line each."""
        return [self._line(fault) for fault in self.says.torn]

    def _line(self, fault: Fault) -> str:
        return f"{self.scan.place(fault.address)}: {fault.cause}"

    @property
    def object_records(self) -> dict[bytes, Record]:
        """The live records by key, without a board's files."""
        return {key: record for key, record in self.says.live.items() if not key.startswith(FILES_PREFIX)}

    def objects(self) -> dict[str, bytes]:
        """Returns the live objects by key, as they are stored."""
        return {_text(key): self.scan.value(record) for key, record in sorted(self.object_records.items())}


def _read(path: Path) -> bytes:
    try:
        status = path.stat()
        if not stat.S_ISREG(status.st_mode):
            raise UserError(f"{path} is not a file", 1)
        if status.st_size > _MOST_BYTES:
            raise UserError(f"{path} has {status.st_size} bytes: a journal can have at most {_MOST_BYTES}", 1)
        return path.read_bytes()
    except OSError as error:
        raise UserError(f"{error.strerror or error}", 1, file=path) from None


def dump(image: Image, *, live: bool, keys_only: bool, show_secrets: bool) -> Iterator[str]:
    """Yields each record as a line of JSON, the oldest first; with `live` only the records of live objects."""
    for record in image.scan.records:
        state = image.says.state(record)
        if live and (state != "live" or record.key.startswith(FILES_PREFIX)):
            continue
        sequence, offset = divmod(record.address, image.scan.geometry.sector_bytes)
        line: Obj = {
            "sector": sequence,
            "slot": sequence % image.scan.geometry.sectors,
            "offset": offset,
            "type": _TYPE_NAMES[record.type],
            "state": state,
            "revision": record.revision,
            "run": record.run,
            "begins": record.begins,
            "boot": record.boot,
        }
        if record.type == RecordType.MARK:
            line |= _mark(image.scan, record)
        else:
            line["key"] = _text(record.key)
            if record.type == RecordType.PUT and not keys_only:
                line["value"] = _value(line["key"], image.scan.value(record), show_secrets)
        yield orjson.dumps(line).decode()


def _mark(scanned: Scan, record: Record) -> Obj:
    """Returns the fields of a RevisionMark."""
    mark = read_mark(scanned.value(record), scanned.geometry)
    if mark is None:
        return {"value": base64.b64encode(scanned.value(record)).decode()}
    revision, fence = mark
    found: Obj = {"reservedRevision": revision}
    if fence is not None:
        sequence, offset = divmod(fence.void_start, scanned.geometry.sector_bytes)
        found["void"] = {"sector": sequence, "offset": offset, "end": fence.void_end}
    return found


def _value(key: str, value: bytes, show_secrets: bool) -> Any:
    if key.startswith(_SECRETS) and not show_secrets:
        return f"<{len(value)} bytes, shown with --show-secrets>"
    try:
        orjson.loads(value)
    except orjson.JSONDecodeError:
        return {"base64": base64.b64encode(value).decode()}
    # Not parsed, so that numbers keep all digits. In JSON line breaks stand between tokens only.
    return orjson.Fragment(value.replace(b"\r", b" ").replace(b"\n", b" "))


def _text(key: bytes) -> str:
    return key.decode("utf-8", "backslashreplace")


def _shown(key: bytes) -> str:
    """Returns the key with all characters escaped that a terminal might obey."""
    return "".join(c if c.isprintable() else f"\\x{ord(c):02x}" for c in _text(key))


def check(image: Image) -> list[str]:
    """Returns what is wrong with the image, one line for each fault, in order."""
    broken = []
    for key, record in sorted(image.object_records.items()):
        if not _is_object(image.scan.value(record)):
            broken.append(
                f"{image.scan.place(record.address)}: the record of {_shown(key)} is not a valid object"
            )
    return image.faults + broken


def _is_object(value: bytes) -> bool:
    try:
        return isinstance(orjson.loads(value), dict)
    except orjson.JSONDecodeError:
        return False


def stats(image: Image) -> Obj:
    """Returns facts about the image: what is live, how full and how worn the ring is, how long the flash will last."""
    scanned, says = image.scan, image.says
    sectors = scanned.geometry.sectors
    sizes = {_shown(key): record.stored_bytes for key, record in image.object_records.items()}
    by_size = {limits_for(p).journal_bytes: limits_for(p).journal_live_bytes for p in PROFILES}
    used = max(0, scanned.head - says.tail + 1)
    rounds, further = divmod(scanned.head + 1, sectors)
    return {
        "file": str(image.path),
        "liveKeys": len(sizes),
        "liveBytes": sum(record.stored_bytes for record in says.live.values()),
        "capacityBytes": by_size.get(scanned.geometry.size),
        "sectors": sectors,
        "sectorsUsed": used,
        "sectorsFree": sectors - used,
        "head": scanned.head,
        "tail": says.tail,
        "nextRevision": says.next_revision,
        "erasesPerSector": {"least": rounds, "most": rounds + (1 if further else 0)},
        "records": dict(Counter(_TYPE_NAMES[r.type] for r in scanned.records)),
        "resources": dict(Counter(key.split("/")[2] for key in sizes if key.count("/") > 2).most_common()),
        "biggest": sorted(sizes.items(), key=lambda item: -item[1])[:_BIGGEST],
        "projectedLifeYears": _life(scanned),
        "faults": len(says.faults),
        "torn": len(says.torn),
    }


def _life(scanned: Scan) -> float | None:
    """Returns the years that the flash lasts at the pace of the stamps in the ring, None if they tell too little."""
    first: tuple[float, int] | None = None
    last: tuple[float, int] | None = None
    for record in scanned.records:
        if record.type != RecordType.PUT:
            continue
        stamp = _newest_stamp(scanned.value(record))
        if stamp is None:
            continue
        here = (stamp, record.address // scanned.geometry.sector_bytes)
        first = here if first is None or here[0] < first[0] else first
        last = here if last is None or here[0] > last[0] else last
    if first is None or last is None or last[0] - first[0] < _SHORTEST_S or last[1] <= first[1]:
        return None
    return projected_life(scanned.geometry.sectors, last[1] - first[1], last[0] - first[0])


def _newest_stamp(value: bytes) -> float | None:
    """Returns the latest time in an object, as Unix seconds."""
    try:
        parsed = orjson.loads(value)
    except orjson.JSONDecodeError:
        return None
    found: list[float] = []
    stack: list[Any] = [parsed]
    while stack:
        item = stack.pop()
        if isinstance(item, dict):
            for name, inner in item.items():
                if name in _STAMPS and isinstance(inner, str):
                    stamp = unix_seconds(inner)
                    found += [] if stamp is None else [stamp]
                elif isinstance(inner, dict | list):
                    stack.append(inner)
        elif isinstance(item, list):
            stack.extend(item)
    return max(found, default=None)


# --- salvage ---


def salvage(path: Path, new: Path, profile: str = "") -> tuple[int, str]:
    """Writes every object and board file that can still be read from `path` into the new journal `new`.

    Returns the number of objects and the profile whose journal size `new` has: `profile`, else the one with a
    journal as large as `path`, else the simulator's.
    """
    if profile and profile not in PROFILES:
        raise UserError(f'--profile "{profile}": the profiles are {", ".join(PROFILES)}')
    if os.path.lexists(new):
        raise UserError(f"{new} already exists; choose another file", 1)
    data = _read(path)
    profile = profile or _profile_of(len(data))
    size, page = K32L.sector_bytes, K32L.page_bytes
    geometry = Geometry(limits_for(profile).journal_bytes // size)
    runs = _runs(data.ljust(-(-len(data) // size) * size, bytes([K32L.blank])))
    newest = _newest(runs)
    writes = [
        Write(record.key, found.value(record), record.revision)
        for found, record in newest
        if record.type == RecordType.PUT
    ]
    if not writes:
        raise UserError(f"{path} has no readable object; nothing was written", 1)
    # As at a boot: each page that is damaged or missing may have held a mark.
    lost = sum(-(-(fault.end - fault.address) // page) for found in runs for fault in found.faults)
    lost += max(0, geometry.size - len(data)) // page + _missing(runs) * size // page
    block = LIMITS.journal_revision_block
    reserve = max(resolve(found).next_revision for found in runs) + (1 + lost) * block
    if reserve > _MOST_REVISION - block:
        raise UserError(
            f"{path} is corrupt: its next revision, {reserve}, is out of range; nothing was written", 1
        )
    _write_new(new, geometry, writes, reserve)
    return sum(not write.key.startswith(FILES_PREFIX) for write in writes), profile


def _profile_of(size: int) -> str:
    return next((p for p in reversed(PROFILES) if limits_for(p).journal_bytes == size), LIMITS.profile)


def _newest(runs: list[Scan]) -> list[tuple[Scan, Record]]:
    """Returns the newest sound record of each key, with the scan that has it."""
    newest: dict[bytes, tuple[Scan, Record]] = {}
    for found in runs:
        for record in found.records:
            if record.type == RecordType.MARK or not _is_sound(found, record):
                continue
            _, known = newest.get(record.key, (found, record))
            if (record.revision, record.address) >= (known.revision, known.address):
                newest[record.key] = found, record
    return list(newest.values())


def _is_sound(found: Scan, record: Record) -> bool:
    """Whether a store can have written the record."""
    try:
        record.key.decode()
    except UnicodeDecodeError:
        return False
    if len(record.key) > _KEY_BYTES or record.value_bytes > LIMITS.store_value_bytes:
        return False
    return (
        record.type == RecordType.DELETE
        or record.key.startswith(FILES_PREFIX)
        or _is_object(found.value(record))
    )


def _runs(data: bytes) -> list[Scan]:
    """Returns scans of all sectors, one for each run of consecutive sector numbers.

    Sectors are found by number, not by place: a file that was cut or moved has them in other slots.
    """
    size = K32L.sector_bytes
    runs: list[list[tuple[int, int]]] = []
    doubles = []
    for sequence, guessed, slot in _numbered(data):
        last = runs[-1][-1][0] if runs else -1
        if runs and sequence == last + 1:
            runs[-1].append((sequence, slot))
        elif not runs or sequence != last:
            runs.append([(sequence, slot)])
        elif not guessed:
            doubles.append([(sequence, slot)])
    if not runs:
        return [scan(data, Geometry(len(data) // size))] if data else []
    scans = []
    for run in (*runs, *doubles):
        sectors = [b""] * len(run)
        for sequence, slot in run:
            sectors[sequence % len(run)] = data[slot * size : (slot + 1) * size]
        scans.append(scan(b"".join(sectors), Geometry(len(run))))
    return scans


def _numbered(data: bytes) -> list[tuple[int, bool, int]]:
    """Returns (number, whether it is a guess, slot) of each sector.

    A sector whose header is damaged gets the number that follows from its neighbours. Checksums of its records tell
    later whether that was right.
    """
    size = K32L.sector_bytes
    slots = range(len(data) // size)
    stated = [_sequence(data, slot * size) for slot in slots]
    found = {(sequence, False, slot) for slot, sequence in enumerate(stated) if sequence is not None}
    for step in (1, -1):
        near: int | None = None
        # Twice around, since the ring's last sector comes before its first.
        for slot in (*slots[::step], *slots[::step]):
            known = stated[slot]
            near = known if known is not None else near + step if near is not None else None
            if near is None or known is not None or not 0 <= near <= _MOST_SEQUENCE:
                continue
            if data.count(K32L.blank, slot * size, (slot + 1) * size) != size:
                found.add((near, True, slot))
    return sorted(found)


def _sequence(data: bytes, at: int) -> int | None:
    """Returns the sector number in a header, None if the header is damaged."""
    magic, version, _, sequence, crc = K32L.sector_header.unpack_from(data, at)
    unsigned = data[at : at + HEADER_BYTES - 4]
    return int(sequence) if (magic, version, crc) == (K32L.magic, K32L.version, crc32(unsigned)) else None


def _missing(runs: list[Scan]) -> int:
    """Returns how many sectors are missing between the runs; never more than there are."""
    heads = sorted((found.head, found.geometry.sectors) for found in runs)
    gaps = (max(0, head - sectors - last) for (last, _), (head, sectors) in pairwise(heads))
    return min(sum(gaps), sum(sectors for _, sectors in heads))


def _write_new(new: Path, geometry: Geometry, writes: list[Write], reserve: int) -> None:
    """Writes the journal into a temporary folder, then gives it the name `new`."""
    sizes = sum(stored_bytes(len(write.key), len(write.value or b"")) for write in writes)
    largest = stored_bytes(_KEY_BYTES, LIMITS.store_value_bytes)
    block = LIMITS.journal_revision_block
    draft = new
    try:
        with TemporaryDirectory(prefix=".journal-", dir=new.parent) as folder:
            draft = Path(folder) / "new"
            flash = FileFlash.open(draft, geometry)
            try:
                log = FlashLog.open(flash, live_bytes=sizes, record_bytes=largest, revision_block=block)
                log.commit(writes, reserve)
            finally:
                flash.close()
            _give_name(draft, new)
    except FileExistsError:
        raise UserError(f"{new} already exists; choose another file", 1) from None
    except OSError as error:
        raise UserError(f"{error.strerror or error}", 1, file=new) from None
    except FlashError as error:
        raise UserError(error.cause, 1, file=new) from None
    except (LogFull, ValueError) as error:
        raise UserError(str(error), 1, file=new) from None


def _give_name(draft: Path, new: Path) -> None:
    """Renames a finished file, durably. Raises FileExistsError if the name is taken, or another OSError."""
    try:
        new.hardlink_to(draft)
    except OSError:
        # File systems of SD cards may have no links.
        if os.path.lexists(new):
            raise FileExistsError from None
        draft.rename(new)
    sync_directory(new.parent)
