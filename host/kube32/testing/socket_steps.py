"""Reads the steps `peer`, `wait: {peer: ...}` and `send`, which stand at the other end of a pod's sockets."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from kube32.contract import ABI
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model import destinations
from kube32.model.destinations import Target
from kube32.model.sockets import LAST_PORT
from kube32.testing import script

_REQUEST_BYTES = 4096
_DATAGRAM_BYTES = ABI.limits["net_datagram_bytes"]
_SCRIPT_FIELDS = ("greeting", "replies", "close")
_SINGLE_FIELDS = ("send", "reset", "refuse")
_TCP_FIELDS = ("greeting", "close", "reset", "refuse")
_PORT = re.compile(r"([1-9][0-9]{0,4})(/udp)?", re.ASCII | re.IGNORECASE)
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


def read_peer(node: yaml.Node, _: Path) -> tuple[str, PeerScript | PeerSend | PeerReset]:
    """The step's summary and action. Raises TextError."""
    given = fields.mapping(node, "peer", ("address", *_SCRIPT_FIELDS, *_SINGLE_FIELDS, "format"))
    target = _target(node, given)
    _check_combination(given, target)
    if "send" in given:
        data = _data(given, "send", is_udp=target.is_udp)
        return f"{target} sends {len(data)} bytes", PeerSend(target, data)
    if fields.flag(given.get("reset"), "reset", False):
        return f"{target} resets", PeerReset(target)
    if fields.flag(given.get("refuse"), "refuse", False):
        return f"{target} refuses", PeerScript(target, refuses=True)
    replies = script.read_replies(given, _REQUEST_BYTES) if "replies" in given else {}
    for reply in replies.values():
        _check_size(given["replies"], reply, is_udp=target.is_udp)
    greeting = _data(given, "greeting", is_udp=False)
    closes = fields.flag(given.get("close"), "close", False)
    return f"{target} with {len(replies)} replies", PeerScript(target, greeting, replies, closes)


def read_wait(node: yaml.Node) -> tuple[str, PeerWait]:
    """The step's summary and action. Raises TextError."""
    known = ("address", "received", "format")
    given = {"address": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "peer", known)
    target = _target(node, given)
    data = _data(given, "received", is_udp=target.is_udp)
    return f"peer {target}", PeerWait(target, data, script.is_text(given))


def read_send(node: yaml.Node, _: Path) -> tuple[str, Send]:
    """The step's summary and action. Raises TextError."""
    given = fields.mapping(node, "send", ("port", "data", "expect", "close", "format"))
    port = _port(node, given)
    is_udp = port.endswith("/udp")
    if given.keys().isdisjoint(("data", "expect", "close")):
        raise error_at(node, "send needs data, expect or close")
    data = _data(given, "data", is_udp=is_udp)
    expected = _data(given, "expect", is_udp=is_udp)
    closes = fields.flag(given.get("close"), "close", False)
    return f"{len(data)} bytes to port {port}", Send(port, data, expected, closes, script.is_text(given))


def _target(node: yaml.Node, given: _Fields) -> Target:
    written = fields.text(given["address"], "address") if "address" in given else ""
    target = destinations.parse(written)
    if target is None or target.has_wildcard:
        raise error_at(
            given.get("address", node),
            "peer needs the address that the pod connects to, such as db.example:5432 or pool.ntp.org:123/udp",
        )
    return target


def _port(node: yaml.Node, given: _Fields) -> str:
    written = fields.text(given["port"], "port") if "port" in given else ""
    found = _PORT.fullmatch(written)
    if found is None or int(found[1]) > LAST_PORT:
        raise error_at(given.get("port", node), "send needs a host port of the pod, such as 21 or 53/udp")
    return written.lower()


def _check_combination(given: _Fields, target: Target) -> None:
    chosen = [name for name in (*_SINGLE_FIELDS, *_SCRIPT_FIELDS) if name in given]
    if len(chosen) > 1 and chosen[0] in _SINGLE_FIELDS:
        raise error_at(given[chosen[1]], f"{chosen[0]} and {chosen[1]} need a peer step each")
    for name in chosen:
        if target.is_udp and name in _TCP_FIELDS:
            raise error_at(given[name], f"{name} applies only to TCP, because UDP has no connections")
    if "reset" in given and not fields.flag(given["reset"], "reset", True):
        raise error_at(given["reset"], "reset can only be true")


def _data(given: _Fields, name: str, *, is_udp: bool) -> bytes:
    """Empty if the field is absent."""
    if name not in given:
        return b""
    data = script.read_bytes(given[name], given)
    if not data:
        raise error_at(given[name], f"{name} is empty; quote text that starts with #")
    _check_size(given[name], data, is_udp=is_udp)
    return data


def _check_size(node: yaml.Node, data: bytes, *, is_udp: bool) -> None:
    if is_udp and len(data) > _DATAGRAM_BYTES:
        raise error_at(node, f"a pod's datagrams have at most {_DATAGRAM_BYTES} bytes, not {len(data)}")
