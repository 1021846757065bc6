"""A board's firmware for others: its parts with places and digests, all of them in one file, and the manifest with
which a web page installs it (ESP Web Tools).
"""

import hashlib
import json
import shutil
import sys
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from kube32 import __version__
from kube32.boards.catalog import Board
from kube32.boards.partition_table import TABLE_AT, Partition
from kube32.console.errors import UserError
from kube32.formats import firmware_image
from kube32_build.generate import partitions, project
from kube32_build.image import padding, signing, symbols
from kube32_build.image.firmware_signature import missing_signature
from kube32_build.image.parts import FLASH_JSON, Part, parts
from kube32_build.image.signing import SigningKey

MANIFEST = "manifest.json"
FAMILIES = {"esp32s3": "ESP32-S3", "esp32": "ESP32"}
BOOTLOADER_AT = {"esp32s3": 0x0, "esp32": 0x1000}
# In the header of each program: its first byte, and the chip that it is for.
_MAGIC, _CHIP_AT = 0xE9, 12
_CHIPS = {0: "esp32", 2: "esp32s2", 5: "esp32c3", 9: "esp32s3", 13: "esp32c6", 16: "esp32h2", 18: "esp32p4"}
# The first start formats a partition before the console answers.
_IMPROV_WAIT_S = 20


def merged_name(board: Board) -> str:
    """The file with all parts."""
    return f"kube32-{board.id}.bin"


def default_folder(board: Board) -> Path:
    """Where the images of a board are written, and where `kube32-build flash` looks for them."""
    return project.default_folder(board) / "image"


def build_folders(board: Board, place: Path) -> tuple[Path, Path]:
    """Where ESP-IDF and PlatformIO build in a project."""
    return place / "build", place / ".pio" / "build" / board.id


def built_programs(board: Board, place: Path) -> list[Path]:
    """The app images that ESP-IDF and PlatformIO have built in a project."""
    of_idf, of_platformio = build_folders(board, place)
    programs = [of_idf / "kube32.bin", of_platformio / "firmware.bin"]
    return [program for program in programs if program.is_file()]


def elf_file(built: Path) -> Path | None:
    """The ELF file in a build folder of ESP-IDF or PlatformIO."""
    return next((built / name for name in ("kube32.elf", "firmware.elf") if (built / name).is_file()), None)


def build_folder(board: Board, place: Path) -> Path:
    """Where the tool that built a project last has left its files. Raises UserError if nothing is built."""
    built = built_programs(board, place)
    if not built:
        raise UserError(f"nothing is built in {place}; use kube32-build build {board.id}")
    return max(built, key=lambda program: program.stat().st_mtime).parent


def make(
    board: Board, built: Path, folder: Path, whole_flash: bool = False, key: SigningKey | None = None
) -> list[Part]:
    """Writes the images of a build into a folder and returns the parts. Raises UserError, OSError."""
    found = _of_platformio(board, built) if (built / "firmware.bin").is_file() else parts(built)
    contents = {part: part.read() for part in found}
    if key is not None:
        contents = with_signature(contents, key)
    check(board, contents)
    if folder.exists() and any(folder.iterdir()) and not (folder / FLASH_JSON).is_file():
        raise UserError(
            f"{folder} is not empty, and was not written by kube32-build image: move its files elsewhere, "
            "or run kube32-build image with -o and another directory"
        )
    part_folder = folder.with_name(f"{folder.name}.part")  # of somebody who was killed
    shutil.rmtree(part_folder, ignore_errors=True)
    part_folder.mkdir(parents=True)
    for part, content in contents.items():
        (part_folder / f"{part.name}.bin").write_bytes(content)
    (part_folder / merged_name(board)).write_bytes(_merged(contents, board.flash_bytes if whole_flash else 0))
    _write_symbols(built, part_folder / symbols.FILE)
    _write_json(part_folder / MANIFEST, manifest(board, found))
    _write_json(part_folder / FLASH_JSON, _listing(board, contents))
    if folder.exists():
        shutil.rmtree(folder)
    part_folder.rename(folder)
    return parts(folder)


def _write_symbols(built: Path, file: Path) -> None:
    """`built` may itself be an image folder. An image is usable without symbols."""
    try:
        if elf := elf_file(built):
            file.write_text(symbols.of_elf(elf).as_json(), encoding="utf-8")
        elif (built / file.name).is_file():
            shutil.copyfile(built / file.name, file)
    except (UserError, ModuleNotFoundError) as error:
        print(f"warning: the image has no symbols for decoding crashes: {error}", file=sys.stderr)


def _of_platformio(board: Board, built: Path) -> list[Part]:
    """PlatformIO uses other file names and does not list them, so the offsets come from the table that it built."""
    try:
        offsets = {
            one.kind: one.offset for one in partitions.from_binary((built / "partitions.bin").read_bytes())
        }
        if not {"data, ota", "app, ota_0", "app, ota_1"} <= offsets.keys():
            raise UserError(f"{built / 'partitions.bin'} is not a partition table with OTA slots")
        files = {
            "bootloader": ("bootloader.bin", BOOTLOADER_AT[board.chip]),
            "partition-table": ("partitions.bin", TABLE_AT),
            "ota_data_initial": ("ota_data_initial.bin", offsets["data, ota"]),
            "kube32": ("firmware.bin", offsets["app, ota_0"]),
        }
        if firmware_image.data_sha256((built / "firmware.bin").read_bytes()):
            data_offset = offsets["app, ota_1"] + firmware_image.DATA_SLOT_OFFSET
            files[Path(firmware_image.DATA_FILE).stem] = (firmware_image.DATA_FILE, data_offset)
        return [
            Part(name, offset, built / file, hashlib.sha256((built / file).read_bytes()).hexdigest())
            for name, (file, offset) in files.items()
        ]
    except OSError as error:
        raise UserError(f"{error.filename}: cannot be read: {error.strerror}") from None


