"""Compares a call with the deployed wiring, where the node cannot change it."""

from _k32 import getenv


def require_deployed(bus: str, **wanted: int) -> None:
    """Raises OSError unless each setting from 0 up is the deployed one. `hz` is an upper limit."""
    deployed = {"hz": 100000, "baud": getenv(f"UART{bus[-1]}_BAUD", 115200), "format": 0}
    deployed.update(entry.split("=") for entry in getenv("WIRING_" + bus, "").split(",") if entry)
    of_device = getenv("DEVICE_WIRING", "").replace(" ", ",") + ","
    for key, value in wanted.items():
        actual = int(deployed.get(key, -1))
        if value < 0 or value == actual or (key == "hz" and value > actual):
            continue
        # A Device's variable has the roles of its I2C pins, but only the numbers of the others.
        if (f",{value}," if key in ("tx", "rx") else f"{key.upper()},GPIO,{value},") not in of_device:
            raise OSError(95, f"{key}={value} is not the deployed wiring: update the node's firmware")
