"""A condition on a pin, such as 2=high or 4=27%, as `board wait` and the steps of a test take it."""

import re
from dataclasses import dataclass

from kube32.console.errors import UserError
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.objects import Obj

FULL_DUTY: int = HARDWARE_LIMITS.pwm_max_duty
_CONDITION = re.compile(r"([0-9]{1,9})=(0|1|low|high|open|100(?:\.0{1,3})?%|[0-9]{1,2}(?:\.[0-9]{1,3})?%)")
_LEVELS = {"0": 0, "low": 0, "1": FULL_DUTY, "high": FULL_DUTY, "open": None}


def duty_text(duty: int | None) -> str:
    """`duty` is None for a pin that is not driven."""
    if duty is None:
        return "open"
    percent = f"{100 * duty / FULL_DUTY:.2f}"
    if percent in ("0.00", "100.00"):
        percent = f"{100 * duty / FULL_DUTY:.3f}"
    return {0: "low", FULL_DUTY: "high"}.get(duty, f"{percent}%")


@dataclass(frozen=True, slots=True)
class PinCondition:
    """`value` is as written."""

    pin: int
    value: str

    @classmethod
    def parse(cls, written: str) -> PinCondition:
        """Raises UserError."""
        if not (found := _CONDITION.fullmatch(written)):
            raise UserError(
                f"{written!r} is not PIN=0 or PIN=1, where PIN is a GPIO number; "
                "you can also write low, high, open, or a duty such as PIN=27%"
            )
        return cls(int(found[1]), found[2])

    def holds_for(self, duty: int | None) -> bool:
        """A duty is rounded to the decimals of the condition."""
        if self.value in _LEVELS:
            return duty == _LEVELS[self.value]
        number = self.value.removesuffix("%")
        decimals = len(number.partition(".")[2])
        return duty is not None and round(100 * duty / FULL_DUTY, decimals) == float(number)

    def state_in(self, board: Obj) -> Obj:
        """The pin's entry in the state of a board. Raises UserError."""
        pins = {pin["pin"]: pin for pin in board["pins"]}
        if self.pin not in pins:
            numbers = ", ".join(map(str, pins))
            raise UserError(
                f"'{self.pin}={self.value}' is not PIN=0 or PIN=1, where PIN is a GPIO of this board: {numbers}"
            )
        found: Obj = pins[self.pin]
        return found

    def found_in(self, board: Obj) -> str:
        """The pin's present level or duty. Raises UserError."""
        state = self.state_in(board)
        if "level" in state:
            return duty_text(state["level"] * FULL_DUTY)
        return duty_text(driven_duty(state))

    def holds_in(self, board: Obj) -> bool:
        """An input has a level too. Raises UserError."""
        state = self.state_in(board)
        if self.value != "open" and self.value in _LEVELS and "level" in state:
            return self.holds_for(state["level"] * FULL_DUTY)
        return self.holds_for(driven_duty(state))


def driven_duty(state: Obj) -> int | None:
    """What the chip drives, by a pin's entry in the state of a board."""
    duty: int | None = state["level"] * FULL_DUTY if state.get("mode") == "output" else state.get("duty")
    return duty
