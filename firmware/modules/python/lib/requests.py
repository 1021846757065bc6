"""HTTP calls to Services and outside hosts. The node resolves names and does TLS."""

import gc
import io
import json as _json

import _http
from micropython import const

_PART_BYTES = const(1024)
_AHEAD_BYTES = const(16384)  # a body up to this size is read at once, which frees its call
_MOST_REDIRECTS = const(30)
_LONGEST_TIMEOUT_S = const(3600)
_K32_HTTP_STREAM = const(1)
_K32_HTTP_UNVERIFIED = const(4)
_K32_HTTP_AWAIT = const(16)
_HTTP_RECV = const(11)  # as in port/sockets.c


class _Headers(dict):
    """A name has its first spelling, and is found in any other."""

    def _spelled(self, name: str) -> str:
        for key in self.keys():
            if key.lower() == name.lower():
                return key
        return name

    def __getitem__(self, name: str) -> str:
        if name not in self:
            raise KeyError(name)
        return self.get(name)

    def __contains__(self, name: object) -> bool:
        return self.get(name) is not None

    def get(self, name: str, default: object = None) -> object:
        return super().get(self._spelled(name), default)


class _Body(io.IOBase):
    """The rest of a response. If it is chunked, `read` and `readinto` may return what has arrived."""

    def __init__(self, call: _http.Call) -> None:
        self.call = call  # None at the end
        self.parts = []
        self.buffer = bytearray(_PART_BYTES)
        self.left = None  # of max_bytes
        self.is_chunked = False

    def count(self, size: int) -> None:
        if self.left is not None:
            self.left -= size
            if self.left < 0:
                self.parts.clear()
                self.close()
                raise OSError(7, "the response is larger than max_bytes")  # E2BIG

    def fetch(self) -> int:
        """Appends a part, and returns its size. 0 at the end."""
        data = self.call.read(self.buffer) if self.call else b""
        if data:
            self.count(len(data))
            self.parts.append(data)
        else:
            self.close()
            self.call = self.buffer = None
        return len(data)

    def read(self, size: int | None = -1, is_line: bool = False) -> bytes:
        """Without a size, all that is left."""
        size = -1 if size is None else size
        if (
            size < 0 and self.call and not is_line
        ):  # a migration waits for the rest; nodes of 0.9.0 refuse that
            self.call.run(_HTTP_RECV, bytearray(), _K32_HTTP_AWAIT)
        found = []
        while size and (self.parts or self.fetch()):
            data = self.parts.pop(0)
            end = (is_line and data.find(b"\n") + 1) or len(data)
            if 0 < size < end:
                end = size
            if end < len(data):
                self.parts.insert(0, data[end:])
                data = data[:end]
            found.append(data)
            size -= end
            if is_line and data.endswith(b"\n"):
                break
            if self.is_chunked and size > 0 and not (is_line or self.parts) and end < _PART_BYTES:
                break
        return b"".join(found)

    recv = read

    def readline(self, size: int = -1) -> bytes:
        return self.read(size, True)

    def readinto(self, buf: bytearray, size: int = -1) -> int:
        if not 0 <= size < len(buf):
            size = len(buf)
        count = 0
        while data := self.read(min(size - count, _PART_BYTES)):
            buf[count : count + len(data)] = data
            count += len(data)
            if len(data) < _PART_BYTES:
                break
        return count

    def close(self) -> None:
        """What has not arrived can no longer be read."""
        if self.call:
            self.call.close()


class Response:
    """`raw` is the body as a stream, and `content` is what `raw` has left. `reason` is bytes, as on a board."""

    encoding = "utf-8"

    def __init__(self, raw: _Body, head: bytes, parse_headers: object) -> None:
        self.raw = raw
        self._head = head
        self._content = None
        self._headers = None if parse_headers is True else _Headers()
        self.status_code = int(head[9:12])
        self.reason = head.partition(b"\r")[0][13:].strip()
        self.ok = self.status_code < 400
        if callable(parse_headers):
            for line in head.split(b"\r\n")[1:]:
                parse_headers(line + b"\r\n", self._headers)

    @property
    def headers(self) -> dict[str, str]:
        """A name is found in any spelling."""
        if (
            self._headers is None
        ):  # not earlier, because many small objects would fragment the heap for the body
            self._headers = _Headers()
            for line in self._head.split(b"\r\n")[1:]:
                name, _, value = _text(line).partition(":")
                self._headers[name] = value.strip()
        return self._headers

    def _field(self, name: bytes) -> str | None:
        """`name` is in lower case."""
        start = self._head.lower().find(b"\n" + name + b":")
        return None if start < 0 else _text(self._head[start + len(name) + 2 :].partition(b"\r")[0]).strip()

    @property
    def content(self) -> bytes:
        """The body. It must fit the heap twice."""
        if self._content is None:
            self._content = self.raw.read()
        return self._content

    @property
    def text(self) -> str:
        """The body, as UTF-8."""
        return str(self.content, self.encoding)

    def json(self) -> object:
        """The body, parsed."""
        return _json.loads(self.content)

    def close(self) -> None:
        """Ends the call of a body that has not been read."""
        self.raw.close()

    def __enter__(self) -> "Response":
        return self

    def __exit__(self, *args: object) -> None:
        self.close()


