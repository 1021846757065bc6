"""Chooses the node for a pod, with the rules and the words of Kubernetes' scheduler.

The scheduler and the Checkpoint controller choose by the same rules. Pure: it sees only its arguments.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from kube32 import __version__
from kube32.boards import flash_storage
from kube32.contract import NAMES, text
from kube32.controllers import _memory_floor, _socket_needs
from kube32.controllers.hardware_match import scan_label
from kube32.controllers.load import Load
from kube32.controllers.neighbours import Neighbours, matters
from kube32.controllers.node_match import (
    lacks_storage,
    matches_required_affinity,
    matches_selector,
    missing_capability,
    preferred_weight,
    soft_taints,
    tolerated,
    untolerated_taints,
)
from kube32.controllers.resources import allocatable, requests
from kube32.model.hardware import allocation
from kube32.model.hardware.requests import Request, is_pin_resource, request_of
from kube32.model.needs import Amounts, volume_claims
from kube32.model.objects import Obj, annotation, controller_of, is_true, name_of, spec_of
from kube32.model.policies import mops_of, wants_fastest
from kube32.model.releases import is_before, is_outside_window, node_version
from kube32.model.workloads import state_generation, workload_of

# A text of the contract, and its fields but the count.
Refusal = tuple[Callable[..., str], tuple[tuple[str, str], ...]]
# Why nodes cannot restore a pod's state, by node name (fit.py).
Unfit = Mapping[str, Sequence[str]]
# The contract's words for all nodes count them, those for one do not. Both have the same names.
_NAMES = {words: name for name, words in vars(text.scheduling).items()}
_SCORED = ("cpu", "memory", "pods")
# More than free capacity and spreading together, and less than a PreferNoSchedule taint.
_STATE_SCORE = 2.5
# Only checked on nodes that report them.
_OPTIONAL_RESOURCES = ("ephemeral-storage",)


@dataclass(frozen=True, slots=True)
class Placement:
    """The node for a pod; or None, and the reason in the words of Kubernetes' scheduler."""

    node: str | None
    reason: str = ""


def choose(
    pod: Obj,
    nodes: Sequence[Obj],
    pods: Load | Iterable[Obj],
    *,
    extra_selector: Mapping[str, str] | None = None,
    exclude: Collection[str] = (),
    allow_cordoned: bool = True,
    volumes_on: Collection[str] = (),
    unfit: Unfit | None = None,
) -> Placement:
    """Returns the best node for `pod`, given every node and every pod of the cluster.

    A pod that tolerates the taint of cordoned nodes may go to one, unless `allow_cordoned` is False, as in moves.
    With kube32.io/placement: fastest it goes to the fastest that fits.
    It takes memory above the floor of a budget that shrinks only if no other node fits.
    With a PVC it goes to a node with flash storage only if no other one fits.
    `volumes_on` are the nodes that hold its claims: it must go there, and if they are several it can go nowhere.
    """
    if not nodes:
        return Placement(None, text.scheduling.no_nodes())
    load = pods if isinstance(pods, Load) else Load(pods)
    wanted, hardware = requests(pod), request_of(pod)
    near = Neighbours(pod, nodes, load) if matters(pod, load) else None
    limits = _Limits(
        extra_selector, exclude, allow_cordoned, volumes_on, near, load._nodes_with_ports_of(pod)
    )
    fitting, refusals = [], Counter[Refusal]()
    for node in nodes:
        found = (
            list(_refusals(node, pod, wanted, load.used(name_of(node), pod), limits))
            or _hardware(node, pod, hardware, load)
            or _unfit(node, unfit)
        )
        if found:
            refusals.update(found)
        else:
            fitting.append(node)
    if not fitting:
        return Placement(None, _reason(len(nodes), refusals))
    fitting = [node for node in fitting if _stays_within_floor(node, pod, load)] or fitting
    if next(volume_claims(pod), None) is not None:
        fitting = [node for node in fitting if not flash_storage.capacity_of(node)] or fitting
    if wants_fastest(pod):
        fastest = max(mops_of(node) for node in fitting)
        fitting = [node for node in fitting if mops_of(node) == fastest]
    return Placement(name_of(_best(pod, fitting, load, wanted, near)))


