"""Gives a condition on a pin and a condition on a reading the same view of a test's record."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple, Protocol

from kube32.operations.board.pin_conditions import PinCondition, duty_text
from kube32.operations.devices import readings_text
from kube32.system.virtual_time.protocol import Kind
from kube32.testing.conditions import Expect
from kube32.testing.history.pins import TESTED, Pin
from kube32.testing.history.record import Record

Condition = PinCondition | Expect
Key = Pin | str
"""A pin, or the name of a Device."""


class State(NamedTuple):
    """What a change at the test's time `at_ms` means for a condition.

    `is_gap` is true for a pin that is not driven, and for a Device without readings.
    """

    at_ms: int
    holds: bool
    is_gap: bool


class Signal(Protocol):
    """The changes that concern a condition, numbered from 0."""

    @property
    def kind(self) -> Kind: ...

    @property
    def key(self) -> Key: ...

    @property
    def owner(self) -> Key:
        """The Device to which the signal belongs, or else the pin."""

    @property
    def holds_while_off(self) -> bool:
        """Whether the condition holds for an output that is off."""

    def __len__(self) -> int: ...

    def before(self, index: int) -> State:
        """Returns the state that the change with this index has replaced, or else the present one."""

    def since(self, index: int) -> Iterator[State]: ...

    def describe(self, index: int) -> str:
        """Returns the state after a change, as in "valve (GPIO 15) is high"."""


@dataclass(frozen=True, slots=True)
class _PinSignal:
    record: Record
    condition: PinCondition
    key: Pin
    kind = Kind.PIN

    @property
    def owner(self) -> Key:
        return self.record.pins.device_of(self.key) or self.key

    @property
    def holds_while_off(self) -> bool:
        return self.condition.holds_for(0)

    def __len__(self) -> int:
        return len(self.record.pins.changes.get(self.key, ()))

    def before(self, index: int) -> State:
        return next(self.since(index - 1)) if index else State(0, self.condition.holds_for(None), True)

    def since(self, index: int) -> Iterator[State]:
        changes = self.record.pins.changes.get(self.key)
        for at_ms, duty, _ in changes.since(index) if changes else ():
            yield State(at_ms, self.condition.holds_for(duty), duty is None)

    def describe(self, index: int) -> str:
        duty = self.record.pins.changes[self.key][index].duty if index >= 0 else None
        return f"{self.record.pins.title(self.key)} is {duty_text(duty)}"


@dataclass(frozen=True, slots=True)
class _ReadingSignal:
    record: Record
    condition: Expect
    key: str
    kind = Kind.EVENT

    @property
    def owner(self) -> Key:
        return self.key

    @property
    def holds_while_off(self) -> bool:
        return self.condition.holds({self.condition.reading: False})

    def __len__(self) -> int:
        return len(self.record.readings.changes[self.key])

    def before(self, index: int) -> State:
        return next(self.since(index - 1)) if index else State(0, False, True)

    def since(self, index: int) -> Iterator[State]:
        for at_ms, readings, _ in self.record.readings.changes[self.key].since(index):
            yield State(at_ms, readings is not None and self.condition.holds(readings), readings is None)

    def describe(self, index: int) -> str:
        _, readings, problem = self.record.readings.changes[self.key][index]
        if readings is None or (problem and self.condition.reading not in readings):
            return f"device {self.key}: {problem}"
        return f"device {self.key} has {readings_text(readings)}"


def signal_of(record: Record, condition: Condition) -> Signal:
    """A pin is one of the tested board."""
    if isinstance(condition, PinCondition):
        return _PinSignal(record, condition, Pin(TESTED, condition.pin))
    return _ReadingSignal(record, condition, condition.device)


def lengths_in(record: Record) -> dict[Key, int]:
    """Returns the number of changes of each signal so far."""
    pins: dict[Key, int] = {pin: len(changes) for pin, changes in record.pins.changes.items()}
    return pins | {device: len(changes) for device, changes in record.readings.changes.items()}
