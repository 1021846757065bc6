"""From a client's bytes to requests. What two servers could read in different ways is refused, so nothing is smuggled.

llhttp refuses most of that itself: two lengths, a length beside chunks, a space before a colon, folded lines, bare line
ends. Limits, and the one Host, are looked after here.
"""

from collections.abc import Callable
from http import HTTPStatus

from httptools import HttpParserError, HttpParserUpgrade, HttpRequestParser

from kube32.contract import Limits, text
from kube32.net.pod_failures import PodFailure, failure_in_words, pod_failure
from kube32.proxy.http.messages import Request

_ONCE = frozenset(("host", "content-type", "content-length", "transfer-encoding"))
_FRAMING = ("content-length", "transfer-encoding")
_VERSIONS = ("1.1", "1.0")


class BodyRoom:
    """Counts the bytes of all bodies that a listener has at one time: anybody may send them."""

    def __init__(self, most_bytes: int) -> None:
        self._most = most_bytes
        self._taken = 0

    def take(self, size: int) -> bool:
        """Counts so many more; whether there is room for them."""
        self._taken += size
        return self._taken <= self._most

    def free(self, size: int) -> None:
        """So many are gone."""
        self._taken -= size


class RequestReader:
    """Reads one connection. `take` gets each request once it is complete; one with a refusal is the last."""

    def __init__(self, client: str, limits: Limits, room: BodyRoom, take: Callable[[Request], None]) -> None:
        # Whether a head, or a body, has begun and is not complete; whether the client waits to be asked for its body.
        self.lacks_head = self.lacks_body = self.expects = False
        self._refused = False
        self._client = client
        self._limits = limits
        self._room = room
        self._take = take
        self._request = Request(client)
        self._body = bytearray()
        self._head_bytes = 0
        self._fed_bytes = 0
        # Whether the parser gets a head again, which is known.
        self._again = False
        self._parser = HttpRequestParser(self)

    def feed(self, data: bytes | memoryview) -> None:
        """Takes what came. After a refusal it is left alone."""
        if self._refused:
            return
        try:
            self._parser.feed_data(data)
        except HttpParserUpgrade as upgrade:
            self._stay(memoryview(data)[upgrade.args[0] :])
        except HttpParserError as error:
            self._refuse(_bad(text.routes.not_http(cause=error)))
        # The parser tells of whole headers only, also of those behind a body, and joins their pieces in quadratic time.
        if self.lacks_head or self.lacks_body:
            self._fed_bytes += len(data)
            if self._fed_bytes > self._limits.api_header_bytes + self._limits.api_url_bytes + len(data):
                self._refuse(_bad(text.routes.head_long()))

    def give_up(self) -> None:
        """The rest of a body does not come."""
        self._refuse(_bad(text.routes.body_late()))

    def close(self) -> None:
        """Nothing more is read. Half a body makes room for others."""
        self._refused = True
        self._room.free(len(self._body))
        self._body = bytearray()

    def _stay(self, rest: memoryview) -> None:
        """The client offers another protocol, which nobody here speaks, so that it goes on with HTTP.

        For the parser all that follows is the other protocol, even the request's body: a new one reads it.
        """
        if self._refused:
            return
        self._parser = HttpRequestParser(self)
        if self.lacks_body:
            headers = self._request.headers
            framing = "".join(f"{name}: {headers[name]}\r\n" for name in _FRAMING if name in headers)
            self._again = True
            self._parser.feed_data(f"POST / HTTP/1.1\r\n{framing}\r\n".encode())
            self._again = False
        if rest:
            self.feed(rest)

    # --- what the parser calls ---

    def on_message_begin(self) -> None:
        """A request begins."""
        if not self._again:
            self.lacks_head = True
            self._head_bytes = self._fed_bytes = 0
            self._request = Request(self._client)

    def on_url(self, url: bytes) -> None:
        """The target, or a piece of it."""
        if not self._again:
            self._request.target += url.decode()
            if len(self._request.target) > self._limits.api_url_bytes:
                self._refuse(_bad(text.routes.head_long()))

    def on_header(self, name: bytes, value: bytes) -> None:
        """A whole header. What comes behind a body counts for nothing."""
        if not self.lacks_head:
            return
        key, content = name.decode().lower(), value.decode("utf-8", "surrogateescape")
        headers = self._request.headers
        if key in headers:
            if key in _ONCE:
                self._refuse(_bad(text.routes.header_twice(name=key)))
            content = f"{headers[key]}, {content}"
        headers[key] = content
        self._head_bytes += len(name) + len(value)
        if self._head_bytes > self._limits.api_header_bytes:
            self._refuse(_bad(text.routes.head_long()))

    def on_headers_complete(self) -> None:
        """The head is complete; the body may follow."""
        if self._again or self._refused:
            return
        self.lacks_head = False
        request, parser = self._request, self._parser
        headers = request.headers
        request.method = parser.get_method().decode()
        request.keeps = parser.should_keep_alive()
        version = parser.get_http_version()
        request.chunks = version == "1.1"
        failure = self._fault(version)
        if failure is not None:
            self._refuse(failure)
            return
        self.lacks_body = int(headers.get("content-length", 0)) > 0 or "transfer-encoding" in headers
        self.expects = (
            self.lacks_body and request.chunks and headers.get("expect", "").lower() == "100-continue"
        )

    def _fault(self, version: str) -> PodFailure | None:
        """Why a head is not served."""
        request, headers = self._request, self._request.headers
        if version not in _VERSIONS or request.method == "CONNECT":
            return _bad(text.routes.not_served(method=request.method, version=version))
        if request.chunks and "host" not in headers:
            return _bad(text.routes.no_host())
        coding = headers.get("transfer-encoding")
        if coding is not None and (coding.lower() != "chunked" or not request.chunks):
            return _bad(text.routes.coding(coding=ascii(coding[:80]), version=version))
        if int(headers.get("content-length", 0)) > self._limits.pod_request_body_bytes:
            return pod_failure("too_large")
        return None

    def on_body(self, data: bytes) -> None:
        """A piece of the body. A second pod may have to get it, so that all of it is kept."""
        if self._refused:
            return
        self.expects = False
        self._fed_bytes = 0
        self._body += data
        if not self._room.take(len(data)):
            self._refuse(too_busy(self._limits))
        elif len(self._body) > self._limits.pod_request_body_bytes:
            self._refuse(pod_failure("too_large"))

    def on_message_complete(self) -> None:
        """The request is complete, unless the parser takes its body for another protocol."""
        if self._refused or (self.lacks_body and self._parser.should_upgrade()):
            return
        self.lacks_body = self.expects = False
        self._request.body, self._body = self._body, bytearray()
        self._take(self._request)

    def _refuse(self, failure: PodFailure) -> None:
        if not self._refused:
            self.close()
            self.lacks_head = self.lacks_body = self.expects = False
            self._take(Request(self._client, self._request.method, refusal=failure))


def too_busy(limits: Limits) -> PodFailure:
    """There are too many clients, or too many bytes of them."""
    return failure_in_words(HTTPStatus.SERVICE_UNAVAILABLE, text.routes.busy(), limits.pod_retry_after_s)


def _bad(why: str) -> PodFailure:
    return failure_in_words(HTTPStatus.BAD_REQUEST, why)
