"""Which nodes can take a machine, and which of them is the best. Pure: it sees only its arguments."""

import math
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from kairon.controller.cores import free_cores
from kairon.kinds.device_claims import is_available_on
from kairon.kinds.machine import Impossible, charged_size, cpus, memory_mib, node_of, requested_size
from kairon.kinds.tables import NAMES, words
from kairon.kinds.volumes import reaches
from kube32.client.objects import (
    Obj,
    is_true,
    key_of,
    labels_of,
    name_of,
    spec_of,
    status_of,
    to_int,
    to_millis,
)

_MIB = 1024 * 1024
_DEVICE_BONUS = 5
# A text of placement, and its fields but the count.
Refusal = tuple[str, tuple[tuple[str, str], ...]]


@dataclass(slots=True)
class Use:
    """What the machines of one node take."""

    cpus: int = 0
    mib: int = 0
    cores: set[int] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class Choice:
    """The nodes that can take a machine, the best first; or none, and why."""

    nodes: list[str]
    reason: str = ""


class Cluster:
    """Nodes and what runs there. `placed` are (node, machine), the machine to place is not among them."""

    def __init__(
        self, nodes: Sequence[Obj], placed: Iterable[tuple[str, Obj]], lives: Callable[[str], bool]
    ) -> None:
        self.nodes = nodes
        self.lives = lives
        self.use: defaultdict[str, Use] = defaultdict(Use)
        self.there: list[tuple[Obj, Obj]] = []
        by_name = {name_of(node): node for node in nodes}
        for name, machine in placed:
            self._count(self.use[name], machine)
            if name in by_name:
                self.there.append((by_name[name], machine))

    @staticmethod
    def _count(use: Use, machine: Obj) -> None:
        try:
            vcpus, mib = charged_size(machine)
            use.cpus += vcpus
            use.mib += mib
        except Impossible:
            pass  # then it does not run either

    def reserve(self, node: str, taken: Iterable[int]) -> None:
        """These cores of the node belong to somebody."""
        self.use[node].cores |= set(taken)


def choose(
    machine: Obj,
    cluster: Cluster,
    *,
    only: str = "",
    source: Obj | None = None,
    device_node: str = "",
    claims: Sequence[Obj] = (),
    volumes: Sequence[Obj] = (),
    more: Callable[[Obj], Refusal | None] = lambda node: None,
) -> Choice:
    """Returns where the machine can go. Raises Impossible if its resources cannot be read.

    `only` is the one node asked for, `source` the node that it leaves; `more` is a last check.
    `claims` are its allocated ResourceClaims, `volumes` its PersistentVolumes.
    """
    if not cluster.nodes:
        return Choice([], words("placement_no_nodes"))
    fitting, refusals = [], Counter[Refusal]()
    wanted = Use(*requested_size(machine))
    for node in cluster.nodes:
        refusal = _first(_refusals(machine, node, cluster, wanted, only, source)) or more(node)
        if refusal is None and not all(is_available_on(claim, node) for claim in claims):
            refusal = "placement_devices", ()
        if refusal is None and not all(reaches(volume, node) for volume in volumes):
            refusal = "placement_volumes", ()
        if refusal is None:
            fitting.append(node)
        else:
            refusals[refusal] += 1
    if len(fitting) > 1 or _spread(machine, hard=True):
        kept = [node for node in fitting if _keeps_spread(machine, node, fitting, cluster)]
        if len(kept) < len(fitting):
            refusals["placement_spread", ()] += len(fitting) - len(kept)
        fitting = kept
    if not fitting:
        reasons = sorted(words(name, count=count, **dict(rest)) for (name, rest), count in refusals.items())
        return Choice([], words("placement_none", total=len(cluster.nodes), reasons=", ".join(reasons)))
    return Choice(_ranked(machine, fitting, cluster, device_node))


def _first(refusals: Iterator[Refusal]) -> Refusal | None:
    return next(refusals, None)


