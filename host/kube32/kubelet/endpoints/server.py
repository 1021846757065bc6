"""The kubelet's HTTPS endpoints: a table of routes. Only the API server's client certificate is let in."""

import asyncio
import contextlib
import logging
import ssl
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import unquote

from aiohttp import web

from kube32.contract import KUBELET, NAMES, Limits, text
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.endpoints._preload import answer_preload
from kube32.kubelet.endpoints.answers import (
    Refusal,
    bad_request,
    json_answer,
    not_found,
    text_answer,
)
from kube32.kubelet.endpoints.capacity import CapacityEndpoint
from kube32.kubelet.endpoints.checkpoint import CheckpointEndpoint
from kube32.kubelet.endpoints.hardware import HardwareEndpoint
from kube32.kubelet.endpoints.log import Followers, answer_logs
from kube32.kubelet.endpoints.node_log import NodeLog
from kube32.kubelet.endpoints.proxy import answer_proxy, read_body, refusal_if_superseded
from kube32.kubelet.endpoints.saved_states import answer_states
from kube32.kubelet.endpoints.stats import CountHeld, stats
from kube32.kubelet.endpoints.storage import StorageEndpoint
from kube32.kubelet.inputs.images import Images
from kube32.kubelet.pods.registry import NotHere, Registry
from kube32.kubelet.state.saved_states import SavedStates
from kube32.model.objects import Obj
from kube32.net.abandoned_requests import was_reset
from kube32.net.generation import Receiver
from kube32.system.files import open_fd

_LOG = logging.getLogger(__name__)
# aiohttp's own: it takes a client that has left for an error. What fails here is told by _LOG.
_SILENT = logging.getLogger("kube32.kubelet.http")
_SILENT.disabled = True
_SHUTDOWN_S = 1.0
TakeRoutes = Callable[[bytes], Awaitable[Obj]]
Answer = Callable[[web.BaseRequest, list[str]], Awaitable[web.StreamResponse]]


class Credentials(Protocol):
    """What the kubelet serves with, PEM: its certificate and key, and the CA that signed the API server's."""

    @property
    def serving_cert_pem(self) -> str:
        """The serving certificate."""

    @property
    def serving_key_pem(self) -> str:
        """Its key."""

    @property
    def ca_pem(self) -> str:
        """The cluster's CA."""


