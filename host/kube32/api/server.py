"""The API server: authenticates and authorizes each request and calls the handler for it.

It does not know about sockets; `listener` passes requests to `dispatch`.
"""

import logging
import re
import time
from collections.abc import Awaitable, Callable

from kube32.api import routes
from kube32.api.call import Call
from kube32.api.cluster import Cluster
from kube32.api.discovery import discovery, openapi
from kube32.api.http import Request, Response, failure_response
from kube32.api.metrics import devices as device_metrics
from kube32.api.nodes.drains import note_listing
from kube32.api.routes import RequestInfo
from kube32.api.schema.bodies import with_number_as_sent
from kube32.api.schema.catalog import Catalog
from kube32.api.status import ApiFailure, NoSuchPath, internal, method_not_allowed, no_such_path, storage_full
from kube32.api.streams import handle as streams
from kube32.api.streams.messages import as_messages
from kube32.api.subresources import (
    backup,
    binding,
    checkpoint_data,
    device_readings,
    egress,
    eviction,
    issuer,
    join,
    metrics,
    module_data,
    mqtt,
    node_credentials,
    pod_log,
    proxy,
    reviews,
    scale,
    service_proxy,
    tokens,
    topics,
    users,
)
from kube32.api.subresources.proxy import undelivered
from kube32.api.verbs import (
    create,
    delete,
    get,
    lists,
    patch,
    update,
    watch,
)
from kube32.api.yaml_answers import as_yaml
from kube32.contract import METRICS, NAMES, REVIEW, offers, text
from kube32.store import JournalFailed, StorageFull

_log = logging.getLogger(__name__)
_METRICS = "/metrics"
_DEVICE_METRICS = "/metrics/devices"
# What a control plane on a board does not serve.
_SIMULATOR_PATHS = re.compile(
    r"/metrics|/api/v1/namespaces/[^/]+/serviceaccounts/[^/]+/token"
    r"|/apis/(rbac\.authorization|apiextensions|storage)\.k8s\.io/[^/]*/[^/].*"
)
_HEALTH = ("/healthz", "/livez", "/readyz")
_STREAMS: dict[str, Callable[[Cluster, Request, RequestInfo], Awaitable[Response]]] = {
    "exec": streams.refuse,
    "attach": streams.refuse,
    "portforward": streams.port_forward,
}

Handler = Callable[[Cluster, Request, RequestInfo], Awaitable[Response]]
CallHandler = Callable[[Call], Awaitable[Response]]

# Subresources with their own handler, by kind and name. All others read and write the object itself.
# A disk that takes longer for a write holds up everybody who changes something.
_HANGS_S = 5.0
_SUBRESOURCES: dict[tuple[str, str], Handler] = {
    ("Pod", "log"): pod_log.handle,
    ("Pod", "proxy"): proxy.pod_proxy,
    ("Node", "proxy"): proxy.node_proxy,
    ("Service", "proxy"): service_proxy.handle,
    ("Device", "readings"): device_readings.handle,
    ("Checkpoint", "data"): checkpoint_data.handle,
    ("Module", "data"): module_data.handle,
    ("ServiceAccount", "token"): tokens.handle,
}
_VIRTUAL: dict[str, Handler] = {
    "backup": backup.handle,
    "egress": egress.handle,
    "join": join.handle,
    "mqtt": mqtt.handle,
    "nodecredentials": node_credentials.handle,
    "topics": topics.handle,
    "bindings": binding.bind_older,
    "users": users.handle,
}
_POD_WRITES: dict[str, CallHandler] = {
    "binding": binding.bind,
    "eviction": eviction.handle,
    "replacement": binding.replace,
}
_WRITES: dict[str, CallHandler] = {
    "create": create.handle,
    "update": update.handle,
    "patch": patch.handle,
    "delete": delete.handle,
    "deletecollection": delete.handle_collection,
}


