"""A firmware as it is written to a board: its parts, checked against the partitions that they bring."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from kube32_build import images
from kube32_build.boards import Board
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.partitions import TABLE_AT, Partition, from_binary
from kube32_build.parts import Part, PartsError, listed_board, parts
from kube32_build.steps import BuildError

_OTA_DATA = (1, 0x00)


@dataclass(frozen=True, slots=True)
class Firmware:
    """Parts with their bytes, and the partitions of the table among them."""

    parts: list[tuple[Part, bytes]]
    partitions: list[Partition]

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


def read(folder: Path) -> Firmware:
    """The firmware in a folder. Raises DeviceError."""
    try:
        found = [(part, part.read()) for part in parts(folder)]
    except PartsError as error:
        raise DeviceError(str(error), Exit.INPUT) from None
    table = next((data for part, data in found if part.offset == TABLE_AT), b"")
    partitions = from_binary(table)
    if not partitions:
        raise DeviceError(f"{folder} has no partition table for {TABLE_AT:#x}", Exit.INPUT)
    for part, data in found:
        if fault := _fault(part, len(data), partitions):
            raise DeviceError(f"{part.path}: {fault}", Exit.INPUT)
    return Firmware(found, partitions)


def read_for(board: Board, folder: Path, known: Sequence[Board]) -> Firmware:
    """The firmware in a folder. Raises DeviceError unless it is intact and built for this board's hardware."""
    found = read(folder)
    try:
        images.check(board, dict(found.parts))
    except BuildError as error:
        raise DeviceError(f"{error}. Nothing was written", Exit.INPUT) from None
    listed = listed_board(folder)
    if any(one.id == listed and one.firmware_kind != board.firmware_kind for one in known):
        raise DeviceError(
            f"{folder} was built for {listed}, whose image does not fit {board.id}. Nothing was written",
            Exit.INPUT,
        )
    return found


def _fault(part: Part, size: int, partitions: list[Partition]) -> str:
    """What is wrong with the place of a part."""
    if part.offset % 0x1000:
        return f"{part.offset:#x} is not the beginning of a sector"
    for one in partitions:
        if part.offset < one.end and part.offset + size > one.offset:
            if one.name in ("nvs", "journal"):
                return f"it would overwrite the partition {one.name} of the board"
            if part.offset + size > one.end:
                return f"its {size} bytes are {part.offset + size - one.end} too many for the partition {one.name}"
    return ""
