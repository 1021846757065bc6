"""The step `stays` on a physical board, in real time. The board counts the changes of each pin, so no pulse escapes."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Mapping
from typing import TYPE_CHECKING

from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.model.objects import Obj, spec_of
from kube32.operations.board.pin_conditions import PinCondition, driven_duty, duty_text
from kube32.testing.conditions import Expect
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.monitor import Monitor  # slow to import

_POLL_S = 0.5


def pin_of(condition: Expect | PinCondition, devices: Mapping[str, Obj]) -> int | None:
    """The pin that changes if and only if the condition breaks."""
    if isinstance(condition, PinCondition):
        return condition.pin
    spec = spec_of(devices.get(condition.device, {}))
    is_dark = spec.get("driver") == "light" and condition.holds({"on": False})
    has_steady_pin = condition.reading == "on" and (spec.get("driver") == "switch" or is_dark)
    return spec["pins"]["pin"] if has_steady_pin and not spec.get("image") else None


def is_checkable(
    condition: Expect | PinCondition, devices: Mapping[str, Obj], stand_ins: Collection[str]
) -> bool:
    """`devices` are those on the board. The readings of a stand-in change only by other steps."""
    has_stand_in = isinstance(condition, Expect) and condition.device in stand_ins
    return has_stand_in or pin_of(condition, devices) is not None


class Stays:
    """`expect` raises NotYet unless a reading is as expected."""

    def __init__(
        self,
        board: RemoteBoard,
        devices: Mapping[str, Obj],
        monitor: Monitor,
        expect: Callable[[Expect], Awaitable[None]],
    ) -> None:
        self._board = board
        self._devices = devices
        self._monitor = monitor
        self._expect = expect

    async def keep(self, condition: Expect | PinCondition, length_ms: int) -> None:
        """Raises UserError unless the condition holds throughout."""
        pin, first_count = pin_of(condition, self._devices), None
        begun_s = time.monotonic()
        while True:
            elapsed_s = time.monotonic() - begun_s
            try:
                count = await self._look(condition, pin)
                if first_count not in (None, count):
                    raise NotYet(f"GPIO {pin} has changed for a moment")
            except NotYet as unmet:
                when = (
                    "from the start" if first_count is None else f"within {time.monotonic() - begun_s:.1f} s"
                )
                raise UserError(f"{when}: {unmet}", 1) from None
            first_count = count
            if elapsed_s >= length_ms / 1000:
                return
            await self._monitor.poll_if_due()
            await asyncio.sleep(min(_POLL_S, begun_s + length_ms / 1000 - time.monotonic()))

    async def _look(self, condition: Expect | PinCondition, pin: int | None) -> int:
        """Returns the number of the pin's changes so far. Raises NotYet."""
        state = (
            {"changes": 0} if pin is None else PinCondition(pin, "open").state_in(await self._board.state())
        )
        if isinstance(condition, Expect):
            await self._expect(condition)
        elif not condition.holds_for(duty := driven_duty(state)):
            raise NotYet(f"GPIO {pin} is {duty_text(duty)}")
        return state["changes"]
