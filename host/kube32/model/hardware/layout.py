"""The `hardware` section of a board file: which parts an ESP32-S3 board has, and on which pins."""

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.hardware.requests import FAMILIES

_ABSENT = range(22, 26)
_PIN_RANGES = f"(0 to {_ABSENT.start - 1} or {_ABSENT.stop} to {HARDWARE_LIMITS.pin_count - 1})"
_BY_NAME_ONLY = (3, 45, 46)  # read at reset
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9_-]{0,61}[A-Za-z0-9])?")
_PANEL_SIZE = (320, 240)  # of an ST7789 in landscape
_USES = {"led": "LED", "sd": "microSD card", "infrared": "infrared LED", "internal_i2c": "internal I2C bus"}


class LayoutError(ValueError):
    """str() names the field and the rule."""


@dataclass(frozen=True, slots=True)
class _Rule:
    what: str
    holds: Callable[[Any], bool]
    is_pin: bool = False
    default: Any = None


def _is_pin(value: Any) -> bool:
    return type(value) is int and 0 <= value < HARDWARE_LIMITS.pin_count and value not in _ABSENT


def _pins(count: int | None = None) -> _Rule:
    return _Rule(
        f"a list of {count} GPIO numbers {_PIN_RANGES}" if count else f"a list of GPIO numbers {_PIN_RANGES}",
        lambda value: isinstance(value, list) and all(map(_is_pin, value)) and count in (None, len(value)),
        is_pin=True,
    )


def _number(least: int, most: int, *, is_pin: bool = False) -> _Rule:
    return _Rule(
        f"an integer from {least} to {most}",
        lambda value: type(value) is int and least <= value <= most,
        is_pin,
    )


_PIN = _Rule(f"a GPIO number {_PIN_RANGES}", _is_pin, is_pin=True)
_PAIR = _Rule(
    "a list of two integers from 0 to 320 (pixels)",
    lambda value: isinstance(value, list) and len(value) == 2 and all(map(_number(0, 320).holds, value)),
)
_OFF_BY_DEFAULT = _Rule("true or false", lambda value: isinstance(value, bool), default=False)
_I2C = {"sda": _PIN, "scl": _PIN}
_I2S = {"bclk": _PIN, "data": _PIN, "ws": _PIN}
_SPI = {"spi": _number(2, 3), "mosi": _PIN, "sclk": _PIN, "cs": _PIN}
# The fields of each part, by its `chip`.
_PARTS: dict[str, dict[str, dict[str, _Rule]]] = {
    "led": {"ws2812": {"pin": _PIN}, "gpio": {"pin": _PIN, "active_low": _OFF_BY_DEFAULT}},
    "display": {
        "st7789": {**_SPI, "dc": _PIN, "reset": _PIN, "backlight": _PIN, "size": _PAIR, "offset": _PAIR}
    },
    "keyboard": {"matrix": {"select": _pins(3), "rows": _pins(7)}, "tca8418": {"interrupt": _PIN}},
    "speaker": {"ns4168": _I2S, "es8311": _I2S},
    "internal_i2c": {"": _I2C},
    "sd": {"": {**_SPI, "miso": _PIN}},
    "infrared": {"": {"pin": _PIN}},
    "battery": {"": {"pin": _number(1, HARDWARE_LIMITS.adc_channels, is_pin=True), "factor": _number(1, 10)}},
}
_BUSES = {"i2c": (("0", "1"), _I2C), "uart": (("1", "2"), {"tx": _PIN, "rx": _PIN})}
_PIN_LISTS = ("free", "input", "pulled_up")
_FIELDS = ("label", "console", "pins", *_BUSES, *_PARTS)


