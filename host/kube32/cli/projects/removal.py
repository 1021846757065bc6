"""Removes Devices, rules and whole projects."""

import asyncio
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from kube32.cli import device_file
from kube32.cli import rules as rule_sets
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import inventory, owners, values
from kube32.cli.projects.inventory import Inventory, home_of, project_of, rules_of
from kube32.client.api import ApiError
from kube32.client.devices import RemoteDevice
from kube32.formats.objects import Obj, name_of, spec_of, uid_of
from kube32.rules import RulesError, pod_name
from kube32.rules.model import unknown
from kube32.rules.objects import name_in
from kube32.sdk.errors import SdkError
from kube32.sdk.projects import DEVICES, RULES, Project

_OUTPUTS = ("switch", "light")
_STOP_S, _POLL_S = 60, 0.05
# They hold data, or the objects of others.
_KEPT_KINDS = ("Namespace", "PersistentVolumeClaim")


@dataclass(slots=True)
class Removal:
    """The objects of a project. `others` are those of a project with source code, besides its Devices."""

    project: str
    inventory: Inventory
    rules: list[str] = field(default_factory=list)
    devices: list[Obj] = field(default_factory=list)
    others: list[Obj] = field(default_factory=list)


async def find(cluster: Cluster, written: str, *, force: bool) -> Removal:
    """`written` is a project's folder or name. Raises CliError if there is nothing to remove."""
    found, folder = await inventory.read(cluster), Path(written)
    name = device_file.project_name(folder) if folder.is_dir() else written
    removal = Removal(name, found)
    has_code = folder.is_dir() and not Project(folder).has_only_devices
    if not has_code or (Project(folder).is_python and Project(folder).has_devices):
        removal.rules = [key for key, summary in found.summaries.items() if project_of(summary) == name != ""]
        removal.devices = [device for device in found.devices.values() if project_of(device) == name != ""]
        if folder.is_dir() and not (removal.rules or removal.devices):
            _add_unowned(removal, folder)
    if has_code:
        await _add_manifests(cluster, removal, folder)
    if not (removal.rules or removal.devices or removal.others):
        names = sorted({*map(project_of, (*found.devices.values(), *found.summaries.values()))} - {""})
        raise CliError(str(unknown("project", name, names, f"namespace {cluster.namespace}")), 1)
    if not force:
        owners.check_unused(found, removal.devices, set(removal.rules))
    return removal


def _add_unowned(removal: Removal, folder: Path) -> None:
    """What 0.3.0 has deployed from a folder has no owner, so it is found by the names in the files."""
    found, file = removal.inventory, folder / DEVICES
    listed = {name_of(entry.device) for entry in device_file.read(file)} if file.exists() else set()
    try:
        rules = name_in(folder / RULES) if (folder / RULES).exists() else ""
    except RulesError as error:
        raise CliError(str(error)) from None
    summary = found.summaries.get(rules)
    if summary and not project_of(summary) and not owners.is_unrelated(summary, listed):
        removal.rules.append(rules)
    removal.devices = [
        device
        for name, device in found.devices.items()
        if not project_of(device)
        and (rules_of(device) in removal.rules if rules_of(device) else name in listed)
    ]


async def _add_manifests(cluster: Cluster, removal: Removal, folder: Path) -> None:
    """The objects that pod.yaml names, or that deploy makes without one."""
    try:
        project = Project(folder)
        wanted = [(obj["kind"], name_of(obj), obj["metadata"].get("namespace")) for obj in project.manifests]
        if not wanted and (project.is_python or project.language):
            wanted = [(kind, device_file.name_for(folder), None) for kind in ("Deployment", "Pod")]
        wanted.append(("Service", *wanted[0][1:]))  # that of --port
    except SdkError as error:
        raise CliError(str(error), error.code) from None
    for kind, name, namespace in dict.fromkeys(wanted):
        try:
            obj = await cluster.client.find(kind, name, namespace or cluster.namespace)
        except KeyError:
            raise CliError(f"{kind} {name}: kube32-cli does not know this kind; use kubectl delete") from None
        if obj is None or project_of(obj) or obj["metadata"].get("ownerReferences"):
            continue
        if kind in _KEPT_KINDS:
            print(f"{kind.lower()}/{name} is kept; delete it with kubectl", file=sys.stderr)
        elif kind == "Device" and obj["metadata"]["namespace"] == cluster.namespace:
            removal.devices.append(obj)
        else:
            removal.others.append(obj)


async def describe(cluster: Cluster, removal: Removal) -> list[str]:
    """One line for each object."""
    lines = [f"rules/{name} deleted" for name in removal.rules]
    lines += [f"{obj['kind'].lower()}/{name_of(obj)} deleted" for obj in removal.others]
    for device in removal.devices:
        lines.append(f"device/{name_of(device)} {await fate_of(cluster, removal.inventory, device)}")
    return lines


async def carry_out(cluster: Cluster, removal: Removal) -> None:
    """What operates the outputs goes first. Raises CliError, ApiError."""
    for name in removal.rules:
        await delete_rules(cluster, name, print)
    for obj in removal.others:
        await _delete(cluster, obj)
        print(f"{obj['kind'].lower()}/{name_of(obj)} deleted")
    await delete_devices(cluster, removal.inventory, removal.devices, print)


async def fate_of(cluster: Cluster, found: Inventory, device: Obj) -> str:
    """Says "deleted", and what is lost with the Device."""
    value = await values.value_of(cluster, found, device)
    return f"deleted with {value}" if value else "deleted"


async def delete_rules(cluster: Cluster, name: str, report: Callable[[str], None]) -> None:
    """Keeps their numbers."""
    if await cluster.found("ConfigMap", pod_name(name)) is not None:
        await rule_sets.stop(cluster, name)
        report(f"rules/{name} deleted")


async def delete_devices(
    cluster: Cluster, found: Inventory, devices: list[Obj], report: Callable[[str], None]
) -> None:
    """Turns outputs off first. Returns when the drivers have stopped, so that their pins and slots are free."""
    for device in devices:
        name, node, fate = name_of(device), home_of(device), await fate_of(cluster, found, device)
        if found.is_down(node) and node in (found.nodes or ()):
            print(f"kube32-cli: warning: device/{name} may run until node {node} reconnects", file=sys.stderr)
        elif spec_of(device)["driver"] in _OUTPUTS:
            with suppress(ApiError, OSError):  # its pin is released in any case
                await RemoteDevice(cluster.client, device).act({"action": "set", "on": False})
        await _delete(cluster, device)
        report(f"device/{name} {fate}")
    deadline = time.monotonic() + _STOP_S
    for device in devices:
        pod = found.driver(name_of(device))
        while pod and not found.is_down(home_of(device)):
            if uid_of(await cluster.found("Pod", name_of(pod)) or {}) != uid_of(pod):
                break
            if time.monotonic() > deadline:
                raise CliError(
                    f"node {home_of(device)} has not confirmed that {name_of(device)} has stopped", 1
                )
            await asyncio.sleep(_POLL_S)


async def _delete(cluster: Cluster, obj: Obj) -> None:
    try:
        namespace = obj["metadata"].get("namespace", "")
        await cluster.client.delete(
            obj["kind"], name_of(obj), namespace, uid=uid_of(obj), propagation="Background"
        )
    except ApiError as error:
        if not error.is_not_found:
            raise
