"""Waits for the level or the duty of a pin."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForPin(Wait):
    condition: PinCondition

    @override
    async def run(self, rig: Rig) -> None:
        async def check_present() -> None:
            board, wanted = await rig.board.state(), self.condition
            if not wanted.holds_in(board):
                raise NotYet(
                    f"expected pin '{wanted.pin}={wanted.value}', but it is {wanted.found_in(board)}"
                )

        await rig.wait_for_signal(self.condition, check_present, self.within_ms / 1000)


def read(node: yaml.Node) -> tuple[str, ForPin]:
    written = fields.text(node, "pin")
    return f"pin {written}", ForPin(PinCondition.parse(written))
