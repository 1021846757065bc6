"""Requests the pins and buses that a program names, for its pod or its Device."""

import re
from contextlib import ExitStack
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Finding
from kube32.contract import NAMES
from kube32.model.hardware.requests import ANNOTATION_PREFIX, FAMILIES
from kube32.model.objects import Obj, name_of, spec_of
from kube32.project import manifests
from kube32.python.analysis.certainty import failure
from kube32.python.analysis.hardware import PIN_ROLES
from kube32.python.analysis.needs import Needs

_PREFIX = "esp32.io/"
_FIELD = re.compile(r"(\w+)\s*=\s*(0[xX][0-9a-fA-F]{1,7}|[0-9]{1,7})")
_WIRED = ("i2c-bus-0", "i2c-bus-1", "uart-1", "uart-2", "rmt-tx")


def _text(settings: dict[str, int]) -> str:
    return ",".join(f"{key}={value}" for key, value in settings.items())


def _fields(annotations: Obj, resource: str) -> dict[str, int]:
    """The API server reports what is invalid."""
    found = _FIELD.findall(str(annotations.get(ANNOTATION_PREFIX + resource, "")))
    return {key: int(value, 16 if "x" in value.lower() else 10) for key, value in found}


def _pins(settings: dict[str, int]) -> set[int]:
    return {settings[role] for role in PIN_ROLES if role in settings}


def _requested(container: Obj) -> set[str]:
    resources = container.get("resources", {})
    return {name.partition("/")[2] for name in (*resources.get("limits", ()), *resources.get("requests", ()))}


def wire_pod(pod: Obj, name: str, needs: Needs, undo: ExitStack) -> None:
    """Completes what the manifest and the flags request. Closing `undo` removes the added requests."""
    container, annotations = manifests.container_of(pod, name), pod["metadata"]["annotations"]
    for key in (ANNOTATION_PREFIX + resource for resource in _WIRED):
        if key in annotations:
            undo.callback(annotations.update, {key: annotations[key]})
        else:
            undo.callback(annotations.pop, key, None)
    asked, wanted, outputs = _requested(container), [], set(needs.outputs)
    for bus in sorted(needs.buses):
        if not (bus.startswith("i2c") and NAMES.ann_i2c_device in annotations):
            wanted.append(resource := bus.replace("i2c-", "i2c-bus-"))
            pins = needs.bus_pins.get(bus, set())
            outputs |= _annotate(annotations, resource, needs.buses[bus], pins, asked)
    deployed = {resource: _fields(annotations, resource) for resource in _WIRED}
    if deployed["rmt-tx"] and "esp32.RMT" in needs.names:
        wanted.append("rmt-tx")
    taken = {
        pin for resource, fields in deployed.items() if resource in (*wanted, *asked) for pin in _pins(fields)
    }
    taken |= {pin for pin in outputs | needs.inputs if f"adc1-channel-{pin - 1}" in asked}
    wanted += [f"gpio-{pin}" for pin in sorted(outputs - taken)]
    wanted += [f"gpio-input-{pin}" for pin in sorted(needs.inputs - taken) if f"gpio-{pin}" not in asked]
    wanted += [f"adc1-channel-{pin - 1}" for pin in sorted(needs.analog)]
    resources = container.setdefault("resources", {})
    for resource in wanted:
        if resource not in asked:
            resources.setdefault("requests", {})[_PREFIX + resource] = "1"
            undo.callback(resources["requests"].pop, _PREFIX + resource, None)
    variables = {
        "WIRING_RMT_TX": _text(deployed["rmt-tx"]),
        "WIRING_EDGES": ",".join(sorted(needs.timed_pins)),
    }
    kept = [entry for entry in container.pop("env", None) or () if entry.get("name") not in variables]
    if entries := kept + [{"name": name, "value": value} for name, value in variables.items() if value]:
        container["env"] = entries


def _annotate(
    annotations: Obj, resource: str, settings: dict[str, int], pins: set[int], asked: set[str]
) -> set[int]:
    """Adds the settings that a bus's annotation lacks. Returns those of its pins that it needs as GPIOs."""
    key, given = ANNOTATION_PREFIX + resource, _fields(annotations, resource)
    added = {name: value for name, value in settings.items() if name not in given}
    # Whoever requests only the bus asks for the board's default pins.
    has_defaults = resource in asked and not pins and not any(name.startswith("gpio") for name in asked)
    is_decided = bool(_pins(given)) or "wired" in given or (has_defaults and "wired" in settings)
    if is_decided or any(f"gpio-{pin}" in asked for pin in pins):
        added = {name: value for name, value in added.items() if name not in (*PIN_ROLES, "wired")}
        added |= {} if is_decided else {"wired": 0}
    if added:
        annotations[key] = ",".join(filter(None, [str(annotations.get(key, "")), _text(added)]))
    fields = given | added
    return pins if fields.get("wired") == 0 or len(_pins(fields)) == 2 else set()


