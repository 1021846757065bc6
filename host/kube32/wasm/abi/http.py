"""k32_handle: the request as one block in the pod's memory, and the response by k32_resp_*."""

import os
from collections.abc import Callable, Iterable
from http import HTTPStatus
from typing import IO

from kube32.contract import ABI, NAMES, Limits
from kube32.net.headers import is_header_value
from kube32.wasm.abi.assets import Assets
from kube32.wasm.abi.state import Interrupted, signed, utf8
from kube32.wasm.host import BodySink, HttpCall
from kube32.wasm.memory import PodMemory
from kube32.wasm.waits import Waits

_ERRORS, _MOST = ABI.errors, ABI.limits
_FAULT, _INVAL, _NOENT = _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"], _ERRORS["K32_ERR_NOENT"]
_IO = _ERRORS["K32_ERR_IO"]
_NOMEM, _TOO_LONG = _ERRORS["K32_ERR_NOMEM"], _ERRORS["K32_ERR_NAMETOOLONG"]
_PASSED_ON = {name.lower(): name for name in ("Cookie", "Content-Type", "X-Request-Id", "X-Forwarded-For")}
_JSON = "application/json"
_TYPE = "Content-Type"
_PIECE_BYTES = 65536
_SHORT_BYTES = 16384
"""So much is held back, since most answers are short: in one piece they cost the node least."""
_STATUSES = range(100, 600)


def request_block(request: HttpCall) -> bytes:
    """The request as the pod gets it: its first line, four headers if they are there, an empty line, the body."""
    found: dict[str, str] = {}
    for name, value in request.headers:
        key = name.lower()
        if value and key in _PASSED_ON:
            line = value.replace("\r", " ").replace("\n", " ")
            found[key] = f"{found[key]}, {line}" if key in found else line
    lines = [f"{name}: {found[key]}\n" for key, name in _PASSED_ON.items() if key in found]
    head = f"{request.method} {request.target}\n{''.join(lines)}\n"
    return head.encode("utf-8", "surrogateescape") + request.body


