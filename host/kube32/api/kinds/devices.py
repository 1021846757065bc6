"""Rules of Device."""

import re
from typing import Any

import orjson

from kube32.api.admission import names
from kube32.api.admission.meta import check_labels
from kube32.api.admission.problems import Problems
from kube32.api.kinds.strategy import Strategy
from kube32.contract import ABI, NAMES, Resource, text
from kube32.contract.devices import CALIBRATION, DRIVERS, PIN_COUNT, RANGES
from kube32.formats import quantity
from kube32.model.devices import FIRST_MUX_ADDRESS, built_in_of, i2c_of
from kube32.model.objects import Obj, name_of, spec_of

_ADDRESS = re.compile(r"0x[0-9a-fA-F]{2}")
_READING = re.compile(rf"[A-Za-z0-9_]{{1,{CALIBRATION['name_bytes']}}}")
_UNIT = re.compile(rb'[^"\\\x00-\x1f]{0,%d}' % CALIBRATION["unit_bytes"])


class DeviceStrategy(Strategy):
    """Rules of Device."""

    def default(self, resource: Resource, obj: Obj) -> None:
        """Stores addresses and settings as strings, however YAML has read them."""
        spec = obj.setdefault("spec", {})
        i2c, config = spec.get("i2c", {}), spec.get("config", {})
        for part in (i2c, i2c.get("mux", {})):
            if part.get("address") in range(256):
                part["address"] = f"{part['address']:#04x}"
        for key, value in config.items():
            if isinstance(value, int | float):
                config[key] = orjson.dumps(value).decode()
        obj.setdefault("status", {}).setdefault("phase", "Pending")

    def check(self, obj: Obj, problems: Problems) -> None:
        spec = spec_of(obj)
        if len(name_of(obj)) > (most := ABI.limits["topic_bytes"] - len(NAMES.device_topic_prefix)):
            problems.too_long("metadata.name", most)
        if bool(spec.get("nodeName")) == bool(spec.get("nodeSelector")):
            problems.required("spec.nodeName", text.devices.placement())
        if node := spec.get("nodeName"):
            problems.invalids("spec.nodeName", node, names.subdomain(node))
        check_labels(spec.get("nodeSelector", {}), "spec.nodeSelector", problems)
        _check_driver(spec, problems)
        _check_i2c(i2c_of(obj), problems)
        _check_numbers(spec, problems)
        _check_own_driver(spec, problems)
        for key, value in spec.get("config", {}).items():
            problems.invalids(f"spec.config[{key}]", key, names.config_key(key))
            if not isinstance(value, str):
                problems.invalid(f"spec.config[{key}]", value, text.devices.setting())
        _check_calibration(spec, problems)


def _check_driver(spec: Obj, problems: Problems) -> None:
    name, pins = spec.get("driver", ""), spec.get("pins", {})
    if built_in_of(spec):
        wanted, unused = DRIVERS[name].get("pins", ()), text.devices.not_used(driver=name)
        if "i2c" in spec and "address" not in DRIVERS[name]:
            problems.forbidden("spec.i2c", unused)
        for pin in wanted:
            if pin not in pins:
                problems.required(f"spec.pins[{pin}]")
        for pin in pins:
            if pin not in wanted:
                problems.forbidden(f"spec.pins[{pin}]", unused)
    elif name and spec.get("image"):
        problems.invalids("spec.driver", name, names.label(name))
    elif name:
        problems.invalid("spec.driver", name, text.devices.unknown_driver(drivers=", ".join(DRIVERS)))


def _check_own_driver(spec: Obj, problems: Problems) -> None:
    """The fields that no built-in driver uses."""
    for field in ("uart", "adc", "hardware", "inputs", "python"):
        if field in spec and not spec.get("image"):
            problems.forbidden(f"spec.{field}", text.devices.not_used(driver=spec.get("driver", "")))
    _check_pair(spec.get("uart", {}), "spec.uart", ("tx", "rx"), problems)
    for name in spec.get("hardware", {}):
        problems.invalids(f"spec.hardware[{name}]", name, names.label(name))
    for pin, number in spec.get("adc", {}).items():
        problems.invalids(f"spec.adc[{pin}]", pin, names.config_key(pin))
        problems.between(f"spec.adc[{pin}]", number, *DRIVERS["analog"]["pin_range"])


def _check_i2c(i2c: Obj, problems: Problems) -> None:
    mux = i2c.get("mux")
    for part, path, least in ((i2c, "spec.i2c", "0x08"), (mux, "spec.i2c.mux", FIRST_MUX_ADDRESS)):
        if part and not (_ADDRESS.fullmatch(address := str(part["address"])) and least <= address <= "0x77"):
            problems.invalid(f"{path}.address", part["address"], text.devices.address(least=least))
    if mux and mux["address"] == i2c["address"]:
        problems.invalid("spec.i2c.address", i2c["address"], text.devices.mux_address())
    _check_pair(i2c, "spec.i2c", ("sda", "scl"), problems)
    if "sda" in i2c and i2c["sda"] == i2c.get("scl"):
        problems.duplicate("spec.i2c.scl", i2c["scl"])


def _check_pair(part: Obj, path: str, pair: tuple[str, str], problems: Problems) -> None:
    """Either field requires the other."""
    if (pair[0] in part) != (pair[1] in part):
        problems.required(f"{path}.{pair[pair[0] in part]}")


def _check_calibration(spec: Obj, problems: Problems) -> None:
    driver = built_in_of(spec) or None
    known = list((driver or {}).get("calibrates", ()))
    taken = known + list(spec.get("calibration", ()))
    name_rule = text.devices.reading_name(limit=CALIBRATION["name_bytes"])
    for reading, entry in spec.get("calibration", {}).items():
        path = f"spec.calibration[{reading}]"
        if driver is not None and reading not in known:
            problems.forbidden(path, text.devices.readings(readings=", ".join(known) or "nothing"))
        elif not _READING.fullmatch(reading):
            problems.invalid(path, reading, name_rule)
        _check_pair(entry, path, ("from", "to"), problems)
        for field in ("from", "to", "valid"):
            if field in entry and (len(points := entry[field]) != 2 or points[0] == points[1]):
                problems.invalid(f"{path}.{field}", points, text.devices.points())
        _check_pair(entry, path, ("name", "unit"), problems)
        if "name" in entry:
            if not _READING.fullmatch(name := entry["name"]):
                problems.invalid(f"{path}.name", name, name_rule)
            elif name in taken:
                problems.duplicate(f"{path}.name", name)
            taken.append(name)
        if not _UNIT.fullmatch(entry.get("unit", "").encode()):
            problems.invalid(
                f"{path}.unit", entry["unit"], text.devices.unit(limit=CALIBRATION["unit_bytes"])
            )


def _check_numbers(spec: Obj, problems: Problems) -> None:
    for path, (least, most) in RANGES.items():
        value: Any = spec
        for key in path.split("."):
            value = value.get(key, {})
        if value != {}:
            problems.between(f"spec.{path}", value, least, most)
    least, most = DRIVERS.get(spec.get("driver", ""), {}).get("pin_range", (0, PIN_COUNT - 1))
    for pin, number in spec.get("pins", {}).items():
        problems.invalids(f"spec.pins[{pin}]", pin, names.config_key(pin))
        problems.between(f"spec.pins[{pin}]", number, least, most)
    if "memory" in spec and quantity.parse(spec["memory"]) <= 0:
        problems.invalid("spec.memory", spec["memory"], text.validation.greater_zero())