def _refusals(
    machine: Obj, node: Obj, cluster: Cluster, wanted: Use, only: str, source: Obj | None
) -> Iterator[Refusal]:
    name, labels, placement = name_of(node), labels_of(node), spec_of(machine).get("placement") or {}
    if only and name != only:
        yield "placement_other", ()
    if source is not None and name == name_of(source):
        yield "placement_source", ()
    if not is_true(node, "Ready"):
        yield "placement_not_ready", ()
    if spec_of(node).get("unschedulable"):
        yield "placement_unschedulable", ()
    if labels.get(NAMES.label_capable) != "true":
        yield "placement_not_capable", ()
    if not cluster.lives(name):
        yield "placement_no_agent", ()
    architecture = placement.get("architecture")
    if architecture and labels.get("kubernetes.io/arch") != architecture:
        yield "placement_architecture", ()
    if any(labels.get(key) != value for key, value in (placement.get("nodeSelector") or {}).items()):
        yield "placement_selector", ()
    for taint in spec_of(node).get("taints") or []:
        if taint.get("effect") != "PreferNoSchedule" and not _tolerated(taint, placement, node):
            yield "placement_taint", (("key", taint.get("key", "")), ("value", taint.get("value", "")))
    if not all(_satisfied(term, node, cluster) for term in placement.get("affinity") or []):
        yield "placement_affinity", ()
    if any(_satisfied(term, node, cluster) for term in placement.get("antiAffinity") or []):
        yield "placement_anti_affinity", ()
    yield from _shortages(machine, node, cluster, wanted)
    if source is not None:
        yield from _domains(node, source)


def _tolerated(taint: Obj, placement: Obj, node: Obj) -> bool:
    # Two are about pods alone; cordoned nodes have one that says the same again.
    about_pods = taint.get("key") in (NAMES.taint_vm_only, NAMES.taint_pod_network)
    if about_pods or spec_of(node).get("unschedulable"):
        return True
    for toleration in placement.get("tolerations") or []:
        if toleration.get("effect") and toleration["effect"] != taint.get("effect"):
            continue
        if toleration.get("key") and toleration["key"] != taint.get("key"):
            continue
        if toleration.get("operator") == "Exists":
            return True
        if toleration.get("key") and (toleration.get("value") or "") == (taint.get("value") or ""):
            return True
    return False


def _available(node: Obj, cluster: Cluster) -> tuple[float, float]:
    """Returns the whole CPUs and the MiB that the node has left. A resource that it does not report is unlimited."""
    offered, used = status_of(node).get("allocatable") or {}, cluster.use[name_of(node)]
    all_cpus = to_millis(str(offered["cpu"])) // 1000 if "cpu" in offered else math.inf
    all_mib = to_int(str(offered["memory"])) // _MIB if "memory" in offered else math.inf
    return all_cpus - used.cpus, all_mib - used.mib


def _shortages(machine: Obj, node: Obj, cluster: Cluster, wanted: Use) -> Iterator[Refusal]:
    free_cpus, free_mib = _available(node, cluster)
    if wanted.cpus > free_cpus:
        yield "placement_cpu", ()
    if wanted.mib > free_mib:
        yield "placement_memory", ()
    if pins(machine) and len(free_cores(node, cluster.use[name_of(node)].cores)) < wanted.cpus:
        yield "placement_cores", ()


def growth_refusal(machine: Obj, current: tuple[int, int], cluster: Cluster) -> str:
    """Returns why the machine's node cannot hold its growth from `current` vCPUs and MiB, or "". Raises Impossible."""
    node = next((one for one in cluster.nodes if name_of(one) == node_of(machine)), None)
    if node is None:
        return ""
    sizes = zip(current, requested_size(machine), _available(node, cluster), strict=True)
    for what, (has, wanted, free) in zip(("CPUs", "MiB of memory"), sizes, strict=True):
        if wanted > max(has, free):
            return words("over_capacity", node=name_of(node), what=what, free=max(free, 0), wanted=wanted)
    return ""


def pins(machine: Obj) -> bool:
    """Whether the machine gets cores for itself."""
    return bool((spec_of(machine).get("resources") or {}).get("cpuPinning"))


def cores_for(machine: Obj, node: Obj, cluster: Cluster) -> list[int] | None:
    """Returns the cores that the machine gets on this node; None if it gets none for itself."""
    if not pins(machine):
        return None
    return free_cores(node, cluster.use[name_of(node)].cores)[: cpus(machine)]


def _domains(node: Obj, source: Obj) -> Iterator[Refusal]:
    """What the owners of both nodes say of their storage and networks. Who says nothing is believed to be the same."""
    here, there = labels_of(node), labels_of(source)
    for label, text in (
        (NAMES.label_storage_domain, "placement_storage_domain"),
        (NAMES.label_network_domain, "placement_network_domain"),
    ):
        if here.get(label) and there.get(label) and here[label] != there[label]:
            yield text, ()


