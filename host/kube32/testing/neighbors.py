"""The field `projects` of test.yaml: other projects that run beside the tested one, each on a board of its own."""

from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.model.objects import Obj
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags

_MOST_PROJECTS = 4


@dataclass(frozen=True, slots=True)
class Neighbor:
    """`hardware` is "" for the project's default board. `place` names it."""

    folder: Path
    hardware: str
    place: Place


def read(node: yaml.Node, file: Path, project: Path) -> tuple[Neighbor, ...]:
    """The folders are relative to that of the tested `project`. Raises TextError."""
    found = []
    taken = {project.resolve()}
    for item in fields.sequence(node, "projects", _MOST_PROJECTS, "[../thermostat]"):
        is_short = isinstance(item, yaml.ScalarNode)
        given = {"folder": item} if is_short else fields.mapping(item, "a project", ("folder", "hardware"))
        if "folder" not in given:
            raise error_at(item, 'the field "folder" is missing')
        folder = project / fields.text(given["folder"], "folder")
        if not _is_folder(folder):
            raise error_at(item, f"{str(folder)!r:.200} is not a folder")
        if folder.resolve() in taken:
            raise error_at(item, "the test already has this project")
        taken.add(folder.resolve())
        hardware = fields.text(given["hardware"], "hardware") if "hardware" in given else ""
        found.append(Neighbor(folder, hardware, Place(file, line_of(item))))
    return tuple(found)


def _is_folder(path: Path) -> bool:
    with suppress(OSError):  # the name may be too long
        return path.is_dir()
    return False


def devices_of(folder: Path) -> tuple[list[Obj], bool]:
    """Another project's valid Devices, numbers and flags, and whether it could be read without an error."""
    wanted = project_folder.collect(folder, "", PodFlags(), secrets={})
    devices = wanted.devices
    with suppress(UserError):  # its rules may use the Devices of a third project
        devices += [obj for obj in wanted.rule_objects() if obj["kind"] == "Device"]
    return devices, not wanted.findings.error_count
