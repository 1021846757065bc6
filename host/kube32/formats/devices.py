"""Readers of a Device's spec. firmware/src/api/formats/devices.cpp is the same in C++."""

from kube32.contract.devices import DEFAULTS, DRIVERS
from kube32.formats.objects import Obj, spec_of

FIRST_MUX_ADDRESS = "0x70"


def driver_of(device: Obj) -> Obj:
    """The driver's entry in devices.yaml, with the defaults."""
    return DEFAULTS | DRIVERS.get(spec_of(device).get("driver", ""), {})


def i2c_of(device: Obj) -> Obj:
    """spec.i2c with its defaults; {} if the Device is not on a bus."""
    address, given = driver_of(device).get("address"), spec_of(device).get("i2c")
    if address is None and given is None:
        return {}
    i2c: Obj = {"bus": 0, "address": address, **(given or {})}
    if "mux" in i2c:
        i2c["mux"] = {"address": FIRST_MUX_ADDRESS, **i2c["mux"]}
    return i2c


def variable_name(prefix: str, key: str) -> str:
    """The environment variable of a pin or a setting: CONFIG_HEATER_C for heater-c."""
    return prefix + key.upper().replace("-", "_").replace(".", "_")
