"""The step `advance`, which lets virtual time pass."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.testing.action import Action
from kube32.testing.conditions import length_ms
from kube32.testing.written import entries

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Advance(Action):
    """With `is_from_start`, `ms` is a time of the test, which may already be over."""

    ms: int
    is_from_start: bool = False
    acts = False

    @override
    async def run(self, rig: Rig) -> None:
        left_ms = self.ms - rig.time.test_ms if self.is_from_start else self.ms
        if left_ms > 0:
            await rig.let_pass(left_ms / 1000)

    @property
    @override
    def virtual_ms(self) -> int:
        return self.ms


def read(node: yaml.Node, _: Path) -> tuple[str, Advance]:
    if isinstance(node, yaml.MappingNode):
        end = entries(node, "advance", ("to",))["to"]
        return f"to {fields.text(end, 'to')}", Advance(length_ms(end, "to"), is_from_start=True)
    return fields.text(node, "advance"), Advance(length_ms(node, "advance"))
