"""The migration adapter: live migration for the node's agent, on a Unix socket of its own, so that another VMM's
adapter can stand in its place.
"""

from aiohttp import web

from kairon.runtime import routes
from kairon.runtime.http import body, number, whole
from kairon.runtime.migrations import Abort, Migrations, Session, Start
from kairon.runtime.request import read


def application(migrations: Migrations) -> web.Application:
    """The routes of the contract, and two more: what a target has to know, and whether a guest has come."""
    app = routes.bare()
    serve = _Adapter(migrations)
    app.add_routes(
        [
            web.post("/v1/destination/prepare", serve.prepare),
            web.post("/v1/destination/{session}/commit", serve.commit),
            web.post("/v1/destination/{session}/abort", serve.abort),
            web.get("/v1/destination/{session}", serve.arrival),
            web.post("/v1/source/start", serve.start),
            web.post("/v1/source/{runtime}/offer", serve.offer),
            web.get("/v1/source/{session}/{transfer}", serve.progress),
            web.post("/v1/source/{session}/{transfer}/abort", serve.stop),
        ]
    )
    return app


class _Adapter:
    def __init__(self, migrations: Migrations) -> None:
        self.migrations = migrations

    async def prepare(self, request: web.Request) -> web.Response:
        given = await body(request)
        session = read(Session, given.get("session") if isinstance(given, dict) else given)
        return web.json_response(await whole(self.migrations.prepare(session)))

    async def commit(self, request: web.Request) -> web.Response:
        await whole(self.migrations.commit(request.match_info["session"]))
        return web.json_response({})

    async def abort(self, request: web.Request) -> web.Response:
        how = read(Abort, await body(request))
        await whole(self.migrations.abort(request.match_info["session"], how.force))
        return web.json_response({})

    async def arrival(self, request: web.Request) -> web.Response:
        wait_ms = number(request, "wait_ms", 0)
        return web.json_response(await self.migrations.arrival(request.match_info["session"], wait_ms))

    async def offer(self, request: web.Request) -> web.Response:
        return web.json_response(await self.migrations.offer(request.match_info["runtime"]))

    async def start(self, request: web.Request) -> web.Response:
        order = read(Start, await body(request))
        return web.json_response(await whole(self.migrations.start(order)))

    async def progress(self, request: web.Request) -> web.Response:
        session, transfer = request.match_info["session"], request.match_info["transfer"]
        wait_ms = number(request, "wait_ms", 0)
        return web.json_response(await self.migrations.progress(session, transfer, wait_ms))

    async def stop(self, request: web.Request) -> web.Response:
        how = read(Abort, await body(request))
        await whole(self.migrations.stop(request.match_info["session"], how.fromDisk))
        return web.json_response({})
