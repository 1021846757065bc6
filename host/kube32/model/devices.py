"""Readers of a Device's spec (in C++: firmware/src/api/formats/devices.cpp) and of its driver's reports."""

import orjson

from kube32.contract import NAMES, text
from kube32.contract.devices import DEFAULTS, DRIVERS, REPORTS, STRAPPING_PINS
from kube32.model.objects import Obj, controller_of, labels_of, name_of, node_of, spec_of, status_of

FIRST_MUX_ADDRESS = "0x70"


def built_in_of(spec: Obj) -> Obj:
    """The driver's entry in devices.yaml; {} for an own driver."""
    entry = DRIVERS.get(str(spec.get("driver")), {})
    return {} if entry.get("yields_to_image") and spec.get("image") else entry


def driver_of(device: Obj) -> Obj:
    """The driver's entry in devices.yaml, with the defaults."""
    return DEFAULTS | built_in_of(spec_of(device))


def is_own_driver(pod: Obj) -> bool:
    """Whether it is the pod of a Device with a user's driver.

    Only the Device controller deletes it, because its outputs must be turned off first.
    """
    owner = controller_of(pod) or {}
    if (owner.get("apiVersion"), owner.get("kind")) != ("kube32.io/v1", "Device"):
        return False
    driver = labels_of(pod).get(NAMES.label_driver)
    if name_of(pod) != f"{owner['name']}-driver" or not driver:
        return False
    containers = spec_of(pod).get("containers") or [{}]
    return driver not in DRIVERS or containers[0].get("image") != NAMES.image_driver + driver


def service_spec(name: str) -> Obj:
    """The spec of the Service of the Device with this name."""
    port = {"name": "http", "port": 80, "protocol": "TCP", "targetPort": "http"}
    return {"selector": {NAMES.label_device: name}, "ports": [port]}


def i2c_of(device: Obj) -> Obj:
    """spec.i2c with its defaults; {} if the Device is not on a bus."""
    address, given = driver_of(device).get("address"), spec_of(device).get("i2c")
    if address is None and given is None:
        return {}
    i2c: Obj = {"bus": 0, "address": address, **(given or {})}
    if "mux" in i2c:
        i2c["mux"] = {"address": FIRST_MUX_ADDRESS, **i2c["mux"]}
    return i2c


def pin_resources(device: Obj) -> list[str]:
    """The resources that the driver pod requests for spec.pins."""
    driver = driver_of(device)
    first = driver.get("pin_range", [0])[0]
    return [
        f"{driver['pin_resource']}{number - first}" for number in spec_of(device).get("pins", {}).values()
    ]


def strapping_warnings(device: Obj) -> list[str]:
    """A warning for each strapping pin that the Device uses. A push button on GPIO 0 is what boards have there."""
    spec = spec_of(device)
    i2c = spec.get("i2c", {})
    pins = {*spec.get("pins", {}).values(), i2c.get("sda"), i2c.get("scl")}
    if spec.get("driver") == "button" and "class" not in spec.get("config", {}):
        pins.discard(0)
    return [
        text.devices.strapping(pin=pin, effect=effect)
        for pin, effect in STRAPPING_PINS.items()
        if int(pin) in pins
    ]


def variable_name(prefix: str, key: str) -> str:
    """The environment variable of a pin or a setting: CONFIG_HEATER_C for heater-c."""
    return prefix + key.upper().replace("-", "_").replace(".", "_")


def parse_report(data: bytes) -> Obj:
    """A driver's event or response to GET /; {} unless it is a JSON object with a boolean "ok"."""
    try:
        report = orjson.loads(data) if len(data) <= REPORTS["max_bytes"] else None
    except orjson.JSONDecodeError:
        return {}
    return report if isinstance(report, dict) and isinstance(report.get("ok"), bool) else {}


def invalid_report() -> Obj:
    """Stands in for a report that cannot be parsed."""
    return {"ok": False, "error": text.devices.invalid_report()}


def report_text(report: Obj, member: str) -> str:
    """The "error" or "wiring" of a report, cut to the length that a status may have."""
    found = report.get(member)
    return found[: REPORTS["message_chars"]] if isinstance(found, str) else ""


def problem_of(report: Obj) -> str:
    """The error of a report, with the wiring if the driver gives it."""
    error, wiring = report_text(report, "error"), report_text(report, "wiring")
    return f"{error}: {wiring}" if wiring else error


def readings_of(report: Obj) -> Obj:
    """The readings of a report by name; {} if it has an error."""
    found = report.get("readings")
    return found if report.get("ok") and isinstance(found, dict) else {}


def home_of(device: Obj) -> str:
    """The node that a Device names or, with a selector, has been given."""
    return node_of(device) or str(status_of(device).get("nodeName", ""))
