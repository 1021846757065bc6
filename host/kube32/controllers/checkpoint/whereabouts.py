"""Where the pod of a move is: the left column of "The controller's rule" (docs/internals/moves.md)."""

from enum import Enum

from kube32.client.informer import Informer
from kube32.contract import NAMES, text
from kube32.model.checkpoints import awaits, is_open, latest_periodic, phase_of
from kube32.model.objects import (
    Obj,
    annotation,
    has_started,
    is_deleting,
    key_of,
    name_of,
    namespace_of,
    node_of,
    status_of,
)


class Whereabouts(Enum):
    """What a move can find. What to do about it follows from this alone, also after a restart."""

    NOT_REPLACED = "the pod was never replaced for this Checkpoint"
    ON_ITS_WAY = "it was, and has not started since"
    STARTED = "it has started, so its state is there"
    GONE = "it is gone, being deleted, or another pod has its name"


def whereabouts(pod: Obj | None, checkpoint: Obj) -> Whereabouts:
    """Returns where the pod of an open move is."""
    phase, source = phase_of(checkpoint), status_of(checkpoint).get("nodeName")
    if phase == "Pending":
        return Whereabouts.NOT_REPLACED
    if pod is None or is_deleting(pod):
        return Whereabouts.GONE
    if annotation(pod, NAMES.ann_restore_from) == name_of(checkpoint):
        return Whereabouts.STARTED if has_started(pod) else Whereabouts.ON_ITS_WAY
    if phase == "Saving" and node_of(pod) == source:
        return Whereabouts.NOT_REPLACED
    return Whereabouts.GONE


def is_on_its_way(pod: Obj, checkpoints: Informer) -> bool:
    """Whether an open move sees to it that the pod starts: nobody else may delete it, whatever its node is."""
    name = annotation(pod, NAMES.ann_restore_from)
    checkpoint = checkpoints.get(namespace_of(pod), name) if name else None
    return checkpoint is not None and is_open(checkpoint) and awaits(pod, checkpoint)


def without_state(pod: Obj, checkpoints: Informer, cause: str) -> tuple[str | None, str]:
    """What a pod goes on from whose state is gone, or of no use, and the words for that.

    That is its latest periodic checkpoint, unless it was just that; None: it starts afresh.
    """
    latest = latest_periodic(checkpoints.items.values(), key_of(pod))
    if latest is None or name_of(latest) == annotation(pod, NAMES.ann_restore_from):
        return None, text.failures.restore_fresh(cause=cause)
    return name_of(latest), text.failures.restore_older(cause=cause, checkpoint=name_of(latest))


def memory_missing(pod: Obj) -> str | None:
    """Returns what the pod's node says if it has no memory left for its state, None if it does not say so."""
    for status in status_of(pod).get("containerStatuses") or []:
        waiting = (status.get("state") or {}).get("waiting") or {}
        if waiting.get("reason") == text.reasons.no_memory():
            return str(waiting.get("message") or waiting["reason"])
    return None


def restore_error(pod: Obj) -> str | None:
    """Returns the message of a failed restore, None if there was none."""
    for status in status_of(pod).get("containerStatuses") or []:
        terminated = (status.get("state") or {}).get("terminated") or {}
        if terminated.get("reason") == text.reasons.restore_error():
            return str(terminated.get("message") or terminated["reason"])
    return None
