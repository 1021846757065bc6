"""Reads the Devices and rules of a project (docs/guide/projects.md)."""

from dataclasses import dataclass
from pathlib import Path

from kube32.console.findings import FIRST_ERROR, Errors
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.project import device_file
from kube32.project.files import DEVICES, RULES
from kube32.project.ownership import label
from kube32.project.source import Project


@dataclass(frozen=True, slots=True)
class DeviceProject:
    """`rules` is None if the folder has no rules.yaml. `node` is "" or the user's choice for everything."""

    entries: list[device_file.Entry]
    rules: Path | None
    name: str = ""
    node: str = ""

    @property
    def devices(self) -> list[Obj]:
        """The manifests of devices.yaml."""
        return [entry.device for entry in self.entries]


@read_once()
def read(folder: Path, node: str = "", errors: Errors = FIRST_ERROR) -> DeviceProject:
    """With `node`, all Devices are on that node. Raises UserError."""
    files = Project(folder)
    entries: list[device_file.Entry] = []
    if files.uses(DEVICES):
        with errors.tolerated():
            entries = device_file.read(folder / DEVICES, errors=errors)
    rules = folder / RULES if files.uses(RULES) else None
    project = DeviceProject(entries, rules, device_file.project_name(folder, errors), node)
    for device in project.devices:
        label(device, project.name)
        if node:
            bind(device, node)
    return project


def bind(device: Obj, node: str) -> None:
    """Puts a Device on a node, whatever its spec selected."""
    device.setdefault("spec", {}).pop("nodeSelector", None)
    device["spec"]["nodeName"] = node
