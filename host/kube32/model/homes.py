"""A project's program has a home: the node that it is pinned to (docs/guide/moves.md#a-programs-home)."""

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, labels_of, node_of
from kube32.model.policies import moves_by_itself

DISPLACED, MOVED = "displaced", "moved"
"""The values of kube32.io/away: the cluster has taken the pod from its node, or a user has."""


def home_of(pod: Obj, owner: Obj | None) -> str:
    """The pod's home, or "" unless the pod or its Deployment belongs to a project."""
    is_program = any(labels_of(obj).get(NAMES.label_project) for obj in (pod, owner or {}))
    return (annotation(pod, NAMES.ann_pinned_to) or "") if is_program else ""


def is_away(pod: Obj) -> bool:
    """Whether the pod is pinned to a node and not bound to it."""
    return annotation(pod, NAMES.ann_pinned_to) not in (None, "", node_of(pod))


def returns_home(pod: Obj) -> bool:
    """Whether a program's pod is away, and the cluster will bring it back."""
    return is_away(pod) and annotation(pod, NAMES.ann_away) == DISPLACED and not moves_by_itself(pod)
