"""Grants pins and buses: (board, grants in use, request) -> allocation, or the reason why not. Pure.

The scheduler and the kubelet both use it. firmware/src/hardware/allocation.cpp is the same in C++.
"""

import json
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Any

from kube32.contract import ABI, NAMES, hardware, text
from kube32.contract.hardware import HARDWARE_LIMITS, SETTINGS
from kube32.model.hardware.requests import ANNOTATION_PREFIX, DEVICES, FAMILIES, Request, Settings
from kube32.model.needs import amounts
from kube32.model.objects import Obj, annotation, status_of

RMT_CHANNEL = "RMT channel"
# Resource prefix: counted resource, name in messages, fields of the two pins.
_BUSES = {"i2c-bus": ("i2c", "I2C bus", ("sda", "scl")), "uart": ("uart", "UART", ("tx", "rx"))}


class Refused(Exception):
    """str() is the reason. `permanent`: the board could not grant it even with no other pod."""

    permanent = False


@dataclass(frozen=True, slots=True)
class Offer:
    """A Node's annotation kube32.io/hardware. `buses` has the default pins by name, such as "uart-1"."""

    pins: list[int]
    by_name: list[int]
    input: list[int]
    buses: dict[str, list[int]]
    infrared: int
    battery: int
    reserved: dict[str, list[int]]


@dataclass(slots=True)
class Allocation:
    """What one pod holds. `pins` are all of them, whatever their purpose; it did not name the `counted` ones."""

    owner: str
    pins: set[int] = field(default_factory=set)
    outputs: set[int] = field(default_factory=set)
    inputs: set[int] = field(default_factory=set)
    channels: set[int] = field(default_factory=set)
    counted: set[int] = field(default_factory=set)
    buses: dict[str, Settings] = field(default_factory=dict)
    device: Settings | None = None
    infrared: Settings | None = None
    has_strips: bool = False

    def variables(self) -> dict[str, str]:
        """The environment variables that tell a pod its counted pins and channels."""
        found = {
            hardware.NAMES.counted_pins: self.counted & self.outputs,
            hardware.NAMES.counted_channels: {pin - 1 for pin in self.counted - self.outputs},
        }
        return {name: ",".join(map(str, sorted(numbers))) for name, numbers in found.items() if numbers}

    def wiring(self) -> str:
        """For example "I2C bus 0, address 0x77, SDA GPIO 2, SCL GPIO 1" or "GPIO 4"."""
        if self.device is None:
            return "GPIO " + ",".join(map(str, sorted(self.pins))) if self.pins else ""
        mux = ", multiplexer {mux:#04x} channel {channel}" if self.device["mux"] >= 0 else ""
        form = "I2C bus {bus}, address {addr:#04x}" + mux + ", SDA GPIO {sda}, SCL GPIO {scl}"
        return form.format_map(self.device | self.buses[f"i2c-bus-{self.device['bus']}"])


@lru_cache(maxsize=32)
def read_offer(source: str) -> Offer:
    """Anybody who may edit the Node can change the annotation, so what is malformed counts as absent."""

    def members(value: Any) -> Obj:
        return value if isinstance(value, dict) else {}

    def pins(value: Any) -> list[int]:
        listed = value if isinstance(value, list) else []
        return [pin for pin in listed if type(pin) is int and 0 <= pin < HARDWARE_LIMITS.pin_count]

    found: Obj = {}
    with suppress(ValueError, RecursionError):
        found = members(json.loads(source))
    return Offer(
        pins=pins(found.get("pins")),
        by_name=pins(found.get("byName")),
        input=pins(found.get("input")),
        buses={
            f"{kind}-{number}": [*pins(defaults), -1, -1][:2]
            for kind, (key, _, _) in _BUSES.items()
            for number, defaults in members(found.get(key)).items()
        },
        infrared=max(pins([found.get("infrared")]), default=-1),
        battery=max(pins([found.get("battery")]), default=-1),
        reserved={use: pins(listed) for use, listed in members(found.get("reserved")).items()},
    )


def offer_of(node: Obj) -> Offer | None:
    """None for a node that does not describe its pins."""
    source = annotation(node, NAMES.ann_hardware)
    return read_offer(source) if source else None


def allocate(
    offer: Offer, held: Sequence[Allocation], request: Request, preferred: Collection[int] = ()
) -> Allocation:
    """Counted pins are the `preferred` ones, then the lowest free ones except GPIO 43. Raises Refused.

    The pins that the ROM's loader drives come last.
    """
    try:
        _Allocator(offer, (), request).run(preferred)
    except Refused as refused:
        refused.permanent = True
        raise
    return _Allocator(offer, held, request).run(preferred)


