"""Reads users' files with a size limit, and decodes their text, which is UTF-8 with or without a BOM."""

from pathlib import Path

from kube32.console.errors import UserError

REMEDY = "save the file as UTF-8 text"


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


def decode(data: bytes) -> str:
    """Returns the text without its BOM. Raises TextError."""
    try:
        text = data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise TextError(f"invalid UTF-8; {REMEDY}", line) from None
    if (at := text.find("\0")) >= 0:
        raise TextError(f"found a NUL character; {REMEDY}", text.count("\n", 0, at) + 1)
    return text


def read_text(path: Path, limit: int) -> str:
    """Returns the text of a file of at most `limit` bytes. Raises TextError, OSError."""
    return decode(read_bounded(path, limit))
