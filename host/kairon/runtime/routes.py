"""The HTTP interface of a node's machines, with FluxVM's paths and names. One function a route."""

import hmac
import logging
from collections.abc import Awaitable, Callable, Coroutine
from typing import Annotated, Any

from aiohttp import web
from pydantic import Field

from kairon.kinds.release import VERSION
from kairon.runtime import agent, console, metrics
from kairon.runtime.cgroups import Groups
from kairon.runtime.errors import Conflict, NotOffered, RuntimeFault
from kairon.runtime.fake import Fake
from kairon.runtime.freezes import Freezes
from kairon.runtime.held import Held
from kairon.runtime.http import Exec, Tag, body, number, whole
from kairon.runtime.machines import Machines
from kairon.runtime.network import routes as network
from kairon.runtime.operations import Operations
from kairon.runtime.qemu import uefi
from kairon.runtime.request import Limits, Name, Strict, VmRequest, read
from kairon.runtime.sandboxes.service import Sandboxes

_LOG = logging.getLogger(__name__)
_OPEN = ("/healthz", "/readyz", "/metrics")
_LARGEST_BODY = 8 << 20
_UNAUTHORIZED = (
    "a valid bearer token is required: send the one in ROOT/token, or in the --token-file of kairon-runtime; "
    "kairon-node needs the same --root, or that file as --runtime-token"
)
Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class AddVcpus(Strict):
    """Processors to add."""

    add_vcpus: Annotated[int, Field(ge=1)]


class AddMemory(Strict):
    """Memory to add."""

    add_memory_mib: Annotated[int, Field(ge=128, multiple_of=128)]


class Expansion(Strict):
    """The new size of a volume."""

    name: Name
    size_bytes: Annotated[int, Field(ge=1, le=1 << 62)]


class CpuControls(Strict):
    """The speculation controls that booting guests do not get."""

    withheld: list[str]


class Fault(Strict):
    """What shall go wrong with simulated machines."""

    name: str
    times: Annotated[int, Field(ge=0)] = 1


def application(machines: Machines, groups: Groups, freezes: Freezes, token: str) -> web.Application:
    """Everything below one listener. All but health and metrics needs the `token`."""
    app = web.Application(middlewares=[_faults, _only_for(token)], client_max_size=_LARGEST_BODY)
    routes = Routes(machines, groups, freezes)
    app.add_routes(routes.table())
    routes.sandboxes.install(app)
    app.add_routes(Operations(machines, groups).table())
    app.add_routes(network.NetworkRoutes(machines).table())
    return app


def bare() -> web.Application:
    """An application without routes, whose errors are answered as everywhere."""
    return web.Application(middlewares=[_faults], client_max_size=_LARGEST_BODY)


def _only_for(token: str) -> Any:
    expected = f"Bearer {token}".encode()

    @web.middleware
    async def check(request: web.Request, handler: Handler) -> web.StreamResponse:
        given = request.headers.get("Authorization", "").encode(errors="replace")
        if request.path not in _OPEN and not hmac.compare_digest(given, expected):
            return web.json_response({"error": _UNAUTHORIZED}, status=401)
        return await handler(request)

    return check


@web.middleware
async def _faults(request: web.Request, handler: Handler) -> web.StreamResponse:
    try:
        return await handler(request)
    except RuntimeFault as error:
        return web.json_response({"error": str(error)}, status=error.status)
    except web.HTTPException as error:
        if error.status < 400:
            raise
        text = {
            404: f"{request.path} not found",
            405: f"{request.method} is not allowed for {request.path}",
        }
        return web.json_response({"error": text.get(error.status, error.reason)}, status=error.status)
    except Exception as error:
        _LOG.exception("%s %s", request.method, request.path)
        return web.json_response({"error": f"{type(error).__name__}: {error}"}, status=500)


