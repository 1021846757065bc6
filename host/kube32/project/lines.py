"""Finds the line of an object's field in devices.yaml or pod.yaml."""

import re
from collections.abc import Iterator
from functools import cache, cached_property
from pathlib import Path

import yaml

from kube32.console.findings import Place
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.model.objects import Obj, name_of

_PATH_PART = re.compile(r"\[([^]]*)\]|([^.[]+)")


class Lines:
    """The objects of one file. It has none if it is missing or not YAML."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._objects: dict[tuple[str, str], yaml.Node] = {}
        self._members = cache(_members)
        for root in file_at(file).documents or ():
            self._objects.update(_objects_in(root))

    @cached_property
    def devices(self) -> set[str]:
        """The names of its Devices, valid or not."""
        return {name for kind, name in self._objects if kind == "Device"}

    def place_of(self, obj: Obj, path: str = "") -> Place:
        """That of a path such as spec.pins[pin], or of as much of it as the file has."""
        if (node := self._objects.get((obj["kind"], name_of(obj)))) is None:
            return Place(self._file)
        line = node.start_mark.line
        for index, name in _PATH_PART.findall(path):
            if (member := self._members(node).get(index or name)) is None:
                break
            line, node = member
        return Place(self._file, line + 1)


def _members(node: yaml.Node | None) -> dict[str, tuple[int, yaml.Node]]:
    """The values by their key or index, each with the line of its key."""
    if isinstance(node, yaml.MappingNode):
        return {str(key.value): (key.start_mark.line, value) for key, value in node.value}
    items = node.value if isinstance(node, yaml.SequenceNode) else ()
    return {str(index): (item.start_mark.line, item) for index, item in enumerate(items)}


def _objects_in(root: yaml.Node) -> Iterator[tuple[tuple[str, str], yaml.Node]]:
    devices = fields.child(root, "devices")
    for key, spec in devices.value if isinstance(devices, yaml.MappingNode) else ():
        as_field = (yaml.ScalarNode("", "spec", key.start_mark), spec)
        yield ("Device", str(key.value)), yaml.MappingNode("", [as_field], key.start_mark)
    items = [item for _, item in _members(fields.child(root, "items")).values()]
    for node in (root, *items):
        kind, name = fields.child(node, "kind"), fields.child(node, "metadata", "name")
        if kind and name:
            yield (str(kind.value), str(name.value)), node