def refusal(node: Obj, tenants: Iterable[Request], request: Request) -> str:
    """For the scheduler: why the node cannot grant the request beside those of its pods; "" if it can."""
    offered = amounts(status_of(node).get("allocatable") or status_of(node).get("capacity"))
    listed = (annotation(node, NAMES.ann_capabilities) or "").replace(" ", "").split(",")
    for name in DEVICES:
        grant = ABI.grants[name]
        if (
            name in request.devices
            and not offered.get(grant.resources[0])
            and grant.capabilities[0] not in listed
        ):
            return text.hardware.no_device(device=name)
    for name in FAMILIES:
        if name in request.families and not offered.get(resource := ABI.grants[name].resources[0]):
            return text.hardware.no_family(resource=resource)
    if request.error or not request.needs_pins:
        return request.error
    offer = offer_of(node)
    if offer is None:
        lacks_bus = "i2c-device" in request.settings and not offered.get(NAMES.resource_i2c)
        return text.hardware.no_device(device="I2C bus") if lacks_bus else ""
    # Only the kubelet knows which pins it chose for counts. Here it is enough that so many stay free.
    held: list[Allocation] = []
    floating = Counter[str]()
    for tenant in sorted(tenants, key=lambda tenant: tenant.owner):
        own = Counter({kind: tenant.counted[kind] for kind in ("gpio", "adc")})
        with suppress(Refused):
            held.append(allocate(offer, held, replace(tenant, counted=tenant.counted - own)))
            floating += own
    try:
        allocate(offer, held, replace(request, counted=request.counted + floating))
    except Refused as refused:
        return str(refused)
    return ""


def _rmt_channels(held: Sequence[Allocation]) -> int:
    """Each infrared output takes one, and all strips share one."""
    return sum(each.infrared is not None for each in held) + any(each.has_strips for each in held)


