"""A node's side of egress: it asks the control plane what a pod may call, and dials outside hosts itself."""

from http import HTTPStatus

import orjson

from kube32.client.transport import Transport, TransportError
from kube32.contract import ABI, NAMES
from kube32.egress.dialer import Dialer
from kube32.model.objects import Obj
from kube32.net.service_call import ServiceCall
from kube32.proxy.table import ServicePort


class CallRefused(Exception):
    """The call is not made. `result` is the error of the pod ABI."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.result = ABI.errors[name]


class Egress:
    """`transport` has the node's credentials. Pods are NAMESPACE/NAME. Both methods raise CallRefused."""

    def __init__(self, transport: Transport, dialer: Dialer) -> None:
        self._transport = transport
        self._dialer = dialer

    async def call(self, pod: str, call: ServiceCall) -> tuple[int, bytes]:
        """Calls a host outside the cluster."""
        return await self._dialer.call(
            pod, call, lambda address, port: self._review(pod=pod, address=address, port=str(port))
        )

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
