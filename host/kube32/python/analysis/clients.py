"""Finds the destinations of the library's clients that use sockets: `umqtt`, and `requests` with headers."""

from collections.abc import Iterable
from contextlib import suppress
from urllib.parse import urlsplit

from kube32.python.analysis import socket_calls, urls
from kube32.python.analysis.flow import RESPONSE, Flow
from kube32.python.analysis.socket_use import Address, SocketUse
from kube32.python.analysis.uses import CLIENTS
from kube32.python.analysis.values import one

_MQTT_PORT, _MQTT_TLS_PORT = 1883, 8883


def add_brokers(use: SocketUse, flow: Flow) -> None:
    """Adds those that the program's calls of MQTTClient name."""
    for call in (call for name, call in flow.calls if name in CLIENTS and call.is_live):
        use.first_place = use.first_place or call.place
        has_tls = {bool(each) for each in call.get(6, "ssl") or one(None)}
        usual = {_MQTT_TLS_PORT if each else _MQTT_PORT for each in has_tls}
        given = call.get(2, "port") or one(0)
        ports = given - {0} | usual if 0 in given else given
        pair = socket_calls._Pair(call.get(1, "server"), ports)
        use.reached += [
            each for each in socket_calls._reached(call, [pair], is_udp=False) if each not in use.reached
        ]
        use.has_tls |= True in has_tls


def reads_responses(flow: Flow) -> bool:
    """Whether the program needs more of a response than its status and its body."""
    calls = [call for name, call in flow.calls if urls.is_request(name) and call.is_live]
    names = {f"{RESPONSE}.headers", f"{RESPONSE}.reason", *(f"{module}.head" for module in urls.MODULES)}
    return bool(calls) and (
        bool(names & flow.names) or any("allow_redirects" in call.arguments for call in calls)
    )


def add_servers(use: SocketUse, requests: Iterable[urls.Request]) -> None:
    """Adds the hosts of the URLs. One that is computed may need TLS."""
    for request in requests:
        use.first_place = use.first_place or request.place
        host, port, has_tls = "", 0, not request.url.startswith("http:")
        with suppress(ValueError):
            parts = urlsplit(request.url)
            if parts.hostname:
                host, port = parts.hostname, parts.port or (443 if has_tls else 80)
        use.reached.append(Address(request.place, request.text, host, port, is_udp=False))
        use.has_tls |= has_tls
