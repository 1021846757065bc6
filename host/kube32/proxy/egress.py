"""A node's side of egress: it asks the control plane what a pod may call, and dials outside hosts itself."""

import asyncio
from http import HTTPStatus
from urllib.parse import urlsplit

import orjson

from kube32.client.transport import Transport, TransportError
from kube32.contract import ABI, NAMES
from kube32.egress.dialer import Dialer
from kube32.model.objects import Obj
from kube32.net.service_call import Caller, ServiceCall
from kube32.proxy.table import ServicePort


class CallRefused(Exception):
    """The call is not made. `result` is the error of the pod ABI."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.result = ABI.errors[name]


class Egress:
    """`transport` has the node's credentials. Pods are NAMESPACE/NAME. Both methods raise CallRefused.

    `works_offline` is false for a board without TLS for pods, whose control plane would make the calls.
    """

    def __init__(self, transport: Transport, dialer: Dialer, *, works_offline: bool = True) -> None:
        self._most_approved = ABI.limits["call_destinations"] * works_offline
        self._approved: dict[tuple[str, str, int], Obj] = {}  # the oldest first
        self._transport = transport
        self._dialer = dialer

    async def call(self, caller: Caller, call: ServiceCall) -> tuple[int, bytes]:
        """Calls a host outside the cluster."""
        pod = f"{caller.namespace}/{caller.name}"

        async def review(address: str, port: int) -> Obj:
            key = caller.uid, urlsplit(call.url).hostname or "", port
            return await self._review_or_recall(pod, key, address, call.timeout_s)

        return await self._dialer.call(pod, call, review)

    async def _review_or_recall(
        self, pod: str, key: tuple[str, str, int], address: str, timeout_s: float
    ) -> Obj:
        """While the control plane is unreachable, its last approval of the address stands."""
        known = self._approved.get(key)
        if known is not None and known["address"] != address:
            known = None
        most_s = min(ABI.limits["call_review_ms"] / 1000, timeout_s / 2) if known else None
        try:
            async with asyncio.timeout(most_s):
                verdict = await self._review(pod=pod, address=address, port=str(key[2]))
        except (TimeoutError, CallRefused) as error:
            is_refused = isinstance(error, CallRefused) and error.result == ABI.errors["K32_ERR_PERM"]
            if known is None or is_refused:
                self._approved.pop(key, None)
                raise
            verdict = known
        self._approved.pop(key, None)
        if verdict["allowed"]:
            self._approved[key] = verdict | {"address": address}
        if len(self._approved) > self._most_approved:
            del self._approved[next(iter(self._approved))]
        return verdict

    async def allowed_backends(self, pod: str, port: ServicePort) -> frozenset[str]:
        """The names of the Service's pods that `pod` may call."""
        verdict = await self._review(pod=pod, service=f"{port.namespace}/{port.service}", port=str(port.port))
        if not verdict["allowed"]:
            raise CallRefused("K32_ERR_PERM")
        return frozenset(verdict["pods"])

    async def _review(self, **query: str) -> Obj:
        try:
            async with await self._transport.send("POST", NAMES.path_egress, query=query) as response:
                body = await response.read()
        except TransportError:
            raise CallRefused("K32_ERR_HOSTUNREACH") from None
        if response.status != HTTPStatus.OK:
            raise CallRefused(
                "K32_ERR_PERM" if response.status == HTTPStatus.FORBIDDEN else "K32_ERR_HOSTUNREACH"
            )
        verdict: Obj = orjson.loads(body)
        return verdict
