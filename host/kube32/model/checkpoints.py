"""What a Checkpoint is for, whether a move is over, and whose state a pod waits for."""

from collections.abc import Iterable

from kube32.contract import NAMES, text
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    condition,
    has_started,
    is_deleting,
    is_finished,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    version_of,
)

PERIODIC = "periodic"
_IMPORT = "import"
EVICTION = "eviction"
_OVER = ("Completed", "Failed")


def phase_of(checkpoint: Obj) -> str:
    """status.phase, Pending if missing."""
    return str(status_of(checkpoint).get("phase") or "Pending")


def is_open(checkpoint: Obj) -> bool:
    """Whether it is a move that is not over. Until then every copy of the pod's state is kept."""
    return spec_of(checkpoint).get("action") == "Move" and phase_of(checkpoint) not in _OVER


def is_over(checkpoint: Obj) -> bool:
    """Whether it is Completed or Failed: no pod may be replaced in its name any more."""
    return phase_of(checkpoint) in _OVER


def is_stored(checkpoint: Obj) -> bool:
    """Whether it is the move of a pod that waits for a node, and has its state in the control plane for good."""
    return is_open(checkpoint) and phase_of(checkpoint) == "Saved"


def frees_copies(checkpoint: Obj) -> bool:
    """Whether nodes need not keep copies for it."""
    return is_over(checkpoint) or is_stored(checkpoint)


def awaits(pod: Obj, checkpoint: Obj) -> bool:
    """Whether the pod has yet to start with the state of this Checkpoint. If that is open, the pod is on its way."""
    named = annotation(pod, NAMES.ann_restore_from) == name_of(checkpoint)
    return named and not has_started(pod) and not is_deleting(pod)


def is_held_up(pod: Obj) -> bool:
    """Whether the pod is frozen or being restored. Then it will soon take requests again, with its state.

    Not if no node has room for it: that may last.
    """
    if (
        is_deleting(pod)
        or is_finished(pod)
        or (condition(pod, "PodScheduled") or {}).get("status") == "False"
    ):
        return False
    ready = condition(pod, "Ready") or {}
    return ready.get("reason") == text.reasons.frozen() or annotation(pod, NAMES.ann_restore_from) is not None


def is_import(checkpoint: Obj) -> bool:
    """Whether its snapshot is written by a user, so that no pod has to be saved."""
    imported = labels_of(checkpoint).get(NAMES.label_trigger) == _IMPORT
    return imported and spec_of(checkpoint).get("action") != "Move"


def is_eviction(checkpoint: Obj) -> bool:
    """Whether it is the move of a pod that was evicted."""
    return labels_of(checkpoint).get(NAMES.label_trigger) == EVICTION


def may_wait(checkpoint: Obj) -> bool:
    """Whether its pod may wait for a node if no other takes it now. The budgets were asked."""
    return is_eviction(checkpoint) and annotation(checkpoint, NAMES.ann_may_wait) == "true"


def has_failed_eviction(checkpoint: Obj) -> bool:
    """Whether it is the move of an eviction, which has failed, and nobody wanted that."""
    wanted = bool(spec_of(checkpoint).get("cancel")) or is_deleting(checkpoint)
    return is_eviction(checkpoint) and phase_of(checkpoint) == "Failed" and not wanted


def was_drained(checkpoint: Obj) -> bool:
    """Whether a drain has passed over its pod, which then must not return to the cordoned source."""
    is_cancelled = bool(spec_of(checkpoint).get("cancel")) or is_deleting(checkpoint)
    return annotation(checkpoint, NAMES.ann_drained) == "true" and not is_cancelled


def is_kept(checkpoint: Obj) -> bool:
    """Whether it stays until somebody deletes it."""
    return annotation(checkpoint, NAMES.ann_keep) == "true"


def is_periodic(checkpoint: Obj) -> bool:
    """Whether it was taken because the pod has a checkpoint interval."""
    return labels_of(checkpoint).get(NAMES.label_trigger) == PERIODIC


def has_data(checkpoint: Obj) -> bool:
    """Whether the control plane has its snapshot, as far as the object says."""
    status = status_of(checkpoint)
    return "sizeBytes" in status and "dataGone" not in status


def latest_periodic(checkpoints: Iterable[Obj], pod: Key) -> Obj | None:
    """The newest periodic checkpoint of a pod that it can go on from.

    Not by the clock, which may be set back, nor by who was written last: people change labels and annotations.
    """
    found = [c for c in checkpoints if _is_of(c, pod) and phase_of(c) == "Saved" and has_data(c)]
    return max(found, key=lambda c: int(status_of(c).get("order") or version_of(c)), default=None)


def _is_of(checkpoint: Obj, pod: Key) -> bool:
    name = spec_of(checkpoint).get("podName")
    return is_periodic(checkpoint) and (namespace_of(checkpoint), name) == pod and not is_deleting(checkpoint)


def is_backup(checkpoint: Obj) -> bool:
    """Whether it is a saved state that somebody asked for."""
    saved = status_of(checkpoint).get("phase") == "Saved"
    return saved and not is_periodic(checkpoint) and not is_open(checkpoint)
