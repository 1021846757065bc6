"""The base of the steps that give the simulated board an input."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.client.board import RemoteBoard
from kube32.testing.action import Action, OnCable
from kube32.testing.rig.board_input import Input

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

SCRIPTED = "the board has no scripted parts"
TIMED = "the board cannot send timed signals to its own pins"


@dataclass(frozen=True, slots=True)
class OnBoard(Action):
    """The step ends `seconds` after the input. `not_on_cable` is why a physical board cannot take it, or ""."""

    input: Input
    pins: tuple[int, ...] = ()
    seconds: float = 0
    not_on_cable: str = ""

    @override
    async def run(self, rig: Rig) -> None:
        await rig.inputs.apply(self.input)
        if self.seconds:
            await rig.sleep(self.seconds)

    @override
    def cable_problem(self, board: OnCable) -> str:
        return self.not_on_cable

    @property
    @override
    def suits_setup(self) -> bool:
        return self.input.is_wiring

    @property
    @override
    def driven_pins(self) -> tuple[int, ...]:
        return self.pins


def put(kind: str, number: int, body: bytes, *, is_wiring: bool) -> Input:
    """Returns the input that sends a body to one of the board's pins, ports or addresses."""

    async def send(board: RemoteBoard) -> None:
        await board.request("PUT", kind, str(number), body=body)

    return Input(send, is_wiring, connects=True)
