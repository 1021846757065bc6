"""Memory pressure: the Auto pod that requests the most memory leaves the node, one in pressure_move_ms.

A pod that no other node takes stays, and the next largest goes. A move frees its memory only when it is over.
"""

import asyncio

from kube32.client.informer import Informer
from kube32.contract import Limits
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.placer import Placer
from kube32.controllers.policies.own_moves import OwnMoves
from kube32.controllers.resources import requests
from kube32.model.objects import Obj, is_true, key_of, name_of, node_of

_TRIGGER = "memory-pressure"


class MemoryPressure:
    """Follows nodes."""

    def __init__(
        self, pods: Informer, nodes: Informer, placer: Placer, moves: OwnMoves, limits: Limits
    ) -> None:
        self._pods = pods
        self._nodes = nodes
        self._placer = placer
        self._moves = moves
        self._pause_s = limits.pressure_move_ms / 1000
        self._moved_at: dict[str, float] = {}
        self._due: Deadlines[str] = Deadlines()
        nodes.subscribe(self._on_node)

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        name = name_of(node)
        if kind == "DELETED":
            self._due.drop(name)
        elif is_true(node, "MemoryPressure") and name not in self._due:
            moved_at = self._moved_at.get(name, float("-inf"))
            self._due.set(name, max(0.0, moved_at + self._pause_s - asyncio.get_running_loop().time()))

    async def run(self) -> None:
        """Moves pods until cancelled."""
        await self._due.run(self._relieve)

    async def _relieve(self, name: str) -> None:
        node = self._nodes.get("", name)
        if node is None or not is_true(node, "MemoryPressure"):
            return
        self._due.set(name, self._pause_s)
        found = await self._largest(name)
        if found is not None:
            await self._moves.move(*found, _TRIGGER)
            self._moved_at[name] = asyncio.get_running_loop().time()

    async def _largest(self, node: str) -> tuple[Obj, str] | None:
        """The pod that goes, and where to."""
        pods = [p for p in self._pods.items.values() if node_of(p) == node and self._moves.can_move(p)]
        for pod in sorted(pods, key=lambda p: (-requests(p).get("memory", 0), key_of(p))):
            if self._moves.rest_s(pod) > 0:
                continue
            place = await self._placer.elsewhere(pod)
            if place.node is not None:
                return pod, place.node
        return None