def _text(value: object) -> str:
    """Bytes that are not UTF-8 are Latin-1."""
    try:
        return (b"%s" % (value,)).decode()
    except UnicodeError:
        return "".join(map(chr, value))


def _bytes_of(data: object) -> memoryview | bytes:
    """It copies only an array of larger items."""
    data = memoryview(data)
    return bytes(data) if len(bytes(data[:1])) > 1 else data


def _send(method: str, url: str, headers: _Headers, data: object, *args: object) -> _Body:
    """`args` are the roots, the timeout and the flags of `_http.begin`."""
    lines = ""
    for item in headers.items():
        line = "%s: %s" % item
        if "\r" in line or "\n" in line:
            raise ValueError("a header must be one line")
        lines += line + "\r\n"
    if hasattr(data, "__next__"):
        size = int(headers.get("Content-Length", -1))
    else:
        data = (_bytes_of(data or b""),)
        size = len(data[0])
    url = url.encode()
    for value in url:
        if not 32 < value < 127:
            url = url.replace(bytes([value]), b"%%%02X" % value)
    gc.collect()  # closes the calls of dropped responses, which hold slots of the node
    call = _http.begin(method, url, lines, args[0], size, args[1], args[2])
    try:
        for item in data:
            if item:
                call.write(_bytes_of(item))
        if size < 0:
            call.write(b"")
    except Exception:
        call.close()
        raise
    return _Body(call)


def _read_head(raw: _Body) -> bytes:
    """Without the line ends behind it. The node gives a whole head, or an error."""
    data = b""
    while b"\r\n\r\n" not in data and raw.fetch():
        data += raw.parts.pop()
    data, _, rest = data.partition(b"\r\n\r\n")
    if rest:
        raw.parts.append(rest)
    return data


def _read_ahead(response: Response, max_bytes: int | None, stream: bool | None) -> None:
    raw = response.raw
    size = sum(map(len, raw.parts))
    length = int(response._field(b"content-length") or 0)
    raw.is_chunked = bool(response._field(b"transfer-encoding"))
    raw.left = max_bytes
    raw.count(max(length, size))
    raw.left = max_bytes
    raw.count(size)
    gc.collect()  # so that the parts lie together
    most = _AHEAD_BYTES if max_bytes is None else max_bytes
    while raw.call and not stream and max(length, size) <= most:
        size += raw.fetch()
    if raw.call:
        raw.call.read(bytearray())  # a constant may lie in memory that the node cannot write to


def request(
    method: str,
    url: str,
    data: object = None,
    json: object = None,
    headers: dict[str, str] | None = None,
    stream: bool | None = None,
    auth: tuple[str, str] | None = None,
    timeout: float | None = None,
    parse_headers: object = True,
    verify: bool | str = True,
    max_bytes: int | None = None,
    allow_redirects: bool = True,
) -> Response:
    """`data` is text, bytes or an iterator of them. Raises OSError if there is no response."""
    fields = _Headers()
    for name, value in (headers or {}).items():
        fields[_text(name)] = _text(value)
    if json is not None:
        data = _json.dumps(json)
        if "Content-Type" not in fields:
            fields["Content-Type"] = "application/json"
    if auth:
        from binascii import b2a_base64

        secret = b2a_base64(b"%s:%s" % tuple(auth))
        fields[fields._spelled("Authorization")] = "Basic " + secret.decode().strip()
    roots = b""
    if verify and verify is not True:
        with open(verify, "rb") as file:
            roots = file.read()
        if not roots:
            raise ValueError("verify: the file is empty")
    flags = (_K32_HTTP_STREAM if stream else 0) | (_K32_HTTP_UNVERIFIED if verify is False else 0)
    timeout = 0 if timeout is None else max(1, round(min(timeout, _LONGEST_TIMEOUT_S) * 1000))
    method, url = _text(method).upper(), _text(url)
    for _ in range(_MOST_REDIRECTS + 1):
        raw = _send(method, url, fields, data, roots, timeout, flags)
        try:
            response = Response(raw, _read_head(raw), parse_headers)
            status, location = response.status_code, response._field(b"location")
            is_redirect = allow_redirects and status in (301, 302, 303, 307, 308)
            if not (is_redirect and (location or response._field(b"x-kube32-omitted-headers"))):
                if method == "HEAD" or status in (204, 304):
                    raw.close()
                    raw.call, raw.parts = None, []
                else:
                    _read_ahead(response, max_bytes, stream)
                return response
        except Exception:
            raw.close()
            raise
        raw.close()
        from _redirects import follow

        method, url, items, data, flags = follow(method, url, fields, data, flags, roots, status, location)
        fields = _Headers(items)
    raise OSError(40, "too many redirects")  # ELOOP


def get(url: str, **options: object) -> Response:
    """As `request`."""
    return request("GET", url, **options)


def head(url: str, **options: object) -> Response:
    """As `request`."""
    return request("HEAD", url, **options)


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
