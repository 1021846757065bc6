"""Relays the routes of kinds/relay.py for clients that reach the node but not its runtime.

A client proves its RBAC permission by writing the SHA-256 of a single-use ticket into the annotations of the Machine,
or of the Node for an admin route. The fingerprint of the node's self-signed certificate is in the agent's Lease, so
no secret is shared outside the API server.
"""

import asyncio
import hashlib
import hmac
from collections.abc import Awaitable, Callable
from functools import partial
from http import HTTPStatus
from urllib.parse import quote

import orjson
from aiohttp import web

from kairon.kinds.machine import node_of, runtime_name
from kairon.kinds.relay import (
    CONSOLE_ROUTES,
    EXEC_ROUTES,
    GUEST_ROUTES,
    MACHINE_ROUTES,
    NODE_ROUTES,
    Route,
    stream_body,
)
from kairon.kinds.self_signed import self_signed
from kairon.kinds.tables import MACHINE, NAMES, words
from kairon.kinds.websockets import splice
from kairon.node import capabilities
from kairon.node.catalog import Catalog
from kairon.node.context import Context
from kairon.node.images import Images
from kairon.node.runtime import EXEC, Record, RuntimeFault
from kube32.client.api import ApiError
from kube32.client.objects import (
    Obj,
    Resource,
    annotation,
    metadata_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
)

_LARGEST = 1 << 20
_ON = ("running", "paused")


class Relay:
    """The listener of one node."""

    def __init__(self, context: Context, images: Images) -> None:
        self._catalog = Catalog(context, images)
        self._context = context
        self._runner: web.AppRunner | None = None

    async def start(self) -> str:
        """Listens, and returns what the Lease tells of it: HOST:PORT and the certificate's fingerprint."""
        app = web.Application(client_max_size=_LARGEST, middlewares=[_faults])
        for route in MACHINE_ROUTES:
            path = f"/machines/{{namespace}}/{{name}}/{route.name}"
            app.router.add_route(route.method.replace("WS", "GET"), path, partial(self._of_machine, route))
        for route in NODE_ROUTES:
            app.router.add_route(route.method, f"/node/{route.name}", partial(self._of_node, route))
        self._runner = web.AppRunner(app, access_log=None, shutdown_timeout=1, handler_cancellation=True)
        await self._runner.setup()
        context, fingerprint = await asyncio.to_thread(self_signed, self._context.node)
        options = self._context.options
        await web.TCPSite(self._runner, options.address, options.relay_port, ssl_context=context).start()
        host = f"[{options.address}]" if ":" in options.address else options.address
        return f"{host}:{self._runner.addresses[0][1]} {fingerprint}"

    async def close(self) -> None:
        """Ends the listener and all consoles."""
        if self._runner is not None:
            await self._runner.cleanup()

    async def _of_node(self, route: Route, request: web.Request) -> web.StreamResponse:
        await self._authorize(request, None)
        if not route.target:
            return await self._catalog.handle(request)
        response = await self._forward(request, route.target)
        if route.method != "GET":
            await capabilities.publish(self._context)
        return response

    async def _of_machine(self, route: Route, request: web.Request) -> web.StreamResponse:
        context, name = self._context, request.match_info["name"]
        machine = await context.client.find(MACHINE, name, request.match_info["namespace"])
        is_admin = await self._authorize(request, None if route.admin else machine)
        self._check_enabled(route, is_admin)
        if machine is None or spec_of(machine).get("nodeName") != context.node:
            raise _Refused(
                409,
                f"machine {name} was deleted or is no longer on node {context.node}: "
                "see kaironctl get machines, and retry if it has migrated",
            )
        if annotation(machine, NAMES.ann_console_users) and not route.admin:
            raise _Refused(403, words("console_named_users", machine=name))
        if route.name == "vnc" and not context.options.vnc:
            raise _Refused(
                403,
                f"VNC is disabled on node {context.node}: start kairon-node with --vnc, "
                "or set console.enabled=true in the Helm chart",
            )
        record = await context.runtime.find(runtime_name(machine))
        if route.needs_guest and record.status == "creating":
            raise _Refused(
                409, f"machine {name} is starting or restoring a saved state: retry when it is running"
            )
        if not record.id or (route.needs_guest and record.status not in _ON):
            why = _failure_of(machine) or f"run kaironctl start {name}"
            raise _Refused(409, f"machine {name} is not running: {why}")
        if route.name in EXEC_ROUTES and record.stall and record.status == "paused":
            why = _failure_of(machine) or words("ready_stalled", node=context.node, error=record.stall)
            raise _Refused(409, f"machine {name} is not running: {why}")
        if route.name == "sandbox-http":
            return await self._proxy(request, machine, record)
        if route.name == "vnc" and record.request.get("sandbox"):
            raise _Refused(
                409, f"machine {name} is a sandbox, which has no VNC console: use kaironctl console {name}"
            )
        if route.target == EXEC:
            return web.json_response(
                await context.runtime.post(record, EXEC, orjson.loads(await request.read()))
            )
        if route.method != "WS":
            return await self._forward(request, f"vms/{record.id}/{route.target}")
        async with context.runtime.serial(record, route.target) as guest:
            return await splice(request, guest)

    def _check_enabled(self, route: Route, is_admin: bool) -> None:
        options = self._context.options
        if route.name in CONSOLE_ROUTES and not options.console:
            raise _Refused(
                403,
                f"consoles are disabled on node {options.node}: start kairon-node without --no-console, "
                "or set relay.console=true in the Helm chart",
            )
        if route.name in EXEC_ROUTES and options.exec_access == "off":
            raise _Refused(403, words("exec_disabled", node=options.node))
        if route.name in GUEST_ROUTES and options.exec_access != "users" and not is_admin:
            raise _Refused(403, words("exec_for_admins", node=options.node))

    async def _proxy(self, request: web.Request, machine: Obj, record: Record) -> web.StreamResponse:
        context, name, port = self._context, name_of(machine), request.query.get("port", "")
        if not context.options.sandbox_proxy:
            raise _Refused(
                403,
                f"the sandbox proxy is disabled on node {context.node}: "
                "start kairon-node without --no-sandbox-proxy, "
                "or set sandboxes.httpProxy=true in the Helm chart",
            )
        if not record.request.get("sandbox"):
            raise _Refused(409, f"machine {name} is not a sandbox, and the HTTP proxy serves only sandboxes")
        if port not in map(str, (spec_of(machine).get("sandbox") or {}).get("httpProxyPorts") or []):
            raise _Refused(
                403, f"port {port} is not in spec.sandbox.httpProxyPorts of machine {name}: add it there"
            )
        if record.status != "running":
            raise _Refused(409, f"machine {name} is {record.status}: run kaironctl start {name}")
        async with context.runtime.serial(record, f"sandbox-http?port={port}") as guest:
            # Pings would queue behind the data of a slow reader, and time out.
            return await splice(request, guest, heartbeat_s=None)

    async def _authorize(self, request: web.Request, machine: Obj | None) -> bool:
        """Uses up the caller's ticket, which must be on `machine` or on the Node. Returns True for the Node."""
        ticket = request.headers.get("Authorization", "").removeprefix("Ticket ")
        digest = hashlib.sha256(ticket.encode(errors="replace")).hexdigest()
        if machine is not None and node_of(machine) != self._context.node and _ticket_key(machine, digest):
            return (
                False  # the request is refused anyway, and only the machine's own node may remove the ticket
            )
        if machine is not None and await self._use(MACHINE, machine, digest):
            return False
        if not await self._use("Node", await self._context.client.get("Node", self._context.node), digest):
            raise _Refused(
                403, "the single-use access ticket is invalid or already used; run the command again"
            )
        return True

    async def _use(self, kind: Resource | str, holder: Obj, digest: str) -> bool:
        key = _ticket_key(holder, digest)
        if not key:
            return False
        path = f"/metadata/annotations/{key.replace('~', '~0').replace('/', '~1')}"
        patch = [{"op": "test", "path": path, "value": digest}, {"op": "remove", "path": path}]
        try:
            await self._context.client.patch(kind, name_of(holder), patch, namespace_of(holder), type="json")
        except (ApiError, OSError) as error:
            # Only a caller whose ticket matched gets here, so no one else learns the cause.
            if not _is_ticket_gone(error):
                raise _Refused(502, _ticket_failure(self._context.node, error)) from None
            return False
        return True

    async def _forward(self, request: web.Request, path: str) -> web.StreamResponse:
        body = request.content.iter_any() if request.body_exists else None
        async with self._context.runtime.stream(
            request.method, path, params=request.query, data=body
        ) as answer:
            response = web.StreamResponse(status=answer.status, headers={"Content-Type": answer.content_type})
            return await stream_body(request, answer, response)


Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class _Refused(Exception):
    """An answer with this status, and the reason for people."""

    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def _ticket_key(holder: Obj, digest: str) -> str:
    """Returns the name of the annotation that holds this ticket's digest, or ""."""
    for key, value in (metadata_of(holder).get("annotations") or {}).items():
        if key.startswith(NAMES.ann_ticket) and hmac.compare_digest(str(value).encode(), digest.encode()):
            return str(key)
    return ""


