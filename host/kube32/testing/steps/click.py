"""The step `click`, which presses and releases a button."""

import asyncio
import re
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.model.objects import Obj, spec_of
from kube32.operations.board import buttons
from kube32.operations.devices import readings_text
from kube32.testing.action import Action, Facts
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

_HALF_S = 0.3  # of a click on a pin, which a pod must poll and debounce


@dataclass(frozen=True, slots=True)
class Click(Action):
    """The button is the Device `device`, or else the GPIO `pin`."""

    device: str
    pin: int = 0

    @override
    async def run(self, rig: Rig) -> None:
        if self.device:
            await self._click_device(rig)
            return
        for level in ("low", "open"):
            await rig.inputs.drive(rig.node, self.pin, level)
            await asyncio.sleep(_HALF_S)

    async def _click_device(self, rig: Rig) -> None:
        """The pin is held until the driver has noticed, however busy this computer is."""
        device = rig.specs[self.device]
        for level in buttons.levels_of(device):
            before = await rig.until(partial(rig.devices.readings, self.device))
            await rig.inputs.drive(rig.devices.node_of(self.device), spec_of(device)["pins"]["pin"], level)
            await rig.until(partial(self._check_changed, rig, before))

    async def _check_changed(self, rig: Rig, before: Obj) -> None:
        if await rig.devices.readings(self.device) == before:
            raise NotYet(
                f"device {self.device} did not notice the click: it still has {readings_text(before)}"
            )

    @override
    def problem(self, facts: Facts) -> str:
        spec = spec_of(facts.devices.get(self.device, {}))
        if not self.device or (spec.get("driver") == "button" and "pin" in (spec.get("pins") or {})):
            return ""
        return (
            facts.unknown_device(self.device)
            or "click needs a GPIO number, or a Device with the driver button"
        )

    @property
    @override
    def named_device(self) -> str:
        return self.device

    @property
    @override
    def driven_pins(self) -> tuple[int, ...]:
        return () if self.device else (self.pin,)


def read(node: yaml.Node, _: Path) -> tuple[str, Click]:
    target = fields.text(node, "click")
    return target, Click("", int(target)) if re.fullmatch("[0-9]{1,2}", target) else Click(target)
