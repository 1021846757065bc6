"""Legacy k32_req_* and k32_resp_*. The response is buffered, so status and headers may follow the body."""

import re
from collections.abc import Callable
from functools import partial

from kube32.contract import Limits
from kube32.wasm.abi.legacy.common import EINVAL, ENOENT, ENOMEM, CallState, Functions, copy_out, text_of
from kube32.wasm.abi.state import signed, utf8
from kube32.wasm.host import HttpCall

_HEADER_BYTES = 16384
_TOKEN = re.compile(r"[!#$%&'*+.^_`|~0-9A-Za-z-]+")
_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_FRAMING = re.compile("(proxy-)?connection|content-length|keep-alive|te|trailer|transfer-encoding|upgrade")


def http_functions(state: CallState, limits: Limits) -> Functions:
    """Outside k32_handle, they all return ENOENT."""

    def in_request(function: Callable[..., int | None], *arguments: object) -> int | None:
        return ENOENT if state.request is None else function(state.request, *arguments)

    functions: Functions = {
        "k32_req_method": ("b", lambda request, out: copy_out(request.method, out)),
        "k32_req_path": ("b", lambda request, out: copy_out(request.target.partition("?")[0], out)),
        "k32_req_query": ("b", lambda request, out: copy_out(request.target.partition("?")[2], out)),
        "k32_req_header": ("bb", _get_header),
        "k32_req_body_len": ("", lambda request: len(request.body)),
        "k32_req_body_read": ("ib", _read_body),
        "k32_resp_status": ("i", _set_status),
        "k32_resp_header": ("bb", partial(_set_header, limits)),
        "k32_resp_write": ("b", partial(_write, limits)),
    }
    return {name: (kinds, partial(in_request, function)) for name, (kinds, function) in functions.items()}


def _get_header(request: HttpCall, name: memoryview, out: memoryview) -> int:
    wanted = text_of(name, _HEADER_BYTES).lower()
    values = [value for key, value in request.headers if key.lower() == wanted]
    return copy_out(", ".join(values) if values else None, out)


def _read_body(request: HttpCall, offset: int, out: memoryview) -> int:
    return EINVAL if signed(offset) < 0 else copy_out(request.body[offset : offset + len(out)], out)


def _set_status(request: HttpCall, code: int) -> None:
    if 200 <= code < 600:
        request.response_status = code


def _set_header(limits: Limits, request: HttpCall, name: memoryview, content: memoryview) -> int:
    """Replaces a header of the same name, except Set-Cookie."""
    if len(name) + len(content) > _HEADER_BYTES:
        return ENOMEM
    key, value = text_of(name, _HEADER_BYTES), utf8(bytes(content))
    lower = key.lower()
    if not _TOKEN.fullmatch(key) or _FRAMING.fullmatch(lower) or value is None or _CONTROL.search(value):
        return EINVAL
    headers = [(k, v) for k, v in request.response_headers if lower == "set-cookie" or k.lower() != lower]
    headers.append((key, value))
    size = sum(len(k) + len(v.encode()) for k, v in headers)
    if len(headers) > limits.pod_response_headers or size > _HEADER_BYTES:
        return ENOMEM
    request.response_headers = headers
    return 0


def _write(limits: Limits, request: HttpCall, data: memoryview) -> int:
    if len(request.response_body) + len(data) > limits.pod_response_body_bytes:
        return ENOMEM
    request.response_body += data
    return len(data)
