"""Takes one cluster through a test: its setup, the deployment, its steps and the final checks."""

import asyncio
import time
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.testing import logs, outside
from kube32.testing.cabled.board_test import BoardTest
from kube32.testing.cluster import NAME
from kube32.testing.costs import Costs
from kube32.testing.plan import FAIL, START, STOP, Disruption, Plan, Step, Wait
from kube32.testing.reporting import Reporter
from kube32.testing.steps.runner import Observation, Steps
from kube32.testing.steps.verdicts import Crashed
from kube32.testing.subject import Subject

PHYSICAL = "board"
"""The side that takes the firmware's place with --port."""
_DEPLOY = "deploy"
_FAILURES = (UserError, ApiError, TransportError, TimeoutError)
_LAST_INPUT_S = 0.3  # for the program to handle the input of the last step


@dataclass(slots=True)
class Session:
    """`physical` is the test's board on a cable, if it has one. `board_note` is added to a failed deployment."""

    plan: Plan
    subject: Subject
    steps: Steps
    side: str
    reporter: Reporter
    costs: Costs
    physical: BoardTest | None
    board_note: str
    seen: dict[int, Observation] = field(default_factory=dict)
    """What each step has observed, by its index in the plan's steps."""
    _has_failed: bool = False
    _is_deployed: bool = False
    _reported_hosts: set[str] = field(default_factory=set)

    async def run(self) -> None:
        for step in self.plan.setup:
            await self._take(step, self.plan.steps)
        await self._take(None, self.plan.steps)
        if self.physical and self.side != PHYSICAL and not self._has_failed:
            await self.physical.check_pins(self.steps.cluster, self.steps.node)
        for number, step in enumerate(self.plan.steps):
            self.seen[number] = await self._take(step, self.plan.steps[number:])
        if not self._has_failed:
            await self._finish()

    async def _take(self, step: Step | None, remaining: Sequence[Step]) -> Observation:
        """Runs and reports a step, or with None the deployment."""
        subject = step or _DEPLOY
        result = self.reporter.new(self.side, subject)
        if self._has_failed:
            result.skipped = "an earlier step failed"
            self.reporter.add_silently(result)
            return None
        if step and (reason := await self._skip(step)):
            self.reporter.tell(self.side, subject, skipped=reason)
            return None
        begun = time.monotonic()
        self.steps.begin(self.reporter.title_of(subject), remaining)
        observation = None
        try:
            observation = await self.steps.nodes.time.step(self._carry_out(step))
            self._add_refusals(result)
        except _FAILURES as error:
            self._has_failed = True
            await self._explain(result, step, error)
        warnings = [] if step else self.subject.warnings
        result.warnings = [*warnings, *result.warnings, *self.costs.collect(self.side, step)]
        if self.physical and self.side == PHYSICAL:
            self._has_failed |= await self.physical.add_to(result, is_deploy=step is None)
        result.seconds = time.monotonic() - begun
        self.reporter.add(result, subject)
        return observation

    async def _skip(self, step: Step) -> str:
        """Returns why this side leaves a step out, or ""."""
        if self.steps.node == NAME and step.action in (Disruption(STOP), Disruption(START)):
            await self.steps.nodes.time.align(after_start=True)
            return "the board is its own control plane"
        return "it is simulator-only" if self.side == PHYSICAL and step.is_simulator_only else ""

    async def _carry_out(self, step: Step | None) -> Observation:
        steps = self.steps
        work: Awaitable[Observation] = steps.run(step) if step else self._deploy()
        observation = await work
        await steps.monitor.poll()
        await steps.nodes.time.align(after_start=step is None or isinstance(step.action, Disruption))
        steps.verdicts.check_never()
        return observation

    async def _deploy(self) -> None:
        steps, subject = self.steps, self.subject
        parts = [part for device in subject.devices.values() for part in simulated_parts.parts_of(device)]
        if subject.has_code and parts:  # those that `deploy` plugs would not return after a power cut
            await steps.plug_devices()
        if steps.stand_ins:
            await steps.stand_ins.upload(steps.cluster)
        await subject.send(steps.cluster)
        await steps.started()
        self._is_deployed = True
        await steps.check_never_is_followed(is_final=False)

    async def _finish(self) -> None:
        await asyncio.sleep(_LAST_INPUT_S)
        self.steps.verdicts.look_ahead(())
        subject = "exceptions and restarts"
        result = self.reporter.new(self.side, subject)
        await self._add_incidents(result)
        result.warnings += self.costs.collect(self.side)
        if result.problems or result.warnings:
            self.reporter.add(result, subject)
        if self.steps.never:
            await self._finish_never()

    async def _finish_never(self) -> None:
        problems = []
        try:
            self.steps.verdicts.check_never()
            await self.steps.check_never_is_followed(is_final=True)
        except _FAILURES as error:
            problems.append(_message_of(error))
        self.reporter.tell(self.side, "never", problems)

    async def _explain(self, result: Result, step: Step | None, error: Exception) -> None:
        """An incident that has ended the step comes first, and has its own part of the log."""
        steps = self.steps
        if isinstance(error, Crashed):
            await self._add_incidents(result)
            result.problems += await steps.last_pin_changes()
            return
        result.problems = [_message_of(error)]
        if step is None and self.board_note and not self._is_deployed and steps.nodes.time.fault is None:
            result.problems.append(self.board_note)
        if step and isinstance(step.action, Wait) and step.action.kind == "text":
            with suppress(*_FAILURES):
                await steps.save_screen("failure.png")
                result.problems.append(f"the screen is saved as {steps.output / 'failure.png'}")
        result.problems += await steps.last_pin_changes()
        has_nodes = steps.nodes.time.fault is None
        if has_nodes:
            await steps.monitor.poll()
        result.problems += steps.logs.tail()
        if has_nodes:
            await self._add_incidents(result)

    def _add_refusals(self, result: Result) -> None:
        """Adds the limits that pods have exceeded, and the hosts without a mock that they have called."""
        messages = result.problems if self.plan.strict else result.warnings
        messages.extend(self.steps.nodes.record.incidents.take_exceeded_limits())
        for host in self.steps.nodes.unmocked_hosts() if self.plan.unmocked == FAIL else ():
            if host not in self._reported_hosts:
                self._reported_hosts.add(host)
                file = "" if self.plan.has_virtual_time else self.reporter.test.name
                result.problems.append(outside.problem_with(host, file))

    async def _add_incidents(self, result: Result) -> None:
        """An unexpected crash is a failure. An exception or a deliberate restart is one only in a strict test."""
        steps = self.steps
        try:
            await steps.monitor.settle()
        except _FAILURES as error:
            result.problems.append(f"cannot check the pods for crashes: {str(error) or 'timed out'}")
        for incident in steps.verdicts.incidents():
            message = steps.logs.describe(incident)
            repeated = {prefix + line for line in message.splitlines() for prefix in ("", logs.PREFIX)}
            result.problems = [problem for problem in result.problems if problem not in repeated]
            if steps.verdicts.is_failure(incident):
                result.problems.append(message)
            elif incident.is_within(steps.nodes.record.incidents.without_parts):
                result.warnings.append(f"before the simulated parts were connected again, {message}")
            else:
                result.warnings.append(message)
        self._add_refusals(result)


def _message_of(error: Exception) -> str:
    return getattr(error, "message", "") or str(error) or "timed out"
