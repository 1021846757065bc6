"""What the Devices can read and do, from their manifests or from their running drivers."""

import json
import math
import re
from dataclasses import dataclass
from functools import cache

from kube32.contract.devices import DRIVERS, driver_module
from kube32.formats.objects import Obj

_LEASE_S = 60
# A driver's description is a string in its module, unless it depends on the settings.
_READINGS = re.compile(rb'"readings":(\{(?:"\w+":"[^"\0]*",?)+\})')
_ACTIONS = re.compile(rb'"actions":(\[[^\]\0]*\])')
_OPENINGS = ("door", "garage_door", "window", "opening")
_METERS = {
    "kWh": ("power_w", "energy_kwh"),
    "L": ("flow_lpm", "volume_l"),
    "m3": ("flow_m3h", "volume_m3"),
    "count": ("rate_per_min", "total"),
}


@dataclass(frozen=True, slots=True)
class Known:
    """A Device. `readings` has units, and `actions` members, by name. Both are None if the driver is unknown."""

    name: str
    node: str
    config: Obj
    readings: Obj | None
    actions: Obj | None

    def takes(self, action: str, *members: str) -> bool:
        """Whether it has an action with these members. An unknown driver is assumed to."""
        return self.actions is None or (action in self.actions and {*members} <= self.actions[action].keys())

    def setting(self, key: str, default: float) -> float:
        """A number of spec.config."""
        try:
            value = float(self.config.get(key, default))
        except (TypeError, ValueError):
            return default
        return value if math.isfinite(value) else default

    @property
    def lease_s(self) -> int:
        """The time limit with which a rule holds it on, or 0 if its driver has none."""
        has_limit = self.actions is not None and self.takes("set", "for_s")
        return max(0, int(min(_LEASE_S, self.setting("max-on-s", _LEASE_S)))) if has_limit else 0


def known(device: Obj, description: Obj | None = None) -> Known:
    """`description` is that of the running driver, as RemoteDevice.description returns it."""
    spec = _mapping(device.get("spec"))  # no server has validated a manifest
    spec = spec | {"config": _mapping(spec.get("config")), "driver": str(spec.get("driver"))}
    readings = actions = None
    if description and (description["readings"] or description["actions"]):
        readings, actions = description["readings"], description["actions"]
    elif not spec.get("image") and spec["driver"] in DRIVERS:
        readings, actions = _built_in(spec)
    node = str(spec.get("nodeName") or _mapping(device.get("status")).get("nodeName") or "")
    return Known(device["metadata"]["name"], node, spec["config"], readings, actions)


def _mapping(value: object) -> Obj:
    return value if isinstance(value, dict) else {}


def _built_in(spec: Obj) -> tuple[Obj, Obj]:
    driver, config = spec["driver"], spec["config"]
    if driver == "number":
        return {"value": ""}, {"set": {"value": "number"}}
    readings, actions = _in_module(driver)
    if driver == "button" and config.get("class", "none") != "none":
        readings = {"open" if config["class"] in _OPENINGS else "detected": "bool"}
    elif driver == "button":
        readings = {"pressed": "bool", "presses": "count"}
    elif driver == "pulse-meter":
        readings = dict.fromkeys(_METERS.get(str(config.get("unit", "kWh")), ()), "")
    added = [str(_mapping(each).get("name") or "") for each in _mapping(spec.get("calibration")).values()]
    return readings | dict.fromkeys(filter(None, added), ""), actions


@cache
def _in_module(driver: str) -> tuple[Obj, Obj]:
    readings, actions = (pattern.search(driver_module(driver)) for pattern in (_READINGS, _ACTIONS))
    return json.loads(readings[1]) if readings else {}, {
        action.pop("action"): action for action in json.loads(actions[1] if actions else "[]")
    }
