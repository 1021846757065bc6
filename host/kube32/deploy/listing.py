"""Prints the projects of a namespace."""

import sys

from kube32.client.cluster import Cluster
from kube32.client.exceptions import last_exceptions
from kube32.console.output import print_json, print_table
from kube32.contract import NAMES, text
from kube32.deploy import files, homing, inventory, stale_rules
from kube32.deploy.change import destination_of, stop_of
from kube32.deploy.inventory import Inventory
from kube32.deploy.page import address
from kube32.model.devices import home_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    name_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.projects import WORKLOADS, is_of_page, owners_of
from kube32.operations import rollout
from kube32.operations.objects import short_title
from kube32.operations.rules.log import local_line, project_zone


def _state(found: Inventory, workload: Obj) -> str:
    """Why a workload does not run as deployed, or ""."""
    pods = [pod for pod in found.pods_of(workload) if not is_deleting(pod)]
    destination = destination_of(workload)
    if destination or stop_of(workload):
        state = "stopped" if stop_of(workload) else "being moved"
        option = f" with --node {destination}" if destination else ""
        return f"{state} by an unfinished deploy (if that was interrupted, deploy the project again{option})"
    if spec_of(workload).get("replicas") == 0:
        return "scaled to zero"
    for pod in [pod for pod in pods if status_of(pod).get("phase") != "Failed"] or pods:
        if found.is_down(node_of(pod)) and not is_finished(pod):
            return f"on node {node_of(pod)}, which is not Ready"
        if not is_true(pod, "Ready") and status_of(pod).get("phase") != "Succeeded":
            reasons = [reason for reason, _ in rollout.troubles_of(pod)]
            return str(reasons[0] if reasons else status_of(pod).get("reason", "not ready"))
    return "" if pods or is_true(workload, "Complete") else "not running"


async def _stale_pods(cluster: Cluster) -> set[str]:
    """The names of the pods with a StaleState Event, which is all that a failover leaves."""
    events = await inventory._if_allowed(cluster, "Event", cluster.namespace, field="reason=StaleState")
    return {(event.get("involvedObject") or {}).get("name", "") for event in events or ()}


def _placement_problems(found: Inventory, workload: Obj, claims: list[Obj], stale: set[str]) -> list[str]:
    problems = []
    for pod in found.pods_of(workload):
        if is_deleting(pod) or is_finished(pod):
            continue
        if place := homing.displacement(found, pod):
            problems.append(f"{short_title(workload)} is {place}")
        if is_of_page(pod):  # its saved state is only a login
            continue
        if node := annotation(pod, NAMES.ann_newer_state_on):
            problems.append(f"{short_title(workload)} started without its newer saved state on node {node}")
        elif name_of(pod) in stale:
            problems.append(
                f"{short_title(workload)} started without its newest saved state; see kubectl events"
            )
        problems += [f"{short_title(workload)} {each}" for each in files.separations(found, pod, claims)]
    return problems


def _has_pods(found: Inventory, service: Obj) -> bool:
    selector = spec_of(service).get("selector", {}).items()
    return any(selector <= labels_of(pod).items() for pod in found.pods.values())


def _restarts(pods: list[Obj]) -> int:
    containers = [each for pod in pods for each in status_of(pod).get("containerStatuses") or ()]
    return sum(each.get("restartCount", 0) for each in containers if _has_exited(each))


def _has_exited(container: Obj) -> bool:
    """A reboot restarts every driver, which is no fault of the project."""
    last = (container.get("lastState") or {}).get("terminated") or {}
    return bool(last) and last.get("message") != text.statuses.lost()


def _status(item: Obj) -> str:
    states = item["problems"] or ["Running, with exceptions" if item["exceptions"] else "Running"]
    restarts = [
        f"{name} has restarted {'once' if count == 1 else f'{count} times'}"
        for name, count in item["restarts"].items()
    ]
    return "; ".join([*states, *restarts])


