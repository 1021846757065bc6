"""Takes one cluster through a test. A test file, pytest and the sweep of faults all drive a Session."""

import asyncio
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.testing import logs, outside
from kube32.testing.action import Observation
from kube32.testing.cabled.board_test import BoardTest
from kube32.testing.costs import Costs
from kube32.testing.incidents import Later
from kube32.testing.plan import FAIL, Plan
from kube32.testing.reporting import Reporter
from kube32.testing.rig.rig import Rig
from kube32.testing.rig.verdicts import Crashed
from kube32.testing.step import Step
from kube32.testing.steps.request import Request
from kube32.testing.subject import Subject

PHYSICAL = "board"
"""The side that takes the firmware's place with --port."""
FAILURES = (UserError, ApiError, TransportError, TimeoutError)
_DEPLOY = "deploy"
_LAST_INPUT_S = 0.3  # for the program to handle the input of the last step


class Taken(NamedTuple):
    """A step that has run from `begun_ms` to `ended_ms` of the test's time. A model's step has no `result`."""

    step: Step
    begun_ms: int
    ended_ms: int
    result: Result | None
    observation: Observation = None


@dataclass(slots=True)
class Session:
    """`physical` is the test's board on a cable, if it has one. `board_note` is added to a failed deployment.

    Its methods report a failure in their results. They raise only the errors of the test's own Python parts.
    """

    plan: Plan
    subject: Subject
    rig: Rig
    side: str
    reporter: Reporter
    costs: Costs
    physical: BoardTest | None
    board_note: str
    journal: list[Taken] = field(default_factory=list)
    """The steps of the plan that have run."""
    has_failed: bool = False
    """While it is true, steps are skipped."""
    runs_apart: bool = False
    """Whether the other engine takes the same steps at another time, so that the two cannot wait for each other."""
    _is_deployed: bool = False
    _reported_hosts: set[str] = field(default_factory=set)

    async def follow_plan(self) -> None:
        """Runs the whole test."""
        await self.start()
        steps = self.plan.steps
        for number, step in enumerate(steps):
            self.journal.append(await self.take(step, self._expected_by(steps[number:])))
        if not self.has_failed:
            await self.finish()

    async def start(self) -> list[Result]:
        """Runs the setup, and deploys the project."""
        later = self._expected_by(self.plan.steps)
        results = [(await self._run(step, later))[0] for step in (*self.plan.setup, None)]
        if self.physical and self.side != PHYSICAL and not self.has_failed:
            await self.physical.check_pins(self.rig.cluster, self.rig.node)
        return results

    async def take(self, step: Step, later: Later) -> Taken:
        """Runs and reports a step. `later` is what it and the steps after it expect."""
        begun_ms = self.rig.time.test_ms
        result, observation = await self._run(step, later)
        return Taken(step, begun_ms, self.rig.time.test_ms, result, observation)

    async def finish(self) -> list[Result]:
        """Judges the incidents that no step has expected, and the entries of `never`."""
        await asyncio.sleep(_LAST_INPUT_S)
        self.rig.time.raise_interruption()
        self.rig.verdicts.look_ahead(Later())
        subject = "exceptions and restarts"
        result = self.reporter.new(self.side, subject)
        await self._add_incidents(result)
        result.warnings += self.costs.collect(self.side)
        if result.problems or result.warnings:
            self.reporter.add(result, subject)
        return [result, await self._finish_never()] if self.rig.never else [result]

    async def add_context(self, result: Result) -> None:
        """Adds what may explain a failure: the last pin changes, the end of the log, and the incidents."""
        rig = self.rig
        result.problems += await rig.last_pin_changes()
        result.problems += rig.parts.unused() if rig.parts else ()
        has_nodes = rig.time.fault is None
        if has_nodes:
            await rig.monitor.poll()
        result.problems += rig.logs.tail()
        if has_nodes:
            await self._add_incidents(result)

    def _expected_by(self, steps: Sequence[Step]) -> Later:
        if self.plan.is_open:
            return Later(is_next_any=True)
        return Later.of([step.action.expects for step in steps])

    async def _run(self, step: Step | None, later: Later) -> tuple[Result, Observation]:
        """With None, it deploys the project."""
        subject = step or _DEPLOY
        result = self.reporter.new(self.side, subject)
        if self.has_failed:
            result.skipped = "an earlier step failed"
            self.reporter.add_silently(result)
            return result, None
        if step and (reason := await self._skip(step)):
            return self.reporter.tell(self.side, subject, skipped=reason), None
        begun = time.monotonic()
        self.rig.begin(self.reporter.title_of(subject), later)
        observation = None
        try:
            observation = await self.rig.time.step(self._carry_out(step, result))
            self._add_refusals(result)
        except FAILURES as error:
            self.has_failed = True
            await self._explain(result, step, error)
        warnings = [] if step else self.subject.warnings
        place = Path(str(step.place)).name if step and isinstance(step.action, Request) else ""
        result.warnings = [*warnings, *result.warnings, *self.costs.collect(self.side, place)]
        if self.physical and self.side == PHYSICAL:
            self.has_failed |= await self.physical.add_to(result, is_deploy=step is None)
        result.seconds = time.monotonic() - begun
        self.reporter.add(result, subject)
        return result, observation

    async def _skip(self, step: Step) -> str:
        """Returns why this side leaves a step out, or ""."""
        if reason := step.action.why_skipped(self.rig):
            await self.rig.time.align(after_start=step.action.starts_pods)
            return reason
        return "it is simulator-only" if self.side == PHYSICAL and step.is_simulator_only else ""

    async def _carry_out(self, step: Step | None, result: Result) -> Observation:
        rig = self.rig
        observation = await self._act(step, result) if step else await self._deploy()
        await rig.monitor.poll()
        has_started = step is None or step.action.starts_pods
        if has_started and self.runs_apart:
            # Both engines start a pod at the same whole second, but only one may report that at once.
            await asyncio.sleep(0.001)
        await rig.time.align(after_start=has_started)
        rig.verdicts.check_never()
        return observation

    async def _act(self, step: Step, result: Result) -> Observation:
        if step.action.acts:
            self.rig.pulses.look_from_now()
        try:
            return await step.action.run(self.rig)
        except FAILURES as error:
            if not step.may_fail or isinstance(error, Crashed):
                raise
            result.warnings.append(message_of(error))
            return None

    async def _deploy(self) -> Observation:
        rig, subject = self.rig, self.subject
        parts = [part for device in subject.devices.values() for part in simulated_parts.parts_of(device)]
        if subject.has_code and parts:  # those that `deploy` plugs would not return after a power cut
            await rig.inputs.plug_devices()
        if rig.stand_ins:
            await rig.stand_ins.upload(rig.cluster)
        await subject.send(rig.cluster)
        await rig.started()
        self._is_deployed = True
        await rig.check_never_is_followed(is_final=False)
        return None

    async def _finish_never(self) -> Result:
        problems = []
        try:
            self.rig.verdicts.check_never()
            await self.rig.check_never_is_followed(is_final=True)
        except FAILURES as error:
            problems.append(message_of(error))
        return self.reporter.tell(self.side, "never", problems)

    async def _explain(self, result: Result, step: Step | None, error: Exception) -> None:
        """An incident that has ended the step comes first, and has its own part of the log."""
        if isinstance(error, Crashed):
            await self._add_incidents(result)
            result.problems += await self.rig.last_pin_changes()
            return
        result.problems = [message_of(error)]
        if step is None and self.board_note and not self._is_deployed and self.rig.time.fault is None:
            result.problems.append(self.board_note)
        if step:
            with suppress(*FAILURES):
                result.problems += await step.action.evidence(self.rig)
        await self.add_context(result)

    def _add_refusals(self, result: Result) -> None:
        """Adds the limits that pods have exceeded, and the hosts without a mock that they have called."""
        messages = result.problems if self.plan.strict else result.warnings
        messages.extend(self.rig.record.incidents.take_exceeded_limits())
        for host in self.rig.nodes.unmocked_hosts() if self.plan.unmocked == FAIL else ():
            if host not in self._reported_hosts:
                self._reported_hosts.add(host)
                file = "" if self.plan.has_virtual_time else self.reporter.test.name
                result.problems.append(outside.problem_with(host, file))

    async def _add_incidents(self, result: Result) -> None:
        """An unexpected crash is a failure. An exception or a deliberate restart is one only in a strict test."""
        rig = self.rig
        try:
            await rig.monitor.settle()
        except FAILURES as error:
            result.problems.append(f"cannot check the pods for crashes: {str(error) or 'timed out'}")
        for incident in rig.verdicts.incidents():
            message = rig.logs.describe(incident)
            repeated = {prefix + line for line in message.splitlines() for prefix in ("", logs.PREFIX)}
            result.problems = [problem for problem in result.problems if problem not in repeated]
            if rig.verdicts.is_failure(incident):
                result.problems.append(message)
            elif incident.is_within(rig.record.incidents.without_parts):
                result.warnings.append(f"before the simulated parts were connected again, {message}")
            else:
                result.warnings.append(message)
        self._add_refusals(result)


def message_of(error: Exception) -> str:
    """Returns the text of one of FAILURES, without the place of a UserError."""
    return getattr(error, "message", "") or str(error) or "timed out"
