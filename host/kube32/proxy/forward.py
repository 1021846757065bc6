"""Sends requests to a Service's Ready pods in turn. If one did not get the request, the next pod is asked."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from zlib import crc32

from kube32.contract import NAMES, Limits, text
from kube32.net.waiting import RoomFull, Try, WaitingRoom
from kube32.proxy.pods import NotDelivered, PodAnswer, PodRequest, Pods
from kube32.proxy.table import Endpoint, RouteTable, ServicePort


class NoAnswer(Exception):
    """No pod took the request in time. str() says why; `waited` tells whether a pod is frozen or moves, `no_port` that
    the Service does not have this port.
    """

    def __init__(self, message: str, *, waited: bool = False, no_port: bool = False) -> None:
        super().__init__(message)
        self.waited = waited
        self.no_port = no_port


class Forwarder:
    """Sends requests to the pods of Services. `table` returns the present route table."""

    def __init__(
        self, node: str, local: Pods, remote: Pods, table: Callable[[], RouteTable], limits: Limits
    ) -> None:
        self._node = node
        self._local = local
        self._remote = remote
        self._table = table
        self._limits = limits
        self._turns: dict[tuple[str, str, int], int] = {}
        self.room = WaitingRoom()

    @property
    def table(self) -> RouteTable:
        """The present route table."""
        return self._table()

    def forget(self, table: RouteTable) -> None:
        """Forgets whose turn it is on ports that the table no longer has."""
        keys = {p.key for p in table.ports}
        self._turns = {k: v for k, v in self._turns.items() if k in keys}

    async def send(
        self, namespace: str, service: str, port: int, request: PodRequest, hold_s: float | None = None
    ) -> PodAnswer:
        """Returns the response of one of the Service's pods.

        While a pod is frozen or moves, the request waits for it, `proxy_hold_ms` at most. That time begins when no pod
        takes the request, since it may have stood in a busy pod's queue for long. It ends `hold_s` after the call.
        Raises NoAnswer; or TransportError or TimeoutError, after which a pod may have seen the request.
        """
        end = None if hold_s is None else asyncio.get_running_loop().time() + hold_s
        first = self._table().find(namespace, service, port)
        was_device = first is not None and first.is_device

        async def attempt(held: bool) -> Try[PodAnswer]:
            found = self._table().find(namespace, service, port)
            # A request that waits for a driver must not go to a workload that takes over its Service.
            if found is None or (was_device and not found.is_device):
                raise NoAnswer(_no_port(namespace, service, port), no_port=True)
            return await self._try_each(found, request, held=held)

        none = text.routes.no_endpoints(service=service)
        try:
            found = await self.room.ask((namespace, service), len(request.body), attempt, self._limits, end)
        except RoomFull:
            raise NoAnswer(none, waited=True) from None
        if found.answer is None:
            raise NoAnswer(none, waited=found.soon)
        return found.answer

    async def _try_each(self, port: ServicePort, request: PodRequest, *, held: bool) -> Try[PodAnswer]:
        """Asks each pod until one responds. A request that was `held` meets others, so it waits for a busy pod too."""
        soon = port.waits
        # The table may be from a time when a Device's driver on this node was not Ready.
        if port.is_device and not port.endpoints and self._is_unrestricted(port, request):
            driver = port.service.removeprefix(NAMES.device_route_prefix) + "-driver"
            with suppress(NotDelivered):
                return Try(await self._local.call(port.namespace, driver, request))
        for endpoint in self._in_turn(port, request):
            try:
                return Try(await self._ask(port.namespace, endpoint, request))
            except NotDelivered as refused:
                soon = soon or refused.soon or (held and refused.busy)
        return Try(soon=soon)

    def _is_unrestricted(self, port: ServicePort, request: PodRequest) -> bool:
        """Whether no NetworkPolicy can apply to the request."""
        return request.only is None and (
            request.is_exempt or not self.table.has_ingress_policy(port.namespace)
        )

    async def _ask(self, namespace: str, endpoint: Endpoint, request: PodRequest) -> PodAnswer:
        if endpoint.node == self._node:
            name = endpoint.pod.partition(":")[0] if request.is_exempt else endpoint.pod
            try:
                return await self._local.call(namespace, name, request)
            except NotDelivered as refused:
                if not refused.elsewhere:
                    raise
                # It has moved away since the table was made, or ingress rules apply. The API server handles both.
        return await self._remote.call(namespace, endpoint.pod, request)

    def _in_turn(self, port: ServicePort, request: PodRequest) -> list[Endpoint]:
        endpoints = port.endpoints
        if request.only is not None:
            endpoints = tuple(endpoint for endpoint in endpoints if endpoint.pod in request.only)
        if not endpoints:
            return []
        if port.sticky:
            # Every node finds the same order, and a pod that comes or goes moves only its own clients.
            return sorted(endpoints, key=lambda endpoint: crc32(f"{request.client} {endpoint.pod}".encode()))
        turn = self._turns.get(port.key, 0) % len(endpoints)
        self._turns[port.key] = turn + 1
        order = [*endpoints[turn:], *endpoints[:turn]]
        return (
            sorted(order, key=lambda endpoint: endpoint.node != self._node) if request.near_first else order
        )


def _no_port(namespace: str, service: str, port: int) -> str:
    """Port 0 comes from an Ingress that names a port which nobody has."""
    if port == 0:
        return text.routes.no_named_port(service=service, namespace=namespace)
    return text.routes.no_port(service=service, namespace=namespace, port=port)
