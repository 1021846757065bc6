"""The step `power-cut`, which kills all nodes, and starts them again."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.conditions import length_ms

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

NO_OUTAGE = "the cable cannot keep the board without power"


@dataclass(frozen=True, slots=True)
class PowerCut(Action):
    """The cut lasts for `outage_ms`, and then until the nodes have started."""

    outage_ms: int = 0
    starts_pods = True

    @override
    async def run(self, rig: Rig) -> None:
        await rig.restarts.restart_all(power_cut=True, outage_ms=self.outage_ms)

    @override
    def problem(self, facts: Facts) -> str:
        return facts.while_stopped("power-cut")

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_OUTAGE if self.outage_ms else ""

    @property
    @override
    def virtual_ms(self) -> int:
        return self.outage_ms


def read(node: yaml.Node, _: Path) -> tuple[str, PowerCut]:
    outage_ms = length_ms(node, "the length of a power-cut")
    return node.value, PowerCut(outage_ms)
