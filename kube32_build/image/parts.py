"""The parts of a firmware: files and the places in the flash where they belong, as a build or a release lists them."""

import hashlib
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path, PureWindowsPath
from typing import Any

from kube32.console.errors import UserError
from kube32.formats.firmware_image import MAX_BYTES
from kube32.formats.text_files import TextError, read_bounded, read_text

FLASH_ARGS, FLASH_JSON = "flash_args", "flash.json"
_LISTING_BYTES = 1 << 16
_LINE = re.compile(r"(0x[0-9a-fA-F]{1,16}|0{1,16}|[1-9][0-9]{0,15})\s+(\S.*)")


@dataclass(frozen=True, slots=True)
class Part:
    """One file and its place."""

    name: str
    offset: int
    path: Path
    sha256: str

    def read(self) -> bytes:
        """Returns the bytes. Raises UserError if they are not those that were listed."""
        data = _read(self.path)
        if hashlib.sha256(data).hexdigest() != self.sha256:
            raise UserError(f"{self.path} changed while this command was running; run it again")
        return data


def parts(folder: Path, *, from_archive: bool = False) -> list[Part]:
    """The parts of the firmware in a folder, by offset: from flash.json, else from ESP-IDF's flash_args.

    A flash.json `from_archive` may name only files in its folder. Raises UserError.
    """
    if (folder / FLASH_JSON).is_file():
        found = list(_from_json(folder / FLASH_JSON, from_archive))
    elif (folder / FLASH_ARGS).is_file():
        found = list(_from_arguments(folder / FLASH_ARGS))
    else:
        raise UserError(f"{folder} has no firmware: it contains neither {FLASH_JSON} nor {FLASH_ARGS}")
    if not found:
        raise UserError(f"{folder} has no firmware: its list of files to flash is empty")
    found.sort(key=lambda part: part.offset)
    for one, following in pairwise(found):
        if one.offset + one.path.stat().st_size > following.offset:
            raise UserError(f"{folder}: {one.name} overlaps {following.name} at {following.offset:#x}")
    return found


def listed_board(folder: Path) -> str:
    """The board that flash.json names, in a folder that `parts` accepts; "" if there is none."""
    return _listed(folder, "board")


def listed_version(folder: Path) -> str:
    """The version that flash.json names, in a folder that `parts` accepts; "" if there is none."""
    return _listed(folder, "version")


def _listed(folder: Path, field: str) -> str:
    file = folder / FLASH_JSON
    return " ".join(str(json.loads(_text(file)).get(field) or "").split()) if file.is_file() else ""


def _from_arguments(file: Path) -> Iterator[Part]:
    """Lines of offset and file. The first line has esptool's options."""
    for number, line in enumerate(_text(file).splitlines(), 1):
        if not line.strip() or line.startswith("-"):
            continue
        match = _LINE.fullmatch(line.strip())
        if match is None:
            raise UserError(f"{file}:{number}: expected an offset and a file, not {line.strip()!r}")
        yield _part(file, match[2], int(match[1], 0), "")


def _from_json(file: Path, from_archive: bool) -> Iterator[Part]:
    try:
        listed = json.loads(_text(file))["parts"]
        entries = [(str(one["path"]), _number(one["offset"]), str(one.get("sha256", ""))) for one in listed]
    except json.JSONDecodeError as error:
        raise UserError(f"{file}:{error.lineno}: invalid JSON: {error.msg}") from None
    except ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError:
        raise UserError(f"{file}: expected a list of parts with path and offset") from None
    for path, offset, digest in entries:
        if from_archive and (PureWindowsPath(path).anchor or ".." in PureWindowsPath(path).parts):
            raise UserError(f"{file}: the part {path!r} points outside the archive")
        yield _part(file, path, offset, digest)


def _number(value: Any) -> int:
    return int(value, 0) if isinstance(value, str) else int(value)


def _part(file: Path, path: str, offset: int, wanted: str) -> Part:
    if offset < 0 or not path.isprintable():
        raise UserError(
            f"{file}: the part {path!r} at {offset:#x} has an unprintable file name or a negative offset"
        )
    place = file.parent / path
    digest = hashlib.sha256(_read(place)).hexdigest()
    if wanted and wanted.lower() != digest:
        raise UserError(f"{place} is damaged: its SHA-256 does not match the checksum in {file.name}")
    return Part(place.stem, offset, place, digest)


def _read(path: Path) -> bytes:
    try:
        return read_bounded(path, MAX_BYTES)
    except TextError as error:
        raise UserError(f"{path}: {error}") from None
    except OSError as error:
        raise UserError(f"{path}: cannot be read: {error.strerror}") from None


def _text(file: Path) -> str:
    try:
        return read_text(file, _LISTING_BYTES)
    except TextError as error:
        raise UserError(f"{file}: {error}") from None
    except OSError as error:
        raise UserError(f"{file}: cannot be read: {error.strerror}") from None
