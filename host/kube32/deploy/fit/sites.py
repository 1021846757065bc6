"""A node with the pods that a plan leaves on it, as the input of the capacity model."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from kube32.boards import limits
from kube32.boards.capacity import offers, resources
from kube32.boards.capacity.fit import Usage, Users, fit
from kube32.boards.capacity.needs import needs, socket_charge
from kube32.boards.capacity.resources import MEMORY, REQUESTS, Need, Offers
from kube32.console.findings import Place
from kube32.contract import CONSTANTS, NAMES
from kube32.controllers.resources import requests
from kube32.deploy.plan import Plan
from kube32.model.footprint import pool_overhead
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_finished,
    labels_of,
    name_of,
    node_of,
)
from kube32.model.rule_sets import rules_of
from kube32.project import program as project_program
from kube32.project.memory import quantity


@dataclass(frozen=True, slots=True)
class Start:
    """A pod that the plan starts or keeps. `node` is "" if the scheduler chooses it.

    `place` and `subject` begin a refusal. `memory` is what it reserves, if its limit does not tell.
    `held` is what a node reports for a pod that it already has.
    """

    subject: str
    pod: Obj
    node: str
    memory: int = 0
    held: int | None = None
    place: Place = field(default_factory=Place)

    @property
    def title(self) -> str:
        """The Device, rules or workload that it belongs to, as in device/lamp."""
        if device := labels_of(self.pod).get(NAMES.label_device):
            return f"device/{device}"
        return f"rules/{rules_of(self.pod)}" if rules_of(self.pod) else self.subject


@dataclass(frozen=True, slots=True)
class Site:
    """`overhead` is what each container takes of the pod budget. `board` is set if the offers are from its file."""

    node: str
    title: str
    offers: Offers
    overhead: int
    pods: list[Start]
    board: limits.BoardLimits | None = None
    largest_budget: int = 0
    """The most memory that a setting can give its pods, or 0."""
    others: list[tuple[str, list[Need]]] = field(default_factory=list)
    """The needs that the pods' manifests do not tell: those of their code, and of other objects."""
    unit_bytes: Offers = field(default_factory=dict)
    """What one socket and one TLS session take of the pod budget."""

    @property
    def users(self) -> Users:
        """For `fit`."""
        for start in self.pods:
            yield (
                start.title,
                needs(
                    start.pod, self.overhead, memory=start.memory, held=start.held, unit_bytes=self.unit_bytes
                ),
            )
            requested = requests(start.pod).get("memory", 0) + socket_charge(start.pod, self.unit_bytes)
            yield start.title, [Need(REQUESTS, requested)]
        yield from self.others

    def shortages(self, *among: resources.Resource) -> list[Usage]:
        """Of those resources, in their order."""
        return fit({each: self.offers[each] for each in among if each in self.offers}, self.users)

    def socket_shortages(self) -> list[Usage]:
        """Of sockets, TLS sessions and host ports."""
        ports = offers.of_host_ports(start.pod for start in self.pods)
        return self.shortages(*ports, resources.SOCKETS, resources.TLS_SESSIONS)

    @property
    def lacking_bytes(self) -> int:
        """The memory that it lacks, by its pod budget or by the scheduler's count."""
        return max((each.lacking for each in self.shortages(MEMORY, REQUESTS)), default=0)


def staying(plan: Plan, gone: set[tuple[str, str]]) -> dict[tuple[str, str], Obj]:
    """The cluster's pods that still hold their resources once those with the keys `gone` have ended."""
    pods = plan.inventory.pods.items()
    return {key: pod for key, pod in pods if not (key in gone or is_deleting(pod) or is_finished(pod))}


def running(pod: Obj) -> Start:
    """A pod of the cluster."""
    owner = controller_of(pod) or {"kind": "Pod", "name": name_of(pod)}
    return Start(f"{owner['kind'].lower()}/{owner['name']}", pod, node_of(pod))


def of_node(plan: Plan, name: str, budget: Obj, arriving: list[Start], gone: set[tuple[str, str]]) -> Site:
    """A node with its own limits. `budget` is its response to GET /capacity, or {}."""
    node, held = (plan.inventory.nodes or {}).get(name, {}), budget.get("pods", {})
    pods = [
        replace(running(pod), held=held.get("/".join(key), 0))
        for key, pod in staying(plan, gone).items()
        if node_of(pod) == name
    ]
    found, overhead = offers.of_node(node, budget), budget.get("podOverheadBytes", 0)
    largest = CONSTANTS.cluster_own_memory_max_bytes if resources.NODE_PORTS in found else 0
    pods += arriving
    found |= offers.of_host_ports(start.pod for start in pods)
    unit_bytes = offers.reported_unit_bytes(budget)
    return Site(name, f"node {name}", found, overhead, pods, None, largest, unit_bytes=unit_bytes)


def of_board(name: str, board: limits.BoardLimits, pods: list[Start]) -> Site:
    """The physical board that a node stands for."""
    overhead = pool_overhead(board.limits)
    largest = CONSTANTS.cluster_own_memory_max_bytes if board.is_control_plane else 0
    found = offers.offers(board) | offers.of_host_ports(start.pod for start in pods)
    return Site(
        name, board.title, found, overhead, pods, board, largest, unit_bytes=offers.unit_bytes(board.limits)
    )


def message(plan: Plan, site: Site, shortage: Usage) -> str:
    """Describes a shortage. That of memory is what remains with the lowest limits that the planner may choose."""
    if shortage.resource not in (MEMORY, REQUESTS):
        return shortage.message(site.title)
    least = {name: size - plan.spare_memory.get(name, 0) for name, size in shortage.users.items()}
    remaining = fit(
        {shortage.resource: shortage.offered},
        [(name, [Need(shortage.resource, size)]) for name, size in least.items()],
    )
    true = remaining[0] if remaining else shortage
    remedies = "; ".join(_memory_remedies(plan, site, true, shortage.used))
    return f"{true.message(site.title)}. {remedies}"


def _memory_remedies(plan: Plan, site: Site, shortage: Usage, wanted_bytes: int) -> Iterator[str]:
    """Only those that free enough. `wanted_bytes` is the use without lowered limits."""
    yield "Remove pods of that size, or move them to another node"
    program, main = plan.program, plan.main
    if (
        program
        and main
        and (advice := project_program.memory_advice(program, main.manifest, shortage.lacking))
    ):
        yield f"{advice}, or with that limit in pod.yaml"
    if shortage.resource is MEMORY and shortage.used <= site.largest_budget:
        budget = -(-min(wanted_bytes, site.largest_budget) // 1024)
        yield f"to give the pods enough, run kube32-build monitor BUDGET:{budget}Ki and reboot the board"
    if site.board and site.board.is_control_plane:
        worker = of_board(site.node, limits.of(site.board.board, is_worker=True), site.pods)
        if not worker.shortages(resources.PODS, MEMORY, REQUESTS):
            yield f"as a worker, the board has {quantity(worker.offers[MEMORY])}"
