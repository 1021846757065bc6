"""Compares screenshots by their pixels, because two versions of zlib may compress them differently."""

import struct
import zlib
from pathlib import Path

from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_bounded

_MAX_BYTES = 1 << 22
# As Screen.png writes it: the signature, the header chunk for 8-bit RGB, and the start of the only data chunk.
_HEAD = struct.Struct(">8s4x4sII5s4xI4s")


def pixels_of(png: bytes) -> bytes:
    """The RGB values of a screenshot that kube32-cli saved. Raises ValueError for any other file."""
    try:
        signature, _, width, height, kind, size, chunk = _HEAD.unpack_from(png)
        rows = zlib.decompressobj().decompress(png[_HEAD.size : _HEAD.size + size], _MAX_BYTES)
    except struct.error, zlib.error:
        raise ValueError("not a PNG") from None
    stride = 1 + 3 * width
    is_ours = (signature, kind, chunk) == (b"\x89PNG\r\n\x1a\n", b"\x08\x02\0\0\0", b"IDAT")
    if not is_ours or len(rows) != stride * height or any(rows[::stride]):
        raise ValueError("another PNG encoding")
    return b"".join(rows[at + 1 : at + stride] for at in range(0, len(rows), stride))


def read_reference(file: Path) -> bytes:
    """The pixels of a reference image. Raises UserError."""
    advice = 'run the step without the field "matches", and copy its screenshot from build/test'
    try:
        return pixels_of(read_bounded(file, _MAX_BYTES))
    except OSError as error:
        raise UserError(f"{error.strerror}; {advice}", file=file) from None
    except ValueError, TextError:
        raise UserError(
            f"{file} is not a screenshot saved by kube32-cli, or has been re-encoded; {advice}"
        ) from None


def difference(ours: bytes, theirs: bytes) -> str:
    """How two results of `pixels_of` differ, or "" if they do not."""
    if ours == theirs:
        return ""
    if len(ours) != len(theirs):
        return "the sizes differ"
    return f"{sum(ours[at : at + 3] != theirs[at : at + 3] for at in range(0, len(ours), 3))} pixels differ"
