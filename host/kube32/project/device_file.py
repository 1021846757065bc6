"""Reads a project's devices.yaml: specs by name, or Device manifests (docs/guide/projects.md)."""

import os
import re
import reprlib
import unicodedata
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding, Place
from kube32.contract import NAMES, resource_of
from kube32.contract.data import load
from kube32.formats import yaml_io
from kube32.formats.spelling import unknown
from kube32.formats.text_files import TextError
from kube32.formats.user_files import TEXT_BYTES, file_at
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, name_of, spec_of
from kube32.project import device_settings, manifest_file, unused_settings
from kube32.project.files import DEVICES, PYTHON_MAIN, ProjectFiles, files_of

if TYPE_CHECKING:
    from kube32.python.program import Program  # slow to import

_MOST_DEVICES = 1000
_NAME_CHARS = 63
_TEXT_KEYS = re.compile(r"line\d|unit")


@dataclass(frozen=True, slots=True)
class Entry:
    """A Device's manifest. `place` is its file and, in the short form, its line."""

    device: Obj
    place: Place
    warnings: tuple[Finding, ...] = field(default=(), compare=False)
    """About its driver."""
    program: "Program | None" = field(default=None, compare=False, repr=False)
    """Its driver, if that is a Python file."""
    has_default_memory: bool = field(default=False, compare=False)
    """Whether the file sets no memory limit for that driver."""


def read(file: Path, *, is_project: bool = True, errors: Errors = FIRST_ERROR) -> list[Entry]:
    """Returns the valid Devices. Raises UserError. The API server validates the rest of the specs.

    Unless `is_project`, manifests may have namespaces, and other kinds are skipped.
    """
    documents = file_at(file).read_documents(TEXT_BYTES if is_project else yaml_io.FILE_BYTES)
    if not documents:
        raise TextError('the file is empty; it needs a mapping named "devices"', 1, file)
    if {"kind", "apiVersion"} & fields.mapping(documents[0], file.name, errors=errors).keys():
        found = _manifests(file) if is_project else _any_devices(file)
        _check_manifests(found, documents, errors)
        return _with_programs(found, file.parent, errors)
    fields.only(documents)
    return _with_programs(_short_form(documents[0], file, errors), file.parent, errors)


def _with_programs(entries: list[Entry], folder: Path, errors: Errors) -> list[Entry]:
    """Compiles the drivers that are Python files."""
    found = []
    for entry in entries:
        is_python = str(spec_of(entry.device).get("driver")).endswith(".py")
        with errors.at(entry.place).tolerated():
            found.append(_with_program(entry, folder, errors) if is_python else entry)
    return found


def _with_program(entry: Entry, folder: Path, errors: Errors) -> Entry:
    from kube32.project.python import devices  # slow to import

    file = folder / entry.device["spec"]["driver"]
    is_default, earlier_errors = "memory" not in entry.device["spec"], errors.error_count
    program, warnings = devices.resolve(entry.device, folder, errors)
    if errors.error_count == earlier_errors:
        warnings += unused_settings.in_python(entry.device, file)
    return replace(entry, warnings=tuple(warnings), program=program, has_default_memory=is_default)


def project_name(folder: Path, errors: Errors = FIRST_ERROR) -> str:
    """The `name` in devices.yaml, or its first manifest's project label, or else the folder's. Raises UserError."""
    files = files_of(folder)
    with errors.tolerated():
        for root in files[DEVICES].read_documents(TEXT_BYTES)[:1] if files.uses(DEVICES) else ():
            label = fields.child(root, "metadata", "labels", NAMES.label_project)
            if given := fields.child(root, "name") or label:
                if not is_dns_label(name := fields.text(given, "name")):
                    raise error_at(
                        given, f'{reprlib.repr(name)} is not a name: use lowercase letters, digits and "-"'
                    )
                return name
    return name_for(folder)


def name_for(folder: Path) -> str:
    """A folder's name as a DNS label."""
    return _as_label(folder.resolve().name)


def _as_label(written: str) -> str:
    letters = "".join(c for c in unicodedata.normalize("NFKD", written) if not unicodedata.combining(c))
    name = re.sub(r"[^a-z0-9]+", "-", letters.lower()).strip("-")
    if len(name) > _NAME_CHARS or not name or any(c.isalnum() and not c.isascii() for c in letters):
        # A hash keeps folders apart whose names would otherwise be the same.
        name = f"{name[: _NAME_CHARS - 9] or 'project'}-{sha256(os.fsencode(written)).hexdigest()[:8]}"
    return name


