"""Reaches the board of a temporary cluster while its control plane is stopped."""

import re
from collections.abc import Mapping

from kube32.client.transport import Body, ClientResponse, Query, Transport, TransportError
from kube32.contract import KUBELET

_NODE = re.compile(r"/api/v1/nodes/[^/]+/proxy(/.*)")
_POD = re.compile(r"/api/v1/namespaces/([^/]+)/pods/([^/]+)/(?:proxy(/.*)|log)")


class Bypass(Transport):
    """Sends requests to the API server or, while `kubelet` is set, those that it would forward to the kubelet.

    `container` is the one whose log is meant, unless the request names another.
    """

    def __init__(self, api_server: Transport) -> None:
        self._api_server = api_server
        self.kubelet: Transport | None = None
        self.container = ""

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        """As Transport.send."""
        transport = self.kubelet or self._api_server
        if self.kubelet:
            path = self._forwarded(path, dict(query or {}).get("container", self.container))
        return await transport.send(
            method, path, query=query, headers=headers, body=body, timeout_s=timeout_s
        )

    def _forwarded(self, path: str, container: str) -> str:
        if node := _NODE.fullmatch(path):
            return node[1]
        if not (pod := _POD.fullmatch(path)):
            raise TransportError("the control plane is stopped")
        if pod[3]:
            return KUBELET["proxy"].path(pod[1], pod[2]) + pod[3]
        return KUBELET["containerLogs"].path(pod[1], pod[2], container)

    async def close(self) -> None:
        """Closes the connection to the kubelet, and returns to the API server."""
        kubelet, self.kubelet = self.kubelet, None
        if kubelet:
            await kubelet.close()
            await self._api_server.renew()
