"""Definitions of simulated parts: an address or a pin, a table of 256 registers, and named values."""

import re
from typing import Any

from kube32.contract import text
from kube32.contract.hardware import HARDWARE_LIMITS, PARTS
from kube32.model.objects import Obj

REGISTERS = 256
_TABLES = ("registers", "pca9548a", "bme688", "miniscale", "mfrc522")
_MODELS = (*_TABLES, *(part["model"] for part in PARTS.values()))
_ON_PINS = tuple(part["model"] for part in PARTS.values() if "pin" in part)
PART_FIELDS = ("model", "address", "channel", "pin", "registers", "values")
_NAME = re.compile(r"[A-Za-z0-9_-]{1,32}")
_NAME_RULE = "must be 1 to 32 letters, digits, _ or -"
_OPTION = re.compile(r"([a-z0-9]+)(?::(0x[0-9a-fA-F]{2}|0|[1-9][0-9]?))?(?:@([0-7]))?")
_VALUE_DEFAULTS = {
    "register": -1,
    "bytes": 1,
    "scale": 1,
    "offset": 0,
    "min": -(10**9),
    "max": 10**9,
    "value": 0,
}


def _require(holds: object, field: object, rule: str = "") -> None:
    if not holds:
        raise ValueError(text.hardware.bad_part(field=f"{field!s:.80} {rule}".rstrip()))


def _require_unquoted(value: Any, field: str) -> None:
    _require(not isinstance(value, str), field, "must be a number, without quotes")


def _within(value: Any, least: int, most: int) -> bool:
    return type(value) is int and least <= value <= most


def normalized(name: str, definition: Any) -> Obj:
    """The form that nodes accept: every field set, and the registers as one hex string. Raises ValueError."""
    _require(_NAME.fullmatch(name), "name", _NAME_RULE)
    _require(isinstance(definition, dict), "expected a map")
    part: Obj = {"model": _MODELS[0], "address": -1, "channel": -1, "registers": {}, "values": {}}
    if has_pin := definition.get("model") in _ON_PINS:
        part["pin"] = -1
    for key, value in definition.items():
        _require(key in part, key, f"is not one of the fields {', '.join(part)}")
        part[key] = value
    _require(part["model"] in _MODELS, "model", f"must be one of {', '.join(sorted(set(_MODELS)))}")
    for key in ("address", "channel", "pin"):
        _require_unquoted(part.get(key), key)
    last_pin = HARDWARE_LIMITS.pin_count - 1
    _require(not has_pin or _within(part["pin"], 0, last_pin), "pin", f"must be 0 to {last_pin}")
    unused = f"is not allowed for the model {part['model']}"
    _require(
        _within(part["address"], *((-1, -1) if has_pin else (0x08, 0x77))),
        "address",
        unused if has_pin else "must be 0x08 to 0x77",
    )
    no_channel = has_pin or part["model"] == "pca9548a"
    _require(
        _within(part["channel"], -1, -1 if no_channel else 7),
        "channel",
        unused if no_channel else "must be 0 to 7",
    )
    _require(isinstance(part["values"], dict), "values", "must be a map")
    defaults = _VALUE_DEFAULTS | ({} if part["model"] in _TABLES else {"register": 0})  # only tables use it
    values = {key: _value(key, value, defaults) for key, value in part["values"].items()}
    return part | {"registers": _registers(part["registers"]), "values": values}


def _registers(given: Any) -> str:
    if isinstance(given, str):
        _require(
            re.fullmatch(r"([0-9a-fA-F]{2}){0,256}", given),
            "registers",
            "must be a hex string of at most 256 bytes, with two digits per byte",
        )
        return given
    _require(isinstance(given, dict), "registers", "must be a map or a hex string")
    table = bytearray(REGISTERS)
    for key, content in given.items():
        _require(
            re.fullmatch(r"0|[1-9][0-9]{0,2}|0x[0-9a-fA-F]{1,2}", str(key)),
            f"registers.{key}",
            "is not a register address from 0 to 255",
        )
        first, data = int(str(key), 0), content if isinstance(content, list) else [content]
        for byte in data:
            _require_unquoted(byte, f"registers.{key}")
        _require(
            first + len(data) <= REGISTERS and all(_within(b, 0, 255) for b in data),
            f"registers.{key}",
            "must hold bytes from 0 to 255, and must not extend past register 255",
        )
        table[first : first + len(data)] = data
    return table.rstrip(b"\0").hex()


def _value(name: Any, given: Any, defaults: Obj) -> Obj:
    path = f"values.{name}"
    _require(
        isinstance(name, str) and _NAME.fullmatch(name) and name != "state",
        path,
        f'is an invalid name: it {_NAME_RULE}, and "state" is reserved',
    )
    _require(
        isinstance(given, dict) and given.keys() <= _VALUE_DEFAULTS.keys(),
        path,
        f"must be a map with only these fields: {', '.join(_VALUE_DEFAULTS)}",
    )
    value: Obj = defaults | given
    for key, number in value.items():
        _require_unquoted(number, f"{path}.{key}")
    _require(
        all(type(number) in (int, float) and abs(number) <= 1e9 for number in value.values()),
        path,
        "must hold only numbers from -1e9 to 1e9",
    )
    _require(
        _within(value["bytes"], 1, 4) and _within(value["register"], 0, REGISTERS - value["bytes"]),
        path,
        'must have "register" from 0 to 255 and "bytes" from 1 to 4, and must not extend past register 255',
    )
    _require(
        value["min"] <= value["value"] <= value["max"], path, "must have a value between its min and max"
    )
    return value


def from_option(option: str) -> dict[str, Obj]:
    """The parts of `--sim-i2c pahub,bme688@2,dht22:4` by name. A second bme688 is bme688-2. Raises ValueError."""
    found: dict[str, Obj] = {}
    kinds: list[str] = []
    for entry in filter(None, option.split(",")):
        match = _OPTION.fullmatch(entry)
        if match is None or match[1] not in PARTS:
            raise ValueError(text.hardware.bad_parts(part=entry, parts=", ".join(PARTS)))
        kind, address, channel = match.groups()
        kinds.append(kind)
        name = f"{kind}-{kinds.count(kind)}" if kind in found else kind
        given = {"pin" if "pin" in PARTS[kind] else "address": address, "channel": channel}
        place = {key: int(value, 0) for key, value in given.items() if value}
        found[name] = normalized(name, PARTS[kind] | place)
    return found
