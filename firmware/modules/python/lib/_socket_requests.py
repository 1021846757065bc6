"""The module `requests` over a socket, for a program that reads a response's headers or follows redirects."""

import io
import json as _json
import socket

_MOST_REDIRECTS = 5
_PRIVATE_HEADERS = ("authorization", "cookie", "host")


class _Headers(dict):
    """A name has the server's spelling, and is found in any other."""

    def _spelled(self, name: str) -> str:
        for each in self.keys():
            if each.lower() == name.lower():
                return each
        return name

    def __getitem__(self, name: str) -> str:
        if name not in self:
            raise KeyError(name)
        return self.get(name)

    def __contains__(self, name: str) -> bool:
        return self.get(name) is not None

    def get(self, name: str, default: object = None) -> object:
        return super().get(self._spelled(name), default)


class _Limited(io.IOBase):
    """Reads a body from a socket, and never more than one byte beyond `max_bytes`."""

    def __init__(self, link: socket.socket, max_bytes: int) -> None:
        self._link, self._left = link, max_bytes
        self.close, self.settimeout = link.close, link.settimeout

    def check(self, count: int) -> None:
        if count > self._left:
            self.close()
            raise OSError(7, "the response is larger than max_bytes")  # E2BIG

    def _allowed(self, size: int) -> int:
        return size if 0 <= size <= self._left else self._left + 1

    def _count(self, count: int) -> None:
        self.check(count)
        self._left -= count

    def _taken(self, method: object, size: int) -> bytes | None:
        data = method(self._allowed(size))
        self._count(len(data or b""))
        return data

    def read(self, size: int = -1) -> bytes | None:
        return self._taken(self._link.read, size)

    def readline(self, size: int = -1) -> bytes | None:
        return self._taken(self._link.readline, size)

    def recv(self, size: int) -> bytes:
        return self._taken(self._link.recv, size)

    def readinto(self, buffer: bytearray, size: int = -1) -> int | None:
        count = self._link.readinto(buffer, self._allowed(size))
        self._count(count or 0)
        return count


class Response:
    """With `stream`, `raw` has the body, and `content` reads it when it is first needed."""

    encoding = "utf-8"

    def __init__(self, raw: socket.socket) -> None:
        self.raw, self._content, self.headers = raw, None, _Headers()
        parts = raw.readline().split(None, 2)
        if len(parts) < 2 or not parts[0].startswith(b"HTTP/"):
            raise OSError(71, "the server does not speak HTTP")  # EPROTO
        self.status_code = int(parts[1])
        self.reason = parts[2].rstrip() if parts[2:] else b""  # bytes, as on a board
        self.ok = self.status_code < 400
        while line := raw.readline().strip():
            name, _, value = line.decode().partition(":")
            self.headers[name] = value.strip()
        if "chunked" in self.headers.get("Transfer-Encoding", ""):
            raise OSError(71, "the response to an HTTP/1.0 request is chunked")
        self._length = int(self.headers.get("Content-Length", -1))

    def _read(self) -> None:
        """Not a part of `content`, because the program cannot be suspended in a property."""
        try:
            data = self.raw.read(self._length)
        finally:
            self.close()
        if len(data) < self._length:
            raise OSError(104, "the body is incomplete")  # ECONNRESET
        self._content = data

    @property
    def content(self) -> bytes:
        if self._content is None:
            self._read()
        return self._content

    @property
    def text(self) -> str:
        return str(self.content, self.encoding)

    def json(self) -> object:
        return _json.loads(self.content)

    def close(self) -> None:
        self.raw.close()


def _split(url: str) -> tuple[str, str, str]:
    """The scheme, the host with its port, and the path."""
    scheme, _, rest = url.partition("#")[0].partition("://")
    if scheme not in ("http", "https") or len(url.split()) > 1:
        raise ValueError("a URL starts with http:// or https://, and has no spaces")
    host = rest.partition("/")[0].partition("?")[0]
    path = rest[len(host) :]
    return scheme, host, path if path.startswith("/") else "/" + path


