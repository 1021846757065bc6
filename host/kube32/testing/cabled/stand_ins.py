"""Replaces the drivers of the sensors that a test sets or unplugs, which it cannot do to a physical part.

The stand-in (firmware/modules/stand-in) reports the readings that it is sent, with the Device's calibration.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from importlib import resources

import orjson

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.client.transport import TransportError
from kube32.contract import NAMES
from kube32.contract.devices import DESCRIPTIONS, DRIVERS
from kube32.contract.hardware import HARDWARE_LIMITS, PARTS
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj, spec_of
from kube32.operations import push
from kube32.operations.board import actions
from kube32.operations.board.inputs import uncalibrated
from kube32.rules.catalog import known
from kube32.testing.changes import Change
from kube32.testing.not_yet import NotYet

DRIVER = "stand-in"
_MEMORY = "6Ki"
# As on a simulated board. The contract has those of the other parts.
_FIRST_READINGS: dict[str, Obj] = {
    "analog": {"voltage_v": 0},
    "chip-temp": {"temperature_c": 40},
    "rfid": {"tag": None, "present": False},
}
_LEAST_INTERVAL_MS = 1000  # a reader of tags polls more often, but publishes only changes
_DECIMALS = {"co2_ppm": 0, "voltage_v": 3}  # as the built-in drivers print them; all others have two
_STATES = {"ok": True, "absent": False}
_NO_TAG = "none"
_Changes = Mapping[str, Change]


def module() -> bytes:
    """The stand-in's WebAssembly."""
    return resources.files(__package__).joinpath("stand-in.wasm").read_bytes()


@dataclass(slots=True)
class _Sensor:
    """`readings` are as the real driver has them before calibration."""

    spec: Obj
    readings: Obj = field(default_factory=dict)
    is_plugged: bool = True

    def __post_init__(self) -> None:
        driver = self.spec["driver"]
        values = PARTS.get(driver, {}).get("values", {})
        for name in DESCRIPTIONS[driver]["readings"]:
            if name in values:
                self.readings[name] = values[name].get("value", 0)
        self.readings |= _FIRST_READINGS.get(driver, {})

    def takes(self, change: Change) -> bool:
        """The faults of a part, such as a wrong checksum, concern only its real driver."""
        if isinstance(change, bool):
            return self.spec["driver"] in PARTS
        return all(
            value in _STATES if name == "state" else name in self.readings for name, value in change.items()
        )

    def apply(self, change: Change) -> None:
        if isinstance(change, bool):
            self.is_plugged = change
            return
        for name, value in change.items():
            if name == "state":
                self.is_plugged = _STATES[value]
            elif name == "tag" and value == _NO_TAG:
                self.readings["present"] = False
            elif name == "tag":
                self.readings |= {"tag": value.lower(), "present": True}
            else:
                self.readings[name] = actions.number_of(name, value)

    def report(self) -> Obj:
        """What the stand-in is sent. It is empty for a part that is unplugged."""
        return {name: _printed(name, value) for name, value in self.readings.items() if self.is_plugged}


def _printed(name: str, value: object) -> object:
    is_number = type(value) in (int, float)
    return orjson.Fragment(f"{value:.{_DECIMALS.get(name, 2)}f}") if is_number else value


def _is_sensor(spec: Obj) -> bool:
    """Whether a built-in driver measures something, and shows nothing."""
    driver = str(spec.get("driver"))
    is_built_in = driver in DRIVERS and not spec.get("image")
    return is_built_in and (bool(DRIVERS[driver].get("calibrates")) or driver == "rfid")


