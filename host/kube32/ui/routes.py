"""What the page asks the local server for: its files, the feed, logs, and the actions behind its buttons."""

import asyncio
from collections.abc import AsyncIterable, Awaitable, Callable
from contextlib import aclosing, suppress
from http import HTTPStatus
from pathlib import Path

import orjson
from aiohttp import web

from kube32.client import rules
from kube32.client.api import ApiClient, ApiError
from kube32.client.board import RemoteBoard
from kube32.client.polling import followed_log
from kube32.model.objects import status_of
from kube32.ui import hardware, lookups
from kube32.ui.actions import Actions
from kube32.ui.deadlines import RESULT_S, in_time, now_ms
from kube32.ui.feed import Feed

_PAGE = Path(__file__).parent / "page"
# Lines that say nothing, so that a page notices when this server has gone.
_PULSE_S = 2.0
_LOG_LINES = "500"

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


def routes(client: ApiClient, feed: Feed, actions: Actions, shown_namespace: str) -> list[web.RouteDef]:
    """Every path of the server with its handler. `shown_namespace` is "" for all."""

    async def follow(request: web.Request) -> web.StreamResponse:
        async with aclosing(feed.lines(_PULSE_S)) as lines:
            return await _stream(request, "application/x-ndjson", lines)

    async def log(request: web.Request) -> web.StreamResponse:
        name, namespace = request.match_info["name"], request.match_info["namespace"]
        query = {"tailLines": _LOG_LINES, "container": request.query.get("container", "")}
        query["timestamps"] = "true" * ("timestamps" in request.query)
        async with followed_log(client, name, namespace, {k: v for k, v in query.items() if v}) as chunks:
            return await _stream(request, "text/plain", chunks)

    async def move(request: web.Request) -> object:
        wanted = await _body(request)
        to = wanted.get("to", "")
        if not isinstance(to, str):
            raise web.HTTPBadRequest(text='"to" must be the name of a node')
        async with in_time(_clicked_ms(request)):
            return await actions.move(request.match_info["namespace"], request.match_info["name"], to)

    async def watch_board(request: web.Request) -> web.StreamResponse:
        node, devices = request.match_info["name"], []
        with suppress(ApiError, OSError):  # they only label the parts
            listed = (await client.list("Device")).items
            devices = [device for device in listed if status_of(device).get("nodeName") == node]
        async with aclosing(hardware.frames(RemoteBoard(client, node), devices)) as lines:
            return await _stream(request, "application/x-ndjson", lines)

    async def operate_board(request: web.Request) -> None:
        board = RemoteBoard(client, request.match_info["name"])
        value = (await _body(request)).get("value")
        async with in_time(_clicked_ms(request)):
            await hardware.send_input(board, request.match_info["input"], value)

    async def operate_device(request: web.Request) -> None:
        namespace, name = request.match_info["namespace"], request.match_info["name"]
        await actions.readings.act(namespace, name, await _body(request), _clicked_ms(request))

    async def operate_sequence(request: web.Request) -> None:
        if not isinstance(name := (await _body(request)).get("name"), str):
            raise web.HTTPBadRequest(text='"name" must be the name of a sequence')
        operate = rules.start if request.match_info["verb"] == "start" else rules.stop
        async with in_time(_clicked_ms(request)):
            pod = await client.get("Pod", request.match_info["name"], request.match_info["namespace"])
            await operate(client, pod, name)
        # The button is pending until this responds, so it then has its new meaning.
        with suppress(ApiError, OSError):
            async with asyncio.timeout(RESULT_S):
                await lookups.refresh("rules", client, feed, shown_namespace)

    def on_node(act: Callable[[str], Awaitable[None]]) -> Handler:
        async def operate_node(request: web.Request) -> None:
            async with in_time(_clicked_ms(request)):
                await act(request.match_info["name"])

        return _action(operate_node)

    return [
        web.get("/", _file),
        web.get(r"/{name:[a-z]+\.(css|js|svg)}", _file),
        web.get("/api/feed", follow),
        web.get("/api/pods/{namespace}/{name}/log", _told(log)),
        web.post("/api/pods/{namespace}/{name}/move", _action(move)),
        web.post("/api/devices/{namespace}/{name}", _action(operate_device)),
        web.post("/api/rules/{namespace}/{name}/{verb:start|stop}", _action(operate_sequence)),
        web.post("/api/nodes/{name}/cordon", on_node(actions.cordon)),
        web.post("/api/nodes/{name}/uncordon", on_node(actions.uncordon)),
        web.post("/api/nodes/{name}/empty", on_node(actions.empty)),
        web.get("/api/nodes/{name}/hardware", watch_board),
        web.post(r"/api/nodes/{name}/hardware/{input:keys|[a-z]+/[\w-]+}", _action(operate_board)),
    ]


async def _file(request: web.Request) -> web.StreamResponse:
    path = _PAGE / request.match_info.get("name", "index.html")
    if not path.is_file():
        raise web.HTTPNotFound
    return web.FileResponse(path)


async def _stream(request: web.Request, kind: str, pieces: AsyncIterable[bytes]) -> web.StreamResponse:
    """Answers with what comes, until it ends or the page has gone."""
    answer = web.StreamResponse(headers={"Content-Type": f"{kind}; charset=utf-8"})
    # What the cluster can no longer say, the page asks for again.
    with suppress(OSError):
        await answer.prepare(request)
        async for piece in pieces:
            await answer.write(piece)
    return answer


async def _body(request: web.Request) -> dict[str, object]:
    try:
        body = orjson.loads(await request.read())
    except orjson.JSONDecodeError:
        body = None
    if not isinstance(body, dict):
        raise web.HTTPBadRequest(text="the body is not a JSON object")
    return body


def _clicked_ms(request: web.Request) -> int:
    try:
        return int(request.query.get("at", now_ms()))
    except ValueError:
        raise web.HTTPBadRequest(text='"at" must be a time in milliseconds') from None


def _told(handler: Handler) -> Handler:
    """Passes on in words what the cluster refuses."""

    async def answer(request: web.Request) -> web.StreamResponse:
        try:
            return await handler(request)
        except ApiError as error:
            code = error.code if error.code >= HTTPStatus.BAD_REQUEST else HTTPStatus.BAD_GATEWAY
            return web.Response(status=code, text=error.message or str(error))
        except OSError as error:
            return web.Response(
                status=HTTPStatus.BAD_GATEWAY, text=str(error) or "the cluster is not responding"
            )

    return answer


def _action(act: Callable[[web.Request], Awaitable[object]]) -> Handler:
    """A button: what `act` returns is the answer, as JSON."""

    async def answer(request: web.Request) -> web.StreamResponse:
        return web.Response(body=orjson.dumps(await act(request)), content_type="application/json")

    return _told(answer)