def wire_device(device: Obj, needs: Needs, file: Path) -> None:
    """Completes the spec. Raises UserError if the program contradicts it."""
    spec, outputs = device["spec"], set(needs.outputs)
    hardware = {family: "" for family in FAMILIES if family in needs.grants}
    if "i2c" not in spec and ("kube32.driver.i2c" in needs.names or any("i2c" in bus for bus in needs.buses)):
        raise UserError(f"{name_of(device)}: {file.name} uses I2C, so the Device needs i2c: {{address: ...}}")
    if "kube32.driver.uart" in needs.names:
        spec.setdefault("uart", {})
    for bus, settings in needs.buses.items():
        if bus == "rmt-tx" or (bus.startswith("uart") and "wired" in settings and "uart" not in spec):
            hardware[bus] = _text(settings)
            outputs |= needs.bus_pins.get(bus, set())
        else:
            _merge_bus(device, bus, settings, file)
    if "esp32.RMT" in needs.names:
        _wire_transmitter(spec, needs)
    if needs.timed_pins:
        hardware["edges"] = ",".join(sorted(needs.timed_pins))
    listed = [*spec.get("pins", {}).values(), *spec.get("adc", {}).values()]
    listed += [spec.get(bus, {}).get(role) for bus in ("uart", "i2c") for role in PIN_ROLES]
    listed += _pins(_transmitter_of(spec))
    hardware |= {f"gpio-input-{pin}": "" for pin in sorted(needs.inputs) if pin not in listed}
    for field, numbers in (("pins", outputs), ("adc", needs.analog)):
        for number in sorted(numbers):
            if number not in listed:
                spec.setdefault(field, {})[f"gpio{number}"] = number
    if hardware:
        spec["hardware"] = hardware | spec.get("hardware", {})


def _transmitter_of(spec: Obj) -> dict[str, int]:
    """The fields of a Device's hardware.rmt-tx."""
    written = spec.get("hardware", {}).get("rmt-tx")
    return _fields({NAMES.ann_rmt_tx: written}, "rmt-tx") if isinstance(written, str) else {}


def _known_transmitter(needs: Needs) -> dict[str, int]:
    """The fields that are constants in the code."""
    return needs.buses.get("rmt-tx") or needs.transmitter or {}


def _transmitter_problem(main: Obj, needs: Needs) -> str:
    """Why RMT() will raise although the user has wired it, or ""."""
    if pod := manifests.pod_of(main):
        given = _fields(pod.get("metadata", {}).get("annotations") or {}, "rmt-tx")
        place = f"the annotation {NAMES.ann_rmt_tx}"
    else:
        given, place = _transmitter_of(spec_of(main)), f"hardware.rmt-tx of device/{name_of(main)}"
    if not given or "esp32.RMT" not in needs.names:
        return ""
    for key, value in _known_transmitter(needs).items():
        if given.get(key, value) != value:
            cause = f"it has {key}={value}, and {place} has {key}={given[key]}"
            return f"RMT will raise OSError, because {cause}; give both the same value"
    if missing := [key for key in ("pin", "carrier", "duty") if key not in given]:
        return f"RMT will raise OSError, unless {place} also has its {' and '.join(missing)}"
    return ""


def _wire_transmitter(spec: Obj, needs: Needs) -> None:
    """Gives RMT the entry of `pins` that hardware.rmt-tx names, or else the only one.

    A pin has one purpose, so its number becomes a setting, in which `driver.pin` also looks.
    """
    pins = spec.get("pins", {})
    if needs.transmitter and len(pins) == 1:
        wiring = _text({"pin": next(iter(pins.values())), **needs.transmitter})
        spec.setdefault("hardware", {}).setdefault("rmt-tx", wiring)
    given, known = _transmitter_of(spec), _known_transmitter(needs)
    if given and (missing := {key: value for key, value in known.items() if key not in given}):
        spec["hardware"]["rmt-tx"] += f",{_text(missing)}"  # the library compares all three fields
    taken = _pins(given)
    for name in [name for name, number in pins.items() if number in [*taken]]:
        if isinstance(config := spec.setdefault("config", {}), dict):  # the API server refuses any other
            config[f"rmt-pin.{name}"] = str(pins.pop(name))
        if not pins:
            del spec["pins"]


def _merge_bus(device: Obj, bus: str, settings: dict[str, int], file: Path) -> None:
    field, _, index = bus.partition("-")
    own = device["spec"].setdefault(field, {})
    given = {key: value for key, value in settings.items() if key not in ("hz", "buffer", "wired")}
    for key, value in {"port" if field == "uart" else "bus": int(index), **given}.items():
        if own.setdefault(key, value) != value:
            raise UserError(f"{name_of(device)}: {field}.{key} is {own[key]}, but {file.name} uses {value}")


def warnings(main: Obj, needs: Needs) -> list[Finding]:
    """Names the calls that will not get their hardware."""
    found = ungranted(main, needs)
    if needs.transmitter_place and (problem := _transmitter_problem(main, needs)):
        found.insert(0, failure(needs.transmitter_place, problem))
    return found


def ungranted(main: Obj, needs: Needs) -> list[Finding]:
    """Names each call whose hardware is not known, unless the user has granted some of that kind."""
    pod, spec = manifests.pod_of(main), spec_of(main)
    if pod:
        granted = _requested(manifests.container_of(pod, name_of(main)))
    else:
        granted = {*spec.get("hardware", ()), *(f"gpio-{pin}" for pin in spec.get("pins", {}).values())}
        granted |= spec.keys() & {"adc", "i2c", "uart"}
    for pin in needs.outputs.union(needs.inputs, *needs.bus_pins.values()):
        granted -= {f"gpio-{pin}", f"gpio-input-{pin}"}
    found = []
    for problem, resource in needs.unresolved.items():
        advice = f"--hardware {resource}" if pod else f"hardware: {{{resource}: ''}} in the Device"
        if resource == "rmt-tx":
            place = f"the annotation {NAMES.ann_rmt_tx}" if pod else "hardware.rmt-tx of the Device"
            advice = f"pin=N,carrier=HZ,duty=PERCENT in {place}"
        if not any(name.startswith(resource[:3]) for name in granted):
            found.append(problem.place.warning(f"{problem.message}; grant it with {advice}"))
    return found
