"""The step `sleep`, which lets time pass without making the test run in virtual time."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.testing.action import Action

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Sleep(Action):
    seconds: float
    acts = False

    @override
    async def run(self, rig: Rig) -> None:
        await rig.let_pass(self.seconds)


def read(node: yaml.Node, _: Path) -> tuple[str, Sleep]:
    return fields.text(node, "sleep"), Sleep(fields.seconds(node, "sleep"))
