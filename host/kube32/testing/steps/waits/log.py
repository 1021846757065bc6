"""Waits for a text in the log of the program, the rules or a Python driver."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, override

import yaml

from kube32.formats.yaml_io import fields
from kube32.system.virtual_time.protocol import Kind
from kube32.testing.action import Facts
from kube32.testing.history.log import Search
from kube32.testing.incidents import Later
from kube32.testing.logs import Line
from kube32.testing.not_yet import NotYet
from kube32.testing.steps.waits.base import Wait

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig


@dataclass(frozen=True, slots=True)
class ForLog(Wait):
    """Each line satisfies one wait."""

    value: str

    @override
    async def run(self, rig: Rig) -> None:
        search = Search(rig.record.log, self.value, rig.logs.includes)
        matched = rig.record.incidents.matched
        problem = f"expected log {self.value!r}"
        found: Line | None = None

        def is_found() -> bool:
            nonlocal found, problem
            for line in () if found else search.further_matches():
                if line not in matched:
                    found = line
                    break
                problem = f"the log has {self.value!r} only in lines that earlier steps have matched"
            return found is not None

        async def attempt() -> Line:
            await rig.monitor.poll()
            is_found()
            if found is None:
                raise NotYet(problem)
            return found

        with rig.record.awaiting(Kind.LINE, lambda: rig.monitor.has_unknown_pods or is_found()):
            matched.add(await self.repeat(rig, attempt))

    @override
    def problem(self, facts: Facts) -> str:
        return missing_log(facts)

    @property
    @override
    def expects(self) -> Later:
        return Later(log_texts=[self.value])


def missing_log(facts: Facts) -> str:
    """Returns the problem of a project in which nothing logs, or ""."""
    has_python_driver = any("python" in device.get("spec", ()) for device in facts.devices.values())
    has_log = facts.has_code or facts.has_rules or has_python_driver
    return "" if has_log else "the project has no rules, and so no log"


def read(node: yaml.Node) -> tuple[str, ForLog]:
    wanted = fields.text(node, "log")
    return f"log {wanted}", ForLog(wanted)
