"""Parses the HTTP response that a pod writes to a socket, as leniently as a browser."""

import re
from collections.abc import Callable
from http import HTTPStatus

from kube32.contract import ABI
from kube32.kubelet._sockets.connection import take
from kube32.net.headers import FRAMING, NO_BODY
from kube32.wasm import HttpCall

_MOST = ABI.limits
_PREFIX = b"HTTP/"
_BLANK = b" \t\r\n"
_STATUS_LINE = re.compile(rb"HTTP/[^ ]* +(100|[2-5][0-9][0-9])(?![0-9])")
_CHUNK_LINE = re.compile(rb"([0-9a-fA-F]{1,8})[ \t]*(?:;|$)")


class BadResponse(Exception):
    """The output is no HTTP response."""


class ResponseParser:
    """Writes the status and the headers into the call, and appends the decoded body to its `response_body`."""

    def __init__(self, call: HttpCall, most_headers: int) -> None:
        self.has_head = False
        self.is_complete = False
        self._call = call
        self._most_headers = most_headers
        self._pending = bytearray()
        self._has_begun = False
        # What takes the next line; None within a body or a chunk.
        self._on_line: Callable[[bytes], None] | None = self._status_line
        self._is_chunked = False
        # Of the body or the chunk; None if only the close ends it.
        self._remaining: int | None = None

    def feed(self, data: bytes) -> None:
        """Raises BadResponse."""
        if not self.is_complete:
            self._pending += data
        while self._pending and not self.is_complete and self._step():
            pass

    def finish(self) -> None:
        """The pod has closed the socket. Raises BadResponse."""
        if not self._has_begun and self._pending:
            self._begin_without_head()
            self.feed(b"")
        for _ in ("the last line", "the empty line"):
            if not self.has_head:
                self.feed(b"\n")
        if not self.has_head:
            raise BadResponse
        self.is_complete = True

    def _step(self) -> bool:
        """Returns False if it needs more data."""
        if not self._has_begun:
            return self._begin()
        if self._on_line is None:
            self._body()
            return True
        end = self._pending.find(b"\n")
        length = len(self._pending) if end < 0 else end
        if length > _MOST["net_line_bytes"]:
            raise BadResponse
        if end >= 0:
            self._on_line(take(self._pending, end + 1).strip(_BLANK))
        return end >= 0

    def _begin(self) -> bool:
        self._pending = self._pending.lstrip(_BLANK)
        if self._pending.startswith(_PREFIX):
            self._has_begun = True
        elif not _PREFIX.startswith(self._pending):
            self._begin_without_head()
        return self._has_begun

    def _begin_without_head(self) -> None:
        self._has_begun = True
        self._call.response_status = HTTPStatus.OK.value
        self._end_head()

    def _status_line(self, line: bytes) -> None:
        found = _STATUS_LINE.match(line)
        if found is None:
            raise BadResponse
        self._call.response_status = int(found[1])
        is_interim = self._call.response_status == HTTPStatus.CONTINUE
        self._on_line = self._interim_line if is_interim else self._header_line

    def _interim_line(self, line: bytes) -> None:
        if not line:
            self._has_begun = False
            self._on_line = self._status_line

    def _header_line(self, line: bytes) -> None:
        if not line:
            self._end_head()
            return
        name, _, value = (part.strip(_BLANK) for part in line.partition(b":"))
        key = name.decode(errors="replace").lower()
        if key == "content-length" and value.isdigit():
            self._remaining = int(value)
        if key == "transfer-encoding":
            self._is_chunked = value.lower() == b"chunked"
        headers = self._call.response_headers
        fits = 0 < len(name) <= _MOST["header_name_bytes"] and 0 < len(value) <= _MOST["header_value_bytes"]
        if fits and key not in FRAMING and len(headers) < self._most_headers:
            headers.append((name.decode(errors="replace"), value.decode(errors="replace")))

    def _end_head(self) -> None:
        call = self._call
        if all(name.lower() != "content-type" for name, _ in call.response_headers):
            call.response_headers.append(("Content-Type", "text/html"))
        self.has_head = True
        self._on_line = self._chunk_line if self._is_chunked else None
        is_empty = self._remaining == 0 and not self._is_chunked
        self.is_complete = is_empty or call.method == "HEAD" or call.response_status in NO_BODY

    def _chunk_line(self, line: bytes) -> None:
        if not line:  # it follows each chunk
            return
        found = _CHUNK_LINE.match(line)
        if found is None:
            raise BadResponse
        self._remaining = int(found[1], 16)
        self._on_line = None
        self.is_complete = self._remaining == 0

    def _body(self) -> None:
        piece = take(self._pending, self._remaining or len(self._pending))
        self._call.response_body += piece
        if self._remaining is None:
            return
        self._remaining -= len(piece)
        if self._remaining == 0:
            self._on_line = self._chunk_line
            self.is_complete = not self._is_chunked
