"""The steps `stop-board` and `start-board`, which cut and restore the power of one of several boards."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.console.errors import UserError
from kube32.formats.spelling import unknown
from kube32.formats.yaml_io import fields
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.steps.power_cut import NO_OUTAGE

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

STOP_BOARD, START_BOARD = "stop-board", "start-board"


@dataclass(frozen=True, slots=True)
class BoardPower(Action):
    """`kind` is STOP_BOARD or START_BOARD. It needs virtual time, which can hold the pods while a board starts."""

    kind: str
    board: str
    starts_pods = True
    virtual_ms = 1

    @override
    async def run(self, rig: Rig) -> None:
        if rig.is_control_plane and rig.inputs.is_stopped() and rig.boards[self.board] != rig.node:
            raise UserError(
                "the tested board is the control plane, so start it first, or add worker: true", 1
            )
        if self.kind == STOP_BOARD:
            await rig.restarts.stop_board(rig.boards[self.board])
        else:
            await rig.restarts.start_board(rig.boards[self.board])

    @override
    def problem(self, facts: Facts) -> str:
        if facts.boards is not None and len(facts.boards) < 2:
            return "the test has only one board; use power-cut"
        if facts.boards is not None and self.board not in facts.boards:
            return str(unknown("board", self.board, facts.boards))
        start = f"{START_BOARD}: {self.board}"
        if self.kind == START_BOARD and start not in facts.stopped:
            return f"{START_BOARD} needs {STOP_BOARD}: {self.board} before it"
        if self.kind == STOP_BOARD and start in facts.stopped:
            return "this board is already off"
        facts.stopped.symmetric_difference_update([start])
        return facts.without_control_plane(self.kind)

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_OUTAGE


def read(kind: str, node: yaml.Node, _: Path) -> tuple[str, BoardPower]:
    board = fields.text(node, kind)
    return board, BoardPower(kind, board)
