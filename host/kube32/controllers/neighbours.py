"""Pod affinity: which nodes a pod wants to be near to or away from, because of the pods that run there."""

from collections.abc import Callable, Iterator, Sequence

from kube32.contract import text
from kube32.controllers.load import Load, Tenant
from kube32.controllers.workloads.selectors import matches
from kube32.model.objects import Obj, labels_of, name_of, namespace_of, spec_of

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
# A node label and its value: the place that a term is about.
_Place = tuple[str, str]


def matters(pod: Obj, load: Load) -> bool:
    """Whether the pods that run have a say in where this one goes. For most they have none, which costs nothing."""
    affinity = spec_of(pod).get("affinity") or {}
    return load.repelling > 0 or bool(affinity.get("podAffinity") or affinity.get("podAntiAffinity"))


def wants_company(pod: Obj) -> bool:
    """Whether the pod has to run near others, and so may find a node when one of these has found its own."""
    return bool(_terms(pod, "podAffinity", _REQUIRED))


class Neighbours:
    """What the pods that run say about where one more pod may go."""

    def __init__(self, pod: Obj, nodes: Sequence[Obj], load: Load) -> None:
        self._labels = {name_of(node): labels_of(node) for node in nodes}
        self._tenants = [t for t in load.tenants(pod) if t.node in self._labels]
        self._near = [self._near_to(pod, term) for term in _terms(pod, "podAffinity", _REQUIRED)]
        self._away = self._places(pod, _terms(pod, "podAntiAffinity", _REQUIRED))
        self._repelled = {
            place
            for tenant in self._tenants
            for term in tenant.repels
            if _covers(term, tenant.namespace, Tenant("", namespace_of(pod), labels_of(pod)))
            for place in self._place(tenant.node, term)
        }
        self._liked = [
            (int(row.get("weight", 0)) * sign, self._places(pod, [row.get("podAffinityTerm") or {}]))
            for kind, sign in (("podAffinity", 1), ("podAntiAffinity", -1))
            for row in _terms(pod, kind, _PREFERRED)
        ]

    def refusal(self, node: Obj) -> Callable[..., str] | None:
        """Returns the text that says why the pod cannot go to the node; None if it can."""
        own = set(labels_of(node).items())
        if any(not own & places for places in self._near):
            return text.scheduling.pod_affinity
        if own & self._away:
            return text.scheduling.pod_anti_affinity
        return text.scheduling.pod_repelled if own & self._repelled else None

    def liking(self, node: Obj) -> float:
        """Returns the sum of the weights of the preferred terms, from -1 to 1 for each."""
        own = set(labels_of(node).items())
        return sum(weight / 100 for weight, places in self._liked if own & places)

    def _near_to(self, pod: Obj, term: Obj) -> set[_Place]:
        """Returns the places of the term's pods. The first pod that wants to be near its like may go anywhere."""
        places = self._places(pod, [term])
        itself = Tenant("", namespace_of(pod), labels_of(pod))
        if not places and _covers(term, namespace_of(pod), itself):
            return {place for node in self._labels for place in self._place(node, term)}
        return places

    def _places(self, pod: Obj, terms: Sequence[Obj]) -> set[_Place]:
        return {
            place
            for term in terms
            for tenant in self._tenants
            if _covers(term, namespace_of(pod), tenant)
            for place in self._place(tenant.node, term)
        }

    def _place(self, node: str, term: Obj) -> Iterator[_Place]:
        key = str(term.get("topologyKey", ""))
        value = self._labels[node].get(key)
        if value is not None:
            yield key, value


def _terms(pod: Obj, kind: str, strength: str) -> list[Obj]:
    return ((spec_of(pod).get("affinity") or {}).get(kind) or {}).get(strength) or []


def _covers(term: Obj, namespace: str, tenant: Tenant) -> bool:
    """Whether a term of a pod in `namespace` is about another pod. A namespaceSelector covers all namespaces."""
    spaces = term.get("namespaces") or [namespace]
    if "namespaceSelector" not in term and tenant.namespace not in spaces:
        return False
    selector = term.get("labelSelector")
    if selector is None:
        return False
    everybody = not selector.get("matchLabels") and not selector.get("matchExpressions")
    return everybody or matches(selector, dict(tenant.labels))
