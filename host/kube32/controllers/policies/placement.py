"""kube32.io/placement: fastest: an Auto pod moves to the fastest node that takes it, if that is faster_node_ratio times
as fast as its own.

Where such a pod goes in any other move, and where it starts, is the scheduler's rule (scheduling.py).
"""

from kube32.client.informer import Informer
from kube32.contract import Limits
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.placer import Placer
from kube32.controllers.policies.own_moves import OwnMoves
from kube32.model.objects import (
    Key,
    Obj,
    is_finished,
    is_true,
    key_of,
    name_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.model.policies import mops_of, moves_by_itself, wants_fastest

_TRIGGER = "placement"
# What changes together is looked at together: a node that joins writes its object several times.
_SETTLE_S = 1.0


class FastestNode:
    """Follows nodes and pods."""

    def __init__(
        self, pods: Informer, nodes: Informer, placer: Placer, moves: OwnMoves, limits: Limits
    ) -> None:
        self._pods = pods
        self._nodes = nodes
        self._placer = placer
        self._moves = moves
        self._ratio = limits.faster_node_ratio
        self._retry_s = limits.pressure_move_ms / 1000
        self._due: Deadlines[Key] = Deadlines()
        self._concerned: set[Key] = set()
        pods.subscribe(self._on_pod)
        nodes.subscribe(self._on_node)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key = key_of(pod)
        if kind == "DELETED" or not (wants_fastest(pod) and moves_by_itself(pod)):
            self._concerned.discard(key)
            self._due.drop(key)
        else:
            self._concerned.add(key)
            self._look_soon(key)
        left = old is not None and node_of(old) and (kind == "DELETED" or node_of(old) != node_of(pod))
        if left or (is_finished(pod) and not is_finished(old or {})):
            self._look_at_all()  # there is room now

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        if kind != "DELETED" and (old is None or _offer(node) != _offer(old)):
            self._look_at_all()

    def _look_at_all(self) -> None:
        for key in self._concerned:
            self._look_soon(key)

    def _look_soon(self, key: Key) -> None:
        left_s = self._due.left_s(key)
        if left_s is None or left_s > _SETTLE_S:
            self._due.set(key, _SETTLE_S)

    async def run(self) -> None:
        """Moves pods until cancelled."""
        await self._due.run(self._look)

    async def _look(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not self._moves.can_move(pod):
            return
        target = await self._faster(pod)
        if target is None:
            return
        rest_s = self._moves.rest_s(pod)
        if rest_s > 0:
            self._due.set(key, rest_s)
        else:
            await self._moves.move(pod, target, _TRIGGER)

    async def _faster(self, pod: Obj) -> str | None:
        here = self._nodes.get("", node_of(pod))
        wanted = self._ratio * mops_of(here or {})
        if not any(mops_of(node) >= wanted for node in self._nodes.items.values()):
            return None  # no need to query any node
        if self._due.left_s(key_of(pod)) is None:
            # A node can regain capacity without any change to an object.
            self._due.set(key_of(pod), self._retry_s)
        place = await self._placer.elsewhere(pod)
        there = self._nodes.get("", place.node) if place.node is not None else None
        if here is None or there is None or not mops_of(here):
            return None
        return name_of(there) if mops_of(there) >= wanted else None


def _offer(node: Obj) -> tuple[object, ...]:
    """What the choice depends on."""
    status = status_of(node)
    offered = status.get("allocatable") or status.get("capacity")
    return mops_of(node), node["metadata"].get("labels"), spec_of(node), offered, is_true(node, "Ready")
