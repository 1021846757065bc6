"""The built-in drivers of Devices, from devices.yaml."""

from hashlib import sha256
from importlib.resources import files
from typing import Any

from kube32.contract.data import load

_DATA = load("devices.yaml")

DRIVERS: dict[str, dict[str, Any]] = _DATA["drivers"]
DEFAULTS: dict[str, Any] = _DATA["defaults"]
BUILT_IN_MEMORY: str = _DATA["built_in_memory"]
RANGES: dict[str, list[int]] = _DATA["ranges"]
PIN_COUNT: int = load("hardware.yaml")["limits"]["pin_count"]
RETRY_FIRST_S: int = _DATA["retry_first_s"]
RETRY_MAX_S: int = _DATA["retry_max_s"]
RELEASED_DIGESTS: tuple[str, ...] = tuple(_DATA["released_digests"])
REPORTS: dict[str, int] = _DATA["reports"]
CALIBRATION: dict[str, int] = _DATA["calibration"]
NO_READING: str = _DATA["no_reading"]


def driver_digest(name: str) -> str:
    """The SHA-256 of a built-in driver's module, as in a Module's status."""
    return sha256(driver_module(name)).hexdigest()


def driver_module(name: str) -> bytes:
    """The WebAssembly module of a built-in driver."""
    return files("kube32.contract").joinpath(f"drivers/{name}.wasm").read_bytes()
