"""Starts the bridge's listeners, watches and controllers. All state is in the two clusters."""

import asyncio
from collections.abc import Callable
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path

from aiohttp import web

from kube32.bridge import names
from kube32.bridge.clients import Clients, Network
from kube32.bridge.clusters import Clusters
from kube32.bridge.configs import Configs
from kube32.bridge.copies import Copies
from kube32.bridge.logs import Logs, tls_context
from kube32.bridge.node import VirtualNode
from kube32.bridge.pods import Pods
from kube32.bridge.relay import listen
from kube32.bridge.services import Services
from kube32.client.api import ApiClient
from kube32.client.tasks import Tasks
from kube32.console.errors import UserError
from kube32.oci.cache import ModuleCache


@dataclass(frozen=True, slots=True)
class Options:
    """The options of `kube32-cli bridge`, with their defaults filled in."""

    name: str
    address: str
    port: int
    service_address: str
    service_ports: range
    apiserver_names: tuple[str, ...]
    tls_cert: Path | None
    client_ca: Path | None
    module_bytes: int
    node_labels: tuple[tuple[str, str], ...] = ()
    provider_id: str = ""
    service_clients: tuple[Network, ...] = ()


async def run(upstream: ApiClient, site: ApiClient, options: Options, started: Callable[[int], None]) -> None:
    """Runs until cancelled. `started` gets the log endpoint's port. Raises UserError, ApiError or OSError."""
    # Kubernetes sends no bookmarks for kinds that do not change. The heartbeat detects a lost uplink instead.
    upstream = ApiClient(upstream.transport, bookmark_s=600)
    clusters = await Clusters.connect(options.name, upstream, site)
    await _check_access(clusters)
    async with AsyncExitStack() as stack:
        stack.push_async_callback(clusters.events.close)
        port = await _serve_logs(clusters, options, stack)
        node = VirtualNode(clusters, options.address, port, dict(options.node_labels), options.provider_id)
        await node.register()
        configs = Configs(clusters)
        modules = ModuleCache(
            clusters.site_pods, clusters.site_owner, f"k8s-{options.name[:32]}", options.module_bytes
        )
        clients = Clients(clusters, options.service_clients)
        pods = Pods(clusters, Copies(clusters, configs, modules, clients), configs, options.address)
        clients.policies.subscribe(pods.on_policy)
        services = Services(
            clusters, clients, options.address, options.service_address, options.service_ports
        )
        tasks = Tasks()
        stack.push_async_callback(tasks.close)
        for informer in clusters.informers:
            tasks.spawn(informer.run)
        await asyncio.gather(*(informer.synced.wait() for informer in clusters.informers))
        started(port)
        await asyncio.gather(*(tasks.spawn(part.run) for part in (configs, modules, pods, services, node)))


async def _check_access(clusters: Clusters) -> None:
    """Fails on a missing permission or kind, on which an informer would wait in silence."""
    one = f"metadata.name={clusters.name}"
    for kind in ("Pod", "Service", "EndpointSlice", "NetworkPolicy"):
        await clusters.upstream.list(kind, field_selector=one)
    await clusters.upstream.list("Node", label_selector=f"{names.SITE}={clusters.name}")
    for kind in ("Node", "Pod", "Event", "Module"):
        await clusters.site.list(kind, field_selector=one)


async def _serve_logs(clusters: Clusters, options: Options, stack: AsyncExitStack) -> int:
    context = await tls_context(clusters.upstream, options.tls_cert, options.client_ca)
    try:
        listener = listen(options.address, options.port)
    except OSError as error:
        raise UserError(
            f"cannot listen on {options.address} port {options.port}: {error.strerror}; "
            "choose another --address or --port",
            1,
        ) from None
    server = web.Server(
        Logs(clusters, options.apiserver_names).handle, handler_cancellation=True, access_log=None
    )
    runner = web.ServerRunner(server, shutdown_timeout=1)
    await runner.setup()
    stack.push_async_callback(runner.cleanup)
    await web.SockSite(runner, listener, ssl_context=context).start()
    return int(listener.getsockname()[1])
