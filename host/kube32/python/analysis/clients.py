"""Finds the brokers that a program's `umqtt` connects to."""

from kube32.python.analysis import socket_calls
from kube32.python.analysis.flow import Flow
from kube32.python.analysis.socket_use import SocketUse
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
