"""Home Assistant's discovery messages for a Device, from its driver's GET /describe."""

import re
from typing import Any

import orjson

from kube32.contract.mqtt import BOUNDS, DISCOVERY, WORDS
from kube32.formats.objects import Obj
from kube32.mqtt.settings import Settings

# Names go into topics and templates.
_NAME = re.compile(rf"[A-Za-z0-9_-]{{1,{BOUNDS['name_bytes']}}}")


def node_id(settings: Settings) -> str:
    """The level of a discovery topic that marks it as this cluster's."""
    return f"{WORDS['root']}_{settings.cluster}"


def _title(name: str) -> str:
    return name[0].upper().replace("_", " ") + name[1:].replace("_", " ")


def _sensor(name: str, unit: Any) -> Obj:
    unit = unit if isinstance(unit, str) else ""
    stem, _, suffix = name.rpartition("_")
    return {
        "name": _title(stem if stem and suffix in DISCOVERY["suffixes"] else name),
        "value_template": name.join(DISCOVERY["value_template"]),
        **DISCOVERY["units"].get(unit, {"unit_of_measurement": unit, "state_class": "measurement"}),
        **DISCOVERY["readings"].get(f"{name} {unit}", {}),
    }


def _member(description: Obj, group: str, name: str) -> Any:
    found = description.get(group)
    return found.get(name) if isinstance(found, dict) else None


def _reading(description: Obj, name: str, settable: Obj) -> Obj:
    """A sensor, or a number if the reading has a range and can be set."""
    fields = _sensor(name, description["readings"][name])
    if isinstance(unit := _member(description, "levels", name), str):
        fields |= DISCOVERY["levels"].get(unit, {})
    limits, kind = _member(description, "ranges", name), _member(description, "classes", name)
    is_number, has_class = isinstance(limits, dict) and name in settable, isinstance(kind, str)
    if is_number:
        fields = {
            key: fields[key] for key in ("name", "value_template", "unit_of_measurement") if key in fields
        }
        fields |= {
            key: limits[key] for key in ("min", "max", "step") if type(limits.get(key)) in (int, float)
        }
        fields |= {"component": "number", "command_template": name.join(DISCOVERY["number_command"])}
    if has_class:
        fields["device_class"] = kind
        if not is_number and kind in DISCOVERY["measured_classes"]:
            fields["state_class"] = "measurement"
    if (is_number or has_class) and len(description["readings"]) == 1:
        fields["name"] = None  # the entity takes the Device's name
    return fields


def entities_of(description: Obj) -> tuple[dict[str, Obj], bool]:
    """The fields that are particular to each entity, by "COMPONENT/NAME", and whether none is left out."""
    readings, actions = description.get("readings"), description.get("actions")
    readings = dict(readings) if isinstance(readings, dict) else {}
    actions = [one for one in actions if isinstance(one, dict)] if isinstance(actions, list) else []
    settable: Obj = next((one for one in actions if one.get("action") == "set"), {})
    buttons = [one["action"] for one in actions if len(one) == 1 and isinstance(one.get("action"), str)]
    found: dict[str, Obj] = {}
    if readings.get("on") == "bool" and "on" in settable:
        component = "light" if "brightness_pct" in readings.keys() & settable.keys() else "switch"
        found[f"{component}/on"] = DISCOVERY[component]
        for name in ("on", "brightness_pct") if component == "light" else ("on",):
            del readings[name]
        buttons = [name for name in buttons if name != "toggle"]
    for name in filter(_NAME.fullmatch, readings):
        fields = _reading(description, name, settable)
        found[f"{fields.pop('component', 'sensor')}/{name}"] = fields
    for name in filter(_NAME.fullmatch, buttons):
        press = orjson.dumps({"action": name}).decode()
        found[f"button/{name}"] = {"name": _title(name), "payload_press": press}
    is_complete = len(found) <= BOUNDS["entities"] and all(map(_NAME.fullmatch, [*readings, *buttons]))
    return dict(list(found.items())[: BOUNDS["entities"]]), is_complete


def messages_of(settings: Settings, key: str, driver: str, entities: dict[str, Obj]) -> dict[str, bytes]:
    """The payloads by topic, for the Device with this "NAMESPACE/NAME"."""
    node, object_id, base = node_id(settings), key.replace("/", "_"), settings.base + key
    found = {}
    for entity, fields in entities.items():
        component, name = entity.split("/")
        config = {
            "unique_id": f"{node}_{object_id}_{name}",
            "availability": [{"topic": f"{settings.base}status"}, {"topic": f"{base}/availability"}],
            "availability_mode": "all",
            "device": {
                "identifiers": [f"{node}_{object_id}"],
                "name": key.removeprefix("default/"),
                "model": driver,
            },
            "origin": {"name": "Kube32"},
            **({} if component == "button" else {"state_topic": f"{base}/state"}),
            **({} if component.endswith("sensor") else {"command_topic": f"{base}/set"}),
            **fields,
        }
        found[f"{settings.discovery_prefix}/{component}/{node}/{object_id}_{name}/config"] = orjson.dumps(
            config
        )
    return found
