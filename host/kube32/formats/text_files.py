"""Reads users' files with a size limit, in the encodings that editors and shells save: UTF-8, or any with a BOM."""

import codecs
from pathlib import Path

from kube32.console.errors import UserError

# UTF-32 first: its little-endian BOM starts with that of UTF-16.
_ENCODINGS = (
    ((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE), "utf-32"),
    ((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE), "utf-16"),
)


class TextError(UserError, ValueError):
    """Input is too large or malformed."""

    def __init__(self, message: str, line: int = 0, file: Path | None = None) -> None:
        super().__init__(message, file=file, line=line)


def read_bounded(path: Path, limit: int) -> bytes:
    """Returns the content of a file or pipe. Raises TextError if it exceeds `limit` bytes, and OSError."""
    with path.open("rb") as file:
        data = file.read(limit + 1)
    if len(data) > limit:
        raise TextError(f"the file exceeds the limit of {limit} bytes")
    return data


def encoding_of(data: bytes) -> str:
    """The encoding that the BOM names, or else UTF-8."""
    return next((name for marks, name in _ENCODINGS if data.startswith(marks)), "utf-8")


def decode(data: bytes) -> str:
    """Returns the text without its BOM. Raises TextError."""
    encoding = encoding_of(data)
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        line = data[: error.start].decode(encoding, "replace").count("\n") + 1
        raise TextError(f"invalid {encoding.upper()}; save the file as UTF-8 text", line) from None
    if (at := text.find("\0")) >= 0:
        raise TextError("found a NUL character; save the file as UTF-8 text", text.count("\n", 0, at) + 1)
    return text.lstrip("\ufeff")


def read_text(path: Path, limit: int) -> str:
    """Returns the text of a file of at most `limit` bytes. Raises TextError, OSError."""
    return decode(read_bounded(path, limit))
