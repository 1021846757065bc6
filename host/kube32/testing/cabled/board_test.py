"""The part of a test that concerns the physical board: what is checked before it is touched, and its preparation."""

import copy
from collections.abc import Sequence
from dataclasses import replace

from kube32.client.cluster import Cluster
from kube32.conformance.runner import Result
from kube32.contract import NAMES
from kube32.model.objects import Obj, labels_of, spec_of
from kube32.project.wanted import Wanted
from kube32.testing.cabled import pins, support
from kube32.testing.cabled.cable import Cable
from kube32.testing.cabled.cluster import CabledCluster
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.plan import Plan
from kube32.testing.steps.power_cut import PowerCut
from kube32.testing.subject import Subject


class BoardTest:
    """`allowed_pins` are those of --drive. With `is_alone`, the board is its own control plane.

    Raises UserError if a step cannot run on the board.
    """

    def __init__(
        self, cable: Cable, allowed_pins: frozenset[int], plan: Plan, subject: Subject, *, is_alone: bool
    ) -> None:
        self.cable = cable
        self.has_consent = False
        self._allowed_pins = allowed_pins
        self.is_alone = is_alone
        self._plan = replace(
            plan,
            setup=[step for step in plan.setup if not step.is_simulator_only],
            steps=[step for step in plan.steps if not step.is_simulator_only],
            never=tuple(never for never in plan.never if not never.is_simulator_only),
        )
        self._devices = {name: each for name, each in subject.devices.items() if name not in subject._homes}
        setup = [step.action.changes for step in self._plan.setup]
        steps = [step.action.changes for step in self._plan.steps]
        self.stand_ins = StandIns(setup, steps, self._devices, has_code=subject.has_code)
        support.check(self._plan, self._devices, subject._homes, self.stand_ins, is_alone=is_alone)

    async def check_pins(self, simulator: Cluster, node: str) -> None:
        """Raises UserError unless the user allows the pins that the project has got on a simulated board."""
        pods = (await simulator.client.list("Pod")).items
        self.check_grants(await simulator.client.get("Node", node), pods)

    def check_grants(self, node: Obj, pods: Sequence[Obj]) -> None:
        """As `check_pins`, with the Node and the Pods of a simulated cluster that has ended."""
        own = [pod for pod in pods if labels_of(pod).get(NAMES.label_device) not in self.stand_ins.names]
        steps = (*self._plan.setup, *self._plan.steps)
        pins.check(pins.uses_of(node, own, steps), self._allowed_pins)
        self.has_consent = True

    def with_stand_ins(self, projects: Sequence[Wanted]) -> list[Wanted]:
        """A copy of the projects, of which the last is the tested one."""
        copied = copy.deepcopy(list(projects))
        self.stand_ins.replace_in(copied[-1].devices)
        return copied

    async def add_to(self, result: Result, *, is_deploy: bool) -> bool:
        """Adds what the board itself has to report about a step. Returns whether that ends the test."""
        problems = await self.cable.problems()
        result.problems = problems + result.problems
        console = self.cable.console(result.name)
        result.console = console if result.problems else ""
        if is_deploy:
            result.warnings = [*result.warnings, *self._notes()]
        return bool(problems)

    def _notes(self) -> list[str]:
        """The sensors that the board does not really read."""
        steps = (*self._plan.setup, *self._plan.steps)
        targets = {target for step in steps for target in step.action.changes}
        notes = [
            f"{name} has a stand-in driver, so its {spec_of(self._devices[name])['driver']} is not tested"
            for name in self.stand_ins.names
        ]
        return notes + [
            f"{name} reports stand-in readings in place of those of its part"
            for name, device in self._devices.items()
            if name in targets and "python" in spec_of(device)
        ]

    async def flash(self) -> CabledCluster:
        """Returns the board's cluster, which has not started. Raises UserError."""
        await self.cable.flash(self._allowed_pins, needs_reset=self._plan.has(PowerCut))
        return CabledCluster(self.cable, is_alone=self.is_alone, migrates=self._plan.migrates)
