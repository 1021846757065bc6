"""The pins, buses and devices that a pod requests. firmware/src/hardware/requests.cpp is the same in C++."""

import re
from collections import Counter
from dataclasses import dataclass, field

from kube32.contract import ABI, NAMES, text
from kube32.contract.hardware import HARDWARE_LIMITS, SETTINGS
from kube32.model.grants import grants_of
from kube32.model.needs import amounts
from kube32.model.objects import Obj, annotation, metadata_of, spec_of

DEVICES = ("display", "keyboard", "speaker", "led")
FAMILIES = ("spi", "strip", "edges")
"""The grants of functions that work on the pod's GPIOs."""
ANNOTATION_PREFIX = "kube32.io/"
_RESOURCE = re.compile(
    r"esp(?:32)?\.io/(?:(gpio|adc|i2c|uart|rmt-tx)|(gpio-input|gpio|adc1-channel|i2c-bus|uart)-(.*))"
)
_NUMBER = re.compile(r"[0-9]{1,7}|0[xX][0-9a-fA-F]{1,7}")
_COUNTS = {
    "gpio": HARDWARE_LIMITS.pin_count,
    "gpio-input": HARDWARE_LIMITS.pin_count,
    "adc1-channel": HARDWARE_LIMITS.adc_channels,
    "i2c-bus": HARDWARE_LIMITS.i2c_buses,
    "uart": HARDWARE_LIMITS.uart_ports,
}
Settings = dict[str, int]


@dataclass(slots=True)
class Request:
    """`named` has numbers by resource prefix ("gpio"), `counted` amounts by resource, `settings` the fields of
    annotations ("uart-1"). A request with an `error` cannot be granted anywhere.
    """

    owner: str
    devices: set[str] = field(default_factory=set)
    named: dict[str, set[int]] = field(default_factory=lambda: {kind: set() for kind in _COUNTS})
    counted: Counter[str] = field(default_factory=Counter)
    settings: dict[str, Settings] = field(default_factory=dict)
    error: str = ""
    families: set[str] = field(default_factory=set)

    @property
    def needs_pins(self) -> bool:
        """Whether it asks for anything that has only one owner."""
        return bool(self.error or self.counted or self.settings or any(self.named.values()))


def is_pin_resource(name: str) -> bool:
    """Whether a node with the annotation kube32.io/hardware grants this resource by pin, not by count."""
    return _RESOURCE.fullmatch(name) is not None or any(name in ABI.grants[f].resources for f in FAMILIES)


def request_of(pod: Obj) -> Request | None:
    """What all containers of a pod or pod template request together; None if that is nothing."""
    metadata = metadata_of(pod)
    request = Request(f"{metadata.get('namespace', '')}/{metadata.get('name', '')}")
    try:
        for container in spec_of(pod).get("containers") or ():
            request.counted += _add(request, container)
        for container in spec_of(pod).get("initContainers") or ():
            request.counted |= _add(request, container)
        _add_settings(request, pod)
    except ValueError as error:
        request.error = str(error)
    return request if request.devices or request.families or request.needs_pins else None


def _add(request: Request, container: Obj) -> Counter[str]:
    """Adds the container's devices and named resources, and returns its counted ones."""
    resources = container.get("resources") or {}
    listed = dict(resources.get("requests") or {})
    for name, amount in (resources.get("limits") or {}).items():
        listed.setdefault(name, amount)  # a template's limits become its pods' requests
    extended = {name: amount for name, amount in listed.items() if "/" in name}
    if extended or container.get("securityContext"):
        request.devices.update(grants_of(container).intersection(DEVICES))
    counted = Counter[str]()
    for name, amount in amounts(extended).items():
        if amount > 0:
            request.families.update(family for family in FAMILIES if name in ABI.grants[family].resources)
        if amount <= 0 or not (match := _RESOURCE.fullmatch(name)):
            continue
        if match[1]:
            counted[match[1]] += amount
        elif 0 <= _number(match[3]) < _COUNTS[match[2]]:
            request.named[match[2]].add(_number(match[3]))
        else:
            raise ValueError(text.hardware.bad_resource(resource=name))
    return counted


def _number(digits: str) -> int:
    return int(digits, 16 if "x" in digits.lower() else 10) if _NUMBER.fullmatch(digits) else -1


def _add_settings(request: Request, pod: Obj) -> None:
    for kind, resource in (("i2c-bus", "i2c"), ("uart", "uart")):
        for number in range(_COUNTS[kind]):
            if number in request.named[kind] or request.counted[resource]:
                request.settings[f"{kind}-{number}"] = _settings(pod, f"{kind}-{number}", kind)
    if request.counted["rmt-tx"]:
        request.settings["rmt-tx"] = _settings(pod, "rmt-tx", "rmt-tx")
    if annotation(pod, name := NAMES.ann_i2c_device):
        device = request.settings["i2c-device"] = _settings(pod, "i2c-device", "i2c-device")
        for key in ("addr", "mux", "channel") if max(device["mux"], device["channel"]) >= 0 else ("addr",):
            if device[key] < 0:
                raise ValueError(text.hardware.missing_field(annotation=name, field=key))
        if (device["sda"] < 0) != (device["scl"] < 0):
            missing = "sda" if device["sda"] < 0 else "scl"
            raise ValueError(text.hardware.missing_field(annotation=name, field=missing))
        if device["addr"] == device["mux"]:
            raise ValueError(text.hardware.bad_field(annotation=name, field="addr"))


def _settings(pod: Obj, suffix: str, kind: str) -> Settings:
    """The fields of an annotation, with defaults. "mux=0x70:2" is short for "mux=0x70,channel=2"."""
    name, rules = ANNOTATION_PREFIX + suffix, SETTINGS[kind]
    found = {key: default for key, (_, _, default) in rules.items()}
    compact = re.sub(r"[\0- ]", "", annotation(pod, name) or "").replace(":", ",channel=")
    for entry in filter(None, compact.split(",")):
        key, _, digits = entry.partition("=")
        value = _number(digits)
        if key not in rules or value < 0:
            raise ValueError(text.hardware.bad_field(annotation=name, field=entry))
        least, most, _ = rules[key]
        if not least <= value <= most and (key, value) != ("carrier", 0):
            raise ValueError(text.hardware.bad_range(annotation=name, field=key, least=least, most=most))
        found[key] = value
    if found.get("wired") == 0 and any(found.get(role, -1) >= 0 for role in ("sda", "scl", "tx", "rx")):
        raise ValueError(text.hardware.bad_field(annotation=name, field="wired=0"))
    return found