def server_ssl_context(credentials: Credentials, directory: Path) -> ssl.SSLContext:
    """TLS 1.2 or later, a client certificate of the cluster's CA required."""
    directory.mkdir(parents=True, exist_ok=True, mode=0o700)
    path = directory / "serving.pem"
    with open(path, "w", opener=open_fd, encoding="ascii") as file:
        file.write(credentials.serving_cert_pem + "\n" + credentials.serving_key_pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(cadata=credentials.ca_pem)
    context.load_cert_chain(path)
    return context


class _Server(web.Server):
    """Ends requests to pods when their clients have gone. A checkpoint or a claim is never left half-way."""

    def __init__(
        self, handler: Callable[[web.BaseRequest], Awaitable[web.StreamResponse]], **options: Any
    ) -> None:
        super().__init__(handler, **options)
        self._calls: dict[web.RequestHandler, asyncio.Task[Any]] = {}

    @contextlib.contextmanager
    def call(self, request: web.BaseRequest) -> Iterator[None]:
        """While this is open, the end of the request's connection cancels the current task."""
        task = asyncio.current_task()
        assert task is not None
        self._calls[request.protocol] = task
        try:
            yield
        finally:
            self._calls.pop(request.protocol, None)

    def connection_lost(self, handler: web.RequestHandler, exc: BaseException | None = None) -> None:
        """aiohttp calls this."""
        super().connection_lost(handler, exc)
        if (task := self._calls.pop(handler, None)) is not None:
            task.cancel()


class KubeletServer:
    """Listens on host and port. `port` is the bound one after `start`."""

    def __init__(
        self,
        registry: Registry,
        threads: NodeThreads,
        checkpoints: CheckpointEndpoint,
        limits: Limits,
        context: ssl.SSLContext,
        take_routes: TakeRoutes | None = None,
        remove_claim: Callable[[str], Awaitable[None]] | None = None,
        storage: StorageEndpoint | None = None,
        count_held: CountHeld = lambda: (0, 0),
        called_from: Callable[[str], None] | None = None,
        capacity: CapacityEndpoint | None = None,
        hardware: HardwareEndpoint | None = None,
        node_log: NodeLog | None = None,
        saved_states: SavedStates | None = None,
        images: Images | None = None,
        saved_outputs: Answer | None = None,
    ) -> None:
        self._node_log = node_log or NodeLog()
        self.port = 0
        self._take_routes = take_routes
        self._remove_claim = remove_claim
        self._storage = storage
        self._hardware = hardware
        self._count_held = count_held
        self._called_from = called_from
        self._registry = registry
        self._threads = threads
        self._checkpoints = checkpoints
        self._limits = limits
        self._followers = Followers(limits.node_followed_logs)
        self._context = context
        self._order = Receiver(limits)
        self._server: _Server | None = None
        self._runner: web.ServerRunner | None = None
        # By the first segment of the path; the contract has methods and further segments (kubelet.yaml).
        self._routes: dict[str, Answer] = {
            "healthz": self._healthz,
            "pods": self._pods,
            "checkpoint": checkpoints.checkpoint,
            "blockers": checkpoints.blockers,
            "thaw": checkpoints.thaw,
            "containerLogs": self._logs,
            "nodeLog": self._own_log,
            "events": self._events,
            "routes": self._put_routes,
            "stats": self._stats,
            "claims": self._claims,
        }
        if saved_states is not None:
            self._routes["savedStates"] = partial(answer_states, saved_states, limits)
        if saved_outputs is not None:
            self._routes["savedOutputs"] = saved_outputs
        if images is not None:
            self._routes["preload"] = partial(answer_preload, images)
        if capacity is not None:
            self._routes |= {"capacity": capacity.capacity, "footprint": capacity.footprint}

    async def start(self, host: str, port: int) -> None:
        """Binds and serves. Raises OSError if the port is taken."""
        self._server = _Server(
            self._handle,
            access_log=None,
            logger=_SILENT,
            max_line_size=self._limits.api_url_bytes,
            max_field_size=self._limits.api_header_bytes,
        )
        self._runner = web.ServerRunner(self._server, shutdown_timeout=_SHUTDOWN_S)
        await self._runner.setup()
        site = web.TCPSite(self._runner, host, port, ssl_context=self._context)
        await site.start()
        self.port = self._runner.addresses[0][1]

    async def stop(self) -> None:
        """Closes every connection."""
        if self._runner is not None:
            await self._runner.cleanup()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        try:
            self._check_certificate(request)
            return await self._route(request)
        except Refusal as refusal:
            return refusal.answer()
        except NotHere as missing:
            return not_found(str(missing)).answer()
        except ConnectionResetError, asyncio.CancelledError:
            raise
        except Exception:
            _LOG.exception("%s %s", request.method, request.rel_url.raw_path)
            return text_answer("internal error", HTTPStatus.INTERNAL_SERVER_ERROR)

    def _check_certificate(self, request: web.BaseRequest) -> None:
        certificate = request.transport.get_extra_info("peercert") if request.transport else None
        names = [
            value
            for part in (certificate or {}).get("subject", ())
            for key, value in part
            if key == "commonName"
        ]
        if names != [NAMES.user_apiserver]:
            raise Refusal("Forbidden", text.answers.api_server_only())
        if self._called_from is not None and request.remote:
            self._called_from(request.remote)

    async def _route(self, request: web.BaseRequest) -> web.StreamResponse:
        path = request.rel_url.raw_path
        first, _, rest = path.removeprefix("/").partition("/")
        if first == "proxy":
            if was_reset(request.transport):
                return web.Response(status=HTTPStatus.SERVICE_UNAVAILABLE)
            target = request.raw_path.removeprefix("/proxy/")
            assert self._server is not None
            with self._server.call(request):
                return await answer_proxy(request, target, self._registry, self._limits, self._order)
        if first == "storage" and self._storage is not None:
            return await self._storage.answer(request, rest)
        if first == "hardware" and self._hardware is not None:
            return await self._hardware.answer(request, rest)
        segments = [unquote(s) for s in rest.split("/")] if rest else []
        handler = self._routes.get(first)
        if handler is None or len(segments) != len(KUBELET[first].segments):
            raise not_found(text.answers.path_unknown(path=path))
        methods = KUBELET[first].methods
        if request.method not in methods:
            message = text.answers.method_unknown(path=path, allowed=", ".join(methods))
            raise Refusal("MethodNotAllowed", message)
        return await handler(request, segments)

    async def _healthz(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        return web.Response(text="ok")

    async def _pods(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        return json_answer(
            {"kind": "PodList", "apiVersion": "v1", "metadata": {}, "items": self._registry.pods()}
        )

    async def _logs(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        worker, container = self._registry.container(*segments)
        with self._followers.admit(request):
            return await answer_logs(request, worker, container, self._limits)

    async def _own_log(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        return json_answer(self._node_log.describe())

    async def _claims(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """Deletes the data of a claim that is gone."""
        if self._remove_claim is not None:
            try:
                await self._remove_claim(segments[0])
            except ValueError as error:
                raise bad_request(str(error)) from None
        return json_answer({})

    async def _stats(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        found = stats(self._registry, self._threads, self._count_held())
        if self._hardware and (board := self._hardware.board) and board.battery_percent is not None:
            found["node"]["batteryPercent"] = board.battery_percent
        return json_answer(found)

    async def _put_routes(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """The control plane's route table for the listeners of this node. The answer says which ports they have."""
        if self._take_routes is None:
            raise not_found(text.answers.path_unknown(path="/routes"))
        data = await read_body(request, self._limits.routes_bytes, self._limits)
        try:
            return json_answer(await self._take_routes(data))
        except ValueError as error:
            raise bad_request(str(error)) from None

    async def _events(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        namespace, topic = segments
        if not topic or len(topic.encode()) > self._limits.pod_topic_bytes:
            rule = f"1 to {self._limits.pod_topic_bytes} bytes"
            raise bad_request(text.answers.query_invalid(name="topic", rule=rule, value=repr(topic[:200])))
        pod, limit = request.query.get("pod", ""), self._limits.pod_payload_bytes
        try:
            payload = await read_body(request, limit, self._limits)
        except Refusal as refusal:
            if refusal.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
                cause = refusal.body["message"] = text.answers.payload_too_large(limit=limit)
                self._registry.report_dropped(namespace, topic, pod, cause)
            raise
        if (superseded := refusal_if_superseded(request, self._order)) is not None:
            return superseded
        delivered = self._registry.deliver(namespace, topic, payload, pod)
        return json_answer({"delivered": delivered})
