"""A client's request, and the head of the answer to it."""

import time
from dataclasses import dataclass, field
from email.utils import formatdate
from functools import lru_cache
from http import HTTPStatus

from kube32.contract import NAMES
from kube32.net.headers import FRAMING, NO_BODY, is_header_value
from kube32.net.pod_failures import PodFailure

_OWN_PREFIX = NAMES.header_prefix.lower()


@dataclass(slots=True, eq=False)
class Request:
    """A request with its whole body.

    `target` is the path with its query, as it came. `headers` has names in lower case; what came in several headers of
    one name stands there with commas. `client` is the address that it came from.
    """

    client: str
    method: str = ""
    target: str = ""
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes | bytearray = b""
    # Whether the client uses the connection again, and whether it reads bodies in chunks.
    keeps: bool = False
    chunks: bool = True
    # Why it is none, or none that is taken. The connection ends with this answer.
    refusal: PodFailure | None = None


def head(
    request: Request, status: int, headers: list[tuple[str, str]], length: int | None, *, closes: bool
) -> bytes:
    """The head of an answer. `length` is its body's, None if that comes in chunks, or ends with the connection."""
    begin = _begin(status, tuple(headers)) + _date(int(time.time()))
    if status in NO_BODY:
        frame = b"Content-Length: 0\r\n" if status == HTTPStatus.RESET_CONTENT else b""
    elif length is not None:
        frame = b"Content-Length: %d\r\n" % length
    else:
        frame = b"Transfer-Encoding: chunked\r\n" if request.chunks else b""
    if closes:
        return b"%b%bConnection: close\r\n\r\n" % (begin, frame)
    return b"%b%b%b\r\n" % (begin, frame, b"" if request.chunks else b"Connection: keep-alive\r\n")


@lru_cache(256)  # pods send the same ones again and again
def _begin(status: int, headers: tuple[tuple[str, str], ...]) -> bytes:
    """The status line and the headers that are for clients. Those with control characters are omitted."""
    try:
        reason = HTTPStatus(status).phrase
    except ValueError:
        reason = ""
    lines = [f"HTTP/1.1 {status} {reason}", *(f"{n}: {v}" for n, v in headers if _goes_out(n.lower()))]
    return "".join(f"{line}\r\n" for line in lines if is_header_value(line)).encode(
        "utf-8", "surrogateescape"
    )


def _goes_out(name: str) -> bool:
    """Whether a pod's header is for clients, and frames no answer."""
    return name not in FRAMING and name != "date" and not name.startswith(_OWN_PREFIX)


@lru_cache(1)
def _date(now: int) -> bytes:
    """The same line for a second."""
    return f"Date: {formatdate(now, usegmt=True)}\r\n".encode()
