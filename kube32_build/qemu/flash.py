"""The flash and eFuse files of an emulated board."""

from pathlib import Path

from kube32.boards.catalog import Board
from kube32.boards.partition_table import TABLE_AT
from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32_build.image import images
from kube32_build.image.parts import FLASH_JSON, parts
from kube32_build.qemu import machine

_FLASHED = "flashed.txt"
_SECTOR_BYTES = 4096


def prepare(board: Board, image: Path, folder: Path) -> bool:
    """Writes the firmware in `image` unless it was the last one written, and returns whether it did.

    As with `kube32-build flash`, settings and stored data stay. So does an OTA update, until the image changes.
    Raises UserError, OSError.
    """
    file, flashed = folder / machine.FLASH_FILE, folder / _FLASHED
    if not (folder / machine.EFUSE_FILE).exists():
        write_atomic(folder / machine.EFUSE_FILE, machine.efuses(board.chip))
    content = bytearray(file.read_bytes() if file.exists() else b"\xff" * board.flash_bytes)
    if len(content) != board.flash_bytes:
        raise UserError(
            f"{file} has {len(content)} bytes, but the flash of {board.id} has {board.flash_bytes}: "
            "use another cluster name, or delete this cluster with kube32-sim rm"
        )
    if file.exists() and not (image / FLASH_JSON).exists():  # the build folder was cleaned
        return False
    contents = {part: part.read() for part in parts(image)}
    digests = "".join(f"{part.sha256}\n" for part in contents).encode()
    if file.exists() and flashed.exists() and flashed.read_bytes() == digests:
        return False
    images.check(board, contents)
    for part, data in contents.items():
        sectors = data + b"\xff" * (-len(data) % _SECTOR_BYTES)
        place = slice(part.offset, part.offset + len(sectors))
        if part.offset == TABLE_AT and file.exists() and content[place] != sectors:
            raise UserError(
                f"the image in {image} has a different partition table from {file}, whose data would be lost: "
                "use another cluster name, or delete this cluster with kube32-sim rm"
            )
        content[place] = sectors
    write_atomic(file, bytes(content))
    write_atomic(flashed, digests)
    return True
