"""What the steps `peer`, `wait: {peer: ...}` and `send` do at the other end of a pod's sockets."""

from collections.abc import Mapping
from dataclasses import dataclass, field

import yaml

from kube32.contract import ABI
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model import destinations
from kube32.model.destinations import Target
from kube32.testing import script

NO_SOCKETS = "the USB link carries no sockets of pods"
_DATAGRAM_BYTES = ABI.limits["net_datagram_bytes"]
_Fields = Mapping[str, yaml.Node]


@dataclass(frozen=True, slots=True)
class PeerScript:
    """How a peer behaves from now on. One that `closes` does so after its first reply, or without any at once."""

    target: Target
    greeting: bytes = b""
    replies: Mapping[bytes, bytes] = field(default_factory=dict)
    closes: bool = False
    refuses: bool = False


@dataclass(frozen=True, slots=True)
class PeerSend:
    """A peer sends on its newest connection, or to the sender of its last datagram."""

    target: Target
    data: bytes


@dataclass(frozen=True, slots=True)
class PeerReset:
    """A peer resets its open connections."""

    target: Target


@dataclass(frozen=True, slots=True)
class PeerWait:
    """Waits until a peer has received `data`, or, if that is empty, has got a connection or a datagram."""

    target: Target
    data: bytes
    is_text: bool


@dataclass(frozen=True, slots=True)
class Send:
    """Sends to a host port, which is written as "21" or "53/udp", and waits for the `expected` bytes."""

    port: str
    data: bytes
    expected: bytes
    closes: bool
    is_text: bool


PeerUse = PeerSend | PeerReset | PeerWait
"""The steps that need an earlier PeerScript."""


def read_target(node: yaml.Node, given: _Fields) -> Target:
    written = fields.text(given["address"], "address") if "address" in given else ""
    target = destinations.parse(written)
    if target is None or target.has_wildcard:
        raise error_at(
            given.get("address", node),
            "peer needs the address that the pod connects to, such as db.example:5432 or pool.ntp.org:123/udp",
        )
    return target


def read_data(given: _Fields, name: str, *, is_udp: bool) -> bytes:
    """Empty if the field is absent."""
    if name not in given:
        return b""
    data = script.read_bytes(given[name], given)
    if not data:
        raise error_at(given[name], f"{name} is empty; quote text that starts with #")
    check_size(given[name], data, is_udp=is_udp)
    return data


def check_size(node: yaml.Node, data: bytes, *, is_udp: bool) -> None:
    if is_udp and len(data) > _DATAGRAM_BYTES:
        raise error_at(node, f"a pod's datagrams have at most {_DATAGRAM_BYTES} bytes, not {len(data)}")
