"""The built-in drivers of Devices, from devices.yaml."""

from functools import cache
from hashlib import sha256
from importlib.resources import files
from typing import Any

from kube32.contract.data import load

_DATA = load("devices.yaml")

# The fields of an entry that describe the driver, with their defaults. The firmware does not embed them.
_DESCRIBING: dict[str, Any] = {
    "about": "",
    "readings": {},
    "readings_by": {},
    "unit_by": "",
    "calibration": False,
    "actions": {},
    "entities": {},
    "config": {},
}


def _for_control_planes(entry: dict[str, Any]) -> dict[str, Any]:
    """`settings` has the variables of spec.config, and `calibrates` the readings that spec.calibration may name."""
    found = {key: value for key, value in entry.items() if key not in (*_DESCRIBING, "needs")}
    if "config" in entry:
        found["settings"] = [f"CONFIG_{key.upper().replace('-', '_')}" for key in entry["config"]]
    if entry.get("calibration"):
        found["calibrates"] = list(entry["readings"])
    return found


DRIVERS: dict[str, dict[str, Any]] = {
    name: _for_control_planes(entry) for name, entry in _DATA["drivers"].items()
}
DESCRIPTIONS: dict[str, dict[str, Any]] = {
    name: {key: entry.get(key, default) for key, default in _DESCRIBING.items()}
    for name, entry in _DATA["drivers"].items()
}
NEEDS: dict[str, dict[str, dict[str, Any]]] = {
    name: entry.get("needs", {}) for name, entry in _DATA["drivers"].items()
}
"""The counted peripherals that each driver takes when it runs. The firmware does not embed them."""
DEFAULTS: dict[str, Any] = _DATA["defaults"]
BUILT_IN_MEMORY: str = _DATA["built_in_memory"]
RANGES: dict[str, list[int]] = _DATA["ranges"]
BOOT_DRIVEN_PIN: int = load("hardware.yaml")["limits"]["boot_driven_pin"]
STRAPPING_PINS: dict[str, str] = _DATA["strapping_pins"]
PIN_COUNT: int = load("hardware.yaml")["limits"]["pin_count"]
RETRY_FIRST_S: int = _DATA["retry_first_s"]
RETRY_MAX_S: int = _DATA["retry_max_s"]
BUILT_IN_DIGITS: int = _DATA["built_in_digits"]
UNLABELED_DIGESTS: tuple[str, ...] = tuple(_DATA["unlabeled_digests"])
OUTDATED_CONDITION: str = _DATA["outdated_condition"]
REMOVAL: dict[str, Any] = _DATA["removal"]
REPORTS: dict[str, int] = _DATA["reports"]
CALIBRATION: dict[str, int] = _DATA["calibration"]
NO_READING: str = _DATA["no_reading"]


def setting_key(key: str) -> str:
    """The manual's spelling of a key of spec.config. A driver gets the same variable for MAX_ON_S as for max-on-s."""
    return key.lower().replace("_", "-").replace(".", "-")


def readings_of(name: str, config: dict[str, Any]) -> dict[str, str]:
    """The unit of each reading of a built-in driver with these settings, whose keys are in the manual's spelling."""
    description = DESCRIPTIONS[name]
    for key, cases in description["readings_by"].items():
        for case in cases:
            if config.get(key) in case["values"]:
                return dict(case["readings"])
    unit = config.get(description["unit_by"]) if description["unit_by"] else None
    return {
        reading: usual if unit is None else str(unit) for reading, usual in description["readings"].items()
    }


@cache
def driver_digest(name: str) -> str:
    """The SHA-256 of a built-in driver's module, as in a Module's status."""
    return sha256(driver_module(name)).hexdigest()


def driver_module(name: str) -> bytes:
    """The WebAssembly module of a built-in driver."""
    return files("kube32.contract").joinpath(f"drivers/{name}.wasm").read_bytes()