class Routes:
    """The handlers."""

    def __init__(self, machines: Machines, groups: Groups, freezes: Freezes) -> None:
        self.machines, self.groups, self.freezes = machines, groups, freezes
        self.consoles = console.Consoles()
        self.sandboxes = Sandboxes(machines)

    def table(self) -> list[web.RouteDef]:
        """All routes."""
        vm = "/v1/vms/{id}"
        verbs = {"start": self.start, "stop": self.stop, "pause": self.pause, "resume": self.resume}
        posts = {
            "snapshot": self.snapshot,
            "start-from-snapshot": self.start_from_snapshot,
            "resources": self.resources,
            "hotplug/cpu": self.plug_cpu,
            "hotplug/memory": self.plug_memory,
            "volumes/expand": self.expand_volume,
            "qga/exec": self.run,
            "qga/ping": self.ping,
            "qga/fsfreeze": self.freeze_files,
            "qga/fsthaw": self.thaw_files,
            "freeze": self.freeze,
            "thaw": self.thaw,
            "network/migration/quiesce": self.quiesce,
            "network/migration/restore": self.restore,
            "network/migration/resume": self.resume_network,
        }
        gets = {
            "snapshots": self.snapshots,
            "uefi-variables": self._uefi_variables,
            "qga/fsfreeze-status": self.files_frozen,
            "qga/network-interfaces": self.interfaces,
            "serial": self.serial,
            "logs": self.logs,
            "stats": self.stats,
            "cpuset": self.cpuset,
            "frozen": self.frozen,
            "network/migration/export": self.export,
        }
        return [
            web.get("/healthz", _well),
            web.get("/readyz", _well),
            web.get("/metrics", self.metrics),
            web.get("/v1/runtime/capabilities", self.capabilities),
            web.put("/v1/runtime/cpu-controls", self._withhold_cpu_controls),
            web.post("/v1/faults", self.faults),
            web.post("/v1/vms", self.create),
            web.get("/v1/vms", self.list),
            web.get(vm, self.get),
            web.delete(vm, self.delete),
            *(web.post(f"{vm}/{name}", self._verb(act)) for name, act in verbs.items()),
            *(web.post(f"{vm}/{name}", act) for name, act in posts.items()),
            *(web.get(f"{vm}/{name}", act) for name, act in gets.items()),
            web.route("*", f"{vm}/console", _not_offered),
        ]

    def _held(self, request: web.Request) -> Held:
        return self.machines.get(request.match_info["id"])

    async def _withhold_cpu_controls(self, request: web.Request) -> web.Response:
        self.machines.vmm.withheld_cpu_controls = frozenset(read(CpuControls, await body(request)).withheld)
        return web.Response(status=204)

    async def capabilities(self, request: web.Request) -> web.Response:
        return web.json_response(
            self.machines.vmm.capabilities()
            | self.machines.taps.capabilities()
            | {"sandbox": self.sandboxes.capabilities(), "version": VERSION}
        )

    async def metrics(self, request: web.Request) -> web.Response:
        return web.Response(body=metrics.text(self.machines), headers={"Content-Type": metrics.TYPE})

    async def faults(self, request: web.Request) -> web.Response:
        fault = read(Fault, await body(request))
        if not isinstance(self.machines.vmm, Fake):
            raise NotOffered("fault injection requires kairon-runtime --vmm fake")
        self.machines.vmm.faults.ask(fault.name, fault.times)
        return _done()

    async def create(self, request: web.Request) -> web.Response:
        wanted = read(VmRequest, await body(request))
        held, new = await whole(self.sandboxes.create(wanted))
        return web.json_response(held.answer(), status=201 if new else 200)

    async def list(self, request: web.Request) -> web.Response:
        name, tenant = request.query.get("name"), request.query.get("tenant")
        items = [
            held.answer()
            for held in self.machines
            if name in (None, held.record.request.name) and tenant in (None, held.record.request.tenant)
        ]
        return web.json_response({"items": items})

    async def get(self, request: web.Request) -> web.Response:
        return web.json_response(self._held(request).answer())

    async def delete(self, request: web.Request) -> web.Response:
        session = request.query.get("session", "")
        forced = await whole(
            self.machines.delete(request.match_info["id"], session, number(request, "timeout_seconds", 30))
        )
        return web.json_response({"forced_off": forced or None}) if "report" in request.query else _done()

    def _verb(self, act: Callable[[Held, web.Request], Coroutine[Any, Any, None]]) -> Handler:
        async def handle(request: web.Request) -> web.Response:
            held = self._held(request)
            await whole(act(held, request))
            return web.json_response(held.answer())

        return handle

    async def start(self, held: Held, request: web.Request) -> None:
        await self.machines.start(held)

    async def stop(self, held: Held, request: web.Request) -> None:
        await self.machines.stop(held, number(request, "timeout_seconds", 30))

    async def pause(self, held: Held, request: web.Request) -> None:
        await self.machines.pause(held)

    async def resume(self, held: Held, request: web.Request) -> None:
        await self.machines.resume(held)

    async def snapshot(self, request: web.Request) -> web.Response:
        held, tag = self._held(request), read(Tag, await body(request)).tag
        await whole(self.machines.save(held, tag))
        return web.json_response(held.answer())

    async def start_from_snapshot(self, request: web.Request) -> web.Response:
        held, tag = self._held(request), read(Tag, await body(request)).tag
        await self.machines.start(held, tag)
        return web.json_response(held.answer())

    async def snapshots(self, request: web.Request) -> web.Response:
        held = self._held(request)
        async with held.lock:
            self.machines.refuse_if_frozen(held)
            if held.guest is not None:
                tags = await held.guest.snapshots()
            else:
                tags = await self.machines.vmm.saved(held.record, held.folder)
        return web.json_response({"items": [{"tag": tag} for tag in tags]})

    async def _uefi_variables(self, request: web.Request) -> web.Response:
        held = self._held(request)
        async with self.machines.changing(held):
            store = next((disk for disk in held.record.hardware.disks if disk.kind == "nvram"), None)
            if store is None or not store.path:
                raise NotOffered("the machine has no UEFI variables")
            if held.guest is not None:
                raise Conflict("stop the machine before reading its UEFI variables")
            return web.json_response({"data": await uefi.export(store)})

    async def resources(self, request: web.Request) -> web.Response:
        held, limits = self._held(request), read(Limits, await body(request))
        async with self.machines.changing(held):
            self.groups.limit(held.record.id, held.live.pid, limits)
            held.record.limits, held.limits_error = limits, ""
            held.write()
        return _done()

    async def plug_cpu(self, request: web.Request) -> web.Response:
        held, more = self._held(request), read(AddVcpus, await body(request)).add_vcpus
        return web.json_response({"vcpus": await self.machines.plug_vcpus(held, more)})

    async def plug_memory(self, request: web.Request) -> web.Response:
        held, more = self._held(request), read(AddMemory, await body(request)).add_memory_mib
        return web.json_response({"memory_mib": await self.machines.plug_memory(held, more)})

    async def expand_volume(self, request: web.Request) -> web.Response:
        held, order = self._held(request), read(Expansion, await body(request))
        await self.machines.expand_volume(held, order.name, order.size_bytes)
        return _done()

    async def run(self, request: web.Request) -> web.Response:
        order = read(Exec, await body(request))
        limits = agent.Limits(order.timeout_seconds, order.wait_seconds)
        return web.json_response(await agent.run(self._held(request).live, order.path, order.args, limits))

    async def ping(self, request: web.Request) -> web.Response:
        await self._held(request).live.ask_agent("guest-ping", {}, agent.PATIENCE_S)
        return web.json_response({"ok": True})

    async def freeze_files(self, request: web.Request) -> web.Response:
        return web.json_response({"frozen": await self.freezes.freeze(self._held(request))})

    async def thaw_files(self, request: web.Request) -> web.Response:
        return web.json_response({"thawed": await self.freezes.thaw(self._held(request))})

    async def files_frozen(self, request: web.Request) -> web.Response:
        return web.json_response({"status": await agent.frozen(self._held(request).live)})

    async def interfaces(self, request: web.Request) -> web.Response:
        items = await self._held(request).live.ask_agent("guest-network-get-interfaces", {}, agent.PATIENCE_S)
        return web.json_response({"items": items})

    async def serial(self, request: web.Request) -> web.StreamResponse:
        held = self._held(request)
        assert held.live is not None
        return await self.consoles.serve(request, held)

    async def logs(self, request: web.Request) -> web.StreamResponse:
        held = self._held(request)
        return await console.logs(request, held, number(request, "lines", 0), "follow" in request.query)

    async def stats(self, request: web.Request) -> web.Response:
        held = self._held(request)
        return web.json_response(self.groups.stats(held.record.id, held.live.pid))

    async def cpuset(self, request: web.Request) -> web.Response:
        held = self._held(request)
        return web.json_response({"cpus": self.groups.cpus(held.live.pid)})

    async def frozen(self, request: web.Request) -> web.Response:
        return web.json_response({"frozen": self.groups.frozen(self._held(request).record.id)})

    async def freeze(self, request: web.Request) -> web.Response:
        held = self._held(request)
        if held.record.hold is not None:
            raise Conflict(
                f"machine {held.record.request.name} is migrating; retry when the migration has finished"
            )
        await self.groups.freeze(held.record.id, held.live.pid, True)
        return web.json_response({"frozen": True})

    async def thaw(self, request: web.Request) -> web.Response:
        held = self._held(request)
        await self.groups.freeze(held.record.id, held.live.pid, False)
        return web.json_response({"frozen": False})

    async def quiesce(self, request: web.Request) -> web.Response:
        return await self._quiesced(request, True)

    async def resume_network(self, request: web.Request) -> web.Response:
        return await self._quiesced(request, False)

    async def _quiesced(self, request: web.Request, quiesced: bool) -> web.Response:
        held = self._held(request)
        await whole(network.update(self.machines, held, quiesced=quiesced))
        return web.json_response(held.answer())

    async def export(self, request: web.Request) -> web.Response:
        return web.json_response(await network.export(self._held(request)))

    async def restore(self, request: web.Request) -> web.Response:
        await network.restore(self._held(request), await body(request))
        return web.json_response(self._held(request).answer())


async def _well(request: web.Request) -> web.Response:
    return web.json_response({"status": "ok"})


async def _not_offered(request: web.Request) -> web.Response:
    raise NotOffered(
        f"{request.path} requires FluxVM's guest agent, which kairon-runtime does not support; "
        "use the serial console at /v1/vms/ID/serial"
    )


def _done() -> web.Response:
    return web.Response(status=204)
