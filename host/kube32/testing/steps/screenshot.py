"""The step `screenshot`, which saves the board's screen, and can compare it with a reference."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import screenshots
from kube32.testing.action import Action, Facts, OnCable
from kube32.testing.not_yet import NotYet

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

NO_SCREEN = "the board cannot read its screen back"


@dataclass(frozen=True, slots=True)
class Screenshot(Action):
    """`expected` has the pixels of the reference image, if there is one."""

    name: str
    expected: bytes | None
    compare: bool
    acts = False

    @override
    async def run(self, rig: Rig) -> bytes:
        return await rig.until(lambda: self._attempt(rig))

    async def _attempt(self, rig: Rig) -> bytes:
        pixels = await rig.save_screen(self.name)
        if self.expected is not None and (found := screenshots.difference(pixels, self.expected)):
            raise NotYet(f"{rig.output / self.name} does not match the reference: {found}")
        return pixels

    @override
    def problem(self, facts: Facts) -> str:
        if (Screenshot, self.name) in facts.earlier:
            return f"an earlier screenshot is also named {self.name}"
        facts.earlier.add((Screenshot, self.name))
        return ""

    @override
    def cable_problem(self, board: OnCable) -> str:
        return NO_SCREEN

    @property
    @override
    def is_compared(self) -> bool:
        return self.compare


def read(node: yaml.Node, folder: Path) -> tuple[str, Screenshot]:
    known = ("name", "matches", "compare")
    given = {"name": node} if isinstance(node, yaml.ScalarNode) else fields.mapping(node, "screenshot", known)
    name = fields.text(given["name"], "name") if "name" in given else ""
    if not re.fullmatch(r"\w[\w.-]{0,99}\.png", name):
        raise error_at(
            given.get("name", node),
            "screenshot needs a name without a folder or spaces, ending in .png, such as start.png",
        )
    expected = None
    if "matches" in given:
        expected = screenshots.read_reference(folder / fields.text(given["matches"], "matches"))
    return name, Screenshot(name, expected, fields.flag(given.get("compare"), "compare", True))