def _exchange(method: str, url: str, fields: dict, body: bytes, timeout: float | None) -> Response:
    scheme, authority, path = _split(url)
    host, _, port = authority.partition(":")
    lines = [f"{method} {path} HTTP/1.0"]
    if "host" not in [name.lower() for name in fields]:
        lines.append("Host: " + authority)
    if body or method not in ("GET", "HEAD"):
        lines.append(f"Content-Length: {len(body)}")
    lines += [name + ": " + value for name, value in fields.items() if name.lower() != "content-length"]
    if any("\r" in line or "\n" in line for line in lines):
        raise ValueError("a header must be one line")
    link = socket.socket()
    try:
        link.settimeout(timeout)
        link.connect((host, int(port or (443 if scheme == "https" else 80))))
        if scheme == "https":
            import tls

            link = tls.SSLContext(tls.PROTOCOL_TLS_CLIENT).wrap_socket(link, server_hostname=host)
        link.sendall("\r\n".join(lines) + "\r\n\r\n")
        link.sendall(body)
        return Response(link)
    except Exception:
        link.close()
        raise


def _without_dots(path: str) -> str:
    """Resolves the segments . and .. as in RFC 3986."""
    kept = []
    for segment in path.split("/")[1:]:
        if segment == "..":
            del kept[-1:]
        elif segment != ".":
            kept.append(segment)
    if segment in (".", ".."):
        kept.append("")
    return "/" + "/".join(kept)


def _joined(url: str, location: str) -> str:
    scheme, authority, path = _split(url)
    if "://" in location.partition("?")[0]:
        return location
    if location.startswith("//"):
        return scheme + ":" + location
    path = path.partition("?")[0]
    target, mark, query = location.partition("#")[0].partition("?")
    if target.startswith("/"):
        path = target
    elif target:
        path = path.rpartition("/")[0] + "/" + target
    return f"{scheme}://{authority}{_without_dots(path)}{mark}{query}"


def request(
    method: str,
    url: str,
    data: str | bytes | None = None,
    json: object = None,
    headers: dict[str, str] | None = None,
    auth: tuple[str, str] | None = None,
    timeout: float | None = 5,
    max_bytes: int | None = None,
    stream: bool | None = None,
    allow_redirects: bool = True,
) -> Response:
    """Without `stream`, it reads the body and frees its socket. Credentials are not sent to another host."""
    fields = {}
    if json is not None:
        data, fields["Content-Type"] = _json.dumps(json), "application/json"
    if auth:
        from binascii import b2a_base64

        fields["Authorization"] = "Basic " + b2a_base64(":".join(auth)).decode().strip()
    for name, value in (headers or {}).items():
        fields[(b"%s" % name).decode()] = (b"%s" % (value,)).decode()
    body = bytes(memoryview(data or b""))
    for _ in range(_MOST_REDIRECTS + 1):
        response = _exchange(method, url, fields, body, timeout)
        status = response.status_code
        if not (allow_redirects and status in (301, 302, 303, 307, 308) and "Location" in response.headers):
            break
        response.close()
        origin, url = _split(url)[:2], _joined(url, response.headers["Location"])
        if _split(url)[:2] != origin:
            fields = {name: value for name, value in fields.items() if name.lower() not in _PRIVATE_HEADERS}
        if status < 307 and method != "HEAD":
            method, body = "GET", b""
    else:
        raise OSError(40, "too many redirects")  # ELOOP
    if method == "HEAD" or status in (204, 304):
        response._content = b""
        response.close()
        return response
    if max_bytes is not None:
        response.raw = _Limited(response.raw, max_bytes)
        response.raw.check(response._length)
    if not stream:
        response._read()
    return response


def _sending(method: str) -> object:
    return lambda url, **options: request(method, url, **options)


get, head, post, put, patch, delete = map(_sending, ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"))
