"""`Request` and `Response`: HTTP as the API server sees it, independent of the transport (HTTPS or in-process)."""

from collections.abc import AsyncIterable, AsyncIterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any
from urllib.parse import parse_qs, unquote_to_bytes

from multidict import CIMultiDict

from kube32.api.status import ApiFailure, bad_request, dump, too_large
from kube32.contract import text

_MAX_PARAMETERS = 256
_NO_QUERY: dict[str, list[str]] = {}


@lru_cache(64)
def _parse_query(query: str) -> dict[str, list[str]]:
    """Requests with the same query share the result, so nobody may change it. Raises ValueError."""
    return parse_qs(query, keep_blank_values=True, errors="strict", max_num_fields=_MAX_PARAMETERS)


def decode_segment(segment: str, *, slashes: bool = False) -> str:
    """Decodes one segment of a URL path.

    Raises ApiFailure 400 for "." and "..", control characters, invalid UTF-8, and encoded slashes unless `slashes`.
    """
    if "%" in segment:
        try:
            segment = unquote_to_bytes(segment).decode("utf-8")
        except UnicodeDecodeError:
            raise bad_request(text.routes.path_utf8()) from None
        if not slashes and ("/" in segment or "\\" in segment):
            raise bad_request(text.requests.encoded_slash())
    if segment in (".", "..") or not segment.isprintable():
        raise bad_request(text.routes.path_segment())
    return segment


@dataclass(slots=True)
class UserInfo:
    """The user who sent a request, as authentication determined it. `extra` has further facts from the credential."""

    name: str
    groups: tuple[str, ...]
    uid: str = ""
    extra: dict[str, list[str]] = field(default_factory=dict)


class BodyCut(Exception):
    """The client disconnected, stalled or sent malformed chunks before the body was complete. str() says which."""


class Request:
    """One HTTP request.

    `path` is percent-encoded and excludes the query; `query_part` is "?" with the query as it came, which may be empty,
    or "" if there was no "?". `body` is bytes, or an iterator over chunks as they arrive. `content_length` is None if
    unknown. The server sets `user` after authentication, `impersonator` to the real user if `user` is impersonated, and
    `info` to the RequestInfo that says what is asked. `remote` marks requests that came over a socket: their watches
    count against the limit for streams.
    """

    __slots__ = (
        "_body",
        "_query",
        "content_length",
        "headers",
        "impersonator",
        "info",
        "method",
        "path",
        "peer_certificate",
        "query_part",
        "query_string",
        "remote",
        "user",
    )

    def __init__(
        self,
        method: str,
        path: str,
        *,
        query_string: str = "",
        query_part: str = "",
        headers: Mapping[str, str] | None = None,
        body: bytes | AsyncIterable[bytes] | None = None,
        content_length: int | None = None,
        peer_certificate: dict[str, Any] | None = None,
        user: UserInfo | None = None,
        remote: bool = False,
    ) -> None:
        self.method = method
        self.path = path
        self.query_string = query_string
        self.query_part = query_part or (f"?{query_string}" if query_string else "")
        self.headers: Mapping[str, str] = CIMultiDict() if headers is None else headers
        self.peer_certificate = peer_certificate
        self.user = user
        self.impersonator: UserInfo | None = None
        self.info: Any = None
        self.remote = remote
        self._body = b"" if body is None else body
        self.content_length = len(self._body) if isinstance(self._body, bytes) else content_length
        self._query: dict[str, list[str]] | None = None if query_string else _NO_QUERY

    @property
    def query(self) -> dict[str, list[str]]:
        """The decoded query parameters. Raises ApiFailure 400 if they are not UTF-8 or too many."""
        if self._query is None:
            try:
                self._query = _parse_query(self.query_string)
            except ValueError as e:
                cause = "it is not UTF-8" if isinstance(e, UnicodeError) else e
                raise bad_request(text.requests.bad_query(cause=cause)) from None
        return self._query

    def q(self, name: str, default: str = "") -> str:
        """Returns the first value of a query parameter."""
        values = self.query.get(name)
        return values[0] if values else default

    def flag(self, name: str) -> bool:
        """Whether a query parameter is true, by Kubernetes' rules for booleans."""
        return self.q(name).lower() in ("1", "t", "true")

    @property
    def segments(self) -> list[str]:
        """The decoded segments of the path. Raises ApiFailure 400 if one is invalid."""
        return [decode_segment(s) for s in self.path.split("/")[1:]]

    async def body(self, limit: int) -> bytes:
        """Returns the whole body. Raises ApiFailure 413 if it exceeds `limit` bytes, 400 if it is incomplete."""
        if self.content_length is not None and self.content_length > limit:
            raise too_large(limit)
        if isinstance(self._body, bytes):
            return self._body
        parts: list[bytes] = []
        size = 0
        try:
            async for chunk in self._body:
                size += len(chunk)
                if size > limit:
                    raise too_large(limit)
                parts.append(chunk)
        except BodyCut as e:
            raise bad_request(f"the request's body is incomplete: {e}") from None
        return parts[0] if len(parts) == 1 else b"".join(parts)

    async def chunks(self) -> AsyncIterator[bytes]:
        """Yields the body as it arrives. Raises BodyCut if it ends early."""
        if isinstance(self._body, bytes):
            if self._body:
                yield self._body
            return
        async for chunk in self._body:
            yield chunk


@dataclass(slots=True)
class Response:
    """One HTTP response.

    If the body is an iterator, it is sent as it produces data. It is closed with `aclose` if the client
    disconnects.
    """

    status: int
    body: bytes | AsyncIterator[bytes | memoryview]
    headers: dict[str, str] = field(default_factory=dict)
    content_type: str = "application/json"


def failure_response(failure: ApiFailure) -> Response:
    """Returns a failure as a Status object."""
    return Response(failure.code, dump(failure.status()), dict(failure.headers))
