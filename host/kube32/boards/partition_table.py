"""The rows of a partition table in CSV, by the rules of gen_esp32part.py in ESP-IDF 5.5.

This is the only parser. `kube32_build.generate.partitions` checks the rows together.
"""

import os
import re
from dataclasses import dataclass
from pathlib import Path

from kube32.console.errors import UserError, about_file
from kube32.contract import CONSTANTS
from kube32.formats.text_files import read_text

TABLE_AT = 0x8000
SECTOR, APP_ALIGNMENT, MMU_PAGE = 0x1000, 0x10000, 0x10000
FIRST = TABLE_AT + SECTOR
FILE_BYTES = 1 << 18
_NVS_MIN_BYTES = 0x3000
_BOOTLOADER_AT = {"esp32": 0x1000}  # 0 on other chips
APP, DATA, _BOOTLOADER, _TABLE = range(4)
TYPES = {"app": APP, "data": DATA, "bootloader": _BOOTLOADER, "partition_table": _TABLE}
_SUBTYPES = {
    APP: {"factory": 0x00, "test": 0x20, "tee_0": 0x30, "tee_1": 0x31}
    | {f"ota_{slot}": 0x10 + slot for slot in range(16)},
    DATA: {
        "ota": 0x00, "phy": 0x01, "nvs": 0x02, "coredump": 0x03, "nvs_keys": 0x04, "efuse": 0x05, "undefined": 0x06,
        "esphttpd": 0x80, "fat": 0x81, "spiffs": 0x82, "littlefs": 0x83, "tee_ota": 0x90,
    },
    _BOOTLOADER: {"primary": 0, "ota": 1, "recovery": 2},
    _TABLE: {"primary": 0, "ota": 1},
}  # fmt: skip
# Valid, but of no use to Kube32, so error messages do not suggest them.
_UNSUGGESTED = ("bootloader", "partition_table", "tee_0", "tee_1", "tee_ota")
# These entries describe what lies before the first partition.
PRIMARY = ("bootloader, primary", "partition_table, primary")
OTA_DATA = ("data, ota", "data, tee_ota")
# The firmware opens these by name, and writes to them.
_OPENED = ("nvs", "modules", "journal")
FLAGS = {"encrypted": 1, "readonly": 2}
_UNITS = {"k": 1 << 10, "m": 1 << 20}


@dataclass(frozen=True, slots=True)
class Partition:
    """One partition, and the line that describes it."""

    line: int
    name: str
    type: int
    subtype: int
    offset: int
    size: int
    flags: int = 0

    @property
    def end(self) -> int:
        """The first byte behind it."""
        return self.offset + self.size

    @property
    def kind(self) -> str:
        """Type and subtype, as the file has them."""
        types = {number: name for name, number in TYPES.items()}
        names = {number: name for name, number in _SUBTYPES.get(self.type, {}).items()}
        return f"{types.get(self.type, hex(self.type))}, {names.get(self.subtype, hex(self.subtype))}"


def rows(path: Path, chip: str = "esp32s3") -> list[Partition]:
    """The partitions of a file, with blank offsets filled in. Raises UserError for a faulty row."""
    with about_file(path):
        lines = read_text(path, FILE_BYTES).splitlines()
    found: list[Partition] = []
    lines_by_name: dict[str, int] = {}
    free_from = FIRST
    for number, line in enumerate(map(os.path.expandvars, lines), 1):
        if line.strip() and not line.lstrip().startswith("#"):
            try:
                found.append(_partition(number, line, free_from, _BOOTLOADER_AT.get(chip, 0)))
                _check(found[-1], lines_by_name)
            except ValueError as error:
                raise UserError(str(error), file=path, line=number) from None
            lines_by_name[found[-1].name] = number
            if found[-1].kind not in PRIMARY:
                free_from = found[-1].end
    if not found:
        raise UserError("there are no partitions", file=path)
    return found


def storage_problem(one: Partition) -> str:
    """Why the firmware cannot keep files in this partition, or "" if it can."""
    least = CONSTANTS.flash_storage_partition_bytes
    if one.type != DATA:
        return "its type is not data"
    if one.offset % MMU_PAGE:
        return f"it begins at {one.offset:#x}, which is not a multiple of {MMU_PAGE:#x}"
    if one.size < least:
        return f"it has less than {least >> 10} KiB"
    return "it has flags" if one.flags else ""


