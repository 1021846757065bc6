"""Checks that the nodes have the pins, pod slots and memory for a plan, by the scheduler's own rules."""

from contextlib import suppress
from dataclasses import dataclass

import orjson

from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects.inventory import project_of
from kube32.cli.projects.plan import Plan, Step
from kube32.client.api import ApiError
from kube32.contract import CONSTANTS, KUBELET, NAMES, resource_of
from kube32.contract.devices import BUILT_IN_MEMORY
from kube32.controllers.devices.objects import GENERATION_LABEL, pod_of
from kube32.controllers.load import Load
from kube32.controllers.resources import allocatable, requests
from kube32.controllers.scheduling import about_node, choose, reasons_against
from kube32.formats.devices import driver_of
from kube32.formats.hardware import allocation
from kube32.formats.hardware.requests import request_of
from kube32.formats.objects import (
    Obj,
    annotation,
    is_deleting,
    is_finished,
    key_of,
    labels_of,
    name_of,
    node_of,
    spec_of,
)
from kube32.rules import pod_name

_CAPACITY_S = 10.0
_ADVICE = "Drop one, or move some to another node"


@dataclass(frozen=True, slots=True)
class _Start:
    """A pod that the plan starts. `node` is "" if the scheduler chooses it. `subject` begins a refusal."""

    subject: str
    pod: Obj
    node: str


async def check(cluster: Cluster, plan: Plan) -> None:
    """Sets `plan.deletes_first`. Raises CliError."""
    _check_shared_pins(plan, cluster)
    found = plan.inventory
    if found.nodes is None:
        plan.deletes_first = True
        return
    if plan.rules_outcome == "configured" and found.is_down(node := node_of(plan.rules_pod)):
        advice = "when the node is back" if plan.rules and plan.rules.node else "after their failover"
        raise CliError(
            f"{plan.rules_file}: node {node} runs the rules and is not Ready; try again {advice}", 1
        )
    starts = _starts(plan)
    budgets = {node: await _budget(cluster, node) for node in {start.node for start in starts} - {""}}
    replaced = {key_of(start.pod) for start in starts}
    outgoing = [found.driver(name_of(device)) for device in plan.deleted]
    outgoing += [found.rules_pod(name) for name in plan.deleted_rules]
    if plan.rules_outcome == "restarted":
        outgoing.append(plan.rules_pod)
    gone = replaced | {key_of(pod) for pod in outgoing if pod}
    if problem := _problem(plan, starts, gone, budgets):
        advice = f"; --prune removes {', '.join(plan.unlisted)}" * bool(plan.unlisted)
        raise CliError(problem + advice, 1)
    # Otherwise the old objects stay until the new Devices run, so that the old rules work meanwhile.
    drivers = [start for start in starts if NAMES.label_device in labels_of(start.pod)]
    plan.deletes_first = bool(
        _problem(plan, drivers, {key_of(start.pod) for start in drivers}, budgets)
        or _problem(
            plan, starts, gone - {key_of(found.driver(name_of(d)) or d) for d in plan.deleted}, budgets
        )
    )


def _pins(device: Obj) -> list[int]:
    return list(spec_of(device).get("pins", {}).values())


def _check_shared_pins(plan: Plan, cluster: Cluster) -> None:
    """Refuses a pin that another Device of the namespace has, by the Device's name."""
    found, listed = plan.inventory, {step.name for step in plan.steps}
    leaving = listed | {name_of(device) for device in plan.deleted}
    holders = {
        (node_of(found.driver(name)), pin): name
        for name, device in found.devices.items()
        if name not in leaving
        for pin in _pins(device)
    }
    for step in plan.steps:
        for pin in _pins(step.after) if step.node else ():
            if (holder := holders.setdefault((step.node, pin), step.name)) == step.name:
                continue
            if holder in listed:
                advice = ""
            elif f"device/{holder}" in plan.unlisted:
                advice = ", which the project no longer lists; add --prune to remove it"
            elif owner := project_of(found.devices[holder]):
                advice = f" of project {owner}; choose another pin, or another node with --node"
            else:
                advice = f"; to free it, run kubectl delete device {holder}{cluster.namespace_option}"
            raise CliError(f"{step.place}: {step.name}: GPIO {pin} is also used by {holder}{advice}")


def _starts(plan: Plan) -> list[_Start]:
    """Those with a known node come first."""
    found, starts = plan.inventory, []
    for step in plan.steps:
        pod = found.driver(step.name)
        generation = str(step.before.get("metadata", {}).get("generation"))
        is_settled = (
            node_of(pod) and labels_of(pod).get(GENERATION_LABEL) == generation and not is_deleting(pod)
        )
        if step.restarts or not (is_settled or found.is_down(step.node)):
            starts.append(_Start(f"{step.place}: {step.name}", _driver_pod(step, found.namespace), step.node))
    if plan.rules and plan.rules_outcome in ("created", "restarted"):
        name = pod_name(plan.rules.rule_set.name)
        pod = plan.rules.pod | {"metadata": {"name": name, "namespace": found.namespace, "uid": name}}
        starts.append(_Start(f"{plan.rules_file}: the rules", pod, plan.rules.node))
    return sorted(starts, key=lambda start: not start.node)


