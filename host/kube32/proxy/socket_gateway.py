"""Decides where the sockets of a simulated node's pods may connect, and who may reach their host ports."""

from collections.abc import Callable

from kube32.contract import ABI, text
from kube32.egress.dialer import Dialer, is_own_address, is_protected
from kube32.egress.policy import Destination, admits
from kube32.model.objects import Obj
from kube32.model.sockets import HostPort
from kube32.net.outside_tls import OutsideContext
from kube32.proxy.egress import CallRefused, Egress
from kube32.proxy.table import RouteTable

_PERM = ABI.errors["K32_ERR_PERM"]


class SocketGateway:
    """Adds the node's own guard and roots to the control plane's review."""

    def __init__(self, egress: Egress, dialer: Dialer, table: Callable[[], RouteTable]) -> None:
        self._table = table
        self._egress = egress
        self._dialer = dialer

    async def review_socket(self, pod: str, host: str, port: int, protocol: str) -> Obj | None:
        """The verdict: `address` and `port`, or `error` and `cause`. None if the control plane is unreachable."""
        try:
            verdict = await self._egress._review(pod=pod, host=host, port=str(port), protocol=protocol)
        except CallRefused as refused:
            return {"error": _PERM, "cause": text.egress.not_own_pod()} if refused.result == _PERM else None
        if "error" in verdict or verdict.get("mock"):
            return verdict
        cause = self._objection(verdict)
        if not cause:
            return verdict
        self._dialer.log_denial(pod, f"{verdict['address']}:{port}", cause)
        return {"error": _PERM, "cause": cause}

    def admits(self, pod: Obj, port: HostPort, address: str) -> bool:
        """Whether ingress rules let this peer reach a host port of the pod. False before the first route table."""
        table = self._table()
        policies = None if table.is_closed else table.ingress_policies
        source = Destination(address, port.container_port, protocol="UDP" if port.is_udp else "TCP")
        return policies is not None and admits(policies, pod, source)

    def trusted(self, is_shared: bool) -> OutsideContext:
        """A context with the public roots and those of --egress-ca."""
        return self._dialer._tls if is_shared else self._dialer._new_tls()

    def _objection(self, verdict: Obj) -> str:
        # The control plane knows only one address of this computer.
        is_own = is_own_address(verdict["address"])
        if is_own and verdict.get("kube32Port"):
            return text.sockets.reserved()
        if is_protected(verdict["address"], self._dialer._allowed, is_node=verdict["node"] or is_own):
            return text.egress.guarded(setting="--egress-allow")
        return ""
