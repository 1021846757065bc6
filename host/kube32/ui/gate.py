"""Who is let in: one browser, by the one-time token in the address that was printed, and no other site's pages.

Cookies belong to a host, whatever the port: a pod that serves a port of this machine gets ours too. So the cookie opens
the page's files alone. For the cluster's data and the buttons a request also needs a key, which the browser keeps for
this port (localStorage) and the page sends in a header.
"""

import hmac
import secrets
from collections.abc import Awaitable, Callable
from http import HTTPStatus

from aiohttp import web

KEY_HEADER = "X-Kube32-Key"
_SAFE = ("GET", "HEAD")
_HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
    ),
    "Cache-Control": "no-store",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}
_CLOSED = (
    "Only the browser that first opened the URL printed by {program} has access.\n"
    "Restart {program} to get a new URL.\n"
)
# A page and not a redirect: a browser that comes from another site's link would not send the new cookie after one.
_WELCOME = """<!doctype html>
<meta charset="utf-8">
<title>Kube32</title>
<meta http-equiv="refresh" content="0; url=/#{key}">
<p><a href="/#{key}">Open the cluster</a></p>
"""

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class Gate:
    """Checks every request of a server on this port of the loopback address."""

    def __init__(self, port: int, program: str = "kube32-cli ui") -> None:
        self._program = program
        self._hosts = (f"127.0.0.1:{port}", f"localhost:{port}")
        # A cookie's name tells two servers of one machine apart.
        self._cookie = f"kube32-{port}"
        self._token, self._session, self._key = (secrets.token_urlsafe(24) for _ in range(3))
        self._used = False
        self.address = f"http://{self._hosts[0]}/?token={self._token}"

    @web.middleware
    async def check(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        """Answers 403, or lets `handler` answer."""
        host, origin = request.headers.get("Host", ""), request.headers.get("Origin")
        if host not in self._hosts:
            return _refused(
                f"{host or 'an empty Host header'} is not the address of this page; "
                f"open the URL printed by {self._program}\n"
            )
        if origin != f"http://{host}" and (origin is not None or request.method not in _SAFE):
            return _refused("cross-origin requests are not allowed\n")
        known = _same(request.cookies.get(self._cookie, ""), self._session)
        invited = request.path == "/" and _same(request.query.get("token", ""), self._token)
        if invited and (known or not self._used):
            return self._welcome()
        if not known:
            return _refused(_CLOSED.format(program=self._program))
        if request.path.startswith("/api/") and not _same(request.headers.get(KEY_HEADER, ""), self._key):
            return _refused(
                f"this page's access key is missing or invalid; reopen the URL printed by {self._program}\n"
            )
        return await handler(request)

    def _welcome(self) -> web.Response:
        self._used = True
        answer = web.Response(text=_WELCOME.format(key=self._key), content_type="text/html")
        answer.set_cookie(self._cookie, self._session, httponly=True, samesite="Strict")
        return answer


def _same(given: str, wanted: str) -> bool:
    return hmac.compare_digest(given.encode("utf-8", "surrogateescape"), wanted.encode())


def _refused(why: str) -> web.Response:
    return web.Response(status=HTTPStatus.FORBIDDEN, text=why)


async def add_headers(_: web.Request, response: web.StreamResponse) -> None:
    """Tells the browser to run and load nothing but this server's files, and to keep nothing."""
    response.headers.update(_HEADERS)