def _driver_pod(step: Step, namespace: str) -> Obj:
    metadata = {"name": step.name, "namespace": namespace, "uid": step.name, "generation": 1}
    pod = pod_of(step.after | {"metadata": metadata}, {})
    pod["metadata"]["uid"] = name_of(pod)
    if not spec_of(step.after).keys() & {"image", "memory"}:
        memory = driver_of(step.after).get("built_in_memory", BUILT_IN_MEMORY)
        spec_of(pod)["containers"][0]["resources"]["limits"]["memory"] = memory
    return pod


async def _budget(cluster: Cluster, node: str) -> Obj:
    """The node's response to GET /capacity; {} if it has none, or the user may not ask."""
    path = resource_of("Node").object_path("", node, "proxy") + KUBELET["capacity"].path()
    with suppress(ApiError, OSError, orjson.JSONDecodeError):
        async with await cluster.client.raw("GET", path, timeout_s=_CAPACITY_S) as response:
            await cluster.client.check(response)
            return dict(orjson.loads(await response.read()))
    return {}


def _problem(plan: Plan, starts: list[_Start], gone: set[tuple[str, str]], budgets: dict[str, Obj]) -> str:
    """Why the pods cannot all start once those with the keys `gone` have ended; "" if they can."""
    nodes = plan.inventory.nodes or {}
    staying = {
        key: pod
        for key, pod in plan.inventory.pods.items()
        if key not in gone and not is_deleting(pod) and not is_finished(pod)
    }
    if starts and (limit := _cluster_pods(nodes)) and (count := len(staying) + len(starts)) > limit:
        return f"the cluster would have {count} pods, and its control plane holds at most {limit}"
    load = Load(staying.values())
    for name in sorted({start.node for start in starts} - {""}):
        arriving = [start for start in starts if start.node == name]
        if plan.inventory.is_down(name):
            return f"{arriving[0].subject}: node {name} is not Ready; try again when it is back"
        limit = allocatable(nodes[name]).get("pods", 0)
        if (count := load.used(name, {}).get("pods", 0) + len(arriving)) > limit:
            return (
                f"node {name} runs at most {limit} pods, and would need {count}: each Device, number, flag and "
                f"rules file takes one. {_ADVICE}"
            )
        if lacking := _lacking_bytes(budgets[name], arriving, {"/".join(key) for key in staying}):
            return f"node {name} lacks {lacking} bytes of memory for its new pods. {_ADVICE}"
    for start in starts:
        node, cause = _place(start, nodes, load)
        if cause:
            return f"{start.subject}: {cause}"
        load.put(start.pod | {"spec": spec_of(start.pod) | {"nodeName": node}})
    return ""


def _place(start: _Start, nodes: dict[str, Obj], load: Load) -> tuple[str, str]:
    """The pod's node, and why it cannot run there."""
    if not start.node:
        placement = choose(start.pod, list(nodes.values()), load)
        return placement.node or "", placement.reason
    node, request = nodes[start.node], request_of(start.pod)
    if request and (cause := allocation.refusal(node, load.hardware(start.node, start.pod), request)):
        return start.node, cause
    if node_of(start.pod):  # the scheduler has no say
        return start.node, ""
    reasons = reasons_against(start.pod, [node], load, extra_selector=None, exclude="")[start.node]
    return start.node, (
        reasons and f"node {start.node} cannot run it: {', '.join(map(about_node, reasons))}"
    ) or ""


def _lacking_bytes(budget: Obj, arriving: list[_Start], staying: set[str]) -> int:
    """Of a node whose pods share a budget, from which each takes an overhead that the scheduler does not count."""
    if not (overhead := budget.get("podOverheadBytes")):
        return 0
    free = budget["freeBytes"] + sum(held for key, held in budget["pods"].items() if key not in staying)
    return max(0, int(sum(requests(start.pod).get("memory", 0) + overhead for start in arriving) - free))


def _cluster_pods(nodes: dict[str, Obj]) -> int:
    """The pod limit of a control plane on a board; 0 for any other."""
    for node in nodes.values():
        if NAMES.label_control_plane in labels_of(node) and annotation(node, NAMES.ann_firmware_kind):
            is_large = allocatable(node).get("memory", 0) > CONSTANTS.cluster_own_memory_bytes
            return CONSTANTS.cluster_large_pods if is_large else CONSTANTS.cluster_pods
    return 0
