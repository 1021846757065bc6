"""The step `peer`, which scripts the server at the other end of a pod's socket."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model.destinations import Target
from kube32.testing import script
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.socket_scripts import (
    NO_SOCKETS,
    PeerReset,
    PeerScript,
    PeerSend,
    check_size,
    read_data,
    read_target,
)

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

_REQUEST_BYTES = 4096
_SCRIPT_FIELDS = ("greeting", "replies", "close")
_SINGLE_FIELDS = ("send", "reset", "refuse")
_TCP_FIELDS = ("greeting", "close", "reset", "refuse")


@dataclass(frozen=True, slots=True)
class ScriptPeer(Action):
    """Starts a peer, or replaces its script."""

    exchange: PeerScript
    acts = False
    is_input = True
    suits_setup = True

    @override
    async def run(self, rig: Rig) -> None:
        await rig.peers.follow(self.exchange)

    @override
    def problem(self, facts: Facts) -> str:
        facts.earlier.add(self.exchange.target)
        return ""

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_SOCKETS


@dataclass(frozen=True, slots=True)
class UsePeer(Action):
    """Has a peer send, or reset its connections."""

    exchange: PeerSend | PeerReset

    @override
    async def run(self, rig: Rig) -> None:
        await rig.until(lambda: rig.peers.use(self.exchange))

    @override
    def problem(self, facts: Facts) -> str:
        return missing_peer(self.exchange.target, facts)

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_SOCKETS


def missing_peer(target: Target, facts: Facts) -> str:
    """Returns the problem of a step whose peer no earlier step has scripted, or ""."""
    return "" if target in facts.earlier else "the test has no peer at this address; add a peer step to setup"


def read(node: yaml.Node, _: Path) -> tuple[str, ScriptPeer | UsePeer]:
    given = fields.mapping(node, "peer", ("address", *_SCRIPT_FIELDS, *_SINGLE_FIELDS, "format"))
    target = read_target(node, given)
    _check_combination(given, target)
    if "send" in given:
        data = read_data(given, "send", is_udp=target.is_udp)
        return f"{target} sends {len(data)} bytes", UsePeer(PeerSend(target, data))
    if fields.flag(given.get("reset"), "reset", False):
        return f"{target} resets", UsePeer(PeerReset(target))
    if fields.flag(given.get("refuse"), "refuse", False):
        return f"{target} refuses", ScriptPeer(PeerScript(target, refuses=True))
    replies = script.read_replies(given, _REQUEST_BYTES) if "replies" in given else {}
    for reply in replies.values():
        check_size(given["replies"], reply, is_udp=target.is_udp)
    greeting = read_data(given, "greeting", is_udp=False)
    closes = fields.flag(given.get("close"), "close", False)
    return f"{target} with {len(replies)} replies", ScriptPeer(PeerScript(target, greeting, replies, closes))


def _check_combination(given: Mapping[str, yaml.Node], target: Target) -> None:
    chosen = [name for name in (*_SINGLE_FIELDS, *_SCRIPT_FIELDS) if name in given]
    if len(chosen) > 1 and chosen[0] in _SINGLE_FIELDS:
        raise error_at(given[chosen[1]], f"{chosen[0]} and {chosen[1]} need a peer step each")
    for name in chosen:
        if target.is_udp and name in _TCP_FIELDS:
            raise error_at(given[name], f"{name} applies only to TCP, because UDP has no connections")
    if "reset" in given and not fields.flag(given["reset"], "reset", True):
        raise error_at(given["reset"], "reset can only be true")
