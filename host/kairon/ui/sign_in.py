"""The dashboard for many users. Each signs in with a Kubernetes token, and every request uses only that token.

As with `Gate`, the API needs a key in a header besides the cookie, because all ports of a host share their cookies.
"""

import asyncio
import hmac
import secrets
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus

from aiohttp import web

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.ui.server import SIGNED_OUT, Dashboard, errors
from kube32.client.api import ApiClient, ApiError
from kube32.ui import gate
from kube32.ui.rights import may

SESSION_S = 8 * 3600
_COOKIE = "__Host-kairon"
_MOST_SESSIONS = 500
_PROBES = ("/healthz", "/readyz")
# What the page needs before anybody has signed in.
_PUBLIC = (*_PROBES, "/sign-in", "/sign-in.js", "/style.css", "/dashboard.css", "/icon.svg")


@dataclass(slots=True)
class _Session:
    client: ApiClient
    dashboard: Dashboard
    expiry: asyncio.TimerHandle
    key: str = field(default_factory=lambda: secrets.token_urlsafe(24))
    # The requests in progress, such as consoles.
    requests: set[asyncio.Task[object]] = field(default_factory=set)


class SignIn:
    """`connect` returns a client for a token. Without `namespace`, users see every namespace that they may."""

    def __init__(self, connect: Callable[[str], ApiClient], namespace: str, *, consoles: bool) -> None:
        self._connect, self._namespace, self._consoles = connect, namespace, consoles
        self._sessions: dict[str, _Session] = {}
        self._closing: set[asyncio.Task[None]] = set()

    async def check_anonymous(self) -> None:
        """Raises CtlError if a wrong token works, as it does beside a client certificate in the kubeconfig."""
        client = self._connect(secrets.token_urlsafe(24))
        try:
            await may(client, "patch", "Node")
        except ApiError as error:
            if error.code != HTTPStatus.UNAUTHORIZED:
                raise
        else:
            raise CtlError(
                "the API server accepts an invalid token, so anybody could sign in: "
                "use a kubeconfig without a client certificate, and a server with authentication"
            )
        finally:
            await client.transport.close()

    def application(self) -> web.Application:
        """Returns the application, which must be served over HTTPS."""
        pages = self._dashboard(self._connect(""), "")
        app = web.Application(middlewares=[self._check, errors])
        app.add_routes(web.get(path, _healthy) for path in _PROBES)
        app.add_routes([web.post("/sign-in", self._sign_in), web.post("/api/sign-out", self._sign_out)])
        app.add_routes(
            web.route(route.method, route.path, partial(self._dispatch, number), **route.kwargs)
            for number, route in enumerate(pages.api_routes())
        )
        pages.add_pages(app, sign_in=True)
        app.on_shutdown.append(self._close_all)
        return app

    def _dashboard(self, client: ApiClient, namespace: str) -> Dashboard:
        cluster = Cluster(client, self._namespace or namespace or "default")
        return Dashboard(cluster, everywhere=not self._namespace, consoles=self._consoles, signed_in=True)

    @web.middleware
    async def _check(self, request: web.Request, handler: gate.Handler) -> web.StreamResponse:
        origin = request.headers.get("Origin")
        if origin != f"https://{request.host}" and (
            origin is not None or request.method not in ("GET", "HEAD")
        ):
            return web.Response(status=HTTPStatus.FORBIDDEN, text="cross-origin requests are not allowed")
        if request.path in _PUBLIC:
            return await handler(request)
        session = self._sessions.get(request.cookies.get(_COOKIE, ""))
        if session is None and request.path == "/":
            raise web.HTTPSeeOther("/sign-in")
        key = request.headers.get(gate.KEY_HEADER, "").encode(errors="replace")
        if session is None or (
            request.path.startswith("/api/") and not hmac.compare_digest(key, session.key.encode())
        ):
            return web.Response(status=HTTPStatus.UNAUTHORIZED, text=SIGNED_OUT)
        return await handler(request)

    async def _dispatch(self, number: int, request: web.Request) -> web.StreamResponse:
        session, task = self._sessions[request.cookies[_COOKIE]], asyncio.current_task()
        assert task is not None
        session.requests.add(task)
        try:
            handler: gate.Handler = session.dashboard.api_routes()[number].handler
            return await handler(request)
        except ApiError as error:
            if error.code != HTTPStatus.UNAUTHORIZED:
                raise
            session.requests.discard(task)
            self._end(request.cookies[_COOKIE])  # the token has expired or was revoked
            return web.Response(status=HTTPStatus.UNAUTHORIZED, text=SIGNED_OUT)
        finally:
            session.requests.discard(task)

    async def _sign_in(self, request: web.Request) -> web.Response:
        body = await request.json()
        if not isinstance(body, dict) or not all(isinstance(value, str) for value in body.values()):
            raise ValueError("the request body must be a JSON object with the strings token and namespace")
        token = body.get("token", "").strip()
        if not (token.isascii() and token.isprintable() and token):
            raise ValueError("the token must be one line of text, as kubectl create token prints it")
        client = self._connect(token)
        try:
            await may(client, "patch", "Node")  # every authenticated user may ask
        except BaseException as error:
            await client.transport.close()
            if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
                raise CtlError(
                    "Kubernetes rejected the token: it is invalid or expired", status=401
                ) from None
            raise
        self._end(request.cookies.get(_COOKIE, ""))
        if len(self._sessions) >= _MOST_SESSIONS:
            self._end(next(iter(self._sessions)))  # the oldest
        cookie = secrets.token_urlsafe(24)
        expiry = asyncio.get_running_loop().call_later(SESSION_S, self._end, cookie)
        dashboard = self._dashboard(client, body.get("namespace", "").strip())
        self._sessions[cookie] = session = _Session(client, dashboard, expiry)
        response = web.json_response({"key": session.key})
        response.set_cookie(_COOKIE, cookie, secure=True, httponly=True, samesite="Strict")
        return response

    async def _sign_out(self, request: web.Request) -> web.Response:
        self._end(request.cookies[_COOKIE])
        return web.json_response("")

    def _end(self, cookie: str) -> None:
        """Forgets a token, and cuts the session's consoles and transfers."""

        async def close(session: _Session) -> None:
            await session.dashboard.close()
            await session.client.transport.close()

        if (session := self._sessions.pop(cookie, None)) is not None:
            session.expiry.cancel()
            for request in session.requests:
                request.cancel()
            task = asyncio.create_task(close(session))
            self._closing.add(task)
            task.add_done_callback(self._closing.discard)

    async def _close_all(self, _: web.Application) -> None:
        for cookie in list(self._sessions):
            self._end(cookie)
        await asyncio.gather(*self._closing)


async def _healthy(_: web.Request) -> web.Response:
    return web.Response(text="ok")
