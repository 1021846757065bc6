"""Reads what a project's devices.yaml says about the sockets of its program."""

import ipaddress
import re
import reprlib
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import TypeVar

import yaml

from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.contract import CONSTANTS, limits_for
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model import destinations
from kube32.model.destinations import Target
from kube32.model.sockets import LAST_PORT, HostPort
from kube32.project.files import files_of
from kube32.project.top_fields import parsed

FIELDS = ("connect", "listen", "httpPort", "sockets", "tlsSessions")
_MOST_ENTRIES = 32
_PORT = re.compile(r"([0-9]{1,5})(?:/(tcp|udp))?", re.ASCII | re.IGNORECASE)
_MULTICAST_AND_ABOVE = ipaddress.ip_network("224.0.0.0/3")
T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class SocketSettings:
    """Each value is None if its field is absent or invalid. An `http_port` of 0 means that there is none."""

    connect: tuple[Target, ...] | None = None
    listen: tuple[HostPort, ...] | None = None
    http_port: int | None = None
    count: int | None = None
    tls_sessions: int | None = None
    places: dict[str, Place] = field(default_factory=dict)
    """That of each field that the file has."""
    is_of_folder: bool = False
    """False for a module that is deployed by itself, which has no file that could ask for anything."""

    @property
    def wants_sockets(self) -> bool:
        """Whether the program gets sockets even if its code could do without them."""
        has_list = not self.places.keys().isdisjoint({"connect", "listen"})
        return has_list or bool(self.http_port or self.count or self.tls_sessions)


def read(folder: Path, errors: Errors = FIRST_ERROR) -> SocketSettings:
    """Reports each mistake. Raises UserError."""
    files, largest = files_of(folder), limits_for("laptop")
    listen = parsed(files, "listen", partial(_host_ports, errors), errors)
    return SocketSettings(
        parsed(files, "connect", partial(_targets, errors), errors),
        listen,
        parsed(files, "httpPort", _http_port, errors),
        parsed(files, "sockets", partial(_count, len(listen or ()), largest.node_sockets), errors),
        parsed(
            files,
            "tlsSessions",
            lambda node: fields.whole(node, "tlsSessions", 0, largest.node_tls_sessions),
            errors,
        ),
        {name: files.settings[name].place for name in FIELDS if name in files.settings},
        is_of_folder=True,
    )


def is_group_address(host: str) -> bool:
    """Whether it is a broadcast or multicast address, which no socket reaches."""
    try:
        return ipaddress.ip_address(host) in _MULTICAST_AND_ABOVE
    except ValueError:
        return False


def _count(port_count: int, most: int, node: yaml.Node) -> int:
    count = fields.whole(node, "sockets", 0, most)
    if port_count and count <= port_count:
        problem = (
            f"sockets must be at least {port_count + 1}: each port of listen takes one, and so does each peer"
        )
        raise error_at(node, problem)
    return count


def _http_port(node: yaml.Node) -> int:
    if node.value == "none":
        return 0
    if not isinstance(port := fields.number_in(node), int) or not 0 < port <= LAST_PORT:
        raise error_at(node, f"httpPort must be a port from 1 to {LAST_PORT}, or none")
    return port


def _entries(
    node: yaml.Node, name: str, example: str, parse: Callable[[yaml.Node], T], errors: Errors
) -> tuple[T, ...]:
    found = []
    for item in fields.items(node, name, _MOST_ENTRIES, example):
        with errors.tolerated():
            found.append(parse(item))
    return tuple(dict.fromkeys(found))


def _targets(errors: Errors, node: yaml.Node) -> tuple[Target, ...]:
    return _entries(node, "connect", '["db.example:5432", "*:123/udp"]', _target, errors)


def _target(node: yaml.Node) -> Target:
    form = "write HOST:PORT or HOST:PORT/udp, without spaces"
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, f"an entry of connect is not a destination; {form}")
    text = str(node.value)
    target = destinations.parse(re.sub("(?i)/tcp$", "", text))
    if target is None:
        raise error_at(node, f"{reprlib.repr(text)} in connect is not a destination; {form}")
    if is_group_address(target.host):
        raise error_at(node, f"connect has {target}, but sockets cannot send broadcasts or multicast")
    return target


def _host_ports(errors: Errors, node: yaml.Node) -> tuple[HostPort, ...]:
    return _entries(node, "listen", "[2121, 5300/udp]", _host_port, errors)


def _host_port(node: yaml.Node) -> HostPort:
    text = str(node.value) if isinstance(node, yaml.ScalarNode) else ""
    found = _PORT.fullmatch(str(fields.number_in(node) or text))
    if not (found and 0 < int(found[1]) <= LAST_PORT):
        entry = reprlib.repr(text) if text else "an entry"
        raise error_at(
            node, f"{entry} in listen is not a port; write PORT or PORT/udp, from 1 to {LAST_PORT}"
        )
    port = HostPort(int(found[1]), int(found[1]), is_udp=(found[2] or "").lower() == "udp")
    if port.is_reserved:
        node_ports = f"{CONSTANTS.node_port_min} to {CONSTANTS.node_port_max}"
        udp_ports = f"{CONSTANTS.dhcp_client_port}/udp for DHCP, and {CONSTANTS.mdns_port}/udp for mDNS"
        kept = f"{node_ports} for NodePorts, {udp_ports}"
        raise error_at(node, f"listen has {port}, but a node keeps {kept}")
    return port
