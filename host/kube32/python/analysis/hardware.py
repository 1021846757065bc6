"""Derives pins, buses and their grants from a program's calls of `machine` and the modules above it."""

from collections import defaultdict
from typing import TYPE_CHECKING

from kube32.contract.hardware import HARDWARE_LIMITS, SETTINGS
from kube32.python.analysis import board_pins
from kube32.python.analysis.flow import Flow
from kube32.python.analysis.values import ANYTHING, UNKNOWN, Call, Handle, Named, Values, one

if TYPE_CHECKING:
    from kube32.python.analysis.needs import Needs

PIN_ROLES = ("sda", "scl", "tx", "rx", "pin")
_PIN, _I2C, _UART, _SPI = "machine.Pin", "machine.I2C", "machine.UART", "machine.SPI"
_OF_DEVICE = "the Device's"  # a pin or a bus that is already granted
_INPUT_MODES = frozenset({Named("machine.Pin.IN"), 1})
_OMITTED = frozenset({None, -1})
_I2C_HZ = 400000  # MicroPython's default
_SPI_PINS: dict[object, tuple[int, ...]] = {1: (12, 11, 13), 2: (36, 35, 37)}  # as in machine/_spi.py
_RMT_DUTY = SETTINGS["rmt-tx"]["duty"][2]
# Their first argument is an output: its name, and a further grant.
_OUTPUT_USERS = {
    "machine.PWM": ("dest", ""),
    "machine.bitstream": ("pin", "strip"),
    "neopixel.NeoPixel": ("pin", "strip"),
    **dict.fromkeys(("onewire.OneWire", "dht.DHT11", "dht.DHT22", "machine.dht_readinto"), ("pin", "")),
}


def result_of(name: str, call: Call) -> Values:
    """The objects that a call may return."""
    if frozenset() in (call.arguments.get(0), call.arguments.get("id")) and name in (_PIN, _I2C, _UART):
        return frozenset()  # a later pass may know the argument
    match name:
        case "machine.Pin":
            return frozenset(Handle(_PIN, key) for key in _keys(call.get(0, "id")))
        case "machine.I2C" | "machine.UART":
            return frozenset(Handle(name, key) for key in _keys(call.get(0, "id")) or {0})
        case "machine.SoftI2C":
            return one(Handle(_I2C, 0))
        case "machine.SPI" | "machine.SoftSPI":
            return one(Handle(_SPI))
        case "kube32.driver.pin":
            return one(_OF_DEVICE)
        case "kube32.driver.uart":
            return one(Handle(_UART, _OF_DEVICE))
    return ANYTHING


def _objects(name: str, call: Call) -> Values:
    return one(call.receiver) if call.receiver else result_of(name, call) or ANYTHING


def _keys(values: Values) -> set[object]:
    """Numbers, _OF_DEVICE or UNKNOWN."""
    keys = {value.key if isinstance(value, Handle) else value for value in values} - _OMITTED
    return {key if type(key) is int or key == _OF_DEVICE else UNKNOWN for key in keys}


def _numbers(keys: set[object]) -> set[int]:
    return {key for key in keys if isinstance(key, int)}


