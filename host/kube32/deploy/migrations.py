"""Finds the objects that earlier releases deployed, and keeps what their stored modules would lose."""

from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.contract import NAMES
from kube32.deploy import owners
from kube32.deploy.inventory import Inventory
from kube32.model.entities import mapping
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, annotation, name_of, spec_of
from kube32.model.projects import owners_of, project_of
from kube32.model.rule_sets import rules_of
from kube32.project import device_file
from kube32.project.files import DEVICES, RULES, ProjectFiles
from kube32.rules.objects import name_in


def unowned_objects(found: Inventory, files: ProjectFiles) -> tuple[list[str], list[Obj]]:
    """Returns the rules' names and the Devices that 0.3.0 deployed from a folder.

    They have no owner, so the names in the files identify them.
    """
    entries = device_file.read(files.folder / DEVICES) if files.uses(DEVICES) else []
    listed = {name_of(entry.device) for entry in entries}
    name = name_in(files.folder / RULES) if files.uses(RULES) else ""
    summary = found.summaries.get(name)
    rules = []
    if summary and not project_of(summary) and not owners.is_unrelated(summary, listed):
        rules.append(name)
    devices = [
        device
        for device in found.devices.values()
        if not project_of(device)
        and (rules_of(device) in rules if rules_of(device) else name_of(device) in listed)
    ]
    return rules, devices


async def has_unlabeled_program(cluster: Cluster, folder_name: str) -> bool:
    """Whether 0.4.0 has deployed a folder's Python program. It gave the Deployment the folder's name and no label.

    The plan then adds the project's label.
    """
    if not is_dns_label(folder_name):
        return False
    stored = await cluster.found("Deployment", folder_name) or {}
    code = annotation(spec_of(stored).get("template", {}), NAMES.ann_python_code)
    return bool(code) and not owners_of(stored)


async def save_total(cluster: Cluster, device: Obj) -> None:
    """Makes a `pulse-meter` save its total before it is replaced. The module of 0.8.0 does not when it stops."""
    if spec_of(device)["driver"] != "pulse-meter":
        return
    meter = RemoteDevice(cluster.client, device)
    with suppress(ApiError, OSError):
        for total in mapping((await meter.report()).get("live")).values():
            await meter.act({"action": "reset", "total": total})
