"""Predicts what a driver responds to GET /describe, if its source makes that certain.

It follows the modules _driver_*.py of the library. tests/devices/test_predicted.py compares the two.
"""

import ast
import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from kube32.model.entities import mapping
from kube32.model.objects import Obj, spec_of
from kube32.model.outputs import ACTIONS, ALL, MAIN
from kube32.python.analysis.literal_calls import Call, UncertainError, declarations_in

_SWITCHES = ("switch", "valve", "light", "fan")
_MOST_OUTPUTS = 16
_OUTPUT_NAME = re.compile(r"[A-Za-z0-9_-]{1,24}")
_RESERVED = ("action", ALL, "for_s", MAIN, "rule")


@dataclass(slots=True)
class Declarations:
    """`attached` has the outputs of @output and @outputs, and whether each is dimmable."""

    units: Obj = field(default_factory=dict)
    actions: dict[str, Obj] = field(default_factory=dict)
    entities: dict[str, Obj] = field(default_factory=dict)
    attached: dict[str, bool] = field(default_factory=dict)

    def add(self, call: Call) -> None:
        """Raises UncertainError for a repeated or unusual declaration."""
        keywords = call.keywords
        match call.function, call.arguments:
            case "readings", []:
                self.units |= keywords
            case "action", [str(name)] if name not in self.actions:
                self.actions[name] = keywords
            case "output", []:
                self.attached[MAIN] = bool(keywords.get("dimmable"))
            case "outputs", names if all(map(_is_output_name, names)):
                is_dimmable = bool(keywords.get("dimmable"))
                kind = keywords.get("type") or ("light" if is_dimmable else "switch")
                for name in names:
                    self.attached[name] = is_dimmable
                    self.entities.setdefault(name, {"type": kind})
            case "entity", [str(name), *rest] if name in self.attached or name not in self.entities:
                members = {"type": "sensor"} | dict(zip(("type", "device_class"), rest, strict=False))
                members |= keywords
                if device_class := members.pop("device_class", None):
                    members["class"] = device_class
                members.pop("scaled", None)
                self.entities[name] = members
            case _:
                raise UncertainError

    @property
    def outputs(self) -> list[str]:
        """The names of all outputs, including the main one."""
        return sorted({*self.attached, *filter(self._is_implied_output, self.units)})

    def _is_implied_output(self, name: str) -> bool:
        settable, entity = self.actions.get("set", {}), self.entities.get(name, {})
        if name == MAIN:
            return settable.get(name) == "bool"
        if "category" in entity or not _is_output_name(name):
            return False
        match name, entity:
            case "mode", {"type": "climate", "options": list(options)}:
                return name in settable and "off" in options and len(options) > 1
            case "state", {"type": "cover"}:
                return self.actions.get("stop") == {}
        return entity.get("type") in _SWITCHES and settable.get(name) == "bool"

    def description(self, device: Obj) -> Obj:
        """As rules_files.describe would return it for a Device with this driver."""
        readings = dict(self.units)
        actions = {name: dict(members) for name, members in self.actions.items()}
        for name in self.outputs:
            if name == MAIN:
                readings[name] = "bool"
                actions.setdefault("toggle", {})
            if readings.setdefault(name, "bool") == "bool":
                actions.setdefault("set", {}).update({name: "bool", "for_s": ACTIONS["set"]["for_s"]})
            if self.attached.get(name):
                key = "brightness_pct" if name == MAIN else f"{name}_brightness_pct"
                readings[key] = "%"
                actions.setdefault("set", {})[key] = "0-100"
        for entry in map(mapping, mapping(spec_of(device).get("calibration")).values()):
            if entry.get("name"):
                readings[str(entry["name"])] = str(entry.get("unit", ""))
        named = [name for name in self.outputs if name != MAIN]
        optional = {
            "outputs": named,
            "dimmable": [name for name in named if self.attached.get(name)],
            "entities": _sorted(self.entities),
        }
        found = {
            "readings": _sorted(readings),
            "actions": _sorted(actions),
            "has_control": bool(self.outputs),
        }
        return found | {key: value for key, value in optional.items() if value}


def declared_in(main: ast.Module, trees: Iterable[ast.Module]) -> Declarations | None:
    """`trees` are all files of the driver, including `main`. Returns None if only the running driver can tell."""
    found = Declarations()
    try:
        for call in declarations_in(main, trees):
            found.add(call)
    except UncertainError:
        return None
    is_empty = not (found.units or found.actions or found.attached)
    return None if is_empty or len(found.outputs) > _MOST_OUTPUTS else found


def _is_output_name(name: object) -> bool:
    return isinstance(name, str) and bool(_OUTPUT_NAME.fullmatch(name)) and name not in _RESERVED


def _sorted(members: Obj) -> Obj:
    return dict(sorted(members.items()))
