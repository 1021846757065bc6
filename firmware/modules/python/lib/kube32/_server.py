"""HTTP requests to the pod."""

import json

import _k32

if False:  # for editors
    from collections.abc import Callable

_routes = []


class _BadRequest(ValueError):
    pass


class Request:
    """`headers` has lower-case names. A node passes Cookie, Content-Type, X-Request-Id and X-Forwarded-For."""

    method: str
    path: str
    headers: dict[str, str]
    body: bytes

    def __init__(self, head: bytes, body: bytes) -> None:
        lines = _text(head).split("\n")
        self.method, _, target = lines.pop(0).partition(" ")
        self.path, _, self._query = target.partition("?")
        self.headers, self.body = {}, body
        for line in lines:
            name, _, value = line.partition(": ")
            self.headers[name.lower()] = value

    @property
    def query(self) -> dict[str, str]:
        """The parameters after the ? of the URL."""
        return _forms().fields(self._query, "&")

    @property
    def cookies(self) -> dict[str, str]:
        """The cookies, by name."""
        return _forms().fields(self.headers.get("cookie", ""), ";")

    @property
    def text(self) -> str:
        """The body, as UTF-8."""
        return _text(self.body)

    def form(self) -> dict[str, str]:
        """The fields of a posted HTML form."""
        return _forms().fields(self.text, "&")

    def json(self) -> object:
        """The body, parsed. If it is invalid and the handler does not catch ValueError, the client gets 400."""
        try:
            return json.loads(self.body)
        except ValueError:
            raise _BadRequest("the body is not JSON")


class Response:
    """The body is text, bytes, a generator of either, or a value that is sent as JSON."""

    def __init__(
        self,
        body: object = "",
        status: int = 200,
        content_type: str = "",
        headers: dict[str, str] | None = None,
    ) -> None:
        self.body, self.status, self.content_type, self.headers = body, status, content_type, headers or {}

    def _send(self) -> None:
        body, kind = self.body, "text/plain; charset=utf-8"
        if isinstance(body, (bytes, bytearray)):
            kind = "application/octet-stream"
        elif not (isinstance(body, str) or hasattr(body, "send")):
            body, kind = json.dumps(body), "application/json"
        chunks = ()
        if hasattr(body, "send"):  # if it raises an exception before its first data, the status is 500
            chunks, body = body, next(filter(len, body), "")
        for name, value in self.headers.items():
            _k32.resp_header(name, str(value))
        _k32.resp_begin(self.status, self.content_type or kind)
        is_read = _write(body)
        if chunks and not (is_read and all(map(_write, chunks))):
            chunks.close()  # a file that the generator has open would keep the pod from being saved


def _write(data: str | bytes) -> bool:
    """False if the client has left, or the node has ended the response."""
    try:
        _k32.resp_write(data)
    except OSError:
        return False
    return True


def _text(data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeError:
        raise _BadRequest("the request is not UTF-8")


def _forms() -> object:
    return __import__("kube32._forms", None, None, True)


def _match(pattern: list[str], segments: list[str]) -> dict[str, str] | None:
    values = {}
    for wanted, given in zip(pattern, segments):
        if wanted.startswith("<") and given:
            values[wanted[1:-1]] = _forms().unquote(given)
        elif wanted != given:
            return None
    return values if len(pattern) == len(segments) else None


def _result(request: Request) -> tuple[object] | int:
    """What the route's handler returns, in a tuple, or the status of a refusal."""
    segments, status = request.path.split("/"), 404
    for pattern, methods, handler in _routes:
        if (values := _match(pattern, segments)) is not None:
            if request.method in methods or (request.method == "HEAD" and "GET" in methods):
                return (handler(request, **values),)
            status = 405
    return status


def _handle(head: bytes, body: bytes) -> int | list | None:
    """The runtime sends a refusal, because it knows whether the program is still starting."""
    try:
        result = _result(Request(head, body))
        if isinstance(result, int):
            return result
        (result,) = result
    except _BadRequest as error:
        result = (f"{error}\n", 400)
    return _respond(result)


def _respond(result: object) -> list | None:
    """A list is from _async_routes."""
    if not isinstance(result, Response):
        result = Response(
            *(("", 204) if result is None else result if isinstance(result, tuple) else (result,))
        )
    return result._send()


def route(
    path: str, methods: tuple[str, ...] | list[str] = ("GET",), _wrap: Callable | None = None
) -> Callable:
    """Decorates a function that takes a Request, and each <name> of the path as a keyword argument.

    It returns a Response, a body, a tuple of a body and a status, or None for status 204.
    """
    if not (isinstance(path, str) and path.startswith("/")):
        raise ValueError('route() takes a path that starts with "/"')

    def register(handler: Callable) -> Callable:
        _routes.append((path.split("/"), methods, _wrap(handler) if _wrap else handler))
        _k32.hook(0, _handle)
        return handler

    return register
