"""Checks that the nodes have the pins, pod slots and memory for a plan, by the scheduler's own rules."""

from contextlib import suppress
from dataclasses import dataclass, replace

import orjson

from kube32.boards.capacity import fit, needs, offers, resources
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.contract import K32S, KUBELET, NAMES, limits_for, resource_of, text
from kube32.contract.devices import BUILT_IN_MEMORY
from kube32.controllers.devices.objects import GENERATION_LABEL, pod_of
from kube32.controllers.load import Load
from kube32.controllers.resources import allocatable, requests
from kube32.controllers.scheduling import Refusal, about_node, choose, reasons_against
from kube32.deploy.change import Change
from kube32.deploy.deletions import prune_caveat
from kube32.deploy.fit import sites
from kube32.deploy.fit.sites import Start as _Start
from kube32.deploy.plan import Plan, Step
from kube32.model.devices import driver_of
from kube32.model.footprint import pool_overhead, reserved_bytes
from kube32.model.hardware import allocation
from kube32.model.hardware.requests import is_pin_resource, request_of
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    key_of,
    labels_of,
    name_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.model.projects import project_of
from kube32.operations import objects
from kube32.project import manifests
from kube32.project import program as project_program
from kube32.rules import pod_name

_CAPACITY_S = 10.0
_MOST_REPLICAS = 32  # more than a board runs
_LACKS_MEMORY = (text.scheduling.insufficient, (("resource", "memory"),))


@dataclass(frozen=True, slots=True)
class _Refusal:
    """`resource` is the one that is short, if the `message` is the scheduler's, which has no amounts or remedies."""

    message: str
    resource: resources.Resource | None = None
    start: "_Start | None" = None
    """The pod that it is about."""

    def error(self, advice: str = "") -> UserError:
        if self.start is None:
            return UserError(f"{self.message}{advice}", 1)
        return self.start.place.error(f"{self.start.subject}: {self.message}{advice}", 1)


async def check(cluster: Cluster, plan: Plan) -> None:
    """Also decides which old pods must stop before the new ones start. Raises UserError."""
    check_shared_pins(plan, cluster.namespace_option)
    found = plan.inventory
    if found.nodes is None:
        plan.deletes_first = True
        return
    if plan.rules_outcome == "configured" and found.is_down(node := node_of(plan.rules_pod)):
        advice = "when the node is back" if plan.rules and plan.rules.node else "after their failover"
        raise UserError(
            f"node {node} runs the rules and is not Ready; try again {advice}", 1, file=plan.rules_file
        )
    if _is_bare_pod(plan):
        return
    nodes = {start.node for start in _starts(plan)}
    nodes |= {node for change in plan.changes if change.restarts for node in (change.node, *change.homes)}
    ready = [node for node in nodes if node and not found.is_down(node)]
    _fit(plan, {node: await _budget(cluster, plan, node) for node in ready})


def _is_bare_pod(plan: Plan) -> bool:
    """The inventory of such a plan has no pods."""
    return not plan.project and plan.main is not None and plan.main.kind == "Pod"


def _turnover(plan: Plan) -> tuple[list[_Start], set[tuple[str, str]]]:
    """The pods that the plan starts, and the keys of those that it ends."""
    found, parts = plan.inventory, _starts(plan)
    ending = [start.pod for start in parts]
    ending += [found.driver(name_of(device)) for device in plan.deleted]
    ending += [found.rules_pod(name) for name in plan.deleted_rules]
    ending += [pod for change in plan.changes if change.restarts for pod in change.pods]
    ending += [pod for obj in plan.deleted_others for pod in found.pods_of(obj)]
    return parts + [start for change in plan.changes for start in _starts_of(plan, change)], _keys(ending)


