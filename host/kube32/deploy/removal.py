"""Removes Devices, rules and whole projects."""

import sys
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy import (
    deletions,
    guards,
    inventory,
    lookup,
    migrations,
    owners,
    replacing,
    saved_state,
    snapshots,
    stopping_drivers,
    values,
)
from kube32.deploy import files as deploy_files
from kube32.deploy import rule_pods as rule_sets
from kube32.deploy.actions import Actions
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan
from kube32.model.devices import home_of
from kube32.model.objects import Obj, name_of, namespace_of, node_of, uid_of
from kube32.model.projects import is_of_page
from kube32.model.rule_sets import rules_of
from kube32.model.workloads import KINDS
from kube32.operations import objects as operations_objects
from kube32.project import device_file, ownership
from kube32.project.files import files_of

# They hold data, or the objects of others.
_KEPT_KINDS = ("Namespace", "PersistentVolumeClaim")


@dataclass(slots=True)
class Removal:
    """The objects of a project. `others` are neither Devices nor rules. `shared` ones stay for other projects."""

    project: str
    inventory: Inventory
    rules: list[str] = field(default_factory=list)
    devices: list[Obj] = field(default_factory=list)
    others: list[Obj] = field(default_factory=list)
    shared: list[Obj] = field(default_factory=list)


async def find(cluster: Cluster, written: str, *, force: bool) -> Removal:
    """`written` is a project's folder or name. Raises UserError if there is nothing to remove."""
    cluster, name, folder = lookup.project_for(cluster, written)
    found = await inventory.read(cluster)
    if written != name and found.objects_of(written):
        cluster.findings.warn(
            f"{written} is the folder of project {name}; for project {written}, write project/{written}"
        )
    plan = Plan(name, found)
    deletions.add(plan, "", prune=True, is_removal=True)
    removal = Removal(name, found, plan.deleted_rules, plan.deleted, plan.deleted_others, plan.released)
    files = files_of(folder) if folder else None
    if (
        files
        and files.has_devices
        and not found.objects_of(name)
        and (files.has_only_devices or files.program)
    ):
        removal.rules, removal.devices = migrations.unowned_objects(found, files)
    if files and not files.has_only_devices:
        await _add_manifests(cluster, removal, files.folder)
    if not (removal.rules or removal.devices or removal.others or removal.shared):
        raise lookup.unknown_project(name, found)
    plan.deleted, plan.deleted_rules = removal.devices, removal.rules
    if not force:
        deletions.check_unused(plan, "--force")
    deletions.warn(plan)
    cluster.findings.extend(plan.findings)
    return removal


async def _add_manifests(cluster: Cluster, removal: Removal, folder: Path) -> None:
    """The objects that pod.yaml names, or that deploy makes without one, if the inventory lacks them.

    They may lack the project's label, or be outside the namespace.
    """
    known = removal.inventory.objects_of(removal.project)
    objects = lookup.manifests_in(folder)
    wanted = [(obj["kind"], name_of(obj), obj["metadata"].get("namespace")) for obj in objects]
    if not wanted and removal.others:
        return
    if not wanted:
        wanted = [(kind, device_file.name_for(folder), None) for kind in ("Deployment", "Pod")]
    wanted.append(("Service", *wanted[0][1:]))  # that of --port
    for kind, name, namespace in dict.fromkeys(wanted):
        try:
            obj = await cluster.client.find(kind, name, namespace or cluster.namespace)
        except KeyError:
            raise UserError(
                f"{kind} {name}: kube32-cli does not know this kind; use kubectl delete"
            ) from None
        if obj is None or obj["metadata"].get("ownerReferences") or uid_of(obj) in map(uid_of, known):
            continue
        if ownership.other_owners(obj, removal.project):
            continue
        if kind in _KEPT_KINDS:
            print(f"{kind.lower()}/{name} is kept; delete it with kubectl", file=sys.stderr)
        elif kind == "Device" and obj["metadata"]["namespace"] == cluster.namespace:
            removal.devices.append(obj)
        else:
            removal.others.append(obj)


async def describe(cluster: Cluster, removal: Removal) -> list[str]:
    """One line for each object."""
    return [action.describe(is_done=True) for action in (await actions_for(cluster, removal)).changes]


async def carry_out(cluster: Cluster, removal: Removal) -> None:
    """Raises UserError, ApiError."""
    actions = await actions_for(cluster, removal)
    await actions.run(print, cluster.findings)