def _app_slots(contents: dict[Part, bytes]) -> dict[int, Partition]:
    """The app partitions of the table among the parts, by offset."""
    table = next((content for part, content in contents.items() if part.offset == TABLE_AT), b"")
    return {one.offset: one for one in partitions.from_binary(table) if one.type == 0}


def with_signature(contents: dict[Part, bytes], key: SigningKey) -> dict[Part, bytes]:
    """The parts with their program signed. Raises UserError, OSError."""
    slots, result = _app_slots(contents), {}
    for part, content in contents.items():
        data = content
        if slot := slots.get(part.offset):
            data = signing.signed(padding.fitted(content, slot.size), key, part.path)
        result[replace(part, sha256=hashlib.sha256(data).hexdigest())] = data
    return result


def check(board: Board, contents: dict[Part, bytes]) -> None:
    """Raises UserError if the parts are not a firmware for this board."""
    slots = _app_slots(contents)
    if not slots:
        raise UserError(
            f"the supplied firmware's partition table at offset {TABLE_AT:#x} is missing "
            "or has no app partition"
        )
    programs = {part: content for part, content in contents.items() if part.offset in slots}
    if (end := max(part.offset + len(content) for part, content in contents.items())) > board.flash_bytes:
        raise UserError(
            f"the firmware does not fit in the flash of {board.id}: it ends at offset {end:#x}, "
            f"but the flash size is {board.flash_bytes:#x}"
        )
    if not programs:
        raise UserError(
            "the supplied firmware has no application image at the offset of an app partition: "
            f"rebuild it with kube32-build build {board.id}"
        )
    for part, content in contents.items():
        if part not in programs and part.offset >= TABLE_AT:
            continue
        if len(content) <= _CHIP_AT or content[0] != _MAGIC:
            raise UserError(f"{part.path} is not an ESP application image")
        if (chip := _CHIPS.get(content[_CHIP_AT], f"chip {content[_CHIP_AT]}")) != board.chip:
            raise UserError(f"{part.path} is for {chip}, but {board.id} has {board.chip}")
        if part not in programs and part.offset != BOOTLOADER_AT[chip]:
            raise UserError(
                f"{part.path} is listed at {part.offset:#x}, but an {chip} boots from {BOOTLOADER_AT[chip]:#x}"
            )
        if problem := firmware_image.damage(content) or missing_signature(content):
            raise UserError(f"{part.path} {problem}")
        if (kind := firmware_image.kind_of(content)) not in ("", board.firmware_kind):
            raise UserError(f"{part.path} was built for {kind}, but {board.id} needs {board.firmware_kind}")
        if part in programs and (more := len(content) - slots[part.offset].size) > 0:
            slot = slots[part.offset]
            raise UserError(
                f"{part.path} has {len(content)} bytes, which exceeds its partition {slot.name} by {more} bytes"
            )
        if part in programs:
            _check_data(part, contents, slots)


def _check_data(program: Part, contents: dict[Part, bytes], slots: dict[int, Partition]) -> None:
    """Raises UserError unless the data file that the program names goes into another slot."""
    wanted = firmware_image.data_sha256(contents[program])
    offsets = {offset + firmware_image.DATA_SLOT_OFFSET for offset in slots if offset != program.offset}
    if wanted and not any(part.sha256 == wanted and part.offset in offsets for part in contents):
        raise UserError(
            f"{program.path} needs the {firmware_image.DATA_FILE} of the same build in the other OTA slot, "
            "but the list of files to flash does not have it there"
        )


def _merged(contents: dict[Part, bytes], least: int) -> bytes:
    """All parts at their places, from the beginning of the flash: what is between them is erased."""
    end = max(part.offset + len(content) for part, content in contents.items())
    whole = bytearray(b"\xff" * max(end, least))
    for part, content in contents.items():
        whole[part.offset : part.offset + len(content)] = content
    return bytes(whole)


def manifest(board: Board, found: Iterable[Part], version: str = __version__) -> dict[str, object]:
    """The manifest for ESP Web Tools. It lists the parts, because the merged image would erase the settings."""
    listed = [{"path": f"{part.name}.bin", "offset": part.offset} for part in found]
    return {
        "name": "kube32",  # as the firmware reports it over Improv; any other name makes an update a new install
        "version": version,
        "new_install_prompt_erase": True,
        "new_install_improv_wait_time": _IMPROV_WAIT_S,
        "builds": [{"chipFamily": FAMILIES[board.chip], "parts": listed}],
    }


def _listing(board: Board, contents: dict[Part, bytes]) -> dict[str, object]:
    return {
        "board": board.id,
        "chip": board.chip,
        "version": __version__,
        "flash": {"mode": "dio", "frequency": "80m", "bytes": board.flash_bytes},
        "parts": [
            {
                "name": part.name,
                "path": f"{part.name}.bin",
                "offset": f"{part.offset:#x}",
                "size": len(content),
                "sha256": part.sha256,
            }
            for part, content in contents.items()
        ],
    }


def _write_json(path: Path, content: object) -> None:
    path.write_text(json.dumps(content, indent=2) + "\n", encoding="utf-8")