def _fit(plan: Plan, budgets: dict[str, Obj]) -> None:
    """Checks the final state, and then each state on the way to it."""
    found, parts = plan.inventory, _starts(plan)
    starts, gone = _turnover(plan)
    old_drivers = _keys([found.driver(name_of(device)) for device in plan.deleted])
    old_rules = _keys([found.rules_pod(name) for name in plan.deleted_rules])
    reserved = {node: _with_crashed_pods(plan, budget) for node, budget in budgets.items()}

    def problem(among: list[_Start], staying: set[tuple[str, str]]) -> _Refusal | None:
        return _problem(plan, among, gone - staying, reserved)

    def certain_problem(among: list[_Start]) -> _Refusal | None:
        """Leaves out crashed pods, because a simulated board reserves no memory for them."""
        return _problem(plan, among, gone, budgets)

    page = [start for change in plan.changes if change.is_page for start in _starts_of(plan, change)]
    for change in [change for change in plan.changes if change.restarts and change.homes]:
        others = parts + ([] if change.is_page else page)
        old, new = _keys(change.pods), _starts_of(plan, change)[:1]
        change.stops_first = bool(problem(others, old))
        if not (problem(others + new, old) or any(_is_full(plan, start, budgets) for start in new)):
            continue
        in_place = [_in_place(start, change.homes[0]) for start in new]
        if not certain_problem(others + in_place):
            for obj in (change.manifest, change.after):
                manifests.avoid_rolling_update(obj, must_stop_first=True)
            starts = [start for start in starts if start not in new] + in_place
    if cause := certain_problem(starts):
        raise _error(plan, cause)
    if cause := problem(starts, set()):
        plan.findings.warn(f"a crashed pod reserves memory, so not all pods may start: {cause.error()}")
        plan.explained.add(cause.message)
    # Otherwise the old objects stay until the new Devices run, so that the old rules work meanwhile.
    running = _keys([pod for change in plan.changes if not change.stops_first for pod in change.pods])
    drivers = [start for start in parts if NAMES.label_device in labels_of(start.pod)]
    plan.deletes_first = bool(
        problem(drivers, old_drivers | old_rules | running | _keys([plan.rules_pod]))
        or problem(parts, old_drivers | running)
    )


def _with_crashed_pods(plan: Plan, budget: Obj) -> Obj:
    """The firmware reports the memory of a crashed pod as free, but reserves it for the pod's next start."""
    if not (overhead := budget.get("podOverheadBytes")):
        return budget
    unit_bytes = offers.reported_unit_bytes(budget)
    charges = {
        "/".join(key): needs.charge(pod, overhead) + needs.socket_charge(pod, unit_bytes)
        for key, pod in plan.inventory.pods.items()
        if budget["pods"].get("/".join(key)) == 0 and status_of(pod).get("phase") == "Running"
    }
    return budget | {
        "freeBytes": budget["freeBytes"] - sum(charges.values()),
        "pods": budget["pods"] | charges,
    }


def _error(plan: Plan, refusal: _Refusal) -> UserError:
    parts = []
    if plan.program and plan.main and refusal.resource is resources.REQUESTS:
        parts.append(project_program.memory_advice(plan.program, plan.main.manifest))
    if plan.unlisted:
        parts.append(f"{plan.command} --prune removes {', '.join(plan.unlisted)}{prune_caveat(plan)}")
    return refusal.error("".join(f"; {part}" for part in parts if part))


def _in_place(start: _Start, node: str) -> _Start:
    """A pod without a node of its own can take the old pod's, whose memory pressure then ends."""
    spec = spec_of(start.pod)
    tolerations = [*spec.get("tolerations", ()), {"key": NAMES.taint_memory_pressure, "operator": "Exists"}]
    return replace(
        start, node=start.node or node, pod=start.pod | {"spec": spec | {"tolerations": tolerations}}
    )


def _is_full(plan: Plan, start: _Start, budgets: dict[str, Obj]) -> bool:
    """An estimate from the Node, if its budget is unknown: whether the pod lacks memory beside the current ones."""
    node = (plan.inventory.nodes or {}).get(start.node)
    if node is None or budgets.get(start.node, {}).get("podOverheadBytes"):
        return False
    used = Load(plan.inventory.pods.values()).used(start.node, {})
    overhead = used.get("pods", 0) * pool_overhead(limits_for("board"))
    needed = max(used.get("memory", 0), start.memory) + start.memory + overhead
    return needed > allocatable(node).get("memory", needed)


def _keys(pods: list[Obj]) -> set[tuple[str, str]]:
    return {key_of(pod) for pod in pods if pod}


def _starts_of(plan: Plan, change: Change) -> list[_Start]:
    template = manifests.pod_of(change.after)
    if template is None or not change.restarts:
        return []
    memory = 0
    if change.is_main and (program := plan.program) and len(spec_of(template)["containers"]) == 1:
        memory = reserved_bytes(project_program.limit_of(program, change.after), program.info.memory_maximum)
        memory = memory or program.info.memory_minimum * K32S.page_bytes
    subject, starts = objects.short_title(change.manifest), []
    for number in range(min(change.replicas, _MOST_REPLICAS)):
        identity = {"name": f"{subject}/{number}", "uid": f"{subject}/{number}"}
        metadata = {"namespace": plan.inventory.namespace} | template.get("metadata", {}) | identity
        starts.append(_Start(subject, {"metadata": metadata, "spec": spec_of(template)}, change.node, memory))
    return starts


