"""Reads and checks the field `layout` of devices.yaml (docs/reference/projects.md#layout)."""

import re
import reprlib
import unicodedata
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Finding, Place
from kube32.contract.data import load
from kube32.formats.spelling import quoted, unknown
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.model.objects import Obj
from kube32.project import top_fields
from kube32.project.files import DEVICES, ProjectFiles

_FIELD = "layout"
_ALWAYS = "always"
_KEY = re.compile(r"[a-z0-9-]+(\.[\w-]+)?", re.ASCII)
_BRIGHTNESS = re.compile(r"(^|_)brightness_pct$")
_CONTROL_OR_SURROGATE = ("Cc", "Cs")
_MOST_SUGGESTIONS = 20  # each compares a key with every Device


@dataclass(slots=True)
class Layout:
    """`settings` and `places` have the fields and the place of each NAME, NAME.READING or sequence.

    `keys_of` has those keys by their NAME.
    """

    settings: dict[str, Obj] = field(default_factory=dict)
    places: dict[str, Place] = field(default_factory=dict)
    keys_of: dict[str, list[str]] = field(default_factory=dict)

    def hides(self, device: str, reading: str) -> bool:
        """A reading's own setting counts first, then that of its output, and then that of its Device."""
        output = _BRIGHTNESS.sub("", reading) or "on"
        keys = (f"{device}.{reading}", f"{device}.{output}", device)
        given = (self.settings.get(key, {}).get("hidden") for key in keys)
        return next((each for each in given if each is not None), False)

    def unfolds(self, device: str, reading: str) -> bool:
        """Whether a reading is shown even if it is raw or diagnostic."""
        return self.settings.get(f"{device}.{reading}", {}).get("hidden") is False

    def unknown_names(self, devices: Collection[str], sequences: Collection[str]) -> Iterator[UserError]:
        """An error for each entry that is about none of these. Only the first ones suggest a name.

        A Device wins a name that a sequence has too.
        """
        known, names = set(devices), [*devices, *sequences]
        kind = "Device or sequence" if sequences else "Device"
        entries = ((name, key) for name, keys in self.keys_of.items() if name not in known for key in keys)
        strays = [(name, key) for name, key in entries if key not in sequences]
        for number, (name, key) in enumerate(strays):
            is_device_key = _KEY.fullmatch(key) and "start" not in self.settings[key]
            if not (is_device_key or sequences):
                problem = (
                    f"{reprlib.repr(key)} is neither DEVICE nor DEVICE.READING, and no rule is a sequence"
                )
            elif number >= _MOST_SUGGESTIONS:
                problem = f"the project has no {kind} {quoted(name)}"
            elif is_device_key:
                problem = str(unknown(kind, name, names, "the project"))
            else:
                problem = str(unknown("sequence", key, sequences, "the project"))
            yield self.places[key].error(f"{_FIELD}: {problem}")
        for key in (key for name in devices for key in self.keys_of.get(name, ())):
            if not _KEY.fullmatch(key):
                yield self.places[key].error(
                    f"{_FIELD}: {reprlib.repr(key)} is neither DEVICE nor DEVICE.READING"
                )
            elif "start" in self.settings[key]:
                remedy = "rename the rule" if key in sequences else "remove start"
                yield self.places[key].error(
                    f"{_FIELD}: start is for a sequence, and {key} names a Device; {remedy}"
                )

    def problems(self, device: str, description: Obj) -> Iterator[Finding]:
        """A warning for each entry of this Device that can have no effect."""
        readings, actions = description["readings"], description["actions"]
        buttons = [action for action, members in actions.items() if not members]
        controls = [*buttons, *actions.get("set", ())]
        for key in filter(_KEY.fullmatch, self.keys_of.get(device, ())):
            place, row = self.places[key], key.partition(".")[2]
            has_control = row in controls if row else bool(controls)
            if row and row not in (*readings, *buttons):
                yield place.warning(
                    f"{_FIELD}: {unknown('reading or button', row, [*readings, *buttons], device)}"
                )
            elif self.settings[key].get("confirm") and not has_control:
                yield place.warning(f"{_FIELD}: {key} has no control that could ask first; remove confirm")


def read(files: ProjectFiles, errors: Errors = FIRST_ERROR) -> Layout:
    """It is empty if devices.yaml has no such field. Raises UserError."""
    return (
        top_fields.parsed(files, _FIELD, partial(_layout, files.folder / DEVICES, errors), errors) or Layout()
    )


def _layout(file: Path, errors: Errors, entries: yaml.Node) -> Layout:
    layout = Layout()
    for key, node in fields.mapping(entries, _FIELD, errors=errors).items():
        with errors.tolerated():
            layout.settings[key] = _settings(key, node, errors)
            layout.places[key] = Place(file, line_of(node))
            layout.keys_of.setdefault(key.partition(".")[0], []).append(key)
    return layout


def _settings(key: str, node: yaml.Node, errors: Errors) -> Obj:
    if not key.isprintable():
        raise error_at(node, f"{_FIELD}: {reprlib.repr(key)} is not the name of a Device or a sequence")
    known = load("project.yaml")["fields"][_FIELD]["additionalProperties"]["properties"]
    settings: Obj = {}
    for name, value in fields.mapping(node, f"the layout of {key}", known, errors=errors).items():
        if name == "confirm":
            settings[name] = _confirm(value)
        elif known[name]["type"] == "boolean":
            settings[name] = fields.flag(value, name, False)
        else:
            settings[name] = _line(value, name, known[name]["maxLength"])
    return settings


def _confirm(node: yaml.Node) -> bool | str:
    if (value := fields.boolean_in(node)) is not None:
        return value
    if node.value != _ALWAYS:
        raise error_at(node, f'confirm must be true or false, or {_ALWAYS} to ask before "off" too')
    return _ALWAYS


def _line(node: yaml.Node, name: str, most_chars: int) -> str:
    text = fields.text(node, name).strip()
    has_control = any(unicodedata.category(char) in _CONTROL_OR_SURROGATE for char in text)
    if has_control or not 0 < len(text) <= most_chars:
        raise error_at(node, f"{name} must be one line of 1 to {most_chars} characters")
    return text