@dataclass(frozen=True, slots=True)
class Layout:
    """One board or variant. `i2c` and `uart` have the default pins of each bus, or none."""

    name: str
    label: str
    uart_console: bool
    free: list[int]
    input: list[int]
    pulled_up: list[int]
    detect: list[int]
    i2c: dict[str, list[int]]
    uart: dict[str, list[int]]
    parts: dict[str, dict[str, Any]]
    reserved: dict[str, list[int]]

    @property
    def devices(self) -> list[str]:
        """The grants that pods share."""
        return [name for name in ("display", "keyboard", "speaker", "led") if name in self.parts]

    @property
    def has_plain_led(self) -> bool:
        """Whether its LED is only on or off."""
        return self.parts.get("led", {}).get("chip") == "gpio"

    @property
    def capabilities(self) -> list[str]:
        """For the Node's annotation kube32.io/capabilities."""
        return [ABI.grants[name].capabilities[0] for name in (*self.devices, "chip-temp")]

    @property
    def components(self) -> set[str]:
        """The firmware components that drive it."""
        return {"pins"} | {"display", "keyboard", "speaker", "sd"} & self.parts.keys()

    @property
    def offer(self) -> str:
        """The Node's annotation kube32.io/hardware."""
        found: dict[str, object] = {
            "pins": self.free,
            "byName": [pin for pin in self.free if pin in _BY_NAME_ONLY],
            "input": self.input,
            "i2c": self.i2c,
            "uart": self.uart,
            **{name: self.parts[name]["pin"] for name in ("infrared", "battery") if name in self.parts},
            "reserved": self.reserved,
        }
        return json.dumps(found, separators=(",", ":"))

    def capacity(self, shares: int) -> dict[str, int]:
        """The Node's extended resources. Each device is offered `shares` times."""
        counts = {
            "gpio": len(self.free),
            "adc": sum(1 <= pin <= HARDWARE_LIMITS.adc_channels for pin in self.free),
            "i2c": len(self.i2c),
            "uart": len(self.uart),
            "rmt-tx": min(HARDWARE_LIMITS.infrared_outputs, len(self.free) + ("infrared" in self.parts)),
            **dict.fromkeys(self.devices, shares),
            **dict.fromkeys(FAMILIES, shares),
        }
        return {ABI.grants[name].resources[0]: count for name, count in counts.items() if count}


def read_layouts(name: str, section: Any, *, octal_psram: bool = False) -> tuple[Layout, ...]:
    """The board's layout, then those of its variants. Raises LayoutError."""
    base = {"label": name.strip("_-"), **_map("hardware", section, (*_FIELDS, "variants"))}
    found = [_layout("hardware", name, base, octal_psram)]
    for variant, changes in _map("hardware.variants", base.get("variants", {})).items():
        path = f"hardware.variants.{variant}"
        if not _NAME.fullmatch(variant) or variant == name:
            raise LayoutError(
                f"hardware.variants: {variant!r:.80} must differ from the board's name and have up to 63 "
                "letters, digits, - and _, with a letter or digit first and last"
            )
        own = _map(path, changes, ("detect", *(field for field in _FIELDS if field != "console")))
        found.append(_layout(path, variant, base | own, octal_psram))
    return tuple(found)


def inherited_section(section: dict[Any, Any], parent: str, name: str) -> dict[Any, Any]:
    """The section of the board `parent` for the board `name`: without labels, and with its variants renamed."""

    def unlabelled(fields: Any) -> Any:
        if not isinstance(fields, dict):  # read_layouts reports it
            return fields
        return {key: value for key, value in fields.items() if key != "label"}

    found: dict[Any, Any] = unlabelled(section)
    if isinstance(variants := found.get("variants"), dict):
        found["variants"] = {
            f"{name}-{str(variant).removeprefix(f'{parent}-')}": unlabelled(changes)
            for variant, changes in variants.items()
        }
    return found


def _map(path: str, value: Any, known: tuple[str, ...] | None = None) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise LayoutError(f"{path} is not a map")
    found = {str(key): each for key, each in value.items()}
    for key in found:
        if known is not None and key not in known:
            raise LayoutError(f"{path}: unknown field {key!r:.80}; the fields are {', '.join(known)}")
    return found


def _checked(path: str, value: Any, rule: _Rule) -> Any:
    if not rule.holds(value):
        raise LayoutError(
            f"{path} is missing" if value is None else f"{path} {value!r:.80} is not {rule.what}"
        )
    return value


def _record(path: str, value: Any, rules: dict[str, _Rule]) -> dict[str, Any]:
    found = _map(path, value, tuple(rules))
    return {key: _checked(f"{path}.{key}", found.get(key, rule.default), rule) for key, rule in rules.items()}


