"""Whether a pod can run on a node: selectors, node affinity, taints and tolerations, capabilities, storage."""

from collections.abc import Iterator, Mapping

from kube32.contract import NAMES
from kube32.model import label_selectors
from kube32.model.needs import granted_capabilities, volume_claims
from kube32.model.objects import Obj, annotation, labels_of, name_of, spec_of

_HARD_EFFECTS = ("NoSchedule", "NoExecute")


def matches_selector(node: Obj, selector: Mapping[str, str] | None) -> bool:
    """Whether the node has all the labels."""
    labels = labels_of(node)
    return all(labels.get(key) == value for key, value in (selector or {}).items())


def matches_required_affinity(node: Obj, pod: Obj) -> bool:
    """Whether the node matches a required term of the pod's node affinity, if there are any."""
    required = _node_affinity(pod).get("requiredDuringSchedulingIgnoredDuringExecution")
    if not required:
        return True
    return any(matches_term(node, term) for term in required.get("nodeSelectorTerms") or [])


def preferred_weight(node: Obj, pod: Obj) -> int:
    """Returns the sum of weights of the preferred terms that the node matches."""
    preferred = _node_affinity(pod).get("preferredDuringSchedulingIgnoredDuringExecution") or []
    return sum(int(p.get("weight", 0)) for p in preferred if matches_term(node, p.get("preference") or {}))


def _node_affinity(pod: Obj) -> Obj:
    return (spec_of(pod).get("affinity") or {}).get("nodeAffinity") or {}


def matches_term(node: Obj, term: Obj) -> bool:
    """Whether the node matches every expression of a nodeSelectorTerm. Nothing matches an empty term."""
    expressions, fields = term.get("matchExpressions") or [], term.get("matchFields") or []
    if not expressions and not fields:
        return False
    own = {"metadata.name": name_of(node)}
    return all(_holds(labels_of(node), e) for e in expressions) and all(_holds(own, f) for f in fields)


def _holds(labels: Mapping[str, str], expression: Obj) -> bool:
    """Only node selectors have the operators Gt and Lt."""
    if (operator := expression.get("operator")) in ("Gt", "Lt"):
        return _compares(labels.get(str(expression.get("key"))), operator, expression.get("values") or [])
    return label_selectors.holds(expression, labels)


def _compares(value: str | None, operator: str, values: list[str]) -> bool:
    try:
        number, bound = int(value or ""), int(values[0])
    except ValueError, IndexError:
        return False
    return number > bound if operator == "Gt" else number < bound


def _tolerates(toleration: Obj, taint: Obj) -> bool:
    if toleration.get("effect") and toleration["effect"] != taint.get("effect"):
        return False
    key = toleration.get("key") or ""
    if key and key != taint.get("key"):
        return False
    if toleration.get("operator") == "Exists":
        return True
    return bool(key) and (toleration.get("value") or "") == (taint.get("value") or "")


def toleration_of(pod: Obj, taint: Obj) -> Obj | None:
    """Returns the pod's first toleration for the taint, None if it has none."""
    return next((t for t in spec_of(pod).get("tolerations") or [] if _tolerates(t, taint)), None)


def tolerated(pod: Obj, taint: Obj) -> bool:
    """Whether the pod tolerates the taint."""
    return toleration_of(pod, taint) is not None


def untolerated_taints(node: Obj, pod: Obj) -> Iterator[Obj]:
    """Yields the taints that keep the pod off the node."""
    for taint in spec_of(node).get("taints") or []:
        if taint.get("effect") in _HARD_EFFECTS and not tolerated(pod, taint):
            yield taint


def soft_taints(node: Obj, pod: Obj) -> int:
    """Returns how many PreferNoSchedule taints of the node the pod does not tolerate."""
    taints = spec_of(node).get("taints") or []
    return sum(t.get("effect") == "PreferNoSchedule" and not tolerated(pod, t) for t in taints)


def missing_capability(node: Obj, pod: Obj) -> str | None:
    """Returns the first capability that the pod adds and the node does not have, None if it has all."""
    published = {c.strip() for c in (annotation(node, NAMES.ann_capabilities) or "").split(",")}
    return next((c for c in granted_capabilities(pod) if c not in published), None)


def lacks_storage(node: Obj, pod: Obj) -> bool:
    """Whether the pod needs storage on the node, and the node says that it has none."""
    return annotation(node, NAMES.ann_storage) == "false" and next(volume_claims(pod), None) is not None
