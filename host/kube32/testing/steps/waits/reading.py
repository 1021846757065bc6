"""Waits until a Device's reading compares with a value."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.testing.action import Facts
from kube32.testing.conditions import Expect, read_expect
from kube32.testing.steps.stays import problem_of
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForReading(Wait):
    condition: Expect

    @override
    async def run(self, rig: Rig) -> None:
        await rig.wait_for_signal(
            self.condition, lambda: rig.devices.expect(self.condition), self.within_ms / 1000
        )

    @override
    def problem(self, facts: Facts) -> str:
        return problem_of(self.condition, facts)

    @property
    @override
    def named_device(self) -> str:
        return self.condition.device


def read(node: yaml.Node) -> tuple[str, ForReading]:
    action = ForReading(read_expect(node))
    return node.value, action