def _fits_elsewhere(plan: Plan, change: Change) -> bool:
    """Whether the scheduler would find another node than the one that the pods name."""
    found, old = plan.inventory, _keys(change.pods)
    nodes = [node for name, node in (found.nodes or {}).items() if name != change.node]
    load = Load(pod for key, pod in found.pods.items() if key not in old)
    pods = [start.pod | {"spec": spec_of(start.pod) | {"nodeName": ""}} for start in _starts_of(plan, change)]
    return any(choose(pod, nodes, load).node for pod in pods)


def pins(device: Obj) -> list[int]:
    return list(spec_of(device).get("pins", {}).values())


def check_shared_pins(plan: Plan, namespace_option: str, errors: Errors = FIRST_ERROR) -> None:
    """Refuses a pin that another Device of the namespace has, by the Device's name."""
    found, listed = plan.inventory, {step.name for step in plan.steps}
    leaving = listed | {name_of(device) for device in plan.deleted}
    holders = {
        (node_of(found.driver(name)), pin): name
        for name, device in found.devices.items()
        if name not in leaving
        for pin in pins(device)
    }
    for step in plan.steps:
        for pin in pins(step.after) if step.node else ():
            if (holder := holders.setdefault((step.node, pin), step.name)) == step.name:
                continue
            if holder in listed:
                advice = "; choose another pin"
            elif f"device/{holder}" in plan.unlisted:
                advice = f", which the project no longer lists; deploy --prune removes it{prune_caveat(plan)}"
            elif owner := project_of(found.devices[holder]):
                advice = f" of project {owner}; choose another pin, or another node with --node"
            else:
                advice = f"; to free it, run kubectl delete device {holder}{namespace_option}"
            errors.report(step.place.error(f"{step.name}: GPIO {pin} is also used by {holder}{advice}"))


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
            driver = _driver_pod(step, found.namespace)
            starts.append(_Start(step.name, driver, step.node, place=step.place))
    if plan.rules and plan.rules_outcome in ("created", "restarted"):
        name = pod_name(plan.rules.rule_set.name)
        pod = plan.rules.pod | {"metadata": {"name": name, "namespace": found.namespace, "uid": name}}
        starts.append(_Start("the rules", pod, plan.rules.node, place=Place(plan.rules_file)))
    return sorted(starts, key=lambda start: not start.node)


def _driver_pod(step: Step, namespace: str) -> Obj:
    metadata = {"name": step.name, "namespace": namespace, "uid": step.name, "generation": 1}
    pod = pod_of(step.after | {"metadata": metadata}, {})
    pod["metadata"]["uid"] = name_of(pod)
    if not spec_of(step.after).keys() & {"image", "memory"}:
        memory = driver_of(step.after).get("built_in_memory", BUILT_IN_MEMORY)
        spec_of(pod)["containers"][0]["resources"]["limits"]["memory"] = memory
    return pod


async def _budget(cluster: Cluster, plan: Plan, node: str) -> Obj:
    """The node's response to GET /capacity; {} if it has none, or the user may not ask."""
    if node not in plan.budgets:
        plan.budgets[node] = {}
        path = resource_of("Node").object_path("", node, "proxy") + KUBELET["capacity"].path()
        with suppress(ApiError, OSError, orjson.JSONDecodeError):
            async with await cluster.client.raw("GET", path, timeout_s=_CAPACITY_S) as response:
                await cluster.client.check(response)
                plan.budgets[node] = dict(orjson.loads(await response.read()))
    return plan.budgets[node]