def _failure_of(machine: Obj) -> str:
    """Returns status.message if the machine has failed or is blocked, and otherwise an empty string."""
    status = status_of(machine)
    return str(status.get("message") or "") if status.get("phase") in ("Error", "Blocked") else ""


def _is_ticket_gone(error: ApiError | OSError) -> bool:
    """Whether the patch failed because the ticket or its object was removed concurrently."""
    if not isinstance(error, ApiError):
        return False
    # A JSON patch that does not apply is a 422 without causes. Validation errors list theirs.
    causes = (error.body.get("details") or {}).get("causes")
    return error.is_outdated or (error.code == HTTPStatus.UNPROCESSABLE_ENTITY and not causes)


def _ticket_failure(node: str, error: ApiError | OSError) -> str:
    """Returns why the agent could not remove a valid ticket, and what to do."""
    remedy = "check the API server with kaironctl doctor, then run the command again"
    if isinstance(error, ApiError) and error.code == HTTPStatus.FORBIDDEN:
        remedy = (
            "ask an admin to let the agent's account patch Machines and Nodes "
            "(kaironctl install restores Kairon's RBAC objects)"
        )
    elif isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
        remedy = "ask an admin to restart kairon-node with valid credentials"
    cause = str(error) or type(error).__name__
    return f"the agent of node {node} cannot consume the access ticket at the API server: {cause}; {remedy}"


def _told(status: int, error: Exception) -> web.Response:
    """The reason is a header as well, since who is refused a WebSocket does not get to read a body."""
    reason = str(error) or type(error).__name__
    return web.json_response(
        {"error": reason}, status=status, headers={NAMES.header_reason: quote(reason[:2000])}
    )


@web.middleware
async def _faults(request: web.Request, handler: Handler) -> web.StreamResponse:
    try:
        return await handler(request)
    except (RuntimeFault, _Refused) as error:
        return _told(error.status, error)
    except (ApiError, OSError, orjson.JSONDecodeError) as error:
        return _told(502, error)