def _partition(number: int, line: str, free_from: int, bootloader_at: int) -> Partition:
    """The partition of a line; one without an offset begins at the next place that will do."""
    columns = [column.strip() for column in line.split(",")]
    if variable := re.match(r"\$[A-Za-z_]\w*", line):
        raise ValueError(f"the environment variable {variable[0]} is not set")
    if len(columns) == 1:
        raise ValueError("expected columns separated by commas, or a comment that starts with #")
    if not any(columns):  # not skipped, because ESP-IDF reads the same file and rejects such a row
        raise ValueError("the row is empty: delete its commas")
    name, type_text, subtype_text, offset_text, size_text, flags = (columns + [""] * 4)[:6]
    if not name:
        raise ValueError("the name is missing in the first column")
    type_number = _number(type_text, "type", TYPES, 0xFF)
    subtype = _SUBTYPES[DATA]["undefined"]
    if subtype_text or type_number == APP:
        subtype = _number(subtype_text, "subtype", _SUBTYPES.get(type_number, {}), 0xFF)
    if type_number in (_BOOTLOADER, _TABLE):  # their size, and the offset of the primary one, are fixed
        start, end = (bootloader_at, TABLE_AT) if type_number == _BOOTLOADER else (TABLE_AT, FIRST)
        offset_text, size_text = offset_text if subtype else str(start), str(end - start)
    elif len(columns) < 5:
        raise ValueError(f"{len(columns)} columns; expected 5 or 6: name, type, subtype, offset, size, flags")
    alignment = APP_ALIGNMENT if type_number == APP else SECTOR
    offset = -(-free_from // alignment) * alignment
    if offset_text:
        offset = _number(offset_text, "offset", {}, 0xFFFFFFFF)
    if offset % alignment:
        raise ValueError(f"{name} begins at {offset:#x}, which is not a multiple of {alignment:#x}")
    size = _number(size_text.removeprefix("-"), "size", {}, 0xFFFFFFFF)
    if size and size_text.startswith("-"):  # a negative size is the end address
        if size < offset:
            raise ValueError(f"{name} ends at {size:#x}, before its offset {offset:#x}")
        size -= offset
    bits = 0
    for flag in filter(None, flags.split(":")):
        if flag not in FLAGS:
            raise ValueError(f'unknown flag "{flag}"; the flags are {", ".join(FLAGS)}')
        bits |= FLAGS[flag]
    return Partition(number, name, type_number, subtype, offset, size, bits)


def _check(one: Partition, lines_by_name: dict[str, int]) -> None:
    """Raises ValueError if the name is taken, or if the size or flags do not suit the partition's type."""
    if one.name in lines_by_name:
        raise ValueError(f"{one.name} is also defined in line {lines_by_name[one.name]}")
    readonly = one.flags & FLAGS["readonly"]
    opened = one.name in _OPENED
    if (one.type == APP or opened) and one.size % SECTOR:
        raise ValueError(f"{one.name} has {one.size:#x} bytes, which is not a multiple of {SECTOR:#x}")
    if readonly and (opened or one.kind in ("data, ota", "data, coredump")):
        raise ValueError(f"{one.name} is written at run time and cannot be readonly")
    if one.kind == "data, nvs" and one.size < _NVS_MIN_BYTES and not readonly:
        raise ValueError(
            f"{one.name} has {one.size:#x} bytes; writable NVS needs at least {_NVS_MIN_BYTES:#x}"
        )
    if one.kind in OTA_DATA and one.size != 2 * SECTOR:
        raise ValueError(f"{one.name} has {one.size:#x} bytes; OTA data must have {2 * SECTOR:#x}")
    if one.kind == "bootloader, recovery":
        raise ValueError("the ESP32 and ESP32-S3 do not support a recovery bootloader")


def _number(text: str, what: str, names: dict[str, int], most: int) -> int:
    """A number as ESP-IDF writes them (0x9000, 24K, 1M), or one of the names."""
    if text.lower() in names:
        return names[text.lower()]
    unit = _UNITS.get(text[-1:].lower(), 1)
    try:
        value = int(text if unit == 1 else text[:-1], 0) * unit
    except ValueError:
        suggested = ", ".join(name for name in names if name not in _UNSUGGESTED)
        known = f"; use {suggested}, or a number" if names else ""
        problem = f'"{text}" is not a number' if text else "is missing"
        raise ValueError(f"the {what} {problem}{known}") from None
    if not 0 <= value <= most:
        raise ValueError(f"the {what} {text} is not between 0 and {most:#x}")
    return value