class ResponseFunctions:
    """k32_resp_*: headers, begin, body, end, in this order. `request` is set while k32_handle runs."""

    def __init__(self, memory: PodMemory, limits: Limits, waits: Waits, assets: Assets) -> None:
        self._assets = assets
        self.request: HttpCall | None = None
        self.begun = False
        self._gone = False
        self._sent = False
        self._waits = waits
        self._ended = False
        self._memory = memory
        self._body_bytes = limits.pod_response_body_bytes
        self._headers = limits.pod_response_headers
        self._stall_s = limits.pod_response_stall_ms / 1000

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_resp_begin": self._begin,
            "k32_resp_header": self._header,
            "k32_resp_write": self._write,
            "k32_resp_end": self._end,
            "k32_resp_asset": self._asset,
        }

    def chain(self) -> str:
        """The pods that the request came through, "" outside of k32_handle."""
        headers = [] if self.request is None else self.request.headers
        return next((v for k, v in headers if k.lower() == NAMES.header_chain.lower()), "")

    def open(self, request: HttpCall) -> None:
        """k32_handle begins."""
        self.request = request
        if request.sink is not None:
            request.sink.on_room = self._waits.wake
        self.begun = self._gone = self._sent = self._ended = False

    @property
    def stands(self) -> bool:
        """Whether the client gets the response although the pod fails now: it is complete, or on its way already."""
        return self._ended or (self.request is not None and self.request.is_streaming)

    def close(self) -> None:
        """k32_handle is over: its response is in the request."""
        self.request = None

    def _begin(self, status: int, kind: int, length: int) -> None:
        """The first one counts. The response is JSON if the type is missing, too long, or not printable UTF-8."""
        request = self.request
        if request is None or self.begun:
            return
        self.begun = True
        request.response_status = max(signed(status), 0) or 200
        written = None
        if 0 < length <= _MOST["type_bytes"] and self._memory.holds(kind, length):
            written = utf8(self._memory.read(kind, length))
        request.response_headers.append((_TYPE, written if written and is_header_value(written) else _JSON))

    def _header(self, name: int, name_length: int, value: int, value_length: int) -> None:
        """What cannot be a header is left out. Before the response begins, an empty value takes headers back."""
        request = self.request
        if request is None or self._ended or self._sent:
            return
        if not 0 < name_length <= _MOST["header_name_bytes"] or value_length > _MOST["header_value_bytes"]:
            return
        if not (self._memory.holds(name, name_length) and self._memory.holds(value, value_length)):
            return
        key, written = (
            utf8(self._memory.read(name, name_length)),
            utf8(self._memory.read(value, value_length)),
        )
        if key is None or written is None or any(c in key for c in "\r\n:") or set(written) & {"\r", "\n"}:
            return
        if not written:
            if not self.begun:
                request.response_headers = [
                    h for h in request.response_headers if h[0].lower() != key.lower()
                ]
        elif len(request.response_headers) < (self._headers if self.begun else _MOST["early_headers"]):
            request.response_headers.append((key, written))

    def _write(self, data: int, length: int) -> int:
        request = self.request
        if request is None or not self.begun or self._ended:
            return _INVAL
        piece = self._memory.part(data, length)
        if piece is None:
            return _FAULT
        if length:
            self._sent = True
        body = request.response_body
        if request.sink is None:
            if len(body) + length > self._body_bytes:
                return _NOMEM
        elif self._gone or not self._is_open(request):
            return _IO
        elif len(body) + length > _SHORT_BYTES:
            pieces = (
                self._memory.view(at, min(_PIECE_BYTES, data + length - at))
                for at in range(data, data + length, _PIECE_BYTES)
            )
            return self._send(request, request.sink, pieces) or length
        body += piece
        return length

    def _pass_file(self, request: HttpCall, file: IO[bytes]) -> int:
        """Makes a file the body. Returns 0 or an error."""
        size = os.fstat(file.fileno()).st_size
        if request.sink is not None and size > _SHORT_BYTES:
            return self._send(request, request.sink, iter(lambda: file.read(_PIECE_BYTES), b""))
        if size > self._body_bytes:
            return _NOMEM
        request.response_body += file.read(size)
        return 0

    def _send(self, request: HttpCall, sink: BodySink, pieces: Iterable[bytes | memoryview]) -> int:
        """Sends what was held back and these pieces, as the client takes them."""
        held, request.response_body = bytes(request.response_body), bytearray()
        if held and not self._pass(request, sink, held):
            return _IO
        return 0 if all(self._pass(request, sink, piece) for piece in pieces) else _IO

    def _pass(self, request: HttpCall, sink: BodySink, piece: bytes | memoryview) -> bool:
        """Sends a piece when there is room for it; whether anybody reads."""
        if not self._waits.until(lambda: request.is_closed or sink.has_room(), self._stall_s):
            if self._waits.interrupted:
                raise Interrupted
            request.close()
        request.is_streaming = True
        self._gone = not (self._is_open(request) and sink.write(piece))
        return not self._gone

    @staticmethod
    def _is_open(request: HttpCall) -> bool:
        """Whether a write may go ahead. If not, the client learns that the body is incomplete."""
        request.is_cut_off = request.is_closed
        return not request.is_cut_off

    def flush(self) -> None:
        """The call goes on for a while. What it has written goes to the client, unless that has much to read yet."""
        request = self.request
        if request is None or request.sink is None or not self.begun:
            return
        if request.response_body and request.sink.has_room():
            held, request.response_body = bytes(request.response_body), bytearray()
            request.is_streaming = True
            self._gone = not request.sink.write(held)
        request.sink.push()
        if self._ended and not request.response_body:
            request.sink.end()

    def _end(self) -> None:
        self._ended = self.begun

    def _asset(self, path: int, length: int, status: int) -> int:
        """Answers with a file of the image. If there is none, the response has not begun."""
        request = self.request
        if request is None or self.begun or not length or not self._memory.holds(path, length):
            return _INVAL
        if length > _MOST["file_path_bytes"]:
            return _TOO_LONG
        if status and status not in _STATUSES:
            return _INVAL
        try:
            name = utf8(self._memory.read(path, length)) or ""
            file = self._assets.begin(request, name, status or HTTPStatus.OK)
        except FileNotFoundError:
            return _NOENT
        self.begun = self._sent = True
        try:
            if file is None:
                return 0
            with file:
                return self._pass_file(request, file)
        finally:
            self._ended = True
