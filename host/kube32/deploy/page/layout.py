"""The planner's part for the ConfigMap from which the web UI reads a project's layout."""

import json
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.findings import FIRST_ERROR
from kube32.contract import NAMES
from kube32.deploy import workloads
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj
from kube32.model.projects import COMPONENT, LAYOUT_COMPONENT, LAYOUT_KEY, is_layout
from kube32.operations import objects
from kube32.project.page import content
from kube32.project.wanted import Wanted
from kube32.rules.catalog import known


def manifests(wanted: Wanted, devices: list[Obj]) -> list[Obj]:
    """The ConfigMap, if the files have a layout. `devices` include the numbers and flags."""
    if not wanted.layout.settings:
        return []
    labels = {COMPONENT: LAYOUT_COMPONENT, NAMES.label_project: wanted.project}
    layout = {"order": content.order_of(wanted, devices), "settings": wanted.layout.settings}
    return [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": f"{wanted.project}-layout", "labels": labels},
            "data": {LAYOUT_KEY: json.dumps(layout, ensure_ascii=False)},
        }
    ]


async def add(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Call it when the plan has its Devices and numbers. Raises UserError or ApiError."""
    devices = [step.after for step in plan.steps]
    plan.layout = wanted.layout
    plan.findings.extend(content.check_layout(wanted, devices, plan.rules, FIRST_ERROR))
    for manifest in manifests(wanted, devices):
        before, title = await objects.stored(cluster, manifest), objects.short_title(manifest)
        if title in map(objects.short_title, wanted.objects) or (before and not is_layout(before)):
            place = next(iter(wanted.layout.places.values()))
            raise place.error(f"the layout needs the name {title}; rename that or the project", 1)
        plan.changes.append(await workloads.change_for(cluster, plan, manifest, before))
    if not wanted.layout.settings:  # it holds no data, so it needs no --prune
        unused = list(filter(is_layout, plan.inventory.objects_of(plan.project)))
        plan.deleted_others += unused
        plan.kept.update(map(objects.short_title, unused))


async def check_running_drivers(cluster: Cluster, plan: Plan) -> None:
    """Warns of the mistakes that only an own driver's description shows."""
    named = {key.partition(".")[0] for key in plan.layout.settings}
    for step in plan.steps:
        is_checked = known(step.after, plan.descriptions.get(step.name)).readings is not None
        if step.name not in named or is_checked or plan.inventory.is_down(step.node):
            continue
        device = {"metadata": {"namespace": cluster.namespace, "name": step.name}}
        with suppress(ApiError, OSError):
            description = await RemoteDevice(cluster.client, device).description()
            cluster.findings.extend(plan.layout.problems(step.name, description))
