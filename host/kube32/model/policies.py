"""What a pod's annotations say about moving by itself and about periodic checkpoints, and what a node says of its speed
("Policies" and "Periodic checkpoints and node loss" of the specification).
"""

from kube32.contract import NAMES
from kube32.formats.duration import duration_ms
from kube32.model.objects import Obj, annotation

NEVER, AUTO = "Never", "Auto"
_FASTEST = "fastest"


def moves_by_itself(pod: Obj) -> bool:
    """Whether the pod may move although nobody asks for it."""
    return annotation(pod, NAMES.ann_migration) == AUTO


def wants_fastest(pod: Obj) -> bool:
    """Whether the pod goes to the fastest node that takes it."""
    return annotation(pod, NAMES.ann_placement) == _FASTEST


def saved_every_s(pod: Obj) -> float | None:
    """Seconds between the pod's periodic checkpoints; None if it has none."""
    every_ms = duration_ms(annotation(pod, NAMES.ann_checkpoint_interval))
    if every_ms is None or annotation(pod, NAMES.ann_migration) == NEVER:
        return None
    return every_ms / 1000


def mops_of(node: Obj) -> float:
    """The node's speed as it reports it, 0 if it does not."""
    try:
        speed = float(annotation(node, NAMES.ann_interp_mops) or 0)
    except ValueError:
        return 0.0
    return speed if 0 < speed < float("inf") else 0.0
