"""What a PodDisruptionBudget allows: the API server asks before an eviction, its controller writes it into the status.

A pod counts as missing from its deletion on, or while it is not Ready. So a pod that moves is missing for as long as it
is held.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass

from kube32.model.label_selectors import selects
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    labels_of,
    namespace_of,
    spec_of,
    uid_of,
)
from kube32.model.shares import resolve

# Returns how many pods an owner is to have, None if it does not say so.
ScaleOf = Callable[[str, Obj], int | None]


@dataclass(frozen=True, slots=True)
class Room:
    """The pods of a budget: how many there are to be, have to be there, and are there."""

    expected: int
    desired: int
    healthy: int

    @property
    def allowed(self) -> int:
        """How many may be evicted now."""
        return max(self.healthy - self.desired, 0) if self.expected else 0


def covers(budget: Obj, pod: Obj) -> bool:
    """Whether the budget is about the pod. Without a selector it is about none, with an empty one about all."""
    selector = spec_of(budget).get("selector")
    same = namespace_of(budget) == namespace_of(pod)
    return same and selector is not None and selects(selector, labels_of(pod))


def is_healthy(pod: Obj) -> bool:
    """Whether the pod counts as there."""
    return is_true(pod, "Ready") and not is_deleting(pod) and not is_finished(pod)


def room(budget: Obj, pods: Iterable[Obj], scale_of: ScaleOf, leaving: Collection[str] = frozenset()) -> Room:
    """Returns what there is of the budget's pods. `pods` may hold others, `scale_of` gets namespace and owner.

    `leaving` are the uids of pods that will be missing in a moment.
    """
    spec = spec_of(budget)
    own = [pod for pod in pods if covers(budget, pod) and not is_finished(pod)]
    healthy = sum(is_healthy(pod) and uid_of(pod) not in leaving for pod in own)
    least, most = spec.get("minAvailable"), spec.get("maxUnavailable")
    if isinstance(least, int):
        return Room(len(own), least, healthy)
    expected = _expected(namespace_of(budget), own, scale_of)
    if least is not None:
        return Room(expected, resolve(least, expected, up=True), healthy)
    missing = 0 if most is None else resolve(most, expected, up=True)
    return Room(expected, max(expected - missing, 0), healthy)


def _expected(namespace: str, pods: list[Obj], scale_of: ScaleOf) -> int:
    """Returns how many pods their owners want. A pod without an owner counts by itself."""
    owners: dict[str, tuple[Obj, int]] = {}
    alone = 0
    for pod in pods:
        owner = controller_of(pod)
        if owner is None:
            alone += 1
        else:
            uid = str(owner.get("uid"))
            owners[uid] = owner, owners.get(uid, (owner, 0))[1] + 1
    wanted = alone
    for owner, count in owners.values():
        scale = scale_of(namespace, owner)
        wanted += count if scale is None else scale
    return wanted


def scale(owner: Obj | None) -> int | None:
    """Returns how many pods a workload is to have, None if it is gone or does not say so."""
    if owner is None:
        return None
    spec, status = spec_of(owner), owner.get("status") or {}
    for part, field in ((spec, "replicas"), (status, "desiredNumberScheduled"), (spec, "parallelism")):
        if isinstance(part.get(field), int):
            return int(part[field])
    return None
