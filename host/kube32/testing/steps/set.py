"""The step `set`, which changes what Devices, parts or inputs measure."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.console.errors import UserError
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.operations.board import actions
from kube32.operations.board.inputs import BOOLEANS
from kube32.testing.action import Action
from kube32.testing.changes import Change
from kube32.testing.written import entries

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Measure(Action):
    """`targets` has the values that each part, input or Device is to measure."""

    targets: dict[str, dict[str, str]]
    suits_setup = True

    @override
    async def run(self, rig: Rig) -> None:
        for target, values in self.targets.items():
            await rig.inputs.change(target, values)

    @property
    @override
    def changes(self) -> Mapping[str, Change]:
        return self.targets


def read(node: yaml.Node, folder: Path) -> tuple[str, Measure]:
    targets = {
        target: {name: _one_value(value, name) for name, value in entries(values, target).items()}
        for target, values in entries(node, "set").items()
    }
    try:
        _check_numbers(targets)
    except UserError:
        if not any(folder.glob("*.py")):  # only a running Python driver tells the units of its readings
            raise
    words = (
        f"{target} {name}={value}" for target, values in targets.items() for name, value in values.items()
    )
    return " ".join(words), Measure(targets)


def _one_value(node: yaml.Node, name: str) -> str:
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, f"{name} takes one value; for a ramp, alternate set and advance steps")
    return fields.text(node, name)


def _check_numbers(targets: dict[str, dict[str, str]]) -> None:
    for target, values in targets.items():
        for name, value in values.items():
            if target not in ("adc", "uart") and name not in ("state", "tag") and value not in BOOLEANS:
                actions.number_of(name, value)
