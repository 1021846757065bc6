"""Which pods are deleted first if there are too many: as Kubernetes' ReplicaSet controller chooses."""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

from kube32.formats.times import unix_seconds
from kube32.model.objects import Obj, annotation, condition, name_of, node_of, status_of

_DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
_PHASES = {"Pending": 0, "Unknown": 1}
_INT32 = 1 << 31


def in_deletion_order(
    pods: Iterable[Obj], holds: Callable[[Obj], bool], related: Iterable[Obj] = ()
) -> list[Obj]:
    """Returns the pods, the first to delete in front. A pod goes earlier if its node has more of the `related` ones.

    Pods that are frozen or move go last, since they carry state.
    """
    on_node = Counter(node_of(p) for p in related if node_of(p))
    return sorted(pods, key=lambda p: _rank(p, holds(p), on_node[node_of(p)]))


def _rank(pod: Obj, held: bool, neighbours: int) -> tuple[Any, ...]:
    status = status_of(pod)
    ready = condition(pod, "Ready") or {}
    return (
        held,
        bool(node_of(pod)),
        _PHASES.get(str(status.get("phase") or "Pending"), 2),
        ready.get("status") == "True",
        deletion_cost(pod),
        -neighbours,
        -(unix_seconds(ready.get("lastTransitionTime")) or 0.0) if ready.get("status") == "True" else 0.0,
        -restarts(pod),
        -(unix_seconds(pod["metadata"].get("creationTimestamp")) or 0.0),
        name_of(pod),
    )


def deletion_cost(pod: Obj) -> int:
    """Returns the pod's deletion cost, 0 if it is missing or not a number."""
    value = annotation(pod, _DELETION_COST) or "0"
    try:
        cost = int(value)
    except ValueError:
        return 0
    return cost if -_INT32 <= cost < _INT32 else 0


def restarts(pod: Obj) -> int:
    """Returns the restarts of all containers."""
    status = status_of(pod)
    rows = [*(status.get("initContainerStatuses") or []), *(status.get("containerStatuses") or [])]
    return sum(int(row.get("restartCount") or 0) for row in rows)


def created_at(pod: Obj) -> tuple[float, str]:
    """Sorts pods by age, the oldest first."""
    return (unix_seconds(pod["metadata"].get("creationTimestamp")) or 0.0), name_of(pod)
