"""What a board's flash holds of its user's, and what a new partition table would lose of that."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from kube32.boards.partition_table import Partition
from kube32.contract import CONSTANTS, K32L, k32l
from kube32.formats.k32l import FILES_PREFIX, Geometry, resolve, scan
from kube32_build.device import journals, old_storage
from kube32_build.device.loader import Loader

# Types and subtypes of partitions.
_JOURNAL, _MODULES, _FAT, _SPIFFS, _LITTLEFS = (1, 0x40), (1, 0x41), (1, 0x81), (1, 0x82), (1, 0x83)
FILE_SYSTEMS = (_FAT, _SPIFFS, _LITTLEFS)
_ENTRY_KEY = b"E"  # of a file or directory in flash storage
_EMPTY_VOLUME_BYTES = 64
_NAMED_FILES = 3


def loss(loader: Loader, table: Iterable[Partition]) -> str:
    """What a flash with this table would destroy, as a noun phrase; "" if nothing. Raises UserError."""
    kept = {_place(one) for one in table}
    there = journals.layout(loader)
    dropped = [one for one in there if _place(one) not in kept]
    return " and ".join(_contents(loader, dropped, there))


def _place(one: Partition) -> tuple[int, ...]:
    return one.type, one.subtype, one.offset, one.size


def _contents(loader: Loader, dropped: Sequence[Partition], there: list[Partition]) -> Iterator[str]:
    journal = journals.journal_of(there)
    for one in dropped:
        kind = (one.type, one.subtype)
        if kind == _JOURNAL:
            content = _in_journal(loader.read(one.offset, one.size))
        elif kind == _MODULES and journal is not None and journal not in dropped:
            content = _in_modules(loader.read(journal.offset, journal.size))
        elif kind in FILE_SYSTEMS or one.name == "storage":
            content = _in_volume(loader, one, is_kube32=journal is not None)
        else:
            continue
        if content:
            yield f"{content} (partition {one.name})"


def records(image: bytes) -> dict[bytes, bytes]:
    """The live records of a log."""
    if not journals.revision(image):
        return {}
    found = scan(image, Geometry(len(image) // K32L.sector_bytes))
    return {key: found.value(record) for key, record in resolve(found).live.items()}


def _in_journal(image: bytes) -> str:
    keys = records(image)
    if any(not key.startswith(FILES_PREFIX) for key in keys):
        return "its cluster"
    return "its node's credentials, pods and saved state" if keys else ""


def _in_modules(journal: bytes) -> str:
    """The journal lists the large files, and the partition has only their content."""
    return _named(
        key.removeprefix(FILES_PREFIX).decode(errors="replace")
        for key, value in records(journal).items()
        if key.startswith(FILES_PREFIX) and value.startswith(k32l.FILE_IN_PARTITION)
    )


def _in_volume(loader: Loader, volume: Partition, *, is_kube32: bool) -> str:
    """Flash storage and FAT are listed. Any other volume has files unless it is blank."""
    try:
        paths = old_storage.paths(partial(journals.read_within, loader, volume), volume.size)
        return _named(path for path in paths if not journals.is_journal_file(path))
    except old_storage.NoFileSystem:
        start = loader.read(volume.offset, min(volume.size, CONSTANTS.flash_storage_partition_bytes))
    # On a Kube32 board, a FAT partition that is neither has been partly erased by an interrupted flash.
    if journals.revision(start) or (is_kube32 and (volume.type, volume.subtype) == _FAT):
        return _named(
            key.removeprefix(_ENTRY_KEY).decode(errors="replace")
            for key in records(start)
            if key.startswith(_ENTRY_KEY)
        )
    return "" if is_blank(start) else "any files of its other firmware"


def is_blank(volume: bytes) -> bool:
    """Whether the start of a volume has no more than a header."""
    return len(volume) - volume.count(0xFF) <= _EMPTY_VOLUME_BYTES


def _named(paths: Iterable[str]) -> str:
    names = sorted(map(repr, paths))  # a name may have characters that control a terminal
    if not names:
        return ""
    more = f" and {len(names) - _NAMED_FILES} more" if len(names) > _NAMED_FILES else ""
    return f"the file{'s' * (len(names) > 1)} {', '.join(names[:_NAMED_FILES])}{more}"