def reasons_against(
    pod: Obj,
    nodes: Sequence[Obj],
    load: Load,
    *,
    extra_selector: Mapping[str, str] | None,
    exclude: str,
    unfit: Unfit | None = None,
) -> dict[str, list[Refusal]]:
    """Returns every reason that keeps `pod` from moving to each node, none for those that can take it."""
    near = Neighbours(pod, nodes, load) if matters(pod, load) else None
    limits = _Limits(extra_selector, (exclude,), False, (), near, load._nodes_with_ports_of(pod))
    wanted = requests(pod)
    return {
        name_of(node): [
            *_all_refusals(node, pod, limits),
            *_shortages(node, wanted, load.used(name_of(node), pod)),
            *_unfit(node, unfit),
        ]
        for node in nodes
    }


def about_node(refusal: Refusal) -> str:
    """Returns what the refusal says of a single node."""
    words, pairs = refusal
    fields = dict(pairs)
    taint = "=".join(filter(None, (fields.get("key"), fields.get("value"))))
    return text("node_refusals", _NAMES[words], taint=taint, **fields)


def nowhere(total: int, reason: str) -> Placement:
    """Returns what is said of a pod that no node can take, for a reason of its own."""
    return Placement(None, text.scheduling.none(total=total, reasons=reason))


@dataclass(frozen=True, slots=True)
class _Limits:
    """What a choice depends on besides the pod's spec."""

    extra_selector: Mapping[str, str] | None
    exclude: Collection[str]
    allow_cordoned: bool
    volumes_on: Collection[str]
    neighbours: Neighbours | None
    ports_taken_on: Collection[str]


def _reason(total: int, refusals: Counter[Refusal]) -> str:
    reasons = [words(count=count, **dict(fields)) for (words, fields), count in refusals.items()]
    return text.scheduling.none(total=total, reasons=", ".join(sorted(reasons)))


def _refusals(
    node: Obj,
    pod: Obj,
    wanted: Amounts,
    used: Amounts,
    limits: _Limits,
) -> Iterator[Refusal]:
    """Yields why the node cannot take the pod: the first reason, or every resource that is short."""
    first = next(_all_refusals(node, pod, limits), None)
    if first is not None:
        yield first
        return
    yield from _shortages(node, wanted, used)


def _unfit(node: Obj, unfit: Unfit | None) -> list[Refusal]:
    causes = unfit.get(name_of(node), ()) if unfit else ()
    return [(text.scheduling.cannot_restore, (("cause", cause),)) for cause in causes]


def _hardware(node: Obj, pod: Obj, request: Request | None, load: Load) -> list[Refusal]:
    cause = request and allocation.refusal(node, load.hardware(name_of(node), pod), request)
    return [(text.scheduling.hardware, (("cause", cause),))] if cause else []


def _shortages(node: Obj, wanted: Amounts, used: Amounts) -> Iterator[Refusal]:
    offered = allocatable(node)
    wanted = _socket_needs.with_charge(wanted, node)
    used = _socket_needs.with_charge(used, node)
    for name, amount in wanted.items():
        if name in _OPTIONAL_RESOURCES and name not in offered:
            continue
        if amount > offered.get(name, 0) - used.get(name, 0):
            if name == "pods":
                yield text.scheduling.too_many_pods, ()
            elif not (is_pin_resource(name) and allocation.offer_of(node)):
                yield text.scheduling.insufficient, (("resource", name),)