class _Allocator:
    def __init__(self, offer: Offer, held: Sequence[Allocation], request: Request) -> None:
        self._offer = offer
        self._held = held
        self._request = request
        self._made = Allocation(request.owner)

    def run(self, preferred: Collection[int]) -> Allocation:
        request, made = self._request, self._made
        if request.error:
            raise Refused(request.error)
        if device := request.settings.get("i2c-device"):
            self._take_address(device)
        for kind in _BUSES:
            self._take_buses(kind)
        if infrared := request.settings.get("rmt-tx"):
            self._take_infrared(infrared)
        made.has_strips = "strip" in request.families
        if _rmt_channels([made, *self._held]) > HARDWARE_LIMITS.infrared_outputs:
            raise Refused(text.hardware.too_few(kind=RMT_CHANNEL))
        made.outputs, made.channels = set(request.named["gpio"]), set(request.named["adc1-channel"])
        made.inputs = request.named["gpio-input"] - made.outputs
        for pin in sorted(made.outputs | made.inputs):
            self._take(pin, allowed=pin in made.inputs and pin in self._offer.input)
        for channel in sorted(made.channels - {self._offer.battery - 1}):
            self._take(channel + 1)
        analog = range(1, HARDWARE_LIMITS.adc_channels + 1)
        made.channels |= {pin - 1 for pin in self._choose("adc", "ADC channel", analog, preferred)}
        made.outputs |= self._choose("gpio", "GPIO", range(HARDWARE_LIMITS.pin_count), preferred)
        return made

    def _take(self, pin: int, *, allowed: bool = False) -> None:
        if pin not in self._offer.pins and not allowed:
            if pin in self._offer.input:
                raise Refused(text.hardware.input_only(pin=pin))
            use = next((use for use, pins in self._offer.reserved.items() if pin in pins), None)
            raise Refused(text.hardware.reserved(pin=pin, use=use) if use else text.hardware.no_pin(pin=pin))
        if pin in self._made.pins:
            raise Refused(text.hardware.twice(pin=pin))
        for other in self._held:
            if pin in other.pins:
                raise Refused(text.hardware.in_use(kind="GPIO", number=pin, pod=other.owner))
        self._made.pins.add(pin)

    def _choose(self, resource: str, noun: str, among: range, preferred: Collection[int]) -> set[int]:
        taken = self._made.pins.union(self._offer.by_name, *(other.pins for other in self._held))
        if HARDWARE_LIMITS.boot_driven_pin not in preferred:  # it would close a relay at every boot
            taken.add(HARDWARE_LIMITS.boot_driven_pin)
        free = [pin for pin in among if pin in self._offer.pins and pin not in taken]
        count = self._request.counted[resource]
        if count > len(free):
            raise Refused(text.hardware.too_few(kind=noun))
        loader_pins = range(HARDWARE_LIMITS.first_loader_pin, HARDWARE_LIMITS.last_loader_pin + 1)
        free.sort(key=lambda pin: (pin not in preferred, pin not in preferred and pin in loader_pins))
        chosen = set(free[:count])
        self._made.pins |= chosen
        self._made.counted |= chosen
        return chosen

    def _take_bus(self, kind: str, number: int, settings: Settings) -> None:
        name, (_, noun, keys) = f"{kind}-{number}", _BUSES[kind]
        if name not in self._offer.buses:
            raise Refused(text.hardware.no_device(device=f"{noun} {number}"))
        if name in self._made.buses:
            raise Refused(text.hardware.bus_twice(bus=number))
        for other in self._held:
            if name in other.buses:
                raise Refused(text.hardware.in_use(kind=noun, number=number, pod=other.owner))
        made = self._made.buses[name] = dict(settings)
        if not made.pop("wired", 1):
            return
        for key, default in zip(keys, self._offer.buses[name], strict=True):
            made[key] = default if made[key] < 0 else made[key]
            if made[key] < 0:
                raise Refused(text.hardware.needs_pins(annotation=ANNOTATION_PREFIX + name))
            self._take(made[key])

    def _take_buses(self, kind: str) -> None:
        request, (resource, noun, _) = self._request, _BUSES[kind]
        for number in sorted(request.named[kind]):
            self._take_bus(kind, number, request.settings[f"{kind}-{number}"])
        left = request.counted[resource]
        for number in range(HARDWARE_LIMITS.uart_ports if kind == "uart" else HARDWARE_LIMITS.i2c_buses):
            name = f"{kind}-{number}"
            if (
                left
                and name in self._offer.buses
                and all(name not in a.buses for a in (self._made, *self._held))
            ):
                self._take_bus(kind, number, request.settings[name])
                left -= 1
        if left:
            raise Refused(text.hardware.too_few(kind=noun if kind == "uart" else "I2C controller"))

    def _take_address(self, device: Settings) -> None:
        name, made = f"i2c-bus-{device['bus']}", self._made
        made.device = device
        # Never those of another pod: the result would depend on which of them starts first.
        sda, scl = (
            (device["sda"], device["scl"]) if device["sda"] >= 0 else self._offer.buses.get(name, (0, 0))
        )
        if -1 in (sda, scl):
            raise Refused(text.hardware.no_bus_pins(bus=device["bus"]))
        for other in self._held:
            if other.device is None or other.device["bus"] != device["bus"]:
                continue
            if (other.buses[name]["sda"], other.buses[name]["scl"]) != (sda, scl):
                pins = "SDA GPIO {sda}, SCL GPIO {scl}".format(**other.buses[name])
                raise Refused(text.hardware.bus_pins(pod=other.owner, bus=device["bus"], pins=pins))
            if (address := _shared_address(device, other.device)) >= 0:
                raise Refused(
                    text.hardware.in_use(kind="I2C address", number=f"{address:#04x}", pod=other.owner)
                )
            made.buses[name] = other.buses[name]
            made.pins |= {sda, scl}
        if name not in made.buses:
            self._take_bus(
                "i2c-bus", device["bus"], {"sda": sda, "scl": scl, "hz": SETTINGS["i2c-bus"]["hz"][2]}
            )

    def _take_infrared(self, settings: Settings) -> None:
        pin = self._offer.infrared if settings["pin"] < 0 else settings["pin"]
        if pin < 0:
            raise Refused(text.hardware.needs_pins(annotation=NAMES.ann_rmt_tx))
        self._take(pin, allowed=pin == self._offer.infrared)
        self._made.infrared = {**settings, "pin": pin}


def _shared_address(one: Settings, other: Settings) -> int:
    """The address on which two devices collide, or -1. A device on the bus itself hears every channel's traffic."""
    apart = min(one["mux"], other["mux"]) >= 0 and (one["mux"], one["channel"]) != (
        other["mux"],
        other["channel"],
    )
    if one["addr"] == other["mux"] or (one["addr"] == other["addr"] and not apart):
        return one["addr"]
    return one["mux"] if one["mux"] == other["addr"] else -1
