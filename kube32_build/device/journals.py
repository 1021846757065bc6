"""The journal in a board's flash: where it lies, how old it is, and the one that upstream Kube32 may keep in a file."""

import os
from functools import partial
from itertools import count
from pathlib import Path

from kube32.boards.partition_table import TABLE_AT, Partition
from kube32.console.errors import UserError
from kube32.contract import K32L
from kube32.formats.k32l import Geometry, resolve, scan
from kube32.system.files import open_fd
from kube32_build.device.errors import Exit
from kube32_build.device.loader import Loader, Progress
from kube32_build.device.old_storage import NoFileSystem, read_file
from kube32_build.generate.partitions import TABLE_BYTES, from_binary

FILE = "journal.img"
_FAT = (1, 0x81)
_JOURNAL = (1, 0x40)


def layout(loader: Loader) -> list[Partition]:
    """The partitions that the board has now; empty for one that was never written."""
    return from_binary(loader.read(TABLE_AT, TABLE_BYTES))


def journal_of(partitions: list[Partition]) -> Partition | None:
    """The partition that has the journal."""
    return next((one for one in partitions if (one.type, one.subtype) == _JOURNAL), None)


def revision(image: bytes) -> int:
    """The first revision that a journal has not used: the higher, the newer. 0 if it holds nothing."""
    if len(image) % K32L.sector_bytes or not image:
        return 0
    found = scan(image, Geometry(len(image) // K32L.sector_bytes))
    return resolve(found).next_revision if found.records else 0


def in_storage(loader: Loader, partitions: list[Partition]) -> bytes | None:
    """The journal that upstream Kube32 has in a file of its FAT partition, None if there is none."""
    for one in partitions:
        if (one.type, one.subtype) == _FAT:
            try:
                return read_file(partial(read_within, loader, one), one.size, FILE)
            except NoFileSystem:
                continue
    return None


def size(loader: Loader) -> int:
    """The bytes of the board's journal. Raises UserError if it has none."""
    return _place(loader).size


def is_journal_file(path: str) -> bool:
    """Whether a file of a FAT partition is the one that `in_storage` takes over."""
    return path.rpartition("/")[2].lower() == FILE


def read_within(loader: Loader, partition: Partition, at: int, size: int) -> bytes:
    """Bytes of a partition."""
    return loader.read(partition.offset + at, size)


def pull(loader: Loader, progress: Progress) -> bytes:
    """The board's journal. Raises UserError."""
    place = _place(loader)
    return loader.read(place.offset, place.size, progress)


def push(loader: Loader, image: bytes, progress: Progress, *, overwrites_newer: bool) -> None:
    """Writes a journal into the board. Raises UserError, also for a newer one there, unless it `overwrites_newer`."""
    place = _place(loader)
    if len(image) != place.size:
        raise UserError(
            f"the journal has {len(image)} bytes, but the board's partition has {place.size}; "
            "for a 1 MiB partition, convert it with kube32-cli journal salvage FILE --to NEW --profile board",
        )
    if not revision(image):
        raise UserError("the file is not a journal; run kube32-cli journal check FILE for details")
    if not overwrites_newer and revision(loader.read(place.offset, place.size)) > revision(image):
        raise UserError(
            "the board's journal is newer than the file. Nothing was written; to replace it, add --overwrite-newer",
        )
    loader.write(place.offset, image, progress)


def _place(loader: Loader) -> Partition:
    place = journal_of(layout(loader))
    if place is None:
        raise UserError("the board has no journal partition: run kube32-build flash BOARD first", Exit.BOARD)
    return place


def saved_name(mac: str) -> Path:
    """The name of a board's first saved journal. Later ones are numbered."""
    return Path(f"journal-{mac.replace(':', '')}.img")


def saved_files(mac: str) -> list[Path]:
    """A board's saved journals in the current directory."""
    return sorted(Path().glob(f"{saved_name(mac).stem}*.img"), key=lambda path: path.stem)


def save(image: bytes, mac: str) -> Path:
    """Writes a journal to a new file in the current folder, and returns that. Raises UserError."""
    stem = saved_name(mac)
    names = (stem.with_stem(f"{stem.stem}{f'-{number}' if number else ''}") for number in count())
    path = next(name for name in names if not name.exists())
    write_file(path, image)
    return path


def write_file(path: Path, image: bytes) -> None:
    """Writes a journal to a new file, for its owner alone: it may hold Secrets. Raises UserError."""
    try:
        with os.fdopen(open_fd(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL), "wb") as file:
            file.write(image)
    except OSError as error:
        raise UserError(f"{path} cannot be written: {error.strerror}") from None
