"""HTTP calls to Services and outside hosts. The node resolves names and does TLS."""

import json as _json

import _k32
from micropython import const

_BODY_BYTES = const(2048)
_CAUSES = {
    2: "unknown host or Service, or no Ready pod",
    7: "the response is larger than max_bytes",
    22: "invalid method, URL or header",
    71: "TLS failed",
    129: "the certificate is not trusted",
}


class Response:
    """The status and the body. The node passes no response headers."""

    def __init__(self, status_code: int, content: bytes) -> None:
        self.status_code = status_code
        self.content = content
        self.ok = status_code < 400
        # deploy may enable: self.raw = __import__("io").BytesIO(content)

    @property
    def text(self) -> str:
        """The body, as UTF-8."""
        return self.content.decode()

    def json(self) -> object:
        """The body, parsed."""
        return _json.loads(self.content)

    def close(self) -> None:
        """Does nothing, because the body has already been read."""


def request(
    method: str,
    url: str,
    data: str | bytes | None = None,
    json: object = None,
    headers: dict[str, str] | None = None,
    auth: tuple[str, str] | None = None,
    timeout: float = 5,
    max_bytes: int = _BODY_BYTES,
    # deploy may enable: stream: bool | None = None,
) -> Response:
    """Blocks until the response has arrived. Raises OSError if there is none, or if its body exceeds max_bytes."""
    fields = {}
    if json is not None:
        data, fields["Content-Type"] = _json.dumps(json), "application/json"
    if auth:
        from binascii import b2a_base64

        fields["Authorization"] = "Basic " + b2a_base64(":".join(auth)).decode().strip()
    fields.update(headers or {})
    lines = ""
    for field in fields.items():
        line = (b"%s: %s" % field).decode()
        if "\r" in line or "\n" in line:
            raise ValueError("a header must be one line")
        lines += line + "\r\n"
    length = bytearray(4)
    size = max_bytes
    while True:  # a fragmented heap gives a smaller buffer, which still holds a short response
        try:
            body = bytearray(size)
            break
        except MemoryError:
            if size <= 256:
                raise
            size = size * 3 // 4
    try:
        status = _k32.http_call(method, url, lines, data or b"", body, length, round(timeout * 1000))
    except OSError as error:
        if error.errno == 7 and size < max_bytes:
            raise MemoryError("the response does not fit")
        raise OSError(error.errno, _CAUSES[error.errno]) if error.errno in _CAUSES else error
    if status in (301, 302, 303, 307, 308):
        raise OSError(95, f"the response is a redirect ({status}): pass allow_redirects")
    return Response(status, bytes(memoryview(body)[: int.from_bytes(length, "little")]))


def get(url: str, **options: object) -> Response:
    """As `request`."""
    return request("GET", url, **options)


def post(url: str, **options: object) -> Response:
    """As `request`."""
    return request("POST", url, **options)


def put(url: str, **options: object) -> Response:
    """As `request`."""
    return request("PUT", url, **options)


def patch(url: str, **options: object) -> Response:
    """As `request`."""
    return request("PATCH", url, **options)


def delete(url: str, **options: object) -> Response:
    """As `request`."""
    return request("DELETE", url, **options)
