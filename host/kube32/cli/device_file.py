"""Reads a project's devices.yaml: specs by name, or Device manifests (docs/guide/projects.md)."""

import reprlib
from dataclasses import dataclass
from pathlib import Path

import yaml

from kube32.cli.errors import CliError
from kube32.cli.testing import fields
from kube32.contract import resource_of
from kube32.formats import yaml_io
from kube32.formats.names import is_dns_label
from kube32.formats.objects import Obj, name_of
from kube32.formats.text_files import TextError, read_text
from kube32.formats.yaml_io.nodes import compose_all, error_at
from kube32.sdk import manifests
from kube32.sdk.errors import SdkError

_FILE_BYTES = 1 << 18


@dataclass(frozen=True, slots=True)
class Entry:
    """A Device's manifest. `place` is its file and, in the short form, its line."""

    device: Obj
    place: str


def read(file: Path) -> list[Entry]:
    """Raises CliError with the file and line of the first problem. The API server validates the specs."""
    try:
        documents = compose_all(read_text(file, _FILE_BYTES))
        if not documents:
            raise TextError('the file is empty; it needs a mapping named "devices"', 1)
        if {"kind", "apiVersion"} & fields.mapping(documents[0], file.name).keys():
            return _manifests(file)
        if len(documents) > 1:
            raise error_at(documents[1], "expected one document, found a second")
        return _short_form(documents[0], file)
    except OSError as error:
        raise CliError(f"{file}: {error.strerror}") from None
    except TextError as error:
        raise CliError(f"{file}:{error.line or 1}: {error.problem}") from None
    except SdkError as error:
        raise CliError(str(error)) from None


def _short_form(root: yaml.Node, file: Path) -> list[Entry]:
    given = fields.mapping(root, file.name, ("devices", "node"))
    if "devices" not in given:
        raise error_at(root, 'the field "devices" is missing')
    home = {"nodeName": fields.text(given["node"], "node")} if "node" in given else {}
    kind, entries = resource_of("Device"), []
    for name, node in fields.mapping(given["devices"], "devices").items():
        if not is_dns_label(name):
            raise error_at(node, f'{reprlib.repr(name)} is not a name: use lowercase letters, digits and "-"')
        known = fields.mapping(node, f"the Device {name}")
        if "driver" not in known:
            raise error_at(node, f"the Device {name} needs a driver, such as {{driver: switch}}")
        for key in ("driver", "nodeName"):
            if key in known and not isinstance(yaml_io.value_of(known[key]), str):
                raise error_at(known[key], f"{key} must be text; put it in quotes")
        for key in ("pins", "config", "i2c", "calibration"):
            if key in known:
                fields.mapping(known[key], key)
        spec = ({} if "nodeSelector" in known else home) | yaml_io.value_of(node)
        device = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": name}, "spec": spec}
        entries.append(Entry(device, f"{file}:{node.start_mark.line + 1}"))
    return entries


def _manifests(file: Path) -> list[Entry]:
    entries: dict[str, Entry] = {}
    for obj in manifests.read(file):
        name = name_of(obj)
        if obj["kind"] != "Device" or "spec" not in obj:
            raise CliError(f"{file}: {name} is not a Device with a spec; apply other objects with kubectl")
        if "namespace" in obj["metadata"]:
            raise CliError(f"{file}: {name} sets a namespace; choose the project's namespace with -n instead")
        if name in entries:
            raise CliError(f"{file}: two Devices are named {name}")
        entries[name] = Entry(obj, str(file))
    return list(entries.values())