class StandIns:
    """The state of the stand-ins, at first as the setup leaves it. `devices` are those on the tested board.

    `setup` and `steps` have the changes of each step.
    With `has_code`, a program may read an input of the board itself, so no stand-in can replace that.
    """

    def __init__(
        self,
        setup: Sequence[_Changes],
        steps: Sequence[_Changes],
        devices: Mapping[str, Obj],
        *,
        has_code: bool,
    ) -> None:
        self._candidates = {name: each for name, each in devices.items() if _is_sensor(spec_of(each))}
        self._has_code = has_code
        self._sensors: dict[str, _Sensor] = {}
        self._are_told = True
        self._is_deployed = False
        for changes in (*setup, *steps):
            for target, change in changes.items():
                for name, own in self.resolve(target, change).items():
                    sensor = _Sensor(dict(spec_of(devices[name])), is_plugged=own is not True)
                    self._sensors.setdefault(name, sensor)
        for changes in setup:
            for target, change in changes.items():
                self._apply(target, change)

    @property
    def names(self) -> list[str]:
        """The Devices that have a stand-in."""
        return list(self._sensors)

    def resolve(self, target: str, change: Change) -> dict[str, Change]:
        """The change of each sensor that a step means. It is empty unless stand-ins can do all of it."""
        found = self._sensors_of(target, change)
        is_possible = all(_Sensor(spec_of(self._candidates[name])).takes(own) for name, own in found.items())
        return found if is_possible else {}

    def replace_in(self, devices: Sequence[Obj]) -> None:
        """Gives those of these Devices that have a stand-in its spec. They then hold no pin or bus."""
        for device in devices:
            if (sensor := self._sensors.get(device["metadata"]["name"])) is None:
                continue
            spec, driver = device["spec"], sensor.spec["driver"]
            for key in ("pins", "i2c"):
                spec.pop(key, None)
            interval_ms = spec.get("intervalMs") or max(DRIVERS[driver]["interval_ms"], _LEAST_INTERVAL_MS)
            config = {"units": DESCRIPTIONS[driver]["readings"], "readings": sensor.report()}
            spec |= {
                "driver": DRIVER,
                "image": NAMES.image_prefix + DRIVER,
                "memory": _MEMORY,
                "intervalMs": interval_ms,
                "config": {key: orjson.dumps(value).decode() for key, value in config.items()},
            }

    async def upload(self, cluster: Cluster) -> None:
        """Call it after the setup, and before the project is deployed."""
        self._is_deployed = True
        if self._sensors:
            await push.upload(cluster, module(), DRIVER)

    async def change(self, cluster: Cluster, target: str, change: Change) -> None:
        """Carries out a change that `resolve` has found sensors for. Raises NotYet."""
        if self._is_deployed:  # the setup is part of the Devices' specs
            for name in self._apply(target, change):
                await self._tell(cluster, name)

    def note_restart(self) -> None:
        """A stand-in that was sent readings has none after a restart, so that nothing sees those of the setup again."""
        self._are_told = False

    async def restore(self, cluster: Cluster) -> None:
        """Sends the last readings, once after each restart. Raises NotYet."""
        for name in () if self._are_told else self._sensors:
            await self._tell(cluster, name)
        self._are_told = True

    def _apply(self, target: str, change: Change) -> list[str]:
        found = self.resolve(target, change)
        for name, own in found.items():
            self._sensors[name].apply(own)
        return list(found)

    async def _tell(self, cluster: Cluster, name: str) -> None:
        metadata = {"namespace": cluster.namespace, "name": name}
        remote = RemoteDevice(cluster.client, {"metadata": metadata, "status": {"podName": f"{name}-driver"}})
        try:
            await remote.act(self._sensors[name].report())
        except (ApiError, TransportError) as error:
            raise NotYet(f"the stand-in of {name}: {error}") from None

    def _sensors_of(self, target: str, change: Change) -> dict[str, Change]:
        """As on a simulated board, the name of an input or a part takes precedence over that of a Device."""
        if target in ("adc", "chip"):
            return {} if self._has_code or isinstance(change, bool) else self._readers_of(target, change)
        if name := self._device_of_part(target):
            return {name: change}
        if target not in self._candidates:
            return {}
        if isinstance(change, bool):
            return {target: change}
        spec = spec_of(self._candidates[target])
        return {target: dict(uncalibrated(spec, reading, value) for reading, value in change.items())}

    def _readers_of(self, target: str, values: Mapping[str, str]) -> dict[str, Change]:
        drivers = {name: spec_of(device)["driver"] for name, device in self._candidates.items()}
        if target == "chip":
            return {name: values for name, driver in drivers.items() if driver == "chip-temp"}
        found: dict[str, Change] = {}
        for name in (name for name, driver in drivers.items() if driver == "analog"):
            device = self._candidates[name]
            raw = values.get(str(spec_of(device)["pins"]["pin"] - 1), "")
            if raw.isdecimal():
                volts = int(raw) * HARDWARE_LIMITS.adc_full_scale_mv / HARDWARE_LIMITS.adc_max / 1000
                found[name] = {"voltage_v": repr(volts * known(device).setting("multiplier", 1))}
        return found if len(found) == len(values) else {}

    def _device_of_part(self, target: str) -> str:
        """The Device whose part has this name, as in sht4x or sht4x-2, or this place, as in ds18b20:4."""
        placed: Obj = {}
        if target not in PARTS:
            with suppress(ValueError, StopIteration):
                placed = next(iter(from_option(target).values()))
        counts = Counter[str]()
        for name, device in self._candidates.items():
            for kind, place in simulated_parts.parts_of(device)[-1:]:
                counts[kind] += 1
                part = kind if counts[kind] == 1 else f"{kind}-{counts[kind]}"
                is_at_place = placed.get("model") == PARTS[kind]["model"] and place.items() <= placed.items()
                if target == part or is_at_place:
                    return name
        return ""
