"""The step `device`, which operates a Device in the words of `kube32-cli devices set`."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.console.errors import UserError
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.rules import commands
from kube32.testing.action import Action, Facts, OnCable

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class Operate(Action):
    """`device` may name one of its outputs, as in garden.lawn."""

    device: str
    word: str
    members: tuple[str, ...]

    @override
    async def run(self, rig: Rig) -> None:
        await rig.devices.operate(self.device, [self.word, *self.members])

    @override
    def problem(self, facts: Facts) -> str:
        return facts.unknown_device(self.device)

    @override
    def cable_problem(self, board: OnCable) -> str:
        has_stand_in = self.device in board.stand_ins
        return f"{self.device} has a stand-in driver, which takes no actions" if has_stand_in else ""

    @property
    @override
    def named_device(self) -> str:
        return self.device


def read(node: yaml.Node, _: Path) -> tuple[str, Operate]:
    written = fields.text(node, "device")
    words = commands.split(written)
    if len(words) < 2 or not _is_command(words[1:]):
        raise error_at(node, 'device takes a name and an action, such as "valve on for 5s" or "setpoint 21"')
    return written, Operate(words[0], words[1], tuple(words[2:]))


def _is_command(words: list[str]) -> bool:
    try:
        command = commands.parse(words)
    except UserError:
        return False
    return all(duration_ms(each) for each in (command.duration, command.fade) if each)
