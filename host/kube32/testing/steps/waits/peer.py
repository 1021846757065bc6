"""Waits until a peer has got a connection, a datagram or certain bytes."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.testing import script
from kube32.testing.action import Facts, OnCable
from kube32.testing.socket_scripts import NO_SOCKETS, PeerWait, read_data, read_target
from kube32.testing.steps.peer import missing_peer
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForPeer(Wait):
    exchange: PeerWait

    @override
    async def run(self, rig: Rig) -> None:
        await self.repeat(rig, lambda: rig.peers.use(self.exchange))

    @override
    def problem(self, facts: Facts) -> str:
        return missing_peer(self.exchange.target, facts)

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_SOCKETS


def read(node: yaml.Node) -> tuple[str, ForPeer]:
    known = ("address", "received", "format")
    given = {"address": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "peer", known)
    target = read_target(node, given)
    data = read_data(given, "received", is_udp=target.is_udp)
    return f"peer {target}", ForPeer(PeerWait(target, data, script.is_text(given)))
