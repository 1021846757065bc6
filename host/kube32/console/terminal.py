"""Escapes control characters in a command's output, which can contain text from pods, nodes, registries and files.

They are written as in JSON (\\u001b), so JSON output keeps its meaning. Binary output is not affected.
"""

import codecs
import logging
import os
import re
import sys
from collections.abc import Iterable
from typing import Any, TextIO

from kube32.system.shell import prepare_streams

# C0 except tab and line ends, DEL and C1. The surrogates stand for undecodable bytes in the range of C1.
# The bidirectional embeddings, overrides and isolates would reorder the text after them.
_CONTROL = re.compile("[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\udc80-\udc9f]|\r(?!\n)")


def escaped(text: str) -> str:
    """Returns the text without control characters other than tabs and line ends."""
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


class _EscapingStream:
    def __init__(self, stream: TextIO) -> None:
        self.unescaped = stream

    def write(self, text: str) -> int:
        self.unescaped.write(escaped(text))
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        self.write("".join(lines))

    def flush(self) -> None:
        try:
            self.unescaped.flush()
        except BrokenPipeError:
            if not sys.is_finalizing():
                raise
            # No command can catch a failure of the interpreter's last flush, so discard the unread output.
            os.dup2(os.open(os.devnull, os.O_WRONLY), self.unescaped.fileno())

    def __getattr__(self, name: str) -> Any:
        return getattr(self.unescaped, name)


class _OneLineRecord(logging.LogRecord):
    """A line break in an argument would let its sender forge a log entry."""

    def getMessage(self) -> str:
        message = super().getMessage()
        return message.replace("\n", "\\u000a") if self.args else message


def escape_output() -> None:
    """Escapes all further text on stdout and stderr, and ignores a broken pipe on them at exit.

    Each command calls this first, and whoever replaces a stream calls it again.
    """
    prepare_streams()
    for name in ("stdout", "stderr"):
        if (stream := getattr(sys, name)) is not None:
            setattr(sys, name, _EscapingStream(unescaped(stream)))
    logging.setLogRecordFactory(_OneLineRecord)


def unescaped(stream: TextIO) -> TextIO:
    """The stream behind `escape_output`, for colors and progress bars. Its user escapes foreign text itself."""
    return getattr(stream, "unescaped", stream)


class ProgramOutput:
    """Copies another program's output: unchanged to a file or pipe, escaped to a terminal."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    def write(self, data: bytes) -> None:
        """Writes and flushes a part, which may end within a character or a CRLF."""
        if self._stream.isatty():
            self._stream.write(escaped(self._decoder.decode(data).replace("\r", "")))
        else:
            self._stream.buffer.write(data)
        self._stream.flush()