def _matches(machine: Obj, selector: dict[str, str]) -> bool:
    labels = labels_of(machine)
    return all(labels.get(key) == value for key, value in selector.items())


def _satisfied(term: Obj, node: Obj, cluster: Cluster) -> bool:
    """Whether a machine of the term's labels is in the same domain as the node."""
    key = term["topologyKey"]
    domain = labels_of(node).get(key)
    if domain is None:
        return False
    return any(
        labels_of(other).get(key) == domain and _matches(machine, term["labelSelector"])
        for other, machine in cluster.there
    )


def _spread(machine: Obj, *, hard: bool) -> list[Obj]:
    rows = (spec_of(machine).get("placement") or {}).get("topologySpreadConstraints") or []
    return [row for row in rows if (row.get("whenUnsatisfiable") == "DoNotSchedule") is hard]


def _counts(term: Obj, nodes: Iterable[Obj], cluster: Cluster) -> Counter[str]:
    """Returns how many matching machines each domain of these nodes has."""
    key = term["topologyKey"]
    counts = Counter({labels_of(node)[key]: 0 for node in nodes if key in labels_of(node)})
    for node, machine in cluster.there:
        domain = labels_of(node).get(key, "")
        if domain in counts and _matches(machine, term["labelSelector"]):
            counts[domain] += 1
    return counts


def _keeps_spread(machine: Obj, node: Obj, fitting: list[Obj], cluster: Cluster) -> bool:
    for term in _spread(machine, hard=True):
        domain = labels_of(node).get(term["topologyKey"])
        if domain is None:
            continue
        counts = _counts(term, fitting, cluster)
        counts[domain] += 1
        if counts[domain] - min(counts.values()) > int(term.get("maxSkew") or 0):
            return False
    return True


def _ranked(machine: Obj, fitting: list[Obj], cluster: Cluster, device_node: str) -> list[str]:
    """Returns the names, the best first. Equal ones take turns by the machine's name."""
    placement = spec_of(machine).get("placement") or {}
    soft = [(term, _counts(term, fitting, cluster)) for term in _spread(machine, hard=False)]

    def score(node: Obj) -> float:
        name, labels = name_of(node), labels_of(node)
        points = 100 * _room(node, cluster.use[name], Use(cpus(machine), memory_mib(machine)))
        for term in placement.get("preferredAffinity") or []:
            points += term["weight"] if _satisfied(term, node, cluster) else 0
        for term in placement.get("preferredAntiAffinity") or []:
            points -= term["weight"] if _satisfied(term, node, cluster) else 0
        points -= sum(counts[labels.get(term["topologyKey"], "")] for term, counts in soft)
        taints = spec_of(node).get("taints") or []
        points -= sum(
            t.get("effect") == "PreferNoSchedule" and not _tolerated(t, placement, node) for t in taints
        )
        return round(points + (_DEVICE_BONUS if name == device_node else 0), 3)

    by_score: defaultdict[float, list[str]] = defaultdict(list)
    for node in fitting:
        by_score[score(node)].append(name_of(node))
    ranked: list[str] = []
    turn = fnv1a("/".join(key_of(machine)))
    for points in sorted(by_score, reverse=True):
        names = sorted(by_score[points])
        first = turn % len(names)
        ranked += names[first:] + names[:first]
    return ranked


def _room(node: Obj, used: Use, wanted: Use) -> float:
    """Returns the share of CPUs and memory that is left with the machine, from 0 to 1."""
    offered = status_of(node).get("allocatable") or {}
    all_cpus = to_millis(str(offered.get("cpu") or "0")) / 1000
    all_mib = to_int(str(offered.get("memory") or "0")) / _MIB
    left = [
        (most - used_ - more) / most
        for most, used_, more in ((all_cpus, used.cpus, wanted.cpus), (all_mib, used.mib, wanted.mib))
        if most
    ]
    return sum(left) / len(left) if left else 0.0


def fnv1a(text: str) -> int:
    """Returns the 32-bit FNV-1a hash."""
    found = 0x811C9DC5
    for byte in text.encode():
        found = (found ^ byte) * 0x01000193 & 0xFFFFFFFF
    return found