def _item(
    found: Inventory, project: str, exceptions: dict[Key, Obj], claims: list[Obj], stale: set[str]
) -> Obj:
    def is_own(obj: Obj) -> bool:
        return project in (owners_of(obj) or [""])

    devices = {name: device for name, device in found.devices.items() if is_own(device)}
    rules = [name for name, summary in found.summaries.items() if is_own(summary)]
    programs = [obj for obj in found.others if is_own(obj) and obj["kind"] in WORKLOADS]
    problems = [
        f"device/{name} is {status.get('health') or status.get('phase', 'Pending')}"
        for name, device in devices.items()
        if (status := status_of(device)).get("phase") != "Running" or status.get("health") == "Unhealthy"
    ]
    problems += [
        f"rules/{name} is not running"
        for name in rules
        if not is_true(pod := found.rules_pod(name), "Ready") or is_deleting(pod)
    ]
    problems += [f"{short_title(obj)} is {state}" for obj in programs if (state := _state(found, obj))]
    problems += [problem for obj in programs for problem in _placement_problems(found, obj, claims, stale)]
    if any(stale_rules.is_marked(device, project) for device in devices.values()):
        problems.append(
            "the deployment is unfinished: its rules were refused (correct them, and deploy again)"
        )
    if not (devices or rules or programs):
        problems.append(f"nothing runs: it has only {', '.join(map(short_title, found.objects_of(project)))}")
    elif not programs:
        services = [obj for obj in found.objects_of(project) if obj["kind"] == "Service"]
        problems += [f"{short_title(obj)} has no program" for obj in services if not _has_pods(found, obj)]
    restarts = {short_title(obj): _restarts(found.pods_of(obj)) for obj in (*programs, *devices.values())}
    restarts |= {f"rules/{name}": _restarts([found.rules_pod(name)]) for name in rules}
    nodes = {home_of(device) for device in devices.values()}
    nodes |= {node_of(pod) for obj in programs for pod in found.pods_of(obj) if not is_finished(pod)}
    # A node that has shut down stays Ready until its lease expires.
    stopped = [
        name for name, node in (found.nodes or {}).items() if annotation(node, NAMES.ann_left) == "true"
    ]
    problems += [f"node {name} was shut down" for name in stopped if name in nodes]
    raised = [
        {"object": short_title(obj)} | {key: last[key] for key in ("message", "count", "time")}
        for obj in (*programs, *devices.values())
        for pod in found.pods_of(obj)
        # A driver's next version has a pod of the same name. A migrated program has only a new UID.
        if (last := exceptions.get(key_of(pod)))
        and (last["uid"] == uid_of(pod) or obj["kind"] == "Deployment")
    ]
    page = address.find(found.objects_of(project), found.nodes or {})
    return {
        "name": project,
        "nodes": sorted(nodes - {""}),
        "devices": list(devices),
        "rules": rules,
        "programs": [name_of(obj) for obj in programs if not is_of_page(obj)],
        **({"page": page.url} if page else {}),
        "problems": problems,
        "exceptions": raised,
        "restarts": {name: count for name, count in restarts.items() if count},
    }


async def show(cluster: Cluster, *, as_json: bool) -> None:
    """Objects without a project are listed under an empty name. Raises ApiError."""
    found = await inventory.read(cluster)
    names = {owner for obj in found.objects for owner in owners_of(obj) or [""]}
    exceptions = await last_exceptions(cluster.client, cluster.namespace)
    claims = await inventory._if_allowed(cluster, "PersistentVolumeClaim", cluster.namespace) or []
    stale = await _stale_pods(cluster)
    items = [_item(found, name, exceptions, claims, stale) for name in sorted(names)]
    if as_json:
        print_json({"items": items})
        return
    if not items:
        print(f"No projects found in namespace {cluster.namespace}.", file=sys.stderr)
        return
    table = [["NAME", "NODES", "DEVICES", "RULES", "PROGRAM", "STATUS"]]
    for item in items:
        nodes, rules, programs = (",".join(item[key]) or "<none>" for key in ("nodes", "rules", "programs"))
        status = _status(item)
        table.append([item["name"] or "<none>", nodes, str(len(item["devices"])), rules, programs, status])
    print_table(table)
    if pages := [f"{item['name']}: {item['page']}" for item in items if "page" in item]:
        print("\nPages:", *pages, sep="\n")
    if raised := [(item["name"], last) for item in items for last in item["exceptions"]]:
        print("\nLast exceptions:")
    for project, last in raised:
        line = f"{last['time']} {last['object']}: {last['message']} (count {last['count']})"
        print(local_line(line, project_zone(found.objects_of(project)))[1])
