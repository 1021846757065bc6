"""The entities in a driver's response to GET /describe (in C++: firmware/src/mqtt/entities.cpp).

A declaration that does not fit the driver's readings and actions has no effect here. `deploy` names it.
"""

import re
from dataclasses import dataclass, field
from typing import Any

from kube32.contract.mqtt import BOUNDS, ENTITIES
from kube32.model.objects import Obj

TYPES: Obj = ENTITIES["types"]
# Names go into topics and templates.
_NAME = re.compile(rf"[A-Za-z0-9_-]{{1,{BOUNDS['name_bytes']}}}")


@dataclass(frozen=True, slots=True)
class Entity:
    """`declared` has the valid members of its declaration, and `features` the reading or action for each of them."""

    type: str
    name: str
    declared: Obj
    features: dict[str, str] = field(default_factory=dict)


def feature_prefix(kind: Obj, name: str) -> str:
    """What the names of an entity's features start with."""
    return "" if name == kind.get("main") else f"{name}_"


def mapping(value: object) -> Obj:
    return value if isinstance(value, dict) else {}


def is_valid_member(key: str, value: Any) -> bool:
    """Whether a member of a declaration has the right JSON type."""
    if key == "options":
        return isinstance(value, list) and bool(value) and all(isinstance(one, str) for one in value)
    if key in ENTITIES["numeric_members"]:
        return type(value) in (int, float)
    return isinstance(value, bool if key == "total" else str)


