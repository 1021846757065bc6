"""Conditions as Kubernetes keeps them: one of each type, whose lastTransitionTime is that of its latest new status."""

from collections.abc import Sequence

from kube32.formats.times import now_rfc3339
from kube32.model.objects import Obj


def with_condition(
    conditions: Sequence[Obj],
    kind: str,
    status: str,
    reason: str,
    message: str,
    generation: int | None = None,
) -> list[Obj]:
    """Returns the conditions with this one added or changed, in their order. Equal ones keep their times.

    `generation` is that of the object which the condition is about, as observedGeneration.
    """
    old = next((c for c in conditions if c.get("type") == kind), None)
    since = old.get("lastTransitionTime") if old is not None and old.get("status") == status else None
    fresh: Obj = {
        "type": kind,
        "status": status,
        "reason": reason,
        "message": message,
        "lastTransitionTime": since or now_rfc3339(),
    }
    if generation is not None:
        fresh["observedGeneration"] = generation
    if old is None:
        return [*conditions, fresh]
    return [fresh if c is old else c for c in conditions]
