"""The label selectors of workloads: matchLabels and matchExpressions."""

from kube32.model import label_selectors
from kube32.model.objects import Obj, namespace_of, spec_of


def selects(owner: Obj, pod: Obj) -> bool:
    """Whether the owner selects the pod. They must be in the same namespace."""
    meta = pod["metadata"]
    same = namespace_of(owner) == namespace_of(pod)
    return same and matches(spec_of(owner).get("selector") or {}, meta.get("labels") or {})


def matches(selector: Obj, labels: dict[str, str]) -> bool:
    """Whether the selector matches the labels. As in Kubernetes' workloads, an empty one matches nothing."""
    wanted = selector.get("matchLabels") or selector.get("matchExpressions")
    return bool(wanted) and label_selectors.selects(selector, labels)