def _part(path: str, value: Any, chips: dict[str, dict[str, _Rule]]) -> dict[str, Any]:
    if "" in chips:
        return _record(path, value, chips[""])
    rule = _Rule(f"one of {', '.join(chips)}", lambda chip: chip in tuple(chips))
    chip = _checked(f"{path}.chip", _map(path, value).get("chip"), rule)
    return _record(path, value, {"chip": rule, **chips[chip]})


def _pins_of(name: str, part: dict[str, Any]) -> Iterator[int]:
    for key, rule in _PARTS[name][part.get("chip", "")].items():
        if rule.is_pin:
            yield from part[key] if isinstance(part[key], list) else [part[key]]


def _buses(path: str, fields: dict[str, Any], kind: str) -> dict[str, list[int]]:
    numbers, rules = _BUSES[kind]
    return {
        number: [] if pins == {} else list(_record(f"{path}.{kind}.{number}", pins, rules).values())
        for number, pins in _map(f"{path}.{kind}", fields.get(kind, {}), numbers).items()
    }


def _layout(path: str, name: str, fields: dict[str, Any], octal_psram: bool) -> Layout:
    label = _Rule(
        "a label value (up to 63 letters, digits, - and _, with a letter or digit first and last)",
        lambda value: isinstance(value, str) and bool(_NAME.fullmatch(value)),
    )
    ports = _Rule("[usb] or [usb, uart]", lambda value: value in (["usb"], ["usb", "uart"], ["uart", "usb"]))
    uart_console = "uart" in _checked(f"{path}.console", fields.get("console", ["usb", "uart"]), ports)
    lists = _map(f"{path}.pins", fields.get("pins", {}), _PIN_LISTS)
    parts = {
        part: _part(f"{path}.{part}", fields[part], chips)
        for part, chips in _PARTS.items()
        if fields.get(part) is not None
    }
    made = Layout(
        name=name,
        label=_checked(f"{path}.label", fields["label"], label),
        uart_console=uart_console,
        **{key: sorted(_checked(f"{path}.pins.{key}", lists.get(key, []), _pins())) for key in _PIN_LISTS},
        detect=_checked(f"{path}.detect", fields.get("detect", []), _pins()),
        i2c=_buses(path, fields, "i2c"),
        uart=_buses(path, fields, "uart"),
        parts=parts,
        reserved={
            "USB port": [19, 20],
            "flash and PSRAM": list(range(26, 38 if octal_psram else 33)),
            **({"console": [43, 44]} if uart_console else {}),
            **{_USES.get(part, part): sorted(_pins_of(part, values)) for part, values in parts.items()},
        },
    )
    for conflict in _conflicts(made):
        raise LayoutError(f"{path}: {conflict}")
    return made


def _conflicts(layout: Layout) -> Iterator[str]:
    uses: dict[int, str] = {}
    for use, pins in {**layout.reserved, "pins.free": layout.free, "pins.input": layout.input}.items():
        for pin in pins:
            if pin in uses:
                yield f"GPIO {pin} has two uses: {uses[pin]}, and also {use}"
            uses[pin] = use
    for pins in (*layout.i2c.values(), *layout.uart.values(), layout.pulled_up):
        if len(set(pins) & set(layout.free)) != len(pins):
            yield f"pins {pins} must be distinct and listed in pins.free to be used for I2C, UART or pull-ups"
    if any(uses.get(pin) in ("USB port", "flash and PSRAM") for pin in layout.detect):
        yield "the field detect must not use a pin of the USB port, flash or PSRAM"
    parts = layout.parts
    if "internal_i2c" not in parts and {"tca8418", "es8311"} & {part.get("chip") for part in parts.values()}:
        yield "a part with the chip tca8418 or es8311 needs internal_i2c, the pins of its I2C bus"
    if "internal_i2c" in parts and "1" in layout.i2c:
        yield "I2C bus 1 is reserved for internal_i2c"
    if display := parts.get("display"):
        sides = zip(display["size"], display["offset"], _PANEL_SIZE, strict=True)
        if any(size < 64 or size + offset > most for size, offset, most in sides):
            yield "display.size must be at least 64 by 64, and size plus offset must not exceed 320 by 240"
        if display["spi"] == parts.get("sd", {}).get("spi"):
            yield "display and sd need different SPI controllers"
