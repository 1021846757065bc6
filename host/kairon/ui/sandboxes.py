"""The dashboard's API for sandboxes: a node's templates and pools, and the HTTP proxy."""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, closing
from dataclasses import replace
from tempfile import TemporaryDirectory

import aiohttp
from aiohttp import web
from yarl import URL

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster
from kairon.kinds.relay import stream_body
from kairon.kinds.websockets import tunnel
from kube32.client.http import error_line
from kube32.client.tasks import Tasks
from kube32.ui.gate import KEY_HEADER

_PROXY = "/api/v1/machines/{namespace}/{name}/sandbox-http/{port:[0-9]+}/{path:.*}"
_HOP_BY_HOP = {
    "connection",
    "keep-alive",
    "proxy-authorization",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
}
# The guest is untrusted. It must neither learn the dashboard's credentials nor act on its origin.
_NOT_TO_GUEST = {"cookie", KEY_HEADER.lower(), "host", "origin", "referer", "expect"}
_NOT_FROM_GUEST = {"set-cookie", "clear-site-data", "location", "uri", "refresh"}


class SandboxApi:
    """The handlers."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def routes(self) -> list[web.RouteDef]:
        """All routes."""
        collection = "/api/v1/nodes/{node}/{route:templates|pools}"
        return [
            web.get("/api/v1/nodes/{node}/{route:capabilities}", self._of_node, allow_head=False),
            web.get(collection, self._of_node, allow_head=False),
            web.post(collection, self._of_node),
            web.delete(collection + "/{name}", self._of_node),
            web.route("*", _PROXY, self._proxy),
        ]

    async def _of_node(self, request: web.Request) -> web.Response:
        params = dict(request.match_info)
        route, node, body = params.pop("route"), params.pop("node"), await request.read()
        return web.json_response(
            await tickets.call(
                self._cluster, request.method, route, node=node, params=params, data=body or None
            )
        )

    async def _proxy(self, request: web.Request) -> web.StreamResponse:
        name, port = request.match_info["name"], int(request.match_info["port"])
        cluster = replace(self._cluster, namespace=request.match_info["namespace"])
        path = request.raw_path.split("/", _PROXY.count("/"))[-1]
        async with guest_session(cluster, name, port) as session:
            try:
                answer = await session.request(
                    request.method,
                    URL(f"http://localhost:{port}/{path}", encoded=True),
                    # aiohttp has decompressed the body.
                    headers=_without(request.headers, _NOT_TO_GUEST | _stale_after_decoding(request)),
                    data=request.content if request.body_exists else None,
                    allow_redirects=False,
                )
            except aiohttp.ClientError as error:
                raise ConnectionError(
                    f"port {port} of machine {name} is not responding: {error_line(error)}"
                ) from None
            async with answer:
                return await _respond(request, answer)


@asynccontextmanager
async def guest_session(cluster: Cluster, name: str, port: int) -> AsyncIterator[aiohttp.ClientSession]:
    """Yields an HTTP client whose one connection leads to a port of a sandbox. Raises CtlError or ApiError."""
    async with tickets.websocket(cluster, name, f"sandbox-http?port={port}") as socket:

        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with closing(writer):
                await tunnel(socket, reader, writer)

        # aiohttp has no connector for an existing stream.
        tasks = Tasks()
        with TemporaryDirectory(prefix="kairon-") as folder:
            server = await asyncio.start_unix_server(
                lambda *ends: tasks.spawn(connected, *ends), f"{folder}/s"
            )
            try:
                async with aiohttp.ClientSession(
                    connector=aiohttp.UnixConnector(f"{folder}/s"),
                    auto_decompress=False,
                    skip_auto_headers=("Accept", "Accept-Encoding", "Content-Type", "User-Agent"),
                    timeout=aiohttp.ClientTimeout(total=None, sock_read=300),
                ) as session:
                    yield session
            finally:
                server.close()
                await tasks.close()


def _stale_after_decoding(request: web.Request) -> set[str]:
    decoded = request.headers.get("Content-Encoding", "").lower() in ("gzip", "deflate", "br", "zstd")
    return {"content-encoding", "content-length"} if decoded else set()


def _without(headers: Mapping[str, str], names: set[str]) -> list[tuple[str, str]]:
    dropped = (
        names | _HOP_BY_HOP | {name.strip() for name in headers.get("Connection", "").lower().split(",")}
    )
    return [(name, value) for name, value in headers.items() if name.lower() not in dropped]


async def _respond(request: web.Request, answer: aiohttp.ClientResponse) -> web.StreamResponse:
    response = web.StreamResponse(status=answer.status, headers=_without(answer.headers, _NOT_FROM_GUEST))
    # A client would follow a redirect to any route of the dashboard, with its credentials.
    if "Location" in answer.headers:
        response.headers["X-Sandbox-Location"] = answer.headers["Location"]
    return await stream_body(request, answer, response)
