"""The dashboard's routes. Access control, styles and DOM helpers are those of Kube32's web UI."""

import asyncio
import secrets
from collections import defaultdict
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path

from aiohttp import web

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster, error_text
from kairon.ctl.errors import CtlError
from kairon.kinds.relay import NETWORK_VIEWS
from kairon.kinds.websockets import Socket, splice
from kairon.ui import libraries
from kairon.ui.actions import perform
from kairon.ui.operations import OperationsApi
from kairon.ui.overview import overview
from kairon.ui.sandboxes import SandboxApi
from kube32.client.api import ApiError
from kube32.client.tasks import Tasks
from kube32.ui import gate
from kube32.ui.rights import may

_PAGES = (Path(__file__).with_name("page"), Path(gate.__file__).with_name("page"))
_CONNECT_S = 60
# dashboard.js goes to the sign-in page when it reads this.
SIGNED_OUT = "sign in first"
_NETWORK_VIEW = "/api/v1/machines/{namespace}/{name}/network-{view:" + "|".join(NETWORK_VIEWS) + "}"


class Dashboard:
    """The handlers. With `everywhere` it shows all namespaces."""

    def __init__(
        self, cluster: Cluster, *, everywhere: bool, consoles: bool, signed_in: bool = False
    ) -> None:
        self._signed_in = signed_in
        self._cluster = cluster
        self._everywhere = everywhere
        self._consoles = consoles
        self._admin: bool | None = None
        self._opened: dict[str, tuple[Socket, AsyncExitStack]] = {}
        self._tasks = Tasks()

    def application(self, access: gate.Gate) -> web.Application:
        """Returns the application behind `access`."""
        app = web.Application(middlewares=[access.check, errors])
        app.add_routes(self.api_routes())
        self.add_pages(app)
        app.on_cleanup.append(lambda _: self.close())
        return app

    def api_routes(self) -> list[web.RouteDef]:
        """The routes that act with this dashboard's credentials, always in the same order."""
        return [
            web.post("/api/overview", self._overview),
            web.post("/api/{action}", self._act),
            web.get(_NETWORK_VIEW, self._network),
            web.get("/socket/{token}", self._socket),
            *OperationsApi(self._cluster).routes(),
            *SandboxApi(self._cluster).routes(),
        ]

    def add_pages(self, app: web.Application, *, sign_in: bool = False) -> None:
        """Adds the static files, and the security headers of all responses."""
        app.add_routes(
            [
                web.get("/", _file),
                web.get(r"/{name:[a-z-]+\.(css|js|svg)}", _file),
                web.get(r"/libraries/{path:@[a-z]+(/[\w-]+)+\.(css|m?js)}", _library),
                *([web.get("/sign-in", _sign_in_page)] if sign_in else []),
            ]
        )
        app.on_response_prepare.extend([gate.add_headers, self._allow_consoles])

    async def close(self) -> None:
        """Closes the consoles that no browser has connected to."""
        await self._tasks.close()

    async def _allow_consoles(self, _: web.Request, response: web.StreamResponse) -> None:
        """xterm.js creates style elements, and noVNC decodes images from data: URLs."""
        if self._consoles:
            policy = response.headers["Content-Security-Policy"].replace("img-src", "img-src data:")
            response.headers["Content-Security-Policy"] = policy.replace(
                "style-src", "style-src 'unsafe-inline'"
            )

    async def _overview(self, _: web.Request) -> web.Response:
        if self._admin is None:
            self._admin = await may(self._cluster.client, "patch", "Node")
        lists = await overview(self._cluster, self._everywhere)
        about = {"admin": self._admin, "server": self._cluster.server, "signedIn": self._signed_in}
        return web.json_response({"lists": lists, **about})

    async def _act(self, request: web.Request) -> web.Response:
        body, action = await request.json(), request.match_info["action"]
        if not isinstance(body, dict) or not all(isinstance(value, str) for value in body.values()):
            raise ValueError("the request body must be a JSON object with string values")
        form = defaultdict(str, body)
        cluster = replace(self._cluster, namespace=form["namespace"] or self._cluster.namespace)
        if action in ("console", "vnc"):
            return web.json_response(await self._open(cluster, form["object"], action))
        return web.json_response(await perform(cluster, action, form["object"], form))

    async def _network(self, request: web.Request) -> web.Response:
        path = request.match_info
        cluster = replace(self._cluster, namespace=path["namespace"])
        return web.json_response(await tickets.call(cluster, "GET", f"network-{path['view']}", path["name"]))

    async def _open(self, cluster: Cluster, name: str, route: str) -> str:
        """Returns a single-use path: a browser's WebSocket can neither send the page's key nor read a refusal."""
        if not self._consoles:
            raise CtlError("consoles are disabled: start kairon-ui with --consoles")
        if not libraries.are_installed():
            raise CtlError(f"noVNC and xterm.js are not installed: run {libraries.COMMAND}")
        stack, token = AsyncExitStack(), secrets.token_urlsafe(24)
        self._opened[token] = await stack.enter_async_context(tickets.websocket(cluster, name, route)), stack
        self._tasks.spawn(self._expire, token)
        return f"/socket/{token}"

    async def _expire(self, token: str) -> None:
        try:
            await asyncio.sleep(_CONNECT_S)
        finally:
            if unused := self._opened.pop(token, None):
                await unused[1].aclose()

    async def _socket(self, request: web.Request) -> web.WebSocketResponse:
        if (opened := self._opened.pop(request.match_info["token"], None)) is None:
            raise web.HTTPForbidden
        async with opened[1]:
            return await splice(request, opened[0])


@web.middleware
async def errors(request: web.Request, handler: gate.Handler) -> web.StreamResponse:
    """Turns an expected failure into its status and one line of text."""
    try:
        return await handler(request)
    except CtlError as error:
        return web.Response(status=error.status, text=error_text(error))
    except (ApiError, OSError, ValueError) as error:
        status = error.code if isinstance(error, ApiError) else 502 if isinstance(error, OSError) else 400
        return web.Response(status=status, text=error_text(error))


async def _file(request: web.Request) -> web.FileResponse:
    own, shared = (folder / request.match_info.get("name", "index.html") for folder in _PAGES)
    return web.FileResponse(own if own.is_file() else shared)


async def _sign_in_page(_: web.Request) -> web.FileResponse:
    return web.FileResponse(_PAGES[0] / "sign-in.html")


async def _library(request: web.Request) -> web.FileResponse:
    return web.FileResponse(libraries.folder() / "node_modules" / request.match_info["path"])
