"""k32_net_*: checks the arguments, and passes each call to the node's event loop."""

import re
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from ipaddress import IPv4Address
from typing import TypeVar

from kube32.contract import ABI, Limits
from kube32.wasm.abi.grants import DENIED, Firewall
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory
from kube32.wasm.sockets import Sockets, TlsRequest

_ERRORS, _MOST = ABI.errors, ABI.limits
_FAULT, _INVAL = _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"]
_UDP, _VERIFY = ABI.constants["K32_NET_UDP"], ABI.constants["K32_NET_VERIFY"]
_CERTIFICATES, _SUITES = ABI.constants["K32_NET_TLS_CERTIFICATES"], ABI.constants["K32_NET_TLS_SUITES"]
_TLS_REPORTS = {value for name, value in ABI.constants.items() if name.startswith("K32_NET_TLS_")}
_PEER_BYTES = ABI.constants["K32_NET_PEER_BYTES"]
_NAME = re.compile(rb"[A-Za-z0-9._-]*")
_PORTS = range(1, 65536)
_T = TypeVar("_T")


def _on_loop(sockets: Sockets, work: Callable[[], _T]) -> _T:
    done: Future[_T] = Future()

    def run() -> None:
        try:
            done.set_result(work())
        except Exception as fault:
            done.set_exception(fault)

    sockets.loop.call_soon_threadsafe(run)
    return done.result()


def _is_endpoint(id_: int, port: int, flags: int) -> bool:
    return id_ != 0 and port in _PORTS and flags in (0, _UDP)


def _split_suites(data: bytes) -> tuple[tuple[int, ...], bytes]:
    """The cipher suites up to the first zero, and the roots after it. There are no suites without a zero."""
    numbers = [int.from_bytes(data[at : at + 2], "big") for at in range(0, len(data) - 1, 2)]
    count = numbers.index(0) if 0 in numbers else 0
    return tuple(numbers[:count]), data[2 * count + 2 :]


class SocketFunctions:
    """The host functions of the group `sockets`."""

    def __init__(self, services: HostServices, memory: PodMemory, limits: Limits, firewall: Firewall) -> None:
        self._services = services
        self._memory = memory
        self._firewall = firewall
        # One byte more than any socket takes, so that a datagram that is too long stays so.
        self._copied_bytes = max(limits.pod_socket_send_bytes, _MOST["net_datagram_bytes"]) + 1

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        functions: dict[str, Callable[..., int]] = {
            "k32_net_connect": self._connect,
            "k32_net_accept": self._accept,
            "k32_net_send": self._send,
            "k32_net_recv": self._recv,
            "k32_net_status": self._status,
            "k32_net_tls": self._tls,
            "k32_net_close": self._close,
        }
        return {name: partial(self._guarded, name, function) for name, function in functions.items()}

    def _guarded(self, name: str, function: Callable[..., int], *arguments: int) -> int:
        if self._firewall.denies("sockets", name):
            return DENIED
        sockets = self._services.sockets
        return _ERRORS["K32_ERR_NODEV"] if sockets is None else function(sockets, *arguments)

    def _name(self, pointer: int, length: int) -> str | None:
        if length > _MOST["net_host_bytes"]:
            return None
        name = self._memory.read(pointer, length)
        return name.decode() if _NAME.fullmatch(name) else None

    def _connect(self, sockets: Sockets, id_: int, host: int, length: int, port: int, flags: int) -> int:
        if not self._memory.holds(host, length):
            return _FAULT
        name = self._name(host, length)
        if not name or not _is_endpoint(id_, port, flags):
            return _INVAL
        return _on_loop(sockets, partial(sockets.connect, id_, name, port, flags == _UDP))

    def _accept(self, sockets: Sockets, id_: int, port: int, flags: int, peer: int, capacity: int) -> int:
        if not self._memory.holds(peer, capacity):
            return _FAULT
        if flags in _TLS_REPORTS:
            return self._store(
                _on_loop(sockets, partial(sockets.report_tls, id_, flags, port)), peer, capacity
            )
        if not _is_endpoint(id_, port, flags) or 0 < capacity < _PEER_BYTES:
            return _INVAL
        found = _on_loop(sockets, partial(sockets.accept, id_, port, flags == _UDP))
        if isinstance(found, int):
            return found
        if capacity:
            self._memory.write(peer, IPv4Address(found[0]).packed + found[1].to_bytes(2, "big"))
        return 0

    def _store(self, report: bytes | int, out: int, capacity: int) -> int:
        """Stores as much as fits, and returns the whole length."""
        if isinstance(report, int):
            return report
        self._memory.write(out, report[:capacity])
        return len(report)

    def _send(self, sockets: Sockets, id_: int, data: int, length: int) -> int:
        if not self._memory.holds(data, length):
            return _FAULT
        piece = self._memory.read(data, min(length, self._copied_bytes))
        return _on_loop(sockets, partial(sockets.send, id_, piece))

    def _recv(self, sockets: Sockets, id_: int, out: int, capacity: int) -> int:
        if not self._memory.holds(out, capacity):
            return _FAULT
        data = _on_loop(sockets, partial(sockets.recv, id_, capacity))
        if isinstance(data, int):
            return data
        self._memory.write(out, data)
        return len(data)

    def _status(self, sockets: Sockets, id_: int, port: int) -> int:
        if id_:
            return _on_loop(sockets, partial(sockets.status, id_, port))
        return _on_loop(sockets, partial(sockets.port_status, port & ~_UDP, bool(port & _UDP)))

    def _tls(
        self, sockets: Sockets, id_: int, name: int, length: int, roots: int, roots_length: int, flags: int
    ) -> int:
        if not (self._memory.holds(name, length) and self._memory.holds(roots, roots_length)):
            return _FAULT
        server = self._name(name, length)
        verifies = bool(flags & _VERIFY)
        lacks_name = verifies and not server
        has_unknown_flags = flags & ~(_VERIFY | _CERTIFICATES | _SUITES)
        if server is None or lacks_name or has_unknown_flags:
            return _INVAL
        if roots_length > _MOST["net_roots_bytes"]:
            return _ERRORS["K32_ERR_TOOBIG"]
        trusted = self._memory.read(roots, roots_length)
        suites: tuple[int, ...] = ()
        if flags & _SUITES:
            suites, trusted = _split_suites(trusted)
            if not suites:
                return _INVAL
        request = TlsRequest(server, trusted, suites, verifies, bool(flags & _CERTIFICATES))
        return _on_loop(sockets, partial(sockets.tls, id_, request))

    def _close(self, sockets: Sockets, id_: int) -> int:
        return _on_loop(sockets, partial(sockets.close, id_))
