"""The planner's part for the memory of Python pods. The functions raise UserError."""

import copy
from collections.abc import AsyncIterator, Iterator

from kube32.client.cluster import Cluster
from kube32.console.findings import Finding, Place
from kube32.controllers.load import Load
from kube32.controllers.scheduling import reasons_against
from kube32.deploy.fit import capacity, sites, sizing
from kube32.deploy.fit.sites import Site
from kube32.deploy.fit.sizing import PythonPod
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj
from kube32.operations import objects
from kube32.project import delivery, output_settings
from kube32.project.memory import quantity
from kube32.project.python import programs
from kube32.project.wanted import Wanted
from kube32.python.heap import limits


def warnings(wanted: Wanted) -> Iterator[Finding]:
    """About the outputs that drivers declare, and the limits that a node rounds down."""
    for pod in sizing.pods_of(wanted):
        if pod.is_device:
            yield from output_settings.start_notes(pod.obj, pod.program.declared_outputs)
        if (usable := limits.usable_bytes(pod.limit)) < pod.limit:
            yield Place().warning(
                f"{objects.short_title(pod.obj)} can use only {quantity(usable)} of its {quantity(pod.limit)} "
                "of memory, because a limit above 64Ki is rounded down to a multiple of 64Ki"
            )


async def fit(cluster: Cluster, plan: Plan, wanted: Wanted) -> AsyncIterator[list[Obj]]:
    """Lowers default limits where that makes a node's pods fit. The caller previews the yielded manifests again."""
    by_node: dict[str, list[PythonPod]] = {}
    for pod in sizing.pods_of(wanted):
        if pod.lowest < pod.limit:
            by_node.setdefault(_place_of(plan, pod)[0], []).append(pod)
    for node, pods in sorted(by_node.items(), reverse=True):  # those without a node come last
        if plan.inventory.is_down(node):  # it cannot report its memory, so the stored limits stay
            sizes = [(pod, max(pod.lowest, _stored_limit(plan, pod) or pod.limit)) for pod in pods]
            title = f"node {node}"
        else:
            lacking, title = await _missing_memory(cluster, plan, node)
            sizes = sizing.lowered(pods, lacking)
        yield _resize(plan, wanted, sizes, f", so that it fits {title}")


def lower_for_board(plan: Plan, wanted: Wanted, site: Site) -> list[Obj]:
    """Gives Python the memory that it gets on a real board. Returns the edited manifests."""
    titles = {start.title for start in site.pods}
    pods = [pod for pod in sizing.pods_of(wanted) if pod.title in titles]
    return _resize(plan, wanted, sizing.lowered(pods, site.lacking_bytes), f", as on {site.title}")


def _resize(plan: Plan, wanted: Wanted, sizes: list[tuple[PythonPod, int]], reason: str) -> list[Obj]:
    resized = []
    for pod, size in sizes:
        if size < pod.limit:
            plan.findings.warn(
                f"{pod.title} gets {quantity(size)} of memory instead of {quantity(pod.limit)}{reason}"
            )
            pod.resize(size)
            resized.append(pod.obj)
    plan.spare_memory = {pod.title: pod.limit - pod.lowest for pod in sizing.pods_of(wanted)}
    return resized


async def _missing_memory(cluster: Cluster, plan: Plan, node: str) -> tuple[int, str]:
    """The bytes that a node lacks for the plan's final state, and its title. For "", the node that lacks the least."""
    starts, gone = capacity._turnover(plan)
    unplaced = [start for start in starts if not (node or start.node)][:1]
    found = []
    for name in [node] if node else _candidates(plan.inventory.nodes or {}, unplaced):
        arriving = [start for start in starts if start.node == name] + unplaced
        site = sites.of_node(plan, name, await capacity._budget(cluster, plan, name), arriving, gone)
        if (lacking := site.lacking_bytes) == 0:
            return 0, site.title
        found.append((lacking, site.title))
    return min(found, default=(0, ""))


def _candidates(nodes: dict[str, Obj], starts: list[sites.Start]) -> list[str]:
    """The nodes that could run the pods if they ran nothing else and had enough memory, the largest first."""
    names = []
    for name, node in sorted(nodes.items(), key=lambda item: -delivery.memory_of(item[1])):
        large = copy.deepcopy(node)
        large.setdefault("status", {}).setdefault("allocatable", {})["memory"] = "4Gi"
        for start in starts:
            pod = capacity._in_place(start, name).pod
            if not reasons_against(pod, [large], Load(()), extra_selector=None, exclude="")[name]:
                names.append(name)
    return names


def _stored_limit(plan: Plan, pod: PythonPod) -> int | None:
    _, before = _place_of(plan, pod)
    return programs.limit_of(before | {"kind": pod.obj["kind"]}) or None


def _place_of(plan: Plan, pod: PythonPod) -> tuple[str, Obj]:
    """Its node, which is "" if the scheduler chooses it, and its stored object."""
    steps = [(step.node, step.before) for step in plan.steps if step.manifest is pod.obj]
    changes = [(change.node, change.before) for change in plan.changes if change.manifest is pod.obj]
    return (steps + changes)[0]