class Hardware:
    """Collects the calls with `note`, and completes the Needs with `finish`."""

    def __init__(self, flow: Flow, needs: "Needs") -> None:
        self._flow, self._needs = flow, needs
        self._named: set[int] = set()  # excludes a pin that only skipped code creates
        self._driven: set[int] = set()
        self._with_mode: set[int] = set()
        self._buses: dict[str, dict[str, set[object]]] = defaultdict(lambda: defaultdict(set))

    def note(self, name: str, call: Call) -> None:
        """Ignores calls that do not concern hardware. Code that seems unused may still run, as from the REPL."""
        has_gaps = any(not values or UNKNOWN in values for values in call.arguments.values())
        if has_gaps and not call.is_live and name in (_I2C, _UART, "machine.SoftI2C"):
            return
        match name:
            case "machine.Pin" | "machine.Signal":
                self._pin(call, call.get(0, "id"), call.get(1, "mode"))
            case "machine.Pin.init":
                self._pin(call, one(call.receiver), call.get(0, "mode"))
            case "machine.ADC":
                self._analog(call)
            case "machine.I2C" | "machine.SoftI2C" | "machine.I2C.init":
                self._i2c(name, call)
            case "machine.UART" | "machine.UART.init" | "kube32.driver.uart":
                self._uart(name, call)
            case _ if name in _OUTPUT_USERS:
                parameter, grant = _OUTPUT_USERS[name]
                self._drive(call, _numbers(self._pins(call, call.get(0, parameter))))
                self._needs.grants.update([grant] if grant and call.is_live else [])
            case _ if call.is_live:
                self._note_family(name, call)

    def _note_family(self, name: str, call: Call) -> None:
        match name:
            case "machine.SPI" | "machine.SoftSPI" | "machine.SPI.init":
                self._needs.grants.add("spi")
                self._pins(call, call.get(None, "miso"))
                self._drive(call, _numbers(self._pins(call, call.get(None, "sck") | call.get(None, "mosi"))))
                if name == _SPI and call.get(0, "id") and not self._may_get_clock(call):
                    self._default_spi(call)
            case "machine.Pin.irq" | "?.irq":
                self._needs.grants.add("edges")
            case "machine.time_pulse_us":
                self._needs.grants.add("edges")
                pins = self._pins(call, call.get(0, "pin"))
                self._needs.timed_pins |= {str(pin) if isinstance(pin, int) else "all" for pin in pins}
            case "esp32.RMT":
                self._transmitter(call)

    def _analog(self, call: Call) -> None:
        pins = _numbers(self._pins(call, call.get(0, "pin"), "adc1-channel-N"))
        self._needs.analog |= pins
        last = HARDWARE_LIMITS.adc_channels
        for pin in sorted(pin for pin in pins if not 1 <= pin <= last):
            finding = call.place.warning(f"a pod cannot use GPIO {pin} as an ADC input; use GPIO 1 to {last}")
            self._needs.failing_calls[finding] = None

    def _may_get_clock(self, bus: Call) -> bool:
        """Objects with one id share their pins, so a call may set those of another, unless only one of them runs."""
        calls = (call for name, call in self._flow.calls if name in (_SPI, f"{_SPI}.init", "?.init"))
        return any(call.get(None, "sck") and not self._flow.are_alternatives(bus, call) for call in calls)

    def _default_spi(self, call: Call) -> None:
        self._needs.has_default_spi_pins = True
        for number in _keys(call.get(0, "id")):
            for role, pin in zip(("sck", "mosi", "miso"), _SPI_PINS.get(number, [UNKNOWN] * 3), strict=True):
                pins = set() if call.get(None, role) else _numbers(self._pins(call, one(pin)))
                self._drive(call, set() if role == "miso" else pins)

    def _unresolved(self, call: Call, subject: str, resource: str) -> None:
        if call.is_live:
            self._needs.unresolved.setdefault(
                call.place.warning(f"cannot resolve {subject} of {call.text}"), resource
            )

    def _pins(self, call: Call, values: Values, resource: str = "gpio-N") -> set[object]:
        """A Pin object was noted where it was created. A number that no chip has, such as 255, means "none".

        A driver's unused demonstration often has the pins of another chip, which must not keep the pod from running.
        """
        given = _keys(frozenset(value for value in values if not isinstance(value, Handle)))
        absent = {pin for pin in _numbers(_keys(values)) if not 0 <= pin < HARDWARE_LIMITS.pin_count}
        if not call.is_live and (numbers := _numbers(_keys(values))):
            absent |= numbers - board_pins.offered(as_outputs=False)
        self._named |= _numbers(given) - absent
        for pin in sorted(absent & given) if call.is_live else ():
            self._needs.dropped_pins[call.place, pin] = None
        if UNKNOWN in given:
            self._unresolved(call, "the pin", resource)
        return _keys(values) - absent

    def _drive(self, call: Call, pins: set[int]) -> None:
        if pins and not call.is_live:
            pins = pins & board_pins.offered(as_outputs=True)
        self._driven |= pins

    def _pin(self, call: Call, pins: Values, modes: Values) -> None:
        numbers = _numbers(self._pins(call, pins))
        if modes - _OMITTED or call.get(None, "pull"):
            self._with_mode |= numbers
        if modes - _OMITTED - _INPUT_MODES:
            self._drive(call, numbers)
        elif not modes - _OMITTED:  # whoever gets it may make it an output
            self._drive(call, _numbers(set(pins)))

    def _bus(self, kind: str, call: Call, objects: Values, settings: dict[str, set[object]]) -> None:
        for number in _keys(objects):
            if number is UNKNOWN:
                self._unresolved(call, "the bus", "i2c-bus-N" if kind == "i2c" else "uart-N")
            elif number != _OF_DEVICE:
                for key, values in settings.items():
                    self._buses[f"{kind}-{number}"][key] |= values
        for role in PIN_ROLES:
            self._drive(call, _numbers(settings.get(role, set())))

    def _i2c(self, name: str, call: Call) -> None:
        first = int(name == _I2C)
        settings = {
            role: self._pins(call, call.get(first + at, role)) for at, role in enumerate(("scl", "sda"))
        }
        settings["hz"] = _keys(call.get(first + 2, "freq"))
        self._bus("i2c", call, _objects(name, call), settings)

    def _uart(self, name: str, call: Call) -> None:
        settings = {"baud": _keys(call.get(1, "baudrate")) if name == _UART else set()}
        settings |= {role: self._pins(call, call.get(None, role)) for role in ("tx", "rx")}
        settings["buffer"] = _keys(call.get(None, "rxbuf"))
        self._drive(call, _numbers(self._pins(call, call.get(None, "de"))))
        self._bus("uart", call, _objects(name, call), settings)

    def _transmitter(self, call: Call) -> None:
        self._needs.transmitter_place = self._needs.transmitter_place or call.place
        carrier = call.get(None, "tx_carrier") - {None}
        settings: dict[str, set[object]] = {
            "pin": self._pins(call, call.get(None, "pin")),
            "carrier": _keys(self._flow.item(carrier, 0)) if carrier else {0},
            "duty": _keys(self._flow.item(carrier, 1)) if carrier else {_RMT_DUTY},
        }
        if all(len(keys) == len(_numbers(keys)) == 1 for keys in settings.values()):
            self._needs.buses.setdefault(
                "rmt-tx", {key: min(_numbers(keys)) for key, keys in settings.items()}
            )
        else:
            self._unresolved(call, "the pin or the carrier", "rmt-tx")
            is_of_device = settings.pop("pin") == {_OF_DEVICE}
            if is_of_device and all(len(keys) == len(_numbers(keys)) == 1 for keys in settings.values()):
                self._needs.transmitter = {key: min(_numbers(keys)) for key, keys in settings.items()}

    def _deployed(self, name: str, found: dict[str, set[object]]) -> dict[str, int]:
        """A bus starts on its pins if it has one known wiring."""
        rules = SETTINGS["uart" if name.startswith("uart") else "i2c-bus"]
        pins = [keys for role, keys in found.items() if role in PIN_ROLES and keys]
        is_fixed = all(len(keys) == len(_numbers(keys) - self._with_mode) == 1 for keys in pins)
        self._needs.bus_pins[name] = _numbers(set().union(*pins)) & self._named
        self._needs.unresolved_roles |= {(name, role) for role in PIN_ROLES if UNKNOWN in found.get(role, ())}
        settings = {} if is_fixed else {"wired": 0}
        for key, keys in found.items():
            if key in ("hz", "buffer") and (numbers := _numbers(keys) - {0}):
                settings[key] = max(rules[key][0], min(*numbers, rules[key][1]))
            elif key == "hz":
                settings[key] = _I2C_HZ
            elif len(keys) == len(_numbers(keys)) == 1 and (is_fixed or key not in PIN_ROLES):
                settings[key] = min(_numbers(keys))
        return settings

    def finish(self) -> None:
        """Gives each pin one purpose."""
        needs = self._needs
        needs.buses |= {name: self._deployed(name, found) for name, found in self._buses.items()}
        taken = {bus[role] for bus in needs.buses.values() for role in PIN_ROLES if role in bus}
        needs.analog &= self._named
        needs.analog_with_mode = needs.analog & self._with_mode
        plain = self._named - taken.union(needs.analog, *needs.bus_pins.values())
        needs.outputs, needs.inputs = plain & self._driven, plain - self._driven
