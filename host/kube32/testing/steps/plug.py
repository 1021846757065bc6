"""The steps `plug` and `unplug`, which connect and disconnect a part."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.operations.board import actions
from kube32.testing.changes import Change
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import OnBoard

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True, kw_only=True)
class Plug(OnBoard):
    """`part` may be the name of a Device."""

    part: str
    is_plugged: bool

    @override
    async def run(self, rig: Rig) -> None:
        await rig.inputs.connect(self.part, self.input, is_plugged=self.is_plugged)

    @property
    @override
    def changes(self) -> Mapping[str, Change]:
        return {self.part: self.is_plugged}


def read(node: yaml.Node, folder: Path) -> tuple[str, Plug]:
    part = name = fields.text(node, "plug")
    if part.endswith(actions.PART_FILES):
        actions.read_part(folder / part)
        part = str(folder / part)
    return name, Plug(Input(partial(actions.plug, part=part), connects=True), part=part, is_plugged=True)


def read_unplug(node: yaml.Node, _: Path) -> tuple[str, Plug]:
    part = fields.text(node, "unplug")
    return part, Plug(Input(partial(actions.unplug, part=part)), part=part, is_plugged=False)
