"""Forwards the HTTP requests for one Service to its pods, through the site's API server."""

import asyncio
import socket
from collections import deque
from collections.abc import Callable

from aiohttp import web

from kube32.bridge.clusters import Clusters
from kube32.bridge.relay import relay
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Key, key_of
from kube32.net.headers import FOR_PODS
from kube32.net.urls import path_fault

_TIMEOUT_S = 120


class ServiceProxy:
    """A listener that takes `pods` in turn. `slots` limits the requests that all proxies send at once.

    `admits` decides by a client's IP address.
    """

    def __init__(
        self,
        clusters: Clusters,
        listener: socket.socket,
        slots: asyncio.Semaphore,
        admits: Callable[[str], bool],
    ) -> None:
        self._admits = admits
        self.port: int = listener.getsockname()[1]
        self.pods: deque[Key] = deque()
        self._clusters = clusters
        self._listener = listener
        self._slots = slots
        self._runner = web.ServerRunner(web.Server(self._handle, access_log=None), shutdown_timeout=1)

    async def start(self) -> None:
        """Accepts connections."""
        await self._runner.setup()
        await web.SockSite(self._runner, self._listener).start()

    async def close(self) -> None:
        """Closes the listener and its connections."""
        await self._runner.cleanup()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if not (request.remote and self._admits(request.remote)):
            raise web.HTTPForbidden(text="this port serves only requests from its Kubernetes cluster")
        # Requests travel with the bridge's credentials: no path or header may reach beyond the pod.
        target = request.rel_url.raw_path_qs
        if fault := path_fault(request.rel_url.raw_path) or (
            "" if target.startswith("/") else "the request target is not a path"
        ):
            raise web.HTTPBadRequest(text=fault)
        headers = {name: request.headers[name] for name in FOR_PODS if name in request.headers}
        body = await request.read() or None
        self.pods.rotate()
        for copy in filter(None, map(self._clusters.copy_of, tuple(self.pods))):
            path = resource_of("Pod").object_path(*key_of(copy), "proxy") + target
            try:
                async with self._slots:
                    response = await self._clusters.site.raw(
                        request.method, path, headers=headers, body=body, timeout_s=_TIMEOUT_S
                    )
            except OSError:
                raise web.HTTPBadGateway(text="the Kube32 site of this Service is not responding") from None
            async with response:
                if NAMES.header_not_delivered not in response.headers:
                    return await relay(request, response)
        raise web.HTTPServiceUnavailable(
            text="no pod of this Service is ready in the Kube32 site", headers={"Retry-After": "1"}
        )
