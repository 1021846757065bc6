"""Waits for an exception or an exit, which then does not fail the test."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.testing.incidents import Later
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForException(Wait):
    text: str

    @override
    async def run(self, rig: Rig) -> None:
        async def attempt() -> None:
            if not rig.record.incidents.expect_exception(self.text):
                raise NotYet(f"expected exception {self.text!r}")

        await self.repeat(rig, attempt)

    @property
    @override
    def expects(self) -> Later:
        return Later(exceptions=[self.text])


@dataclass(frozen=True, slots=True)
class ForExit(Wait):
    code: int

    @override
    async def run(self, rig: Rig) -> None:
        async def attempt() -> None:
            if not rig.record.incidents.expect_exit(self.code):
                raise NotYet(f"expected exit '{self.code}'")

        await self.repeat(rig, attempt)

    @property
    @override
    def expects(self) -> Later:
        return Later(exits=[self.code])


def read_exception(node: yaml.Node) -> tuple[str, ForException]:
    text = fields.text(node, "exception")
    return f"exception {text}", ForException(text)


def read_exit(node: yaml.Node) -> tuple[str, ForExit]:
    code = fields.whole(node, "exit", 0, 255)
    return f"exit {code}", ForExit(code)
