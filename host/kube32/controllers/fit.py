"""Decides whether a node can restore a pod. Every migration and restore asks `obstacles`, through placer.py.

Pure. What is not known is no obstacle: the node itself checks again, and its refusal sends the pod to the next one.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from kube32.contract import text
from kube32.controllers import _socket_needs
from kube32.controllers.resources import requests
from kube32.model.blockers import pinned_digest
from kube32.model.footprint import Footprint, memory_limit, reserved_bytes
from kube32.model.objects import Obj, containers, key_of

_UNITS = {
    "moduleBytes": text.fit.module_bytes(),
    "filesBytes": text.fit.files_bytes(),
    "volumeBytes": text.fit.volume_bytes(),
    "volumeFiles": text.fit.volume_files(),
    "configBytes": text.fit.config_bytes(),
    "channels": text.fit.channels(),
    "tableElements": text.fit.table_elements(),
    "eventBytes": text.fit.event_bytes(),
}


@dataclass(frozen=True, slots=True)
class Capacity:
    """A node's answer to GET /capacity (contract/kubelet.yaml). None: not known, or not counted there."""

    limits: Mapping[str, int] = field(default_factory=dict)
    free_bytes: int | None = None
    largest_bytes: int | None = None
    pod_overhead_bytes: int = 0
    pods: Mapping[str, int] = field(default_factory=dict)
    modules: frozenset[str] | None = None
    assets: frozenset[str] | None = None
    socket_bytes: int = 0
    tls_session_bytes: int = 0

    def held_by(self, pod: Obj) -> int:
        """The memory that the pod, or its frozen copy, has on the node."""
        return self.pods.get("/".join(key_of(pod)), 0)


def obstacles(
    pod: Obj, footprint: Footprint, capacity: Capacity, incoming: Sequence[tuple[Obj, Footprint]] = ()
) -> list[str]:
    """Returns every reason why the node cannot restore the pod. `incoming` are other pods on their way there."""
    found = [*_memory(pod, footprint, capacity, incoming)]
    for name, unit in _UNITS.items():
        limit = capacity.limits.get(name)
        if limit is not None and footprint.get(name, 0) > limit:
            found.append(text.fit.limit(found=footprint[name], what=unit, limit=limit))
    assets = footprint.get("assets")
    if assets and capacity.assets is not None and assets not in capacity.assets:
        found.append(text.fit.assets(name=assets))
    return found


def _memory(
    pod: Obj, footprint: Footprint, capacity: Capacity, incoming: Sequence[tuple[Obj, Footprint]]
) -> Iterator[str]:
    size = footprint.get("memoryBytes", 0)
    if _limit(pod) is None and size > capacity.limits.get("memoryBytes", size):
        yield text.fit.default_memory(found=size, limit=capacity.limits["memoryBytes"])
        return
    if capacity.free_bytes is None:
        return
    promised = sum(max(0, _cost(other, its, capacity) - capacity.held_by(other)) for other, its in incoming)
    own = capacity.held_by(pod)  # a copy there resumes, or is dropped before the restore
    free, needed = max(own, capacity.free_bytes + own - promised), _cost(pod, footprint, capacity)
    block = needed - _overhead(pod, capacity)
    if capacity.modules is not None and pinned_digest(pod) not in capacity.modules:
        needed += footprint.get("moduleBytes", 0)
    if needed > free:
        yield text.fit.free_memory(needed=needed, free=free)
    elif not own and capacity.largest_bytes is not None and block > capacity.largest_bytes:
        yield text.fit.fragmented(needed=block, free=capacity.largest_bytes)


def _cost(pod: Obj, footprint: Footprint, capacity: Capacity) -> int:
    size = int(footprint.get("memoryBytes", 0))
    if not capacity.pod_overhead_bytes:
        return size
    reserved = reserved_bytes(_limit(pod), footprint.get("memoryMaxPages"))
    return max(size, reserved) + _overhead(pod, capacity)


def _overhead(pod: Obj, capacity: Capacity) -> int:
    """What a node with a fixed pool charges beside the linear memory."""
    sockets = _socket_needs.charge(requests(pod), capacity.socket_bytes, capacity.tls_session_bytes)
    return capacity.pod_overhead_bytes + sockets


def _limit(pod: Obj) -> int | None:
    return memory_limit(containers(pod)[0])
