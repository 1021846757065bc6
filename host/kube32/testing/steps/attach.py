"""The actions that attach and detach a part which a test has written in Python. They have no form in YAML."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

from kube32.client import simulated_parts
from kube32.console.errors import UserError
from kube32.testing.action import Action, OnCable
from kube32.testing.parts import I2cPart, Part

if TYPE_CHECKING:
    from kube32.testing.parts.attached import AttachedParts
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class _OnPart(Action):
    part: Part

    suits_setup = True
    is_input = False  # the sweep replays the steps of the parts' Recorder instead

    @override
    def cable_problem(self, board: OnCable) -> str:
        return "a part that is written in Python cannot be wired to a physical board"


@dataclass(frozen=True, slots=True)
class Attach(_OnPart):
    """The part stays attached through restarts."""

    @override
    async def run(self, rig: Rig) -> None:
        _parts_of(rig).attach(self.part, self._hidden_devices(rig))

    def _hidden_devices(self, rig: Rig) -> list[str]:
        """Returns the Devices of the tested board that have a built-in simulated part at the part's address."""
        if not isinstance(self.part, I2cPart):
            return []
        address = getattr(self.part, "address", None)
        return [
            name
            for name, device in rig.specs.items()
            for _, place in simulated_parts.parts_of(device)[-1:]
            if name not in rig.homes and "address" in place and place["address"] == address
        ]


@dataclass(frozen=True, slots=True)
class Detach(_OnPart):
    """A scripted or built-in part at the same place responds again."""

    @override
    async def run(self, rig: Rig) -> None:
        _parts_of(rig).detach(self.part)


def _parts_of(rig: Rig) -> AttachedParts:
    if rig.parts is None:
        raise UserError("a part that is written in Python needs virtual time")
    return rig.parts
