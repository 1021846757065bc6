"""The outputs of a Device, and their settings.

A description is that of RemoteDevice.description. Its `outputs` are those that the driver serves at /outputs/NAME.
"""

from kube32.contract.devices import REMOVAL, setting_key
from kube32.contract.mqtt import OUTPUT_TYPES
from kube32.model.entities import mapping
from kube32.model.objects import Obj

MAIN, ALL = "on", "all"
LIMIT = "max-on-s"
SETTINGS = (LIMIT, "initial", "restore")
ACTIONS: Obj = {"set": {"on": "bool", "for_s": "s"}, "toggle": {}}
"""Those of every named output."""
FADE = "over_s"
"""The member of `set` by which a driver declares that it fades."""
FEATURES = ("speed_pct", "preset", "color", "effect")
"""Of a fan or a light. On the whole Device, those of a named output have its name as a prefix."""
_DOORS = (*REMOVAL["doors"], None)  # a cover without a class may be a door


def further(entities: Obj) -> dict[str, str]:
    """The type of each declared entity that a user can turn on, beside the main output."""
    declared = {name: mapping(each) for name, each in entities.items() if name != MAIN}
    return {
        name: each["type"]
        for name, each in declared.items()
        if each.get("type") in OUTPUT_TYPES and "category" not in each
    }


def features_of(name: str, by_member: Obj) -> Obj:
    """The entries for the FEATURES of a named output, without their prefix."""
    return {key: by_member[f"{name}_{key}"] for key in FEATURES if f"{name}_{key}" in by_member}


def actions_of(name: str, actions: Obj, *, is_dimmable: bool) -> Obj:
    """Those of a named output, given those of its Device."""
    members = ACTIONS["set"] | features_of(name, actions.get("set", {}))
    if is_dimmable:
        members["brightness_pct"] = "0-100"
    return ACTIONS | {"set": members}


def may_be_door(entities: Obj) -> bool:
    """Whether the Device's cover must get no `stop` that a user has not asked for."""
    return mapping(entities.get("state")).get("class") in _DOORS


def main_of(description: Obj) -> str:
    """The output that the Device's bare name and settings stand for, or ""."""
    if MAIN in description["actions"].get("set", {}):
        return MAIN
    is_climate = further(description.get("entities", {})).get("mode") == "climate"
    return "mode" if is_climate and "mode" in description.get("outputs", ()) else ""


def names_in(description: Obj) -> list[str]:
    """All outputs, with MAIN first."""
    return [*[MAIN] * (main_of(description) == MAIN), *description.get("outputs", ())]


def unserved_in(description: Obj) -> list[str]:
    """The entities that a user can turn on, but that are not outputs."""
    return [
        name
        for name in further(description.get("entities", {}))
        if name not in description.get("outputs", ())
    ]


def settings_of(config: Obj, name: str, *, is_main: bool) -> Obj:
    """The SETTINGS that apply to one output. The keys of `config` are those of `setting_key`."""
    prefixes = [f"{ALL}-", *[""] * is_main, setting_key(f"{name}-")]  # in rising precedence
    found = {key: config[prefix + key] for prefix in prefixes for key in SETTINGS if prefix + key in config}
    return {LIMIT: config[LIMIT]} | found if LIMIT in config else found  # a bare limit leaves no output out


def percent_member(actions: Obj) -> str:
    """The member of `set` that a percentage stands for, or ""."""
    members = actions.get("set", {})
    if "brightness_pct" in members:
        return "brightness_pct"
    return "speed_pct" if {MAIN, "speed_pct"} <= members.keys() else ""