def _short_form(root: yaml.Node, file: Path, errors: Errors) -> list[Entry]:
    given = fields.mapping(root, file.name, load("project.yaml")["fields"], errors=errors)
    with errors.tolerated():
        _check_program(given, files_of(file.parent))
    if "devices" not in given:
        return []
    home = {"nodeName": fields.text(given["node"], "node")} if "node" in given else {}
    devices = fields.mapping(given["devices"], "devices", errors=errors)
    if len(devices) > _MOST_DEVICES:
        raise error_at(
            given["devices"], f"the file has {len(devices)} Devices, and the limit is {_MOST_DEVICES}"
        )
    entries = []
    for name, node in devices.items():
        with errors.tolerated():
            entries.append(Entry(_device(name, node, home, errors), Place(file, line_of(node))))
    return entries


def _device(name: str, node: yaml.Node, home: Obj, errors: Errors) -> Obj:
    if not is_dns_label(name):
        raise error_at(node, f'{reprlib.repr(name)} is not a name: use lowercase letters, digits and "-"')
    known = fields.mapping(node, f"the Device {name}", errors=errors)
    faulty = {}
    for key, value in known.items():
        try:
            _check_field(name, key, value)
        except TextError as error:
            errors.report(error)
            faulty[key] = error
    if "driver" not in known and not faulty:
        raise error_at(node, f"the Device {name} needs a driver, such as {{driver: switch}}")
    kind = resource_of("Device")
    spec = ({} if "nodeSelector" in known else home) | fields.value(node, _as_typed)
    spec = {key: value for key, value in spec.items() if key not in faulty}
    device = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": name}, "spec": spec}
    _check_settings(device, node, errors)
    if faulty and device_settings.driver_problems(spec):  # probably because of the dropped field
        raise faulty.popitem()[1]
    return device


def _check_field(device: str, key: str, value: yaml.Node) -> None:
    types = load("schemas/kube32.yaml")["types"]
    if key not in (spec_fields := types["DeviceSpec"]["fields"]):
        example = " Write pins: {pin: NUMBER}" if key == "pin" else ""
        raise error_at(value, f"{unknown('field', key, spec_fields, device)}{example}")
    if key in ("driver", "nodeName") and not isinstance(yaml_io.value_of(value), str):
        raise error_at(value, f"{key} must be text; put it in quotes")
    if key in ("pins", "config", "i2c", "calibration"):
        fields.mapping(value, key)
    for reading, correction in value.value if key == "calibration" else ():
        fields.mapping(
            correction, f"the calibration of {reading.value}", types["DeviceCalibration"]["fields"]
        )


def _check_program(given: dict[str, yaml.Node], project: ProjectFiles) -> None:
    if node := given.get("program"):
        is_true = {PYTHON_MAIN: project.program is not None, "none": project.has_only_devices}
        if (choice := fields.text(node, "program")) not in is_true:
            raise error_at(node, f"program must be {PYTHON_MAIN} or none")
        if not is_true[choice]:
            cause = f"no {PYTHON_MAIN}" if project.has_only_devices else "other source code or a pod.yaml"
            raise error_at(node, f"remove this line, because the folder has {cause}")
    if (node := given.get("programNode")) and fields.text(node, "programNode") and project.has_only_devices:
        raise error_at(node, "remove this line, because the project has no program")


def _as_typed(key: str, node: yaml.ScalarNode) -> Any:
    """YAML 1.1 would read `unit: N` as false."""
    return unicodedata.normalize("NFC", node.value) if _TEXT_KEYS.fullmatch(key) else fields.scalar(key, node)


def _check_settings(device: Obj, spec: yaml.Node, errors: Errors) -> None:
    config = fields.members(fields.child(spec, "config"))
    for key, problem in device_settings._problems_of(spec_of(device)):
        errors.report(error_at(config.get(key) or spec, f"{name_of(device)}: {problem}"))


def _check_manifests(entries: list[Entry], documents: list[yaml.Node], errors: Errors) -> None:
    specs = {}
    for document in documents:
        items = fields.child(document, "items")
        for node in items.value if isinstance(items, yaml.SequenceNode) else [document]:
            kind, name = fields.child(node, "kind"), fields.child(node, "metadata", "name")
            if kind and name and kind.value == "Device":
                specs[str(name.value)] = fields.child(node, "spec")
    for entry in entries:
        _check_settings(entry.device, specs.get(name_of(entry.device)) or documents[0], errors)


def _any_devices(file: Path) -> list[Entry]:
    return [Entry(obj, Place(file)) for obj in manifest_file.read(file) if obj["kind"] == "Device"]


def _manifests(file: Path) -> list[Entry]:
    entries: dict[str, Entry] = {}
    for obj in manifest_file.read(file):
        name = name_of(obj)
        if obj["kind"] != "Device" or "spec" not in obj:
            raise UserError(
                f"{name} is not a Device with a spec; apply other objects with kubectl", file=file
            )
        if "namespace" in obj["metadata"]:
            raise UserError(
                f"{name} sets a namespace; choose the project's namespace with -n instead", file=file
            )
        if name in entries:
            raise UserError(f"two Devices are named {name}", file=file)
        entries[name] = Entry(obj, Place(file))
    return list(entries.values())
