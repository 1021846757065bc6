"""Finds the ports and destinations of a program's sockets, as far as they are constants."""

import ast
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from itertools import product

from kube32.model.sockets import LAST_PORT
from kube32.python.analysis.flow import Flow
from kube32.python.analysis.socket_use import Address, SocketUse
from kube32.python.analysis.values import ANYTHING, UNKNOWN, Call, Container, Handle, Named, Values, one

_STAR_NAMES = ("socket", "getaddrinfo", "SOCK_DGRAM", "SOCK_STREAM")
_SOCKET, _ADDRESS = "socket.socket", "socket.address"
_PEER = Handle("socket.peer")  # the address from accept or recvfrom
_ALIASES = {"usocket": "socket", "ussl": "ssl", "uasyncio": "asyncio"}
_CONTEXTS = ("ssl.SSLContext", "tls.SSLContext")
_WRAPPERS = ("ssl.wrap_socket", "?.wrap_socket", *(f"{name}.wrap_socket" for name in _CONTEXTS))
_SERVE, _OPEN = "asyncio.start_server", "asyncio.open_connection"
_OWN_HOSTS = frozenset({"", "0.0.0.0", "::", None})
_SOCK_DGRAM = 2


@dataclass(frozen=True, slots=True)
class _Pair:
    hosts: Values
    ports: Values

    @property
    def is_own(self) -> bool:
        """Whether only a server uses this address."""
        return bool(self.hosts) and self.hosts <= _OWN_HOSTS


def star_names() -> dict[str, Collection[str]]:
    """What `from socket import *` defines, as far as it matters here."""
    return dict.fromkeys(("socket", "usocket"), _STAR_NAMES)


def _canonical(name: str) -> str:
    module, dot, rest = name.partition(".")
    return _ALIASES.get(module, module) + dot + rest


def result_of(flow: Flow, name: str, call: Call) -> Values | None:
    """None if the function has nothing to do with sockets."""
    name = _canonical(name)
    if name == _SOCKET:
        return one(Handle(_SOCKET, _has_constant(call.get(1, "type"), "SOCK_DGRAM", _SOCK_DGRAM)))
    if name == "socket.getaddrinfo":
        # One variable may hold the host first, and then its address.
        hosts = frozenset(value for value in call.get(0, "host") if not isinstance(value, Handle))
        address = one(Handle(_ADDRESS, _Pair(hosts, call.get(1, "port"))))
        items = {0: ANYTHING, 1: call.get(3, "type") or ANYTHING, 2: ANYTHING, 3: ANYTHING}
        entry = flow._container((call.node, "entry"), items | {4: address, -1: address})
        return flow._container(call.node, {UNKNOWN: entry})
    if name.rpartition(".") in [(_SOCKET, ".", "accept"), (_SOCKET, ".", "recvfrom")]:
        return flow._container(call.node, {0: ANYTHING, 1: one(_PEER)})
    if name in _CONTEXTS:
        return one(Handle(name))
    if name in _WRAPPERS:
        return call.get(0, "sock") or ANYTHING
    return None


def _has_constant(values: Values, name: str, number: int) -> bool:
    return number in values or any(isinstance(v, Named) and v.name.endswith(f".{name}") for v in values)


def use_of(flow: Flow) -> SocketUse:
    """`flow` has run with `result_of`."""
    calls = [(_canonical(name), call) for name, call in flow.calls if call.is_live]
    opening = [(name, call) for name, call in calls if name in (_SOCKET, _SERVE, _OPEN)]
    if not opening:
        return SocketUse()
    use = SocketUse(opening[0][1].place, has_streams=any(name != _SOCKET for name, _ in opening))
    for name, call in calls:
        _note_addresses(use, flow, name, call)
        if call.is_possible:
            _note_tls(use, name, call)
    use.bound = list(dict.fromkeys(use.bound))
    use.reached = list(dict.fromkeys(use.reached))
    return use


def _note_addresses(use: SocketUse, flow: Flow, name: str, call: Call) -> None:
    if name == _SERVE:
        use.bound += _bound(call, [_Pair(ANYTHING, call.get(2, "port"))], is_udp=False)
    elif name == _OPEN:
        use.reached += _reached(call, [_Pair(call.get(0, "host"), call.get(1, "port"))], is_udp=False)
    owner, _, method = name.rpartition(".")
    if owner not in (_SOCKET, "?") or method not in ("bind", "connect", "sendto"):
        return
    values = call.get(int(method == "sendto"), "address")
    pairs = list(_pairs(flow, values))
    is_reply = _PEER in values
    if not pairs and owner == _SOCKET and not is_reply:
        pairs = [_Pair(ANYTHING, ANYTHING)]
    is_udp = method == "sendto" or getattr(call.receiver, "key", False) is True
    if method == "bind":
        use.bound += _bound(call, pairs, is_udp=is_udp)
    else:
        use.reached += _reached(call, pairs, is_udp=is_udp)


def _pairs(flow: Flow, values: Values) -> Iterator[_Pair]:
    for value in values:
        match value:
            case Handle(key=_Pair() as pair):
                yield pair
            case Container(is_dict=False):
                yield _Pair(flow.item(one(value), 0), flow.item(one(value), 1))


def _bound(call: Call, pairs: list[_Pair], *, is_udp: bool) -> list[Address]:
    """One variable may hold the address of a server first, and then those of its clients."""
    own = [pair for pair in pairs if pair.is_own]
    ports = {_port(value) for pair in own or pairs for value in _alternatives(pair.ports) if value != 0}
    return [Address(call.place, call.text, "", port, is_udp) for port in sorted(ports)]


def _reached(call: Call, pairs: list[_Pair], *, is_udp: bool) -> list[Address]:
    found: set[tuple[str, int]] = set()
    for pair in pairs:
        hosts, ports = set(map(_host, _alternatives(pair.hosts))), set(map(_port, _alternatives(pair.ports)))
        if len(hosts) > 1 and len(ports) > 1:  # it is not known which belong together
            ports = {0}
        if not pair.is_own:
            found.update(product(hosts, ports))
    return [Address(call.place, call.text, host, port, is_udp) for host, port in sorted(found)]


def _alternatives(values: Values) -> Values:
    """None usually stands for a default that the code replaces."""
    return values - {None} or ANYTHING


def _host(value: object) -> str:
    text = value.decode(errors="replace") if isinstance(value, bytes) else value
    return text if isinstance(text, str) else ""


def _port(value: object) -> int:
    number = int(value) if isinstance(value, str) and re.fullmatch("[0-9]{1,5}", value) else value
    return number if type(number) is int and 0 < number <= LAST_PORT else 0


def _note_tls(use: SocketUse, name: str, call: Call) -> None:
    starts_server = name == _SERVE and _is_certainly_set(call.get(4, "ssl"))
    wraps_as_server = name in _WRAPPERS and _is_certainly_set(call.get(1, "server_side"))
    if wraps_as_server and _is_probe(call):
        return
    if starts_server or wraps_as_server:
        use.tls_servers.append(call.place)
    elif name in _WRAPPERS or (name == _OPEN and any(call.get(2, "ssl"))):
        use.has_tls = True


def _is_probe(call: Call) -> bool:
    """Code wraps a BytesIO without a handshake to see which methods TLS has, and the library allows that."""
    match call.node:
        case ast.Call(_, [ast.Call(ast.Name("BytesIO") | ast.Attribute(_, "BytesIO")), *_]):
            return one(False) in (call.get(None, "do_handshake"), call.get(2, "do_handshake_on_connect"))
    return False


def _is_certainly_set(values: Values) -> bool:
    return bool(values) and all(values) and UNKNOWN not in values