async def actions_for(cluster: Cluster, removal: Removal) -> Actions:
    """What operates the outputs goes first."""
    found, actions = removal.inventory, Actions()
    cluster = replace(cluster, namespace=found.namespace)
    others = {name: each for name, each in found.summaries.items() if name not in removal.rules}
    await guards.add_preparations(actions, cluster, found.summaries, others, removal.devices)
    _add_rules(actions, cluster, found, removal.rules)
    _add_others(actions, cluster, found, removal.others)
    await _add_devices(actions, cluster, found, removal.devices)
    _add_shared(actions, cluster, found, removal.project, removal.shared)
    return actions


def _add_rules(actions: Actions, cluster: Cluster, found: Inventory, names: list[str]) -> None:
    with snapshots.deleted_with(actions, cluster, found, list(filter(None, map(found.rules_pod, names)))):
        for name in names:
            actions.add(partial(rule_sets.stop, cluster, name), f"rules/{name}", "deleted")


def _fate_of_other(found: Inventory, obj: Obj) -> str:
    if obj["kind"] == "Secret" and obj.get("data"):
        return f"deleted with {', '.join(sorted(obj['data']))}"
    if obj["kind"] == "Deployment" and is_of_page(obj):
        return "deleted with its history"
    fate = "deleted with its saved state" if replacing.state_node(found, obj) else "deleted"
    if claims := deploy_files.claims_in(obj):
        option = "" if namespace_of(obj) == "default" else f" -n {namespace_of(obj)}"
        command = f"kubectl{option} delete pvc {' '.join(claims)}"
        return f"{fate}; its files stay in the volume {', '.join(claims)} (to delete them: {command})"
    return fate


def _add_others(actions: Actions, cluster: Cluster, found: Inventory, objects: list[Obj]) -> None:
    """The actions wait until the pods have ended, so that none can turn an output on again."""
    with snapshots.deleted_with(actions, cluster, found, objects):
        for obj in objects:
            actions.add(partial(_delete, cluster, obj), deletions.title(obj), _fate_of_other(found, obj))
        for pod in (pod for obj in objects for pod in found.pods_of(obj)):
            if found.is_down(node_of(pod)):
                actions.findings.warn(f"pod/{name_of(pod)} may run until node {node_of(pod)} reconnects")
            else:
                actions.add(partial(operations_objects.wait_until_gone, cluster, [pod]))
        for obj in objects:
            if obj["kind"] in KINDS.values():
                actions.add(partial(saved_state.discard, cluster, obj, [*map(node_of, found.pods_of(obj))]))


def _add_shared(
    actions: Actions, cluster: Cluster, found: Inventory, project: str, shared: list[Obj]
) -> None:
    for obj in shared:
        release = partial(_release, cluster, found, project, obj)
        actions.add(release, deletions.title(obj), deletions.kept_for(obj, project))


async def _release(cluster: Cluster, found: Inventory, project: str, obj: Obj) -> None:
    if obj["kind"] == "ConfigMap" and rules_of(obj) and found.rules_pod(rules_of(obj)):
        labels = {NAMES.label_project: ownership.other_owners(obj, project)[0]}
        await cluster.client.patch("Pod", name_of(obj), {"metadata": {"labels": labels}}, cluster.namespace)
    await owners.leave(cluster, obj, project)


async def fate_of(cluster: Cluster, found: Inventory, device: Obj) -> str:
    """Says "deleted", and what is lost with the Device."""
    value = await values.value_of(cluster, found, device)
    return f"deleted with {value}" if value else "deleted"


async def _add_devices(actions: Actions, cluster: Cluster, found: Inventory, devices: list[Obj]) -> None:
    with snapshots.deleted_with(actions, cluster, found, devices):
        for device in devices:
            subject, node = f"device/{name_of(device)}", home_of(device)
            if found.is_down(node) and node in (found.nodes or ()):
                actions.findings.warn(stopping_drivers.unreachable(device, node))
            actions.add(partial(_delete, cluster, device), subject, await fate_of(cluster, found, device))
        for device in devices:
            if (pod := found.driver(name_of(device))) and not found.is_down(home_of(device)):
                actions.add(partial(stopping_drivers.wait, cluster, device, pod))
        for device in filter(values.may_save, devices):
            actions.add(partial(saved_state.discard, cluster, device, [home_of(device)]))


async def _delete(cluster: Cluster, obj: Obj) -> None:
    try:
        namespace = obj["metadata"].get("namespace", "")
        await cluster.client.delete(
            obj["kind"], name_of(obj), namespace, uid=uid_of(obj), propagation="Background"
        )
    except ApiError as error:
        if not error.is_not_found:
            raise
