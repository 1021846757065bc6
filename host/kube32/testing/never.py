"""The field `never` of a test file: what must not happen from the deployment to the end of the test."""

from dataclasses import dataclass
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import Errors, Place
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing.conditions import Expect, length_ms, read_expect, read_pin

_MOST_ENTRIES = 100
_MOST_CONDITIONS = 16
_EXAMPLE = "{pin: [15=high, 16=high]}, {reading: pump.on == true, for: 20m} or {log: TEXT}"


@dataclass(frozen=True, slots=True)
class Never:
    """Either the text `log` must not be logged, or the `conditions` must not hold together for over `for_ms`."""

    summary: str
    place: Place
    conditions: tuple[PinCondition | Expect, ...] = ()
    for_ms: int = 0
    log: str = ""
    is_simulator_only: bool = False

    @property
    def title(self) -> str:
        """Its name in a report."""
        return f"{Path(str(self.place)).name} {self.summary}"

    def error(self, problem: str) -> UserError:
        """For an entry that cannot apply."""
        return self.place.error(f"{self.summary}: {problem}")


def read(node: yaml.Node, file: Path, errors: Errors) -> tuple[Never, ...]:
    """It leaves out the faulty entries. Raises TextError."""
    entries = []
    for item in fields.sequence(node, "never", _MOST_ENTRIES, "[pin: 15=high]"):
        with errors.tolerated():
            entries.append(_entry(item, Place(file, line_of(item))))
    return tuple(entries)


def _entry(node: yaml.Node, place: Place) -> Never:
    given = fields.mapping(node, "an entry of never", ("pin", "reading", "log", "for", "simulator-only"))
    is_simulator_only = fields.flag(given.pop("simulator-only", None), "simulator-only", False)
    if "log" in given and len(given) == 1:
        log = fields.text(given["log"], "log")
        return Never(
            f"never log {' '.join(log.split()):.60}", place, log=log, is_simulator_only=is_simulator_only
        )
    pins = fields.items(given["pin"], "pin", _MOST_CONDITIONS) if "pin" in given else []
    readings = fields.items(given["reading"], "reading", _MOST_CONDITIONS) if "reading" in given else []
    if "log" in given or not (pins or readings):
        raise error_at(
            node, f"an entry of never needs pins and readings, or only a log text, such as {_EXAMPLE}"
        )
    conditions: list[PinCondition | Expect] = [read_pin(pin) for pin in pins]
    conditions += [read_expect(reading) for reading in readings]
    words = [f"pin {pin.value}" for pin in pins] + [reading.value for reading in readings]
    summary = f"never {' and '.join(words)}"
    for_ms = 0
    if "for" in given:
        for_ms = length_ms(given["for"], "for")
        summary += f" for {given['for'].value}"
    return Never(summary, place, tuple(conditions), for_ms, is_simulator_only=is_simulator_only)