class Description:
    """Any JSON object is a valid argument."""

    def __init__(self, body: Obj) -> None:
        listed = body.get("actions")
        actions = [mapping(one) for one in listed] if isinstance(listed, list) else []
        self.body = body
        self.readings = mapping(body.get("readings"))
        self.declarations = mapping(body.get("entities"))
        self.dimmable = body["dimmable"] if isinstance(body.get("dimmable"), list) else []
        self.settable: Obj = next((one for one in actions if one.get("action") == "set"), {})
        self.buttons = [
            one["action"] for one in actions if len(one) == 1 and isinstance(one.get("action"), str)
        ]

    @classmethod
    def of_remote(cls, description: Obj) -> "Description":
        """From the result of RemoteDevice.description, which has the actions by name."""
        actions = [members | {"action": name} for name, members in description["actions"].items()]
        return cls(description | {"actions": actions})

    def declared(self, name: str) -> Obj:
        """The valid members of a declaration, with those that `ranges` and `classes` give."""
        found = dict(mapping(mapping(self.body.get("ranges")).get(name)))
        found["class"] = mapping(self.body.get("classes")).get(name)
        found |= mapping(self.declarations.get(name))
        return {key: value for key, value in found.items() if is_valid_member(key, value)}

    def lack(self, kind: Obj, name: str) -> str:
        """What the driver would need for a type or a feature with this name, or ""."""
        if kind.get("is_action"):
            return "" if name in self.buttons else f"an action {name} without members"
        if name not in self.readings:
            return f"a reading {name}"
        if kind.get("only_main") and name != kind["main"]:
            return f"the name {kind['main']}"
        if kind.get("is_bool") and self.readings[name] != "bool":
            return "the unit bool"
        if "options" in kind.get("members", ()) and "options" not in self.declared(name):
            return "options, as a list of texts"
        if "needs" in kind:
            has_actions = {*kind["needs"]} <= {*self.buttons}
            return "" if has_actions else f"the actions {' and '.join(kind['needs'])} without members"
        return "" if kind.get("read_only") or name in self.settable else f"a member {name} in the action set"

    def _features(self, kind: Obj, name: str) -> dict[str, str]:
        prefix, found = feature_prefix(kind, name), {}
        for key, feature in kind.get("features", {}).items():
            if not self.lack(feature, prefix + key):
                found[key] = prefix + key
            elif key == kind.get("dims") and name in self.dimmable:
                found[key] = f"{prefix}brightness_pct"
        return found

    def _of_reading(self, name: str) -> Entity:
        declared = self.declared(name)
        kind = TYPES.get(declared.get("type", ""))
        if kind and not kind.get("is_action") and not self.lack(kind, name):
            return Entity(declared["type"], name, declared, self._features(kind, name))
        if name == "on" and not self.lack(TYPES["switch"], name):
            if name not in self.declarations:  # `classes` has those of sensors, which a switch cannot have
                declared = {}
            if "brightness_pct" in self.readings and "brightness_pct" in self.settable:
                return Entity("light", name, declared, {"brightness_pct": "brightness_pct"})
            return Entity("switch", name, declared)
        has_range = isinstance(mapping(self.body.get("ranges")).get(name), dict)
        return Entity("number" if has_range and name in self.settable else "sensor", name, declared)

    def _inferred(self, entity: Entity) -> list[Entity]:
        """The control beside an undeclared sensor that can be set. The sensor stays, and so does its ID."""
        declared = ENTITIES["inferred"].get(str(self.settable.get(entity.name)))
        if entity.type != "sensor" or entity.name in self.declarations or not declared:
            return []
        if self.lack(TYPES[declared["type"]], entity.name):
            return []
        return [Entity(declared["type"], entity.name, declared)]

    def entities(self) -> list[Entity]:
        """Those for the whole Device come first, and inferred controls last.

        The features of any other entity also stay entities of their own, and so keep their IDs.
        """
        of_readings = [self._of_reading(name) for name in self.readings]
        mains = [one for one in of_readings if one.name == TYPES[one.type].get("main")]
        taken_readings: set[str] = set()
        taken_actions: set[str] = set()
        for main in mains:
            kind = TYPES[main.type]
            taken_readings.add(main.name)
            taken_actions.update(["toggle"] if main.name == "on" else kind.get("needs", ()))
            for name in main.features:
                (taken_actions if kind["features"][name].get("is_action") else taken_readings).add(name)
        others = [one for one in of_readings if one.name not in taken_readings]
        buttons = [
            Entity("button", name, {} if name in self.readings else self.declared(name))
            for name in self.buttons
            if name not in taken_actions
        ]
        return [*mains, *others, *buttons, *(control for one in others for control in self._inferred(one))]

    def announced(self) -> tuple[list[Entity], list[Entity]]:
        """The entities that Home Assistant gets, and those with an invalid name or beyond the limit."""
        admitted: list[Entity] = []
        left_out: list[Entity] = []
        for entity in self.entities():
            fits = len(admitted) < BOUNDS["entities"] and _NAME.fullmatch(entity.name)
            (admitted if fits else left_out).append(entity)
        return admitted, left_out

    def controls(self) -> dict[str, Obj]:
        """The declaration of each reading that can be set, as a switch, number, select, text or color."""
        found: dict[str, Obj] = {}
        for entity in self.entities():
            kind = TYPES[entity.type]
            if entity.type not in ("sensor", "button", "cover"):
                plain = {"climate": "select"}.get(entity.type, entity.type)
                control = entity.declared | {"type": "switch" if kind.get("is_bool") else plain}
                found.setdefault(entity.name, control)
            for key, name in entity.features.items():
                feature = kind["features"][key]
                if not feature.keys() & {"read_only", "is_action"}:
                    found[name] = self._feature_control(feature, name)
        return found

    def _feature_control(self, feature: Obj, name: str) -> Obj:
        if name.endswith("color"):
            return {"type": "color"}
        if "options" in feature.get("members", ()):
            return self.declared(name) | {"type": "select"}
        limits: Obj = {"min": 0, "max": 100, "step": 1} if name.endswith("_pct") else {}
        return limits | self.declared(name) | {"type": "number"}


def state_of(report: Obj) -> Obj:
    """The readings of a report, or else the level of an output whose sensors have failed."""
    return mapping(report.get("readings" if report.get("ok") else "output"))