def _all_refusals(node: Obj, pod: Obj, limits: _Limits) -> Iterator[Refusal]:
    """Yields every reason but the resources."""
    words = text.scheduling
    if name_of(node) in limits.exclude:
        yield words.excluded, ()
    if not is_true(node, "Ready"):
        yield words.not_ready, ()
    if is_cordoned(node) and not (limits.allow_cordoned and tolerated(pod, CORDON_TAINT)):
        yield words.unschedulable, ()
    for taint in untolerated_taints(node, pod):
        # This taint only mirrors the cordon, and outlasts it for a moment.
        if taint.get("key") != NAMES.taint_unschedulable:
            yield words.taint, (("key", taint.get("key", "")), ("value", taint.get("value", "")))
    selectors = (spec_of(pod).get("nodeSelector"), limits.extra_selector)
    if not all(matches_selector(node, s) for s in selectors) or not matches_required_affinity(node, pod):
        label = scan_label(node, selectors[0] or {})
        yield (words.i2c_scan, (("label", label),)) if label else (words.selector, ())
    capability = missing_capability(node, pod)
    if capability is not None:
        yield words.capability, (("name", capability),)
    if any(name != name_of(node) for name in limits.volumes_on):
        yield words.volume_node, ()
    yield from _release_refusals(node, pod)
    if lacks_storage(node, pod):
        yield words.storage, ()
    if name_of(node) in limits.ports_taken_on:
        yield words.host_ports, ()
    refused = limits.neighbours.refusal(node) if limits.neighbours is not None else None
    if refused is not None:
        yield refused, ()


def _release_refusals(node: Obj, pod: Obj) -> Iterator[Refusal]:
    """A Device's pod is replaced on its node whatever that runs, because nothing else can drive its hardware."""
    is_driver = (controller_of(pod) or {}).get("kind") == "Device"
    if is_driver and (spec_of(pod).get("nodeSelector") or {}).get("kubernetes.io/hostname") == name_of(node):
        return
    version, needed = node_version(node), annotation(pod, NAMES.ann_min_release) or ""
    if is_outside_window(version, __version__):
        yield text.scheduling.outside_window, ()
    elif is_before(version, needed):
        yield text.scheduling.lacks_imports, (("release", needed),)


CORDON_TAINT: Obj = {"key": NAMES.taint_unschedulable, "effect": "NoSchedule"}


def is_cordoned(node: Obj) -> bool:
    """Whether the node takes no new pods."""
    return bool(spec_of(node).get("unschedulable"))


def _stays_within_floor(node: Obj, pod: Obj, load: Load) -> bool:
    floor = _memory_floor.floor_of(node)
    return not floor or _memory_floor.stays_within(floor, load._charged(name_of(node), pod), pod)


def _best(pod: Obj, fitting: list[Obj], load: Load, wanted: Amounts, near: Neighbours | None) -> Obj:
    """Returns the node with the most free capacity and the fewest siblings; of equal ones the first by name.

    A single replica prefers the node with its newest saved state. During a rollout it has one sibling.
    """
    siblings = load.siblings(pod)
    most = max(siblings.values(), default=0)
    heaviest = max((preferred_weight(n, pod) for n in fitting), default=0)
    workload = workload_of(pod)
    newest = max(state_generation(n, workload) for n in fitting) if siblings.total() <= 1 else -1

    def score(node: Obj) -> tuple[float, str]:
        name = name_of(node)
        room = _room(_memory_floor.scored_offer(node), load.used(name, pod), wanted)
        spread = 1 - siblings[name] / most if most else 1.0
        liked = preferred_weight(node, pod) / heaviest if heaviest else 0.0
        company = 2 * near.liking(node) if near is not None else 0.0
        state = _STATE_SCORE if 0 <= newest == state_generation(node, workload) else 0.0
        return -(room + spread + 2 * liked + company - 3 * soft_taints(node, pod) + state), name

    return min(fitting, key=score)


def _room(offered: Amounts, used: Amounts, wanted: Amounts) -> float:
    """Returns the share of cpu, memory and pods that is left while the pod runs, from 0 to 1."""
    shares = [
        (offered[name] - used.get(name, 0) - wanted.get(name, 0)) / offered[name]
        for name in _SCORED
        if offered.get(name)
    ]
    return sum(shares) / len(shares) if shares else 0.0
