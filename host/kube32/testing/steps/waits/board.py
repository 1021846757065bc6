"""Waits for text on the screen, for the colors of the LED or a strip, or for bytes on SPI."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.operations.board import actions
from kube32.testing.action import OnCable
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.screenshot import NO_SCREEN
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

_NOT_ON_CABLE = {
    "text": NO_SCREEN,
    "strip": "the board does not record the colors of a strip",
    "spi": "the board does not record what it sends over SPI",
}


@dataclass(frozen=True, slots=True)
class ForBoard(Wait):
    """`kind` and `value` are as for `kube32-cli board NODE wait`."""

    kind: str
    value: str

    @override
    async def run(self, rig: Rig) -> None:
        async def attempt() -> None:
            if not await actions.holds(rig.board, await rig.board.state(), self.kind, self.value):
                raise NotYet(f"expected {self.kind} {self.value!r}")

        await self.repeat(rig, attempt)

    @override
    async def evidence(self, rig: Rig) -> list[str]:
        if self.kind != "text":
            return []
        await rig.save_screen("failure.png")
        return [f"the screen is saved as {rig.output / 'failure.png'}"]

    @override
    def cable_problem(self, board: OnCable) -> str:
        return _NOT_ON_CABLE.get(self.kind, "")


def read(kind: str, node: yaml.Node) -> tuple[str, ForBoard]:
    wanted = fields.text(node, kind)
    actions.check_condition(kind, wanted)
    return f"{kind} {wanted}", ForBoard(kind, wanted)
