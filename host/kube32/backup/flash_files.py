"""Adds volumes to the image of a board's storage partition (docs/internals/formats.md#k32f-files-in-flash)."""

import struct
from collections.abc import Iterator
from itertools import count
from pathlib import PurePosixPath

from kube32.backup import volumes
from kube32.backup.model import BackupError, Volume
from kube32.boards.flash_storage import bytes_needed
from kube32.contract import CONSTANTS, K32L
from kube32.formats.k32l import Geometry, resolve, scan, stored_bytes
from kube32.store.flash_log import FlashLog, LogFull
from kube32.store.flash_memory import MemoryFlash
from kube32.store.recovery import LogUnreadable, Write
from kube32.store.ring_room import RingRoom

PARTITION_BYTES = CONSTANTS.flash_storage_partition_bytes
BLANK = bytes([K32L.blank]) * PARTITION_BYTES
_GEOMETRY = Geometry(PARTITION_BYTES // K32L.sector_bytes)
_BLOCK = CONSTANTS.flash_storage_block_bytes
_VERSION = Write(b"V", b"K32F 1", 0)
_ENTRY, _BLOCK_KEY = struct.Struct("<II"), struct.Struct("<cIH")
_PATH_BYTES = 255
_RECORD_BYTES = stored_bytes(1 + _PATH_BYTES, _ENTRY.size + _BLOCK)


def with_volumes(image: bytes, wanted: dict[str, Volume]) -> bytes | None:
    """Returns the image with each volume that it lacks, or None if it has them all.

    Raises BackupError with the cause if the volumes cannot be added.
    """
    present = _records(image)
    missing = {
        f"{volumes.FOLDER}/{name}": volume
        for name, volume in wanted.items()
        if _entry_key(f"{volumes.FOLDER}/{name}") not in present
    }
    if not missing:
        return None
    folders = {key for key in _folder_keys(missing) if key not in present}
    sizes = [size for one in missing.values() for path, size in one.sizes.items() if not path.endswith("/")]
    needed = bytes_needed([*sizes, *[0] * len(folders)])
    free = max(0, CONSTANTS.flash_storage_bytes - len(present.keys() - {_VERSION.key}) * _BLOCK)
    if needed > free:
        raise BackupError(f"they need {needed} bytes, and its flash storage has {free} bytes free")
    ids = (_ENTRY.unpack_from(value)[0] for key, value in present.items() if _is_entry(key, value))
    writes = [Write(key, _ENTRY.pack(0, 0), 0) for key in sorted(folders)]
    writes += _file_records(missing, first_id=max(ids, default=0) + 1)
    return _committed(image, [_VERSION, *writes])


def _records(image: bytes) -> dict[bytes, bytes]:
    if len(image) != PARTITION_BYTES:
        raise BackupError("it has no usable storage partition")
    if image == BLANK:
        return {}
    found = scan(image, _GEOMETRY)
    live = resolve(found).live if found.records else {}
    records = {key: bytes(found.value(record)) for key, record in live.items()}
    if records.get(_VERSION.key) != _VERSION.value:
        raise BackupError("its storage partition holds other data, which kube32-build flash --erase removes")
    return records


def _is_entry(key: bytes, value: bytes) -> bool:
    return key.startswith(b"E") and len(value) >= _ENTRY.size


def _entry_key(path: str) -> bytes:
    if len(path.encode()) > _PATH_BYTES:
        raise BackupError(f"the path {path!r} exceeds {_PATH_BYTES} bytes")
    return b"E" + path.encode()


def _folder_keys(missing: dict[str, Volume]) -> Iterator[bytes]:
    for top, volume in missing.items():
        for path in volume.sizes:
            full = PurePosixPath(top, path)
            for folder in (*full.parents[:-1], *[full] * path.endswith("/")):
                yield _entry_key(str(folder))


def _file_records(missing: dict[str, Volume], first_id: int) -> Iterator[Write]:
    ids = count(first_id)
    for top, volume in missing.items():
        for path in (path for path in volume.sizes if not path.endswith("/")):
            data, file_id = volume.read(path), next(ids)
            blocks = len(data) // _BLOCK
            for index in range(blocks):
                yield Write(
                    _BLOCK_KEY.pack(b"B", file_id, index), data[index * _BLOCK : (index + 1) * _BLOCK], 0
                )
            entry = _ENTRY.pack(file_id, len(data)) + data[blocks * _BLOCK :]
            yield Write(_entry_key(f"{top}/{path}"), entry, 0)


def _committed(image: bytes, writes: list[Write]) -> bytes:
    flash = MemoryFlash(_GEOMETRY)
    flash.image[:] = image
    capacity = RingRoom(_GEOMETRY, _RECORD_BYTES).capacity
    try:
        FlashLog.open(flash, live_bytes=capacity, record_bytes=_RECORD_BYTES, revision_block=1).commit(writes)
    except (LogFull, LogUnreadable) as error:
        raise BackupError(f"its flash storage cannot be written: {error}") from None
    return bytes(flash.image)
