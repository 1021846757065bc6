"""What runs on each node, kept up to date pod by pod, so that choosing a node does not look at every pod."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from kube32.controllers._memory_floor import charge_of
from kube32.controllers.resources import requests
from kube32.model.hardware.requests import Request, request_of
from kube32.model.needs import Amounts
from kube32.model.objects import Obj, is_finished, labels_of, namespace_of, node_of, spec_of, uid_of
from kube32.model.sockets import all_host_ports

# Namespace and owners of pods that are to be spread over nodes.
_Family = tuple[str, tuple[str, ...]]
_NOTHING: Amounts = {}


@dataclass(frozen=True, slots=True)
class Tenant:
    """A pod on a node, as pods that want to be near it or away from it see it; `repels` are its own such terms."""

    node: str
    namespace: str
    labels: Mapping[str, str]
    repels: tuple[Obj, ...] = ()


@dataclass(frozen=True, slots=True)
class _Share:
    """What one pod takes of a node."""

    node: str
    amounts: Amounts
    family: _Family | None
    tenant: Tenant
    hardware: Request | None
    charge: int
    host_ports: tuple[str, ...]


def _family(pod: Obj) -> _Family | None:
    owners = tuple(str(r.get("uid", "")) for r in pod["metadata"].get("ownerReferences") or ())
    return (namespace_of(pod), owners) if owners else None


class Load:
    """The resources taken on each node, and the nodes that the pods of one owner are on."""

    def __init__(self, pods: Iterable[Obj] = ()) -> None:
        self._shares: dict[str, _Share] = {}
        self._used: dict[str, Amounts] = {}
        self._families: dict[_Family, Counter[str]] = {}
        self._repelling = 0
        for number, pod in enumerate(pods):
            self.put(pod, uid_of(pod) or f"#{number}")

    def put(self, pod: Obj, uid: str = "") -> None:
        """Counts a pod as it is now, if it is bound to a node and has not ended."""
        uid = uid or uid_of(pod)
        node = node_of(pod)
        if not node or is_finished(pod):
            self.remove(uid)
            return
        affinity = (spec_of(pod).get("affinity") or {}).get("podAntiAffinity") or {}
        repels = tuple(affinity.get("requiredDuringSchedulingIgnoredDuringExecution") or ())
        tenant = Tenant(node, namespace_of(pod), labels_of(pod), repels)
        share = _Share(
            node, requests(pod), _family(pod), tenant, request_of(pod), charge_of(pod), all_host_ports(pod)
        )
        if self._shares.get(uid) == share:
            return
        self.remove(uid)
        self._shares[uid] = share
        self._count(share, 1)

    def remove(self, uid: str) -> None:
        """Does not count the pod any more."""
        share = self._shares.pop(uid, None)
        if share is not None:
            self._count(share, -1)

    def _count(self, share: _Share, sign: int) -> None:
        used = self._used.setdefault(share.node, {})
        for name, amount in share.amounts.items():
            used[name] = used.get(name, 0) + sign * amount
        if not used.get("pods"):
            del self._used[share.node]
        self._repelling += sign * bool(share.tenant.repels)
        if share.family is not None:
            family = self._families.setdefault(share.family, Counter())
            family[share.node] += sign
            if not family[share.node]:
                del family[share.node]
            if not family:
                del self._families[share.family]

    def used(self, node: str, besides: Obj) -> Amounts:
        """Returns what the pods on a node take, without the pod `besides`."""
        used = self._used.get(node, _NOTHING)
        own = self._shares.get(uid_of(besides))
        if own is None or own.node != node:
            return used
        return {name: amount - own.amounts.get(name, 0) for name, amount in used.items()}

    def _charged(self, node: str, besides: Obj) -> int:
        """Returns what the pods on a node take of a pod budget, without the pod `besides`."""
        own = uid_of(besides)
        return sum(share.charge for uid, share in self._shares.items() if share.node == node and uid != own)

    def _nodes_with_ports_of(self, pod: Obj) -> set[str]:
        """Returns the nodes on which another pod has one of this pod's host ports."""
        ports, own = set(all_host_ports(pod)), uid_of(pod)
        if not ports:
            return set()
        others = (share for uid, share in self._shares.items() if uid != own)
        return {share.node for share in others if ports.intersection(share.host_ports)}

    def tenants(self, besides: Obj) -> Iterator[Tenant]:
        """Returns the pods on all nodes, without the pod `besides`."""
        return (share.tenant for uid, share in self._shares.items() if uid != uid_of(besides))

    def hardware(self, node: str, besides: Obj) -> Iterator[Request]:
        """Yields the hardware requests of the pods on a node, without the pod `besides`."""
        for uid, share in self._shares.items():
            if share.hardware is not None and share.node == node and uid != uid_of(besides):
                yield share.hardware

    @property
    def repelling(self) -> int:
        """How many pods keep others away."""
        return self._repelling

    def siblings(self, pod: Obj) -> Counter[str]:
        """Returns, for each node, the number of other pods with the same owner."""
        family = _family(pod)
        found = self._families.get(family, Counter[str]()) if family is not None else Counter[str]()
        own = self._shares.get(uid_of(pod))
        if own is not None and own.family == family and found:
            found = found.copy()
            found[own.node] -= 1
        return found
