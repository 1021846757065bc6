"""What the Devices can read and do, from their manifests or from their running drivers."""

import math
from dataclasses import dataclass, field, replace

from kube32.contract.devices import DESCRIPTIONS, readings_of, setting_key
from kube32.model import outputs as model_outputs
from kube32.model.objects import Obj

_LEASE_S = 60


@dataclass(frozen=True, slots=True)
class Known:
    """A Device. `readings` has units, and `actions` members, by name. Both are None if the driver is unknown."""

    name: str
    node: str
    config: Obj
    readings: Obj | None
    actions: Obj | None
    has_control: bool = False
    """Whether its driver enforces blocks, and tells manual commands from those of rules."""
    entities: Obj = field(default_factory=dict)
    """The declarations of its running driver."""
    is_built_in: bool = True
    outputs: tuple[str, ...] = ()
    """Those beside `on` that its running driver serves by name."""
    dimmable: tuple[str, ...] = ()
    """Those of them that have a brightness."""
    is_setting: bool = False
    """Whether it is a number or a flag."""

    @property
    def _main_output(self) -> str:
        if self.actions is None:
            return model_outputs.MAIN
        return model_outputs.main_of(
            {"actions": self.actions, "entities": self.entities, "outputs": self.outputs}
        )

    def _output(self, name: str) -> "Known":
        """One of its outputs, which the rules treat like a Device with a switch."""
        if name == model_outputs.MAIN:
            return self
        may_dim = name in self.dimmable or self.actions is None
        any_feature = {"set": {f"{name}_{key}": None for key in model_outputs.FEATURES}}
        actions = any_feature if self.actions is None else self.actions
        return replace(
            self,
            name=f"{self.name}.{name}",
            config=model_outputs.settings_of(self.config, name, is_main=name == self._main_output),
            readings={"on": "bool"},
            actions=model_outputs.actions_of(name, actions, is_dimmable=may_dim),
            has_control=True,
            entities={"on": _mapping(self.entities.get(name))}
            | model_outputs.features_of(name, self.entities),
            outputs=(),
        )

    def takes(self, action: str, *members: str) -> bool:
        """Whether it has an action with these members. An unknown driver is assumed to."""
        return self.actions is None or (action in self.actions and {*members} <= self.actions[action].keys())

    def is_set(self, key: str) -> bool:
        """Whether a flag of spec.config is true."""
        return str(self.config.get(key)).lower() in ("on", "true", "1")

    def setting(self, key: str, default: float) -> float:
        """A number of spec.config."""
        try:
            value = float(self.config.get(key, default))
        except TypeError, ValueError:
            return default
        return value if math.isfinite(value) else default

    @property
    def has_time_limit(self) -> bool:
        """Whether its driver is known to take `for_s`."""
        return self.has_control if self.actions is None else self.takes("set", "for_s")

    @property
    def _can_fade(self) -> bool:
        """Another driver's `over_s` may mean anything."""
        return self.is_built_in and self.actions is not None and self.takes("set", model_outputs.FADE)

    @property
    def upgrade_advice(self) -> str:
        """How its driver gets the features of this release."""
        if self.is_built_in:
            return f"to upgrade it, deploy its project, or run kubectl delete pod {self.name}-driver and apply again"
        return "deploy it again, with this release's Python library or C template"

    def options(self, reading: str) -> list[str]:
        """The values that a select can have; empty for any other reading."""
        found = _mapping(self.entities.get(reading)).get("options")
        return [*map(str, found)] if isinstance(found, list) else []

    @property
    def lease_s(self) -> int:
        """The time limit with which a rule holds it on, or 0 if there is none of a whole second."""
        return max(0, int(min(_LEASE_S, self.setting("max-on-s", _LEASE_S)))) if self.has_time_limit else 0


class _Catalog(dict[str, Known]):
    """The Devices by name. It also finds DEVICE.OUTPUT, without listing it."""

    rule_names: tuple[str, ...] = ()
    """Those of the file that is being read, for `stop NAME` and `NAME.running`."""

    def __missing__(self, name: str) -> Known:
        device, _, output = name.partition(".")
        if not output:
            raise KeyError(name)
        return self[device]._output(output)


def known(device: Obj, description: Obj | None = None) -> Known:
    """`description` is that of the running driver, as RemoteDevice.description returns it."""
    spec = _mapping(device.get("spec"))  # no server has validated a manifest
    config = {setting_key(str(key)): value for key, value in _mapping(spec.get("config")).items()}
    config |= model_outputs.settings_of(config, model_outputs.MAIN, is_main=True)
    spec = spec | {"config": config, "driver": str(spec.get("driver"))}
    readings = actions = None
    if description and (description["readings"] or description["actions"]):
        readings, actions = description["readings"], description["actions"]
    elif not spec.get("image") and spec["driver"] in DESCRIPTIONS:
        readings, actions = _built_in(spec)
    node = str(spec.get("nodeName") or _mapping(device.get("status")).get("nodeName") or "")
    # A Python driver that is about to be deployed gets this release's library.
    is_python = "python" in spec or spec["driver"].endswith(".py")
    is_new_python = is_python and not _mapping(device.get("status")).get("podName")
    built_in_actions = {} if spec.get("image") else DESCRIPTIONS.get(spec["driver"], {}).get("actions", {})
    is_built_in_output = "toggle" in built_in_actions
    has_control = bool((description or {}).get("has_control", is_built_in_output or is_new_python))
    entities = _mapping((description or {}).get("entities"))
    return Known(
        device["metadata"]["name"],
        node,
        spec["config"],
        readings,
        actions,
        has_control,
        entities,
        not spec.get("image"),
        tuple((description or {}).get("outputs", ())),
        tuple((description or {}).get("dimmable", ())),
        not spec.get("image") and spec["driver"] in ("number", "flag"),
    )


def _mapping(value: object) -> Obj:
    return value if isinstance(value, dict) else {}


def _built_in(spec: Obj) -> tuple[Obj, Obj]:
    entries = map(_mapping, _mapping(spec.get("calibration")).values())
    added = {str(entry["name"]): str(entry.get("unit", "")) for entry in entries if entry.get("name")}
    return _possible_readings(spec["driver"], spec["config"]) | added, DESCRIPTIONS[spec["driver"]]["actions"]


def _possible_readings(driver: str, config: Obj) -> Obj:
    """If the setting that selects them is invalid, any of them may be meant."""
    description, readings = DESCRIPTIONS[driver], readings_of(driver, config)
    for key, cases in description["readings_by"].items():
        if config.get(key) not in (None, "", *description["config"][key]["of"]):
            readings |= {name: unit for case in cases for name, unit in case["readings"].items()}
    return readings
