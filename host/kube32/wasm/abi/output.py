"""Joins the fragments that a program writes to stdout or stderr into log lines."""

from collections.abc import Callable

_CONTINUATION_BYTES = 3


class LineBuffer:
    """One stream. A line longer than `line_bytes` is split between two UTF-8 characters."""

    def __init__(self, log: Callable[[str], None], line_bytes: int) -> None:
        self._log = log
        self._line_bytes = line_bytes
        self._pending = b""

    def write(self, data: bytes) -> None:
        """Logs the lines that `data` completes."""
        *lines, unfinished = (self._pending + data).split(b"\n")
        for line in lines:
            self._emit(self._wrap(line).removesuffix(b"\r"))
        self._pending = self._wrap(unfinished)

    def flush(self) -> None:
        """Logs an unfinished line."""
        if self._pending:
            self._emit(self._pending)
            self._pending = b""

    def _wrap(self, line: bytes) -> bytes:
        """Logs full-length parts of the line and returns the rest."""
        while len(line) > self._line_bytes:
            cut = self._line_bytes
            while cut > self._line_bytes - _CONTINUATION_BYTES and line[cut] & 0xC0 == 0x80:
                cut -= 1
            self._emit(line[:cut])
            line = line[cut:]
        return line

    def _emit(self, line: bytes) -> None:
        self._log(line.decode("utf-8", "surrogateescape"))
