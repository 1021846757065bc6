"""Images of the firmware: what a file is for, and its version, without starting it.

Each image has a line in it that says so: K32_FIRMWARE:kind=esp32s3;version=v0.1.0;
Newer ones also name their board file and its components: K32_IMAGE:board=devkit;components=control-plane;
A chip's image with the control plane also names its data file: K32_DATA:sha256=...;
"""

import hashlib
import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path

from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_bounded

MAX_BYTES = 128 << 20
"""The largest flash that a board can have."""
DATA_FILE = "kube32-data.bin"
"""The file beside an image that has its API documents and built-in drivers."""
DATA_SLOT_OFFSET = 0x1000
"""Where a chip keeps that file in its inactive OTA slot. The slot's first sector is left to images."""

_DATA_MARK = re.compile(rb"K32_DATA:sha256=([0-9a-f]{64});")
_MARK = re.compile(rb"K32_FIRMWARE:kind=([a-z0-9-]{1,32});version=([\x21-\x3a\x3c-\x7e]{1,32});")
_CONTENTS = re.compile(rb"K32_IMAGE:board=([\w-]{1,255});components=([\w,-]{0,1024});")
# A program for a chip begins with the first, and has the second behind its headers.
_CHIP_MAGIC, _DESCRIPTION, _DESCRIPTION_AT = b"\xe9", b"\x32\x54\xcd\xab", 32
# ESP-IDF's image header: its size, and where it has the segment count and the flag for an appended SHA-256.
_HEADER_BYTES, _SEGMENTS_AT, _HAS_DIGEST_AT = 24, 1, 23
_NUMBERS = re.compile(r"v?(\d+)\.(\d+)(?:\.(\d+))?(.*)")


@dataclass(frozen=True, slots=True)
class FirmwareImage:
    """An image and what it says of itself. `kind` is what nodes that can run it have as their annotation."""

    path: Path
    kind: str
    version: str
    sha256: str
    content: bytes = field(repr=False)
    board: str = ""
    components: tuple[str, ...] = ()
    data: bytes = field(default=b"", repr=False)
    """The content of its data file; empty if the image needs none."""


def read(path: Path) -> FirmwareImage:
    """Returns the image in a file. Raises UserError."""
    return parse(path, _content_of(path))


def read_with_data(path: Path) -> FirmwareImage:
    """Returns the image in a file or an image folder, with its data file if it needs one. Raises UserError."""
    if path.is_dir():
        path = path / "kube32.bin"
    beside = filter(Path.is_file, [path.with_name(DATA_FILE)])
    return with_data(read(path), map(_content_of, beside))


def _content_of(path: Path) -> bytes:
    try:
        return read_bounded(path, MAX_BYTES)
    except TextError as error:
        raise UserError(f"{path} is not a firmware image: {error}") from None
    except OSError as error:
        raise UserError(f"cannot be read: {error.strerror}", file=path) from None


def data_sha256(content: bytes) -> str:
    """The SHA-256 of the data file that an image needs; "" if it needs none."""
    found = _DATA_MARK.search(content)
    return found[1].decode() if found else ""


def with_data(image: FirmwareImage, candidates: Iterable[bytes]) -> FirmwareImage:
    """The image with the candidate that is its data file. Raises UserError if it needs one and none matches."""
    wanted = data_sha256(image.content)
    if not wanted:
        return image
    cause = "there is none"
    for data in candidates:
        if hashlib.sha256(data).hexdigest() == wanted:
            return replace(image, data=data)
        cause = "the one there is damaged or from another build"
    raise UserError(
        f"{image.path} needs the {DATA_FILE} of the same build beside it, but {cause}. "
        "Copy it from that build's image folder or archive"
    )


def parse(path: Path, content: bytes) -> FirmwareImage:
    """Returns the image with this content; `path` names it in messages. Raises UserError."""
    found = _MARK.search(content)
    if found is None:
        raise UserError(f"{path} is not a Kube32 firmware image, or predates OTA updates")
    is_chip = content.startswith(_CHIP_MAGIC)
    if is_chip and not content.startswith(_DESCRIPTION, _DESCRIPTION_AT):
        raise UserError(
            f"{path} is a full flash image; an update needs only the application, kube32.bin in the same directory"
        )
    if is_chip and (problem := damage(content)):
        raise UserError(f"{path} {problem}")
    kind, version = (part.decode() for part in found.groups())
    contents = _CONTENTS.search(content)
    board, listed = (contents[1].decode(), contents[2].decode()) if contents else ("", "")
    components = tuple(filter(None, listed.split(",")))
    return FirmwareImage(path, kind, version, hashlib.sha256(content).hexdigest(), content, board, components)


def kind_of(content: bytes) -> str:
    """The kind that an image was built for; "" if it does not say."""
    found = _MARK.search(content)
    return found[1].decode() if found else ""


def damage(content: bytes) -> str:
    """What is wrong with an ESP-IDF image, to follow its name; "" if its segments and SHA-256 are intact."""
    truncated = f"is truncated: it ends after {len(content)} bytes"
    if len(content) < _HEADER_BYTES:
        return truncated
    end = _HEADER_BYTES
    for _ in range(content[_SEGMENTS_AT]):  # each has an address, a length and its data
        end += 8 + int.from_bytes(content[end + 4 : end + 8], "little")
    end += 16 - end % 16  # padding and a checksum byte
    digest = hashlib.sha256(content[:end]).digest() if content[_HAS_DIGEST_AT] == 1 else b""
    if len(content) < end + len(digest):
        return truncated
    return "" if content.startswith(digest, end) else "is damaged: it does not match its own SHA-256"


def is_older(version: str, other: str) -> bool:
    """Whether a version came before another. One that ends with more than numbers came before that without it."""
    one, two = _NUMBERS.fullmatch(version), _NUMBERS.fullmatch(other)
    if one is None or two is None:
        return False
    return _order(one) < _order(two)


def _order(match: re.Match[str]) -> tuple[int, int, int, bool, str]:
    major, minor, patch, rest = match.groups()
    return int(major), int(minor), int(patch or 0), not rest, rest
