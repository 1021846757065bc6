"""A node's sockets, TLS sessions and host ports, of which each container reserves its share when it starts."""

import errno
from collections import Counter
from collections.abc import Callable
from functools import partial

from kube32.contract import NAMES, Limits, text
from kube32.kubelet._sockets.host_ports import Admits, TcpPort, UdpPort
from kube32.kubelet._sockets.outgoing import Gateway, Reviews
from kube32.kubelet._sockets.requests import RequestPort
from kube32.kubelet._sockets.table import Allowance, SocketTable
from kube32.kubelet.inputs.downward import ConfigError
from kube32.model.call_rules import rules_of
from kube32.model.footprint import pool_overhead
from kube32.model.objects import Obj, key_of
from kube32.model.protections import is_limited_to_address
from kube32.model.sockets import HostPort, host_ports, http_port, requested
from kube32.wasm import Heap, NoMemory

_IPV4_FOR = {"::": "0.0.0.0", "::1": "127.0.0.1"}


def offered(limits: Limits) -> Counter[str]:
    """The resources that the Node reports."""
    counts = {
        NAMES.resource_sockets: limits.node_sockets,
        NAMES.resource_tls_sessions: limits.node_tls_sessions,
    }
    return +Counter(counts)


class _Exhausted(NoMemory):
    """The container waits as it does for memory."""

    def __init__(self, message: str) -> None:
        OSError.__init__(self, errno.ENOMEM, message)


class SocketPool:
    """`host` is the address that host ports bind."""

    def __init__(self, gateway: Gateway, host: str, heap: Heap, limits: Limits) -> None:
        self._gateway = gateway
        self._host = _IPV4_FOR.get(host, host)
        self._heap = heap
        self._limits = limits
        self._free = offered(limits)

    def open(self, current_pod: Callable[[], Obj], container: Obj, log: Callable[[str], None]) -> SocketTable:
        """Raises NoMemory or ConfigError, and then has reserved nothing."""
        pod = current_pod()
        if host_ports(container) and any(map(is_limited_to_address, container["ports"])):
            raise ConfigError(text.protections.host_ip())
        allowance = self._allowance(container)
        reviews = Reviews(self._gateway, "/".join(key_of(pod)))
        table = SocketTable(allowance, reviews, self._limits, log)
        try:
            self._reserve(table, allowance)
            if number := http_port(pod):
                body_bytes = rules_of(pod, self._limits).request_bytes
                table.requests = RequestPort(table.wake, self._limits, body_bytes)
                table.add_port(number, table.requests)
            for port in host_ports(container):
                admits = partial(self._admits, current_pod, port, table)
                table.add_port(port.container_port, self._bind(port, table.wake, admits))
        except BaseException:
            table.close_all()
            raise
        return table

    def _allowance(self, container: Obj) -> Allowance:
        limits = self._limits
        sockets = requested(container, NAMES.resource_sockets)
        sessions = requested(container, NAMES.resource_tls_sessions)
        ports = len(host_ports(container))
        if ports > sockets:
            raise ConfigError(text.sockets.none_left(count=sockets).removeprefix("[kube32] "))
        charge = sockets * limits.pod_socket_bytes + sessions * limits.pod_tls_session_bytes
        return Allowance(sockets, ports, sessions, charge if pool_overhead(limits) else 0)

    def _reserve(self, table: SocketTable, allowance: Allowance) -> None:
        wanted = {
            NAMES.resource_sockets: allowance.sockets,
            NAMES.resource_tls_sessions: allowance.tls_sessions,
        }
        for resource, count in wanted.items():
            if count > self._free[resource]:
                raise _Exhausted(
                    text.sockets.exhausted(count=count, resource=resource, free=self._free[resource])
                )
        self._heap.grow(allowance.charged_bytes)
        table.cleanup.callback(self._heap.grow, -allowance.charged_bytes)
        self._free.subtract(wanted)
        table.cleanup.callback(lambda: self._free.update(wanted))

    def _admits(self, pod: Callable[[], Obj], port: HostPort, table: SocketTable, address: str) -> bool:
        is_admitted = self._gateway.admits(pod(), port, address)
        if not is_admitted:
            table.log(text.egress.peer_denied(port=f"{port.container_port}{'/udp' * port.is_udp}"))
        return is_admitted

    def _bind(self, port: HostPort, wake: Callable[[], None], admits: Admits) -> TcpPort | UdpPort:
        if port.is_reserved:
            raise ConfigError(text.sockets.port_in_use(port=port))
        address = (self._host, port.port)
        try:
            kind = UdpPort if port.is_udp else TcpPort
            return kind(address, wake, self._limits, admits)
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                raise ConfigError(text.sockets.port_in_use(port=port)) from None
            advice = "; a port below 1024 may need root" if isinstance(error, PermissionError) else ""
            raise ConfigError(f"cannot open host port {port}: {error.strerror}{advice}") from None