def _problem(
    plan: Plan, starts: list[_Start], gone: set[tuple[str, str]], budgets: dict[str, Obj]
) -> _Refusal | None:
    """Why the pods cannot all start once those with the keys `gone` have ended; None if they can."""
    nodes, staying = plan.inventory.nodes or {}, sites.staying(plan, gone)

    def shortage(name: str, arriving: list[_Start], *among: resources.Resource) -> str:
        site = sites.of_node(plan, name, budgets.get(name, {}), arriving, gone)
        return next((sites.message(plan, site, each) for each in site.shortages(*among)), "")

    def socket_shortage(name: str, arriving: list[_Start]) -> str:
        site, titles = sites.of_node(plan, name, {}, arriving, gone), {start.title for start in arriving}
        own = [each for each in site.socket_shortages() if not titles.isdisjoint(each.users)]
        return own[0].message(site.title) if own else ""

    all_pods = resources.Need(resources.CLUSTER_PODS, len(staying) + len(starts))
    if starts and (excess := fit.fit(offers.of_cluster([*nodes.values()]), [("", [all_pods])])):
        return _Refusal(excess[0].message(""))
    for name in sorted({start.node for start in starts} - {""}):
        arriving = [start for start in starts if start.node == name]
        if plan.inventory.is_down(name):
            return _Refusal(f"node {name} is not Ready; try again when it is back", start=arriving[0])
        if cause := socket_shortage(name, arriving) or shortage(
            name, arriving, resources.PODS, resources.MEMORY
        ):
            return _Refusal(cause)
    load, placed = Load(staying.values()), dict[str, list[_Start]]()
    for start in sorted(starts, key=lambda start: not start.node):
        node, refusal = _place(start, nodes, load)
        placed.setdefault(node, []).append(start)
        if not node and nodes and all(causes := [socket_shortage(name, [start]) for name in sorted(nodes)]):
            return _Refusal(causes[0])
        if refusal:
            if node and refusal.resource and (cause := shortage(node, placed[node], refusal.resource)):
                return _Refusal(cause, start=start)
            cause = _explained(refusal.message, start, nodes, staying)
            return _Refusal(cause, refusal.resource, start)
        load.put(start.pod | {"spec": spec_of(start.pod) | {"nodeName": node}})
    shortages = (
        socket_shortage(name, arriving) or shortage(name, arriving, resources.MEMORY)
        for name, arriving in placed.items()
    )
    return next(map(_Refusal, filter(None, shortages)), None)


def _explained(cause: str, start: _Start, nodes: dict[str, Obj], staying: dict[tuple[str, str], Obj]) -> str:
    """Starts the scheduler's refusal with what fills a node that could run the pod if it were empty."""
    for name in () if start.node else sorted(nodes):
        pods = [pod for pod in staying.values() if node_of(pod) == name]
        if pods and not _place(_in_place(start, name), nodes, Load(()))[1]:
            names = {(controller_of(pod) or pod["metadata"])["name"] for pod in pods}
            return f"node {name} is occupied by {', '.join(sorted(names))}; remove one ({cause})"
    return cause


def _place(start: _Start, nodes: dict[str, Obj], load: Load) -> tuple[str, _Refusal | None]:
    """The pod's node, and why it cannot run there."""
    if not start.node:
        placement = choose(start.pod, list(nodes.values()), load)
        if placement.node:
            return placement.node, None
        by_node = reasons_against(start.pod, list(nodes.values()), load, extra_selector=None, exclude="")
        lacks_memory = any(map(_lacks_memory, by_node.values()))
        return "", _Refusal(placement.reason, resources.REQUESTS if lacks_memory else None)
    node, request = nodes[start.node], request_of(start.pod)
    if request and (cause := allocation.refusal(node, load.hardware(start.node, start.pod), request)):
        lacks_channel = cause == text.hardware.too_few(kind=allocation.RMT_CHANNEL)
        return start.node, _Refusal(cause, resources.RMT_CHANNELS if lacks_channel else None)
    if node_of(start.pod):  # the scheduler has no say
        named = [name for name in requests(start.pod) if "/" in name and not is_pin_resource(name)]
        missing = [name for name in named if name not in allocatable(node)]
        return start.node, _Refusal(f"node {start.node} has no {missing[0]}") if missing else None
    reasons = reasons_against(start.pod, [node], load, extra_selector=None, exclude="")[start.node]
    if not reasons:
        return start.node, None
    message = f"node {start.node} cannot run it: {', '.join(map(about_node, reasons))}"
    return start.node, _Refusal(message, resources.REQUESTS if _lacks_memory(reasons) else None)


def _lacks_memory(reasons: list[Refusal]) -> bool:
    has_pressure = any(("key", NAMES.taint_memory_pressure) in fields for _, fields in reasons)
    return has_pressure or _LACKS_MEMORY in reasons
