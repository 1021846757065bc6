"""The step `send`, which is the client of one of the program's host ports."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model.sockets import LAST_PORT
from kube32.testing import script
from kube32.testing.action import NEEDS_CODE, Action, Facts, OnCable
from kube32.testing.socket_scripts import NO_SOCKETS, Send, read_data

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

_PORT = re.compile(r"([1-9][0-9]{0,4})(/udp)?", re.ASCII | re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class SendToPort(Action):
    exchange: Send

    @override
    async def run(self, rig: Rig) -> None:
        await rig.until(rig.workload.running_pod)  # the node opens the port when the container starts
        await rig.until(lambda: rig.clients.send(self.exchange))
        await rig.until(lambda: rig.clients.finish(self.exchange))

    @override
    def problem(self, facts: Facts) -> str:
        if not facts.has_code:
            return NEEDS_CODE
        if facts.host_ports is None or self.exchange.port in facts.host_ports:
            return ""
        return (
            f"the pod has no host port {self.exchange.port}; add it to listen in devices.yaml, "
            "or use a request step for the port of its Service"
        )

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_SOCKETS


def read(node: yaml.Node, _: Path) -> tuple[str, SendToPort]:
    given = fields.mapping(node, "send", ("port", "data", "expect", "close", "format"))
    port = _port(node, given)
    is_udp = port.endswith("/udp")
    if given.keys().isdisjoint(("data", "expect", "close")):
        raise error_at(node, "send needs data, expect or close")
    data = read_data(given, "data", is_udp=is_udp)
    expected = read_data(given, "expect", is_udp=is_udp)
    closes = fields.flag(given.get("close"), "close", False)
    exchange = Send(port, data, expected, closes, script.is_text(given))
    return f"{len(data)} bytes to port {port}", SendToPort(exchange)


def _port(node: yaml.Node, given: Mapping[str, yaml.Node]) -> str:
    written = fields.text(given["port"], "port") if "port" in given else ""
    found = _PORT.fullmatch(written)
    if found is None or int(found[1]) > LAST_PORT:
        raise error_at(given.get("port", node), "send needs a host port of the pod, such as 21 or 53/udp")
    return written.lower()
