"""The step `stays`, which lets virtual time pass, and checks a condition at every moment."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.cabled import stays as on_cable
from kube32.testing.conditions import Expect, length_ms, read_expect, read_pin
from kube32.testing.steps.pulse import Pulse

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Stays(Action):
    condition: Expect | PinCondition
    ms: int
    acts = False

    @override
    async def run(self, rig: Rig) -> None:
        if rig.virtual:
            await rig.virtual.keep(self.condition, self.ms)
        else:
            stays = on_cable.Stays(rig.board, rig.specs, rig.monitor, rig.devices.expect)
            await stays.keep(self.condition, self.ms)

    @override
    def problem(self, facts: Facts) -> str:
        return problem_of(self.condition, facts)

    @override
    def cable_problem(self, board: OnCable) -> str:
        if on_cable.is_checkable(self.condition, board.devices, board.stand_ins):
            return ""
        return "the board can follow only a pin, a switch, a light that is off, and a stand-in"

    @property
    @override
    def virtual_ms(self) -> int:
        return self.ms

    @property
    @override
    def named_device(self) -> str:
        return self.condition.device if isinstance(self.condition, Expect) else ""


def problem_of(condition: Expect | PinCondition, facts: Facts) -> str:
    """Returns why the record cannot tell whether a condition holds, or ""."""
    if isinstance(condition, Expect):
        return facts.unknown_device(condition.device) or condition.problem_with(
            facts.devices[condition.device]
        )
    if (Pulse, condition.pin) in facts.earlier:
        return "a pulse step drives this input, whose edges a test does not record; use a Device's reading"
    return ""


def read(node: yaml.Node, _: Path) -> tuple[str, Stays]:
    given = fields.mapping(node, "stays", ("reading", "pin", "for"))
    kinds = [kind for kind in given if kind != "for"]
    if len(kinds) != 1 or "for" not in given:
        raise error_at(
            node, "stays needs one condition and a duration, such as {reading: pump.on == false, for: 6h}"
        )
    condition = read_pin(given["pin"]) if "pin" in given else read_expect(given["reading"])
    written = given[kinds[0]].value
    summary = f"{'pin ' * ('pin' in given)}{written} for {fields.text(given['for'], 'for')}"
    return summary, Stays(condition, length_ms(given["for"], "for"))
