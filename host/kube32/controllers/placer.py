"""Chooses nodes for pods with state: the scheduler's best node among those that can restore the pod (fit.py).

Nodes are queried in the scheduler's order, so a choice usually costs one request.
"""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial

from kube32.client.api import ApiClient
from kube32.client.informer import Informer
from kube32.contract import NAMES
from kube32.controllers.bookings import Bookings
from kube32.controllers.fit import Capacity, obstacles
from kube32.controllers.node_queries import NodeQueries
from kube32.controllers.scheduling import Placement, Unfit, choose
from kube32.model.checkpoints import awaits
from kube32.model.footprint import Footprint
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    containers,
    has_started,
    is_finished,
    key_of,
    name_of,
    namespace_of,
    node_of,
    status_of,
)

# How long a node that refused a pod is skipped: longer than two other nodes may take to time out.
_REFUSAL_S = 150.0
# How long facts count that change by themselves: a node's lack of memory, the contents of a snapshot.
_TRANSIENT_S = 30.0


@dataclass(slots=True)
class _Notes:
    """What is known of one pod. A restart of the control plane forgets it, which costs a repeated attempt."""

    footprint: Footprint = field(default_factory=dict)
    snapshot: tuple[Footprint, float] | None = None
    refusals: dict[str, tuple[str, float]] = field(default_factory=dict)


class Placer:
    """Shared by the scheduler, moves, dry runs, evictions, the Auto policies and node-loss recovery."""

    def __init__(
        self, client: ApiClient, pods: Informer, nodes: Informer, checkpoints: Informer, bookings: Bookings
    ) -> None:
        self.bookings = bookings
        self._queries = NodeQueries(client)
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._notes: dict[Key, _Notes] = {}
        pods.subscribe(self._on_pod)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key = key_of(pod)
        if kind == "DELETED":
            self._notes.pop(key, None)
        elif annotation(pod, NAMES.ann_restore_from) is not None:
            notes = self._notes_of(pod)
            if has_started(pod):
                notes.refusals.clear()

    def _notes_of(self, pod: Obj) -> _Notes:
        if self._pods.get(*key_of(pod)) is None:
            return _Notes()
        return self._notes.setdefault(key_of(pod), _Notes())

    # --- footprints ---

    def awaited(self, pod: Obj) -> Obj | None:
        """The Checkpoint that the pod has yet to be restored from."""
        found = self._checkpoints.get(namespace_of(pod), annotation(pod, NAMES.ann_restore_from) or "")
        return found if found is not None and awaits(pod, found) else None

    async def footprint(self, pod: Obj, container: str = "") -> Footprint:
        """The footprint of the snapshot that the pod waits for, or else what it holds on its node."""
        if (checkpoint := self.awaited(pod)) is not None:
            return saved_footprint(checkpoint)
        if not node_of(pod):
            return {}
        live = await self._queries.footprint(pod, container or str(containers(pod)[0].get("name")))
        measured, until = self._notes_of(pod).snapshot or ({}, 0.0)
        if _now() >= until:
            return live
        # Tables never shrink, and a node may report only their initial size.
        tables = max(measured.get("tableElements", 0), live.get("tableElements", 0))
        return {**measured, **live, "tableElements": tables}

    def note_snapshot(self, pod: Obj, footprint: Footprint) -> None:
        """Remembers what a snapshot has shown, for the fields that the pod's node does not report."""
        self._notes_of(pod).snapshot = footprint, _now() + _TRANSIENT_S

    def note_refusal(self, pod: Obj, cause: str, *, transient: bool = False) -> None:
        """The pod's node did not restore it, and is skipped for a while."""
        until = _now() + (_TRANSIENT_S if transient else _REFUSAL_S)
        self._notes_of(pod).refusals[node_of(pod)] = cause, until

    # --- choices ---

    async def pick(self, pod: Obj, footprint: Footprint, best: Callable[[Unfit], Placement]) -> Placement:
        """Calls `best` with the nodes ruled out so far, until it names one that can restore the pod, or none.

        Nothing is awaited after the decision, so the caller can book the node before another pod is placed.
        """
        notes = self._notes_of(pod)
        notes.footprint = footprint
        unfit = {node: [cause] for node, (cause, until) in notes.refusals.items() if _now() < until}
        asked: dict[str, Capacity] = {}
        while (placement := best(unfit)).node is not None:
            name = placement.node
            if name not in asked:
                asked[name] = await self._capacity(name)
            elif found := obstacles(pod, footprint, asked[name], self._incoming(name, pod, asked[name])):
                unfit[name] = found
            else:
                break
        return placement

    def best_other(self, pod: Obj, unfit: Unfit, *, allow_cordoned: bool = False) -> Placement:
        """The scheduler's choice among the nodes that are neither `unfit` nor the pod's own."""
        nodes, load = [*self._nodes.items.values()], self.bookings.load
        return choose(pod, nodes, load, exclude=(node_of(pod),), allow_cordoned=allow_cordoned, unfit=unfit)

    async def elsewhere(
        self, pod: Obj, footprint: Footprint | None = None, *, allow_cordoned: bool = False
    ) -> Placement:
        """The best node other than the pod's own."""
        best = partial(self.best_other, pod, allow_cordoned=allow_cordoned)
        if (placement := best({})).node is None:
            return placement
        return await self.pick(pod, await self.footprint(pod) if footprint is None else footprint, best)

    async def survey(self, pod: Obj, nodes: Sequence[Obj]) -> Unfit:
        """The obstacles on each of these nodes."""
        footprint, names = await self.footprint(pod), [name_of(node) for node in nodes]
        capacities = await asyncio.gather(*map(self._capacity, names))
        return {
            name: obstacles(pod, footprint, capacity, self._incoming(name, pod, capacity))
            for name, capacity in zip(names, capacities, strict=True)
        }

    async def _capacity(self, name: str) -> Capacity:
        return await self._queries.capacity(self._nodes.get("", name) or {"metadata": {"name": name}})

    def _incoming(self, node: str, besides: Obj, capacity: Capacity) -> list[tuple[Obj, Footprint]]:
        """The pods that are booked on the node or bound to it, and that its answer may not include yet."""
        booked, found = self.bookings.booked_on(node), []
        for key, notes in self._notes.items():
            pod = self._pods.get(*key)
            if pod is None or key == key_of(besides) or (node_of(pod) != node and key not in booked):
                continue
            if (checkpoint := self.awaited(pod)) is not None and not is_finished(pod):
                found.append((pod, saved_footprint(checkpoint)))
            elif not capacity.held_by(pod) and (node_of(pod) != node or _is_running(pod)):
                found.append((pod, notes.footprint))
        return found


def saved_footprint(checkpoint: Obj) -> Footprint:
    """The footprint of the state that a Checkpoint holds."""
    return dict(status_of(checkpoint).get("footprint") or {})


def _is_running(pod: Obj) -> bool:
    return any("running" in (s.get("state") or {}) for s in status_of(pod).get("containerStatuses") or ())


def _now() -> float:
    return asyncio.get_running_loop().time()
