"""The step `power-cut`, which kills all nodes or one board, and starts them again."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.spelling import unknown
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.conditions import length_ms
from kube32.testing.steps.control_plane import problem_while_stopped

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class PowerCut(Action):
    """The cut lasts for `outage_ms`, and then until the nodes have started. With `board`, the others keep running."""

    outage_ms: int = 0
    board: str = ""
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        if self.board:
            await rig.restarts.cut_board(rig.boards[self.board], self.outage_ms)
        else:
            await rig.restarts.restart_all(power_cut=True, outage_ms=self.outage_ms)

    @override
    def problem(self, facts: Facts) -> str:
        if not self.board:
            return problem_while_stopped("power-cut", facts)
        if facts.boards is None:
            return ""
        if len(facts.boards) < 2:
            return "the test has only one board, so omit board"
        return "" if self.board in facts.boards else str(unknown("board", self.board, facts.boards))

    @override
    def cable_problem(self, board: OnCable) -> str:
        return "the cable cannot keep the board without power" if self.outage_ms else ""

    @property
    @override
    def virtual_ms(self) -> int:
        return self.outage_ms


def read(node: yaml.Node, _: Path) -> tuple[str, PowerCut]:
    is_mapping = isinstance(node, yaml.MappingNode)
    given = fields.mapping(node, "power-cut", ("for", "board")) if is_mapping else {"for": node}
    if "for" not in given:
        raise error_at(node, "power-cut needs a length, such as {board: shed, for: 5m}")
    outage_ms = length_ms(given["for"], "the length of a power-cut")
    board = fields.text(given["board"], "board") if "board" in given else ""
    length = given["for"].value
    return f"of {board} for {length}" if board else length, PowerCut(outage_ms, board)
