"""The runtime's routes for sandboxes, templates and pools, and the claim of a template's copy."""

import asyncio
from contextlib import closing
from typing import Any
from weakref import WeakValueDictionary

from aiohttp import web

from kairon.kinds.websockets import tunnel
from kairon.runtime.errors import BadRequest, Conflict
from kairon.runtime.held import Held
from kairon.runtime.http import body, number, whole
from kairon.runtime.machines import Machines
from kairon.runtime.request import ShortName, Strict, VmRequest, read
from kairon.runtime.sandboxes import _evidence, guest
from kairon.runtime.sandboxes.pools import PoolRequest, Pools
from kairon.runtime.sandboxes.templates import TemplateRequest, Templates
from kairon.runtime.upgrade import upgrade


class _Named(Strict):
    name: ShortName


class Sandboxes:
    """The handlers. Every method of /v1/templates and /v1/pools returns the resulting list."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._templates = Templates(machines.root.with_name("templates"), machines)
        self._pools = Pools(machines.root.with_name("pools"), self._templates)
        self._creating: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    def install(self, app: web.Application) -> None:
        """Adds the routes, and refills the pools while `app` runs."""
        app.router.add_post("/v1/sandboxes", self._on_create)
        app.router.add_get("/v1/vms/{id}/sandbox-http", self._on_proxy)
        for method in ("GET", "POST", "DELETE"):
            app.router.add_route(method, "/v1/templates", self._on_templates)
            app.router.add_route(method, "/v1/pools", self._on_pools)
        app.on_startup.append(self._start)
        app.on_cleanup.append(self._stop)

    async def _start(self, _: web.Application) -> None:
        await self._discard_unclaimed()  # a crash may have interrupted their preparation
        self._refill = asyncio.create_task(self._upgrade_and_refill())

    async def _upgrade_and_refill(self) -> None:
        for template in list(self._templates.items.values()):
            await upgrade(template.record, template.folder)
        await self._pools.run()

    async def _stop(self, _: web.Application) -> None:
        self._refill.cancel()
        await asyncio.wait([self._refill])
        await self._discard_unclaimed()

    async def _discard_unclaimed(self) -> None:
        for held in self._machines:
            if held.record.unclaimed:
                await self._templates.discard(held)

    def capabilities(self) -> dict[str, Any]:
        """What the scheduler needs to know."""
        warm = {pool.spec.template for pool in self._pools.items.values() if pool.spec.size}
        templates = {
            name: {
                "vcpus": t.record.request.vcpus,
                "memoryMiB": t.record.request.memory_mib,
                "warm": name in warm,
            }
            for name, t in self._templates.items.items()
        }
        return {"templates": templates, "reservedMiB": self._pools.reserved_mib()}

    async def create(self, request: VmRequest) -> tuple[Held, bool]:
        """Like `Machines.create`, for a request that may name a template."""
        if not request.template:
            return await self._machines.create(request)
        self._machines.check(request)
        request = self._templates.resolve(request)
        async with self._creating.setdefault(request.name, asyncio.Lock()):
            if self._machines.named(request.name):
                return await self._machines.create(request)
            held = self._pools.take(request) or await self._templates.clone(request)
            try:
                await held.live.resume()
                await guest.set_clock(held.live)
                _evidence.check_copy(held)
                self._machines.claim(held, request)
            except BaseException:
                await self._templates.discard(held)
                raise
            finally:
                self._pools.changed.set()
        return held, True

    async def _on_create(self, request: web.Request) -> web.Response:
        if isinstance(given := await body(request), dict) and given.get("sandbox") is None:
            given["sandbox"] = {}
        held, new = await whole(self.create(read(VmRequest, given)))
        return web.json_response(held.answer(), status=201 if new else 200)

    async def _on_templates(self, request: web.Request) -> web.Response:
        if request.method == "POST":
            await whole(self._templates.build(read(TemplateRequest, await body(request))))
        elif request.method == "DELETE":
            name = read(_Named, dict(request.query)).name
            if users := [key for key, pool in self._pools.items.items() if pool.spec.template == name]:
                raise Conflict(
                    f"template {name} is in use by pool {', '.join(users)}; first run kaironctl pool remove"
                )
            self._templates.remove(name)
        return web.json_response({"items": self._templates.describe()})

    async def _on_pools(self, request: web.Request) -> web.Response:
        if request.method == "POST":
            self._pools.put(read(PoolRequest, await body(request)))
        elif request.method == "DELETE":
            await whole(self._pools.remove(read(_Named, dict(request.query)).name))
        return web.json_response({"items": self._pools.describe()})

    async def _on_proxy(self, request: web.Request) -> web.WebSocketResponse:
        """Tunnels one connection. Its HTTP is opaque here, so no path or header can address the runtime itself."""
        held, port = self._machines.get(request.match_info["id"]), number(request, "port", 0)
        if not 0 < port < 65536:
            raise BadRequest(f"port {port} is not between 1 and 65535")
        if held.record.request.sandbox is None:
            raise Conflict(
                f"machine {held.record.request.name} is not a sandbox, "
                "and the HTTP proxy serves only sandboxes"
            )
        reader, writer = await whole(held.live.open_port(port))
        socket = web.WebSocketResponse()
        with closing(writer):
            await socket.prepare(request)
            await tunnel(socket, reader, writer)
        return socket
