"""Finds the outputs of a running project, and the times at which each was on."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from kube32.model import outputs as model_outputs
from kube32.model.objects import Obj, spec_of
from kube32.operations.board.pin_conditions import FULL_DUTY
from kube32.rules.catalog import known
from kube32.testing.fault_settings import FaultSettings
from kube32.testing.history.pins import TESTED, Pin
from kube32.testing.history.record import Record
from kube32.testing.rig.rig import Rig

_ON_A_PIN = ("switch", "light")


class Period(NamedTuple):
    """An output was on from `start_ms` to `end_ms` of the test's time."""

    start_ms: int
    end_ms: int


@dataclass(frozen=True, slots=True)
class Output:
    """`name` is as the rules write it, or as in "GPIO 15" for a program's pin, which has no `device`.

    An output without a `pin` is known only by its `reading`. `board` is as in the step `stop-board`.
    """

    name: str
    board: str
    device: str = ""
    reading: str = ""
    pin: Pin | None = None
    is_active_low: bool = False
    has_duty: bool = False
    restores: bool = False
    starts_on: bool = False

    def condition(self, *, is_on: bool) -> dict[str, str]:
        """Returns the fields of a `wait` or `stays` step that check its state."""
        if self.pin and self.pin.board == TESTED and not (self.has_duty and is_on):
            return {"pin": f"{self.pin.number}={'high' if is_on != self.is_active_low else 'low'}"}
        return {"reading": f"{self.device}.{self.reading} == {str(is_on).lower()}"}

    def periods_in(self, record: Record) -> list[Period]:
        """A period that has not ended lasts until the end of the record."""
        return list(_periods(self._states_in(record), record.pins.end_ms))

    def _states_in(self, record: Record) -> Iterator[tuple[int, bool]]:
        if self.pin:
            off = FULL_DUTY if self.is_active_low else 0
            for change in record.pins.changes.get(self.pin, ()):
                yield change.at_ms, change.duty not in (None, off)
            return
        for at_ms, readings, _ in record.readings.changes[self.device]:
            yield at_ms, (readings or {}).get(self.reading) is True


async def of_devices(rig: Rig) -> list[Output]:
    """Only the running driver tells the outputs of a Device whose driver is not built in."""
    found = []
    for name, device in rig.specs.items():
        spec, board = spec_of(device), _board_of(rig, rig.homes.get(name, rig.node))
        config = known(device).config
        if known(device).is_built_in and "python" not in spec:
            if spec["driver"] in _ON_A_PIN:
                pin = Pin(rig.homes.get(name, TESTED), spec["pins"]["pin"])
                is_active_low, has_duty = config.get("active") == "low", spec["driver"] == "light"
                found.append(Output(name, board, name, "on", pin, is_active_low, has_duty, *_starts(config)))
            continue
        description = await rig.devices.remote(name).description()
        for output in model_outputs.names_in(description):
            is_main = output == model_outputs.main_of(description)
            restores, starts_on = _starts(model_outputs.settings_of(config, output, is_main=is_main))
            title = name if output == model_outputs.MAIN else f"{name}.{output}"
            found.append(Output(title, board, name, output, restores=restores, starts_on=starts_on))
    return found


def of_program(rig: Rig, settings: FaultSettings) -> list[Output]:
    """Returns the pins of the tested board that have been driven so far, and that belong to no Device."""
    pins, board = rig.record.pins, _board_of(rig, rig.node)
    own = [pin for pin in pins.changes if pin.board == TESTED and not pins.device_of(pin)]
    return [
        Output(f"GPIO {pin.number}", board, pin=pin, is_active_low=pin.number in settings.active_low)
        for pin in own
    ]


def _board_of(rig: Rig, node: str) -> str:
    return next(name for name, each in rig.boards.items() if each == node)


def _starts(config: Obj) -> tuple[bool, bool]:
    """Returns the settings `restore` and `initial`."""
    restores, starts_on = (str(config.get(name)).lower() == "true" for name in ("restore", "initial"))
    return restores, starts_on


def _periods(states: Iterable[tuple[int, bool]], end_ms: int) -> Iterator[Period]:
    """A level that has lasted for less than a millisecond does not count."""
    start_ms = None
    for at_ms, is_on in states:
        if is_on and start_ms is None:
            start_ms = at_ms
        elif not is_on and start_ms is not None:
            if at_ms > start_ms:
                yield Period(start_ms, at_ms)
            start_ms = None
    if start_ms is not None:
        yield Period(start_ms, end_ms)
