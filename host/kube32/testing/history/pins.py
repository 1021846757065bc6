"""Follows the file in which the nodes record each change of an output (kube32.hardware.history)."""

import copy
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from kube32.model.objects import Obj, spec_of
from kube32.operations.board.pin_conditions import FULL_DUTY
from kube32.testing.history.spool import Spool
from kube32.testing.timing.timeline import Timeline

TESTED = ""
"""The name of the tested board, whose node has another name in each cluster."""


class Pin(NamedTuple):
    board: str
    number: int


class Change(NamedTuple):
    """`at_ms` is the test's time. `duty` is None for a pin that is not driven. `step` is the title of one."""

    at_ms: int
    duty: int | None
    step: str = ""


def has_had_a_duty(changes: Iterable[Change]) -> bool:
    """Whether a pin has been between low and high."""
    return any(change.duty not in (None, 0, FULL_DUTY) for change in changes)


class PinHistory:
    """`changes` has those of each pin in order, as of the last `update`. All pins are open while the nodes start."""

    def __init__(self, file: Path, timeline: Timeline) -> None:
        self.timeline = timeline
        self.changes: dict[Pin, Spool[Change]] = {}
        self.end_ms = 0
        """The test's time at the last `update`."""
        self.step = ""
        """The one during which the changes of the next `update` have happened."""
        self._file = file
        self._offset = 0
        self._tested_node = ""
        self._devices: dict[Pin, tuple[str, str]] = {}

    def name_pins(self, tested_node: str, devices: Mapping[str, Obj], homes: Mapping[str, str]) -> None:
        """`homes` has the node of each Device that is not on the tested one."""
        self._tested_node = tested_node
        for name, device in devices.items():
            pins = spec_of(device).get("pins") or {}
            for role, number in pins.items():
                self._devices[Pin(homes.get(name, TESTED), number)] = name, role if len(pins) > 1 else ""

    def emptied(self) -> PinHistory:
        """Returns a history without changes that names its pins and its times alike."""
        other = copy.copy(self)
        other.changes = {}
        return other

    def device_of(self, pin: Pin) -> str:
        """The Device that has the pin, if there is one."""
        return self._devices.get(pin, ("", ""))[0]

    def title(self, pin: Pin) -> str:
        """Such as "lawn (GPIO 15)"."""
        place = f"GPIO {pin.number}{pin.board and f' of {pin.board}'}"
        owner = " ".join(filter(None, self._devices.get(pin, ())))
        return f"{owner} ({place})" if owner else place

    def duty_of(self, pin: Pin) -> int | None:
        return self.changes[pin][-1].duty if pin in self.changes else None

    def update(self, node_ms: int) -> None:
        """Reads the new lines. `node_ms` is the nodes' clock."""
        self.end_ms = self.timeline.test_ms(node_ms)
        if not self._has_new_lines():
            return
        with self._file.open("rb") as file:
            file.seek(self._offset)
            for line in file:
                if not line.endswith(b"\n"):  # a node in real time is still writing it
                    break
                self._offset += len(line)
                self._add_line(line.decode())

    def _has_new_lines(self) -> bool:
        try:
            return self._file.stat().st_size > self._offset
        except FileNotFoundError:
            return False

    def _add_line(self, line: str) -> None:
        microseconds, node, number, duty = line.split()
        at_ms = int(microseconds) // 1000
        if number != "all" and not self.timeline.is_paused(at_ms):
            pin = Pin(TESTED if node == self._tested_node else node, int(number))
            self._add(pin, self.timeline.test_ms(at_ms), None if duty == "open" else int(duty))

    def open_all(self, node_ms: int, board: str | None = None) -> None:
        """For all nodes, or one board, that are about to stop."""
        self.update(node_ms)
        for pin in self.changes:
            if board in (None, pin.board):
                self._add(pin, self.end_ms, None)

    def _add(self, pin: Pin, at_ms: int, duty: int | None) -> None:
        if duty != self.duty_of(pin):
            if pin not in self.changes:
                self.changes[pin] = Spool()
            self.changes[pin].append(Change(at_ms, duty, self.step))
