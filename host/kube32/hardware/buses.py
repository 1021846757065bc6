"""Rewires a pod's I2C buses and UARTs within its pins. firmware/src/hardware/buses.cpp gives the same results.

A pin leaves the pod's `outputs` while a bus uses it, so that no other call can take it.
"""

from collections.abc import Collection

from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS, SETTINGS
from kube32.hardware.board import Board, Claim, Uart
from kube32.hardware.errors import BUSY, DENIED, INVALID
from kube32.model.hardware.requests import Settings

_NAMES = [
    *(f"i2c-bus-{number}" for number in range(HARDWARE_LIMITS.i2c_buses)),
    *(f"uart-{number}" for number in range(HARDWARE_LIMITS.uart_ports)),
]
_ROLES = ("sda", "scl", "tx", "rx", "direction")
_NONE, _DEPLOYED = ABI.constants["K32_PIN_NONE"], ABI.constants["K32_PIN_DEPLOYED"]
_BOTH_PARITIES = ABI.constants["K32_UART_EVEN"] | ABI.constants["K32_UART_ODD"]
_FORMAT_COUNT = 2 * ABI.constants["K32_UART_INVERT_TX"]
UART_DEFAULTS = {"format": 0, "direction": _NONE}


def pins_of(settings: Settings) -> list[int]:
    """Empty if the bus is disconnected."""
    return [settings[role] for role in _ROLES if settings.get(role, _NONE) != _NONE]


def frame_bits(settings: Settings) -> int:
    """The bits on the wire for each byte of a UART."""
    flags = settings.get("format", 0)
    extra = bool(flags & _BOTH_PARITIES) + bool(flags & ABI.constants["K32_UART_STOP_2"])
    return 10 - (flags & ABI.constants["K32_UART_BITS_5"]) + extra


def _mark(name: str) -> int:
    """A bus counts among a container's outputs with a number beyond the pins."""
    return int(HARDWARE_LIMITS.pin_count) + _NAMES.index(name)


class Buses:
    """One container's view of its pod's buses. Hold the board's lock. Results are those of the host functions."""

    def __init__(self, board: Board, claim: Claim, outputs: set[int]) -> None:
        self._board, self._held, self._outputs = board, claim.allocation, outputs
        self._deployed = claim.deployed_buses

    def set_up_i2c(self, bus: int, pins: Settings, hz: int) -> int:
        """k32_i2c_setup."""
        if (wanted := self._with_pins(name := f"i2c-bus-{bus}", pins)) is None:
            return DENIED
        wanted["hz"] = hz or wanted["hz"]
        least, most, _ = SETTINGS["i2c-bus"]["hz"]
        if not least <= wanted["hz"] <= most or len(set(pins_of(wanted))) == 1:
            return INVALID
        return self._apply(name, wanted)

    def set_up_uart(self, port: int, pins: Settings, baud: int, flags: int, buffer: int) -> int:
        """k32_uart_setup."""
        if (wanted := self._with_pins(name := f"uart-{port}", pins)) is None:
            return DENIED
        wanted |= {"baud": baud or wanted["baud"], "format": flags, "buffer": max(buffer, wanted["buffer"])}
        least, most, _ = SETTINGS["uart"]["baud"]
        if (
            not least <= wanted["baud"] <= most
            or buffer > SETTINGS["uart"]["buffer"][1]
            or flags >= _FORMAT_COUNT
            or flags & _BOTH_PARITIES == _BOTH_PARITIES
            or wanted["tx"] == _NONE != wanted["direction"]
            or len(set(pins_of(wanted))) < len(pins_of(wanted))
        ):
            return INVALID
        return self._apply(name, wanted)

    def release(self, pin: int) -> int:
        """k32_bus_release."""
        name = next((name for name, settings in self._held.buses.items() if pin in pins_of(settings)), None)
        return DENIED if name is None else self._apply(name, self._disconnected(name))

    def restore(self) -> None:
        """Gives the buses that the container has set up their deployed wiring again."""
        names = [
            name
            for name, deployed in self._deployed.items()
            if _mark(name) in self._outputs and self._held.buses[name] != deployed
        ]
        for name in names:  # two buses may have swapped their pins
            self._rewire(name, self._disconnected(name))
        for name in names:
            if self._may_use(name, pins_of(self._deployed[name])):
                self._rewire(name, self._deployed[name])

    def _disconnected(self, name: str) -> Settings:
        return {key: _NONE if key in _ROLES else value for key, value in self._deployed[name].items()}

    def _may_use(self, name: str, pins: Collection[int]) -> bool:
        return self._held.outputs.union(pins_of(self._held.buses[name])).issuperset(pins)

    def _with_pins(self, name: str, pins: Settings) -> Settings | None:
        """The deployed settings with these pins. None if the pod lacks the bus or a pin."""
        if (deployed := self._deployed.get(name)) is None:
            return None
        wanted = deployed | {
            role: deployed.get(role, _NONE) if pin == _DEPLOYED else pin for role, pin in pins.items()
        }
        return wanted if self._may_use(name, pins_of(wanted)) else None

    def _apply(self, name: str, wanted: Settings) -> int:
        current, device = self._held.buses[name], self._held.device
        if device and name == f"i2c-bus-{device['bus']}":
            fits = pins_of(wanted) == pins_of(current) and wanted["hz"] >= current["hz"]
            return current["hz"] if fits else BUSY
        self._outputs.add(_mark(name))
        if UART_DEFAULTS | wanted != UART_DEFAULTS | current:
            self._rewire(name, wanted)
        return (wanted.get("hz") or wanted["baud"]) if pins_of(wanted) else 0

    def _rewire(self, name: str, settings: Settings) -> None:
        before, after = set(pins_of(self._held.buses[name])), set(pins_of(settings))
        self._board._reset(before ^ after)
        self._held.outputs = (self._held.outputs | before) - after
        self._held.buses[name] = settings
        if name.startswith("uart-"):
            port = int(name.removeprefix("uart-"))
            self._board.uarts.pop(port, None)
            if after:
                self._board.uarts[port] = Uart(buffer_bytes=settings["buffer"])
        self._board.note_change()
