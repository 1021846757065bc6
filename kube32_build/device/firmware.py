"""A firmware as it is written to a board: its parts, checked against the partitions that they bring."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32.boards.catalog import Board
from kube32.boards.partition_table import TABLE_AT, Partition
from kube32.console.errors import UserError
from kube32_build.downloads import Location
from kube32_build.generate.partitions import from_binary
from kube32_build.image import archives, images
from kube32_build.image.parts import Part, listed_board, listed_version, parts
from kube32_build.image.signing import SigningKey

_OTA_DATA = (1, 0x00)


@dataclass(frozen=True, slots=True)
class Firmware:
    """Parts with their bytes, and the partitions of the table among them."""

    parts: list[tuple[Part, bytes]]
    partitions: list[Partition]
    source: str = ""
    """The folder, file or URL that it came from."""
    board: str = ""
    """The board that it was built for; "" if it has no flash.json."""
    version: str = ""
    is_archive: bool = False

    @property
    def size(self) -> int:
        """Bytes to write."""
        return sum(len(data) for _, data in self.parts)

    @property
    def flash_bytes(self) -> int:
        """What a board's flash has to have."""
        return max(one.end for one in self.partitions)

    def to_erase(self, there: list[Partition]) -> list[Partition]:
        """The partitions that must not keep what the flash has at their place: in the board's own table, `there`, it
        belongs to something else. And the one that says which app starts, unless a part is written there.
        """
        before = {(one.type, one.subtype, one.offset, one.size) for one in there}
        return [
            one
            for one in self.partitions
            if one.type != 0
            and not self._writes(one)
            and (
                (one.type, one.subtype) == _OTA_DATA
                or (one.type, one.subtype, one.offset, one.size) not in before
            )
        ]

    def _writes(self, partition: Partition) -> bool:
        return any(partition.offset <= part.offset < partition.end for part, _ in self.parts)


def read(folder: Path, *, from_archive: bool = False) -> Firmware:
    """The firmware in a folder. Raises UserError."""
    found = [(part, part.read()) for part in parts(folder, from_archive=from_archive)]
    table = next((data for part, data in found if part.offset == TABLE_AT), b"")
    partitions = from_binary(table)
    if not partitions:
        raise UserError(f"{folder} has no partition table at offset {TABLE_AT:#x}")
    for part, data in found:
        if fault := _fault(part, len(data), partitions):
            raise UserError(f"{part.path}: {fault}")
    return Firmware(
        found, partitions, str(folder), listed_board(folder), listed_version(folder), from_archive
    )


def is_archive(source: str | Path | None, sha256: str = "") -> bool:
    """Whether `source` is given and is not a folder. Raises UserError for a checksum that nothing would check."""
    if source and (Location(str(source)).is_url or not Path(source).is_dir()):
        return True
    if sha256:
        raise UserError("--sha256 needs an image archive to verify: give one with --from")
    return False


def load(source: str | Path, sha256: str = "") -> Firmware:
    """The firmware in a folder, or in a verified image archive at a path or URL. Raises UserError."""
    if not is_archive(source, sha256):
        return read(Path(source))
    archive = Location(str(source))
    with TemporaryDirectory(prefix="kube32-") as folder:
        try:
            found = read(archives.unpack(archive, sha256, Path(folder)), from_archive=True)
        except UserError as error:
            raise UserError(str(error).replace(folder, str(archive))) from None
    # Later messages name the archive instead of the deleted folder.
    named = [
        (replace(part, path=archive.name / part.path.relative_to(folder)), data) for part, data in found.parts
    ]
    return replace(found, parts=named, source=str(archive))


def signed(found: Firmware, key: SigningKey | None) -> Firmware:
    """The firmware with its program signed, if there is a key. Its files do not change. Raises UserError."""
    if key is None:
        return found
    return replace(found, parts=list(images.with_signature(dict(found.parts), key).items()))


def board_of(found: Firmware, known: Sequence[Board]) -> Board | None:
    """The board that a firmware was built for; None if it does not say. Raises UserError for an unknown one."""
    board = next((one for one in known if one.id == found.board and one.is_esp), None)
    if found.board and board is None:
        raise UserError(
            f'{found.source} was built for the unknown board "{found.board}": set KUBE32_BOARDS to the '
            "folder of its board file, or use the Kube32 version that built it",
        )
    return board


def check_for(board: Board, found: Firmware, known: Sequence[Board]) -> str:
    """Raises UserError unless a firmware is intact and runs on this board. Returns a warning, or ""."""
    other = f"{found.source} was built for {found.board}, not {board.id}"
    is_other = found.board not in ("", board.id)
    if is_other and found.is_archive:
        raise UserError(f"{other}: use kube32-{board.id}.zip. Nothing was written")
    try:
        images.check(board, dict(found.parts))
    except UserError as error:
        raise UserError(f"{error}. Nothing was written") from None
    if any(one.id == found.board and one.firmware_kind != board.firmware_kind for one in known):
        raise UserError(
            f"{found.source} was built for {found.board}, whose image is incompatible with {board.id}. "
            "Nothing was written",
        )
    return f"warning: {other}, so it uses the drivers and pins of {found.board}" if is_other else ""


def read_for(board: Board, folder: Path, known: Sequence[Board]) -> Firmware:
    """The firmware in a folder. Raises UserError unless it is intact and built for this board's hardware."""
    found = read(folder)
    check_for(board, found, known)
    return found


def _fault(part: Part, size: int, partitions: list[Partition]) -> str:
    """What is wrong with the place of a part."""
    if part.offset % 0x1000:
        return f"its offset {part.offset:#x} is not a multiple of the sector size, 0x1000"
    for one in partitions:
        if part.offset < one.end and part.offset + size > one.offset:
            if one.name in ("nvs", "journal"):
                return f"it would overwrite the partition {one.name} of the board"
            if part.offset + size > one.end:
                return f"its {size} bytes exceed the partition {one.name} by {part.offset + size - one.end} bytes"
    return ""


def check_has_flash(board: Board | None) -> None:
    """Raises UserError for a board that is a process of this computer: no port leads to it."""
    if board is not None and not board.is_esp:
        raise UserError(
            f"{board.id} has no flash; build its program with kube32-build build --board {board.id}",
        )


def given_image(source: str | Path | None, sha256: str, say: Callable[[str], None]) -> Firmware | None:
    """The firmware that --from names; None without that option. Raises UserError."""
    if source == "":
        raise UserError("--from is empty: give an image archive or directory")
    if is_archive(source, sha256):
        say(f"Reading and verifying {source}...")
    return None if source is None else load(source, sha256)
