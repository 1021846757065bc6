"""A cover as an output. It is on while it moves, and `stop` is its "off"."""

from micropython import const

from kube32._driver_actions import call, check, has_bus
from kube32._driver_outputs import Named
from kube32._driver_switch import carry_out

_TURN_REFUSABLE = const(1)  # as in output_command.h
# The `stop` of a door may be the pulse that also starts it, and a cover without a class may be a door.
_DOORS = ("door", "garage", "gate", None)


class Cover(Named):
    is_switch = _may_move = _was_moving = False
    is_momentary = True

    def key(self, key: str) -> str:
        """No setting can start the motor."""
        return super().key(key) if key == "max-on-s" else "state.no-" + key

    def start(self) -> None:
        if not self.has_started:
            self._may_move = self.driver.entities["state"].get("class") not in _DOORS and has_bus()
            super().start(not self._may_move)

    def take_level(self, members: dict) -> dict:
        return {"on": True} if "position_pct" in members else {}

    def command(self, name: str, members: dict) -> tuple[int, str] | None:
        if name not in ("open", "close", "stop") or name not in self.driver.actions:
            return None
        refusal = None
        try:
            check(self.driver, name, members)
        except ValueError as error:
            refusal = str(error)
        self._may_move |= name == "stop"  # so a plain `stop` follows one that is refused
        self.others = lambda: self._act(name, members)
        return carry_out("set", [(self, {"on": name != "stop"}, _TURN_REFUSABLE)], {}, refusal)

    def set(self, percent: int, members: dict) -> None:
        if members:
            self._act("set", members)
        elif percent and not self._has_failed:  # after a failure, the output logic repeats its previous level
            raise ValueError("send open or close")
        elif self._may_move and not percent:
            self._act("stop", members)

    def _act(self, name: str, members: dict) -> None:
        call(self.driver.actions[name][0], **members)
        self._may_move = name != "stop"

    def observe(self, values: dict) -> None:
        """Only the start of a movement counts, so that a late reading does not repeat a `stop`."""
        was_moving, self._was_moving = self._was_moving, values.get("state") in ("opening", "closing")
        if self._was_moving != was_moving:
            self._may_move = self._was_moving
        if not (was_moving and self._was_moving):
            super().observe({"state": self._was_moving})

    def add_level(self, report: dict) -> None:
        """Only the driver knows the reading."""