class ApiServer:
    """Answers requests on top of a cluster. Call `start` before the first request."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._ready = False

    async def start(self) -> None:
        """Creates the objects that every cluster has. From then on /readyz returns 200."""
        await self.cluster.start()
        self._ready = True

    async def close(self) -> None:
        """Ends all watches and closes the connections to kubelets."""
        self._ready = False
        await self.cluster.close()

    async def dispatch(self, request: Request) -> Response:
        """Returns the response to a request. Never raises: every failure becomes a Status."""
        began = time.perf_counter()
        response = await self._try(request)
        self.cluster.requests.add(request.info, response.status, time.perf_counter() - began)
        accept = request.headers.get("Accept")
        return response if accept is None or "yaml" not in accept else await as_yaml(response, accept)

    async def _try(self, request: Request) -> Response:
        try:
            response = await self._answer(request)
            if request.method not in ("GET", "HEAD"):
                await self.cluster.store.settle()
            return response
        except ApiFailure as failure:
            if isinstance(failure, NoSuchPath) and self._needs_simulator(request.path):
                failure.message = _missing_on_board(request.path)
            return failure_response(failure)
        except StorageFull as error:
            return failure_response(storage_full(error.message))
        except JournalFailed as error:
            return failure_response(internal(error.message))
        except Exception as error:
            _log.exception("%s %s failed", request.method, request.path)
            return failure_response(internal(f"{type(error).__name__}: {error}"))

    def _needs_simulator(self, path: str) -> bool:
        return not offers(self.cluster.limits.profile, "metrics") and bool(_SIMULATOR_PATHS.fullmatch(path))

    async def _answer(self, request: Request) -> Response:
        path = request.path
        if path in _HEALTH:
            return self._health(request)
        user = request.user = self.cluster.access.authenticate(request)
        if request.remote:
            self.cluster.access.open_requests.add_current((request.impersonator or user).name)
        plain = request.method == "GET" and not request.query_string
        catalog = self.cluster.catalog
        if plain:
            info = routes.parse_get(path, catalog, catalog.generation)
        else:
            info = routes.parse(request.method, path, request.query, catalog)
        request.info = info
        try:
            self.cluster.access.authorize(user, info, request)
        except ApiFailure as failure:
            # A node may ask pods that a Service selects. One that has just gone is no longer such a pod: ask the next.
            raise undelivered(failure) if info.subresource == "proxy" else failure from None
        if not info.is_resource:
            if path == _DEVICE_METRICS:
                return await device_metrics.handle(self.cluster, request)
            if (
                path == _METRICS
                and request.method == "GET"
                and offers(self.cluster.limits.profile, "metrics")
            ):
                # Half of what it needs is loaded when somebody asks for the first time.
                from kube32.api.metrics import handle as metrics_page

                return await metrics_page.handle(self.cluster, request)
            keys = issuer.handle(self.cluster, path) if request.method == "GET" else None
            return keys or _document(request, catalog)
        if plain and info.verb == "get" and not info.subresource:
            found = (
                get.stored(self.cluster.reader(info.resource)[0], request, info) if info.resource else None
            )
            if found is not None:
                return found
        refused = routes.check_served(info)
        if refused is not None:
            raise refused
        resource = info.resource
        if resource is None:
            handler = _VIRTUAL.get(info.virtual)
            if handler is None:
                raise no_such_path()
            return await handler(self.cluster, request, info)
        if info.subresource:
            return await self._subresource(request, info)
        call = Call(self.cluster, request, info, resource, user)
        verb = info.verb
        if resource.storage == METRICS:
            return await metrics.handle(call)
        if resource.storage == REVIEW:
            return await reviews.handle(call)
        if verb == "get":
            return get.handle(call)
        if verb == "list":
            if resource.builtin == "Pod" and not info.namespace and not call.agent:
                await note_listing(call.store, request.q("fieldSelector"))
            return lists.handle(call)
        if verb == "watch":
            return as_messages(request, watch.handle(call), events=True)
        return await _write(call, _WRITES[verb])

    async def _subresource(self, request: Request, info: RequestInfo) -> Response:
        resource, name, user = info.resource, info.subresource, request.user
        assert resource is not None and user is not None
        if resource.builtin == "Pod" and name in _STREAMS:
            return await _STREAMS[name](self.cluster, request, info)
        if name not in resource.subresources or (info.has_rest and name != "proxy"):
            raise no_such_path()
        handler = _SUBRESOURCES.get((resource.builtin, name))
        if handler is not None:
            response = await handler(self.cluster, request, info)
            return as_messages(request, response, events=False) if name == "log" else response
        call = Call(self.cluster, request, info, resource, user)
        if name == "scale":
            return await scale.handle(call)
        if info.verb == "get":
            return get.handle(call)
        if resource.builtin == "Pod" and name in _POD_WRITES:
            return await _write(call, _POD_WRITES[name])
        return await _write(call, _WRITES[info.verb])

    def _health(self, request: Request) -> Response:
        """Answers /healthz, /livez and /readyz, without authentication."""
        if request.method not in ("GET", "HEAD"):
            raise method_not_allowed()
        journal = self.cluster.store.journal
        if request.path == "/readyz" and journal is not None and journal.failure:
            return Response(500, f"[-]store failed: {journal.failure}\n".encode(), {}, "text/plain")
        if request.path == "/readyz" and journal is not None and journal.hangs_s > _HANGS_S:
            said = f"[-]store failed: the disk has not responded for {journal.hangs_s:.0f} s\n"
            return Response(500, said.encode(), {}, "text/plain")
        if request.path == "/readyz" and not self._ready:
            return Response(500, b"[-]started failed: the server is starting or stopping\n", {}, "text/plain")
        if request.query_string and "verbose" in request.query:
            check = request.path.removeprefix("/")
            body = f"[+]ping ok\n[+]store ok\n{check} check passed\n".encode()
            return Response(200, body, {}, "text/plain; charset=utf-8")
        return Response(200, b"ok", {}, "text/plain; charset=utf-8")


async def _write(call: Call, handler: CallHandler) -> Response:
    try:
        response = await handler(call)
        if call.brought_modules:
            # Whoever counts the objects that name a module learns of this one when it is durable.
            await call.store.settle()
        return response
    except ApiFailure as failure:
        failure.message = with_number_as_sent(failure.message, call.sent)
        raise
    finally:
        call.end()


def _document(request: Request, catalog: Catalog) -> Response:
    """Answers discovery, /version and OpenAPI."""
    if request.method not in ("GET", "HEAD"):
        exists = request.path == NAMES.path_ca or discovery.handle(catalog, request.path, "") is not None
        raise method_not_allowed() if exists else no_such_path()
    if request.path.startswith("/openapi/"):
        response = openapi.handle(catalog, request.path, request)
    else:
        headers = request.headers
        response = discovery.handle(
            catalog, request.path, headers.get("Accept") or "", headers.get("If-None-Match") or ""
        )
    if response is None:
        raise no_such_path()
    return response


def _missing_on_board(path: str) -> str:
    """The message for a route that needs the simulator, with what a board offers instead.

    kubectl lists CRDs when it meets an unknown kind such as CronJob, which the simulator lacks too.
    """
    if path.startswith("/apis/apiextensions."):
        return text.requests.no_custom_resources()
    advice = ""
    if path == "/metrics":
        advice = text.requests.advice_on_metrics()
    elif path.startswith(("/api/", "/apis/rbac.")):
        advice = text.requests.advice_on_credentials()
    return text.requests.needs_simulator(advice=advice)
