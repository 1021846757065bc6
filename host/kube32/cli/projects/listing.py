"""Prints the projects of a namespace."""

import sys

from kube32.cli.cluster import Cluster
from kube32.cli.output import print_json
from kube32.cli.projects import inventory
from kube32.cli.projects.inventory import Inventory, home_of, project_of
from kube32.formats.objects import Obj, is_deleting, is_true, status_of


def _item(found: Inventory, project: str) -> Obj:
    devices = {name: device for name, device in found.devices.items() if project_of(device) == project}
    rules = [name for name, summary in found.summaries.items() if project_of(summary) == project]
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
    nodes = sorted({home_of(device) for device in devices.values()} - {""})
    return {"name": project, "nodes": nodes, "devices": list(devices), "rules": rules, "problems": problems}


async def show(cluster: Cluster, *, as_json: bool) -> None:
    """Objects without a project are listed under an empty name. Raises ApiError."""
    found = await inventory.read(cluster)
    names = {project_of(obj) for obj in (*found.devices.values(), *found.summaries.values())}
    items = [_item(found, name) for name in sorted(names)]
    if as_json:
        print_json({"items": items})
        return
    if not items:
        print(f"No projects found in namespace {cluster.namespace}.", file=sys.stderr)
        return
    table = [["NAME", "NODES", "DEVICES", "RULES", "STATUS"]]
    for item in items:
        nodes, rules = (",".join(item[key]) or "<none>" for key in ("nodes", "rules"))
        status = "; ".join(item["problems"]) or "Running"
        table.append([item["name"] or "<none>", nodes, str(len(item["devices"])), rules, status])
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    for row in table:
        print("   ".join(map(str.ljust, row, widths)).rstrip())
