"""Replays timed steps in a new cluster, and returns what the outputs did. It runs in a worker process."""

import asyncio
import os
import signal
import sys
from bisect import bisect_right
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import NamedTuple

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.testing import plan, preparing, step
from kube32.testing.action import STOP
from kube32.testing.history.readings import Reported
from kube32.testing.incidents import Later
from kube32.testing.not_yet import NotYet
from kube32.testing.session import FAILURES, Session, message_of
from kube32.testing.steps.board import STOP_BOARD
from kube32.testing.sweep import outputs as sweep_outputs
from kube32.testing.sweep.outputs import Output, Period
from kube32.testing.sweep.scenario import Stage, Timed

_SAMPLE_MS = 10_000
_ANY_INCIDENT = Later(is_next_any=True)


class Ran(NamedTuple):
    """When a step has run, and whether it has failed."""

    begun_ms: int
    ended_ms: int
    has_failed: bool


class Reason(NamedTuple):
    """Why an output was on or off, as its driver has reported. `rule` is "" unless a rule has set or holds it."""

    at_ms: int
    code: str = ""
    rule: str = ""
    is_timed: bool = False


@dataclass(slots=True)
class Outcome:
    """`problem` is why the replay has ended early. `steps` then lacks the step that has failed, and all later ones."""

    outputs: dict[str, Output] = field(default_factory=dict)
    periods: dict[str, list[Period]] = field(default_factory=dict)
    reasons: dict[str, list[Reason]] = field(default_factory=dict)
    readings: dict[str, list[Reported]] = field(default_factory=dict)
    steps: list[Ran] = field(default_factory=list)
    deployed_ms: int = 0
    end_ms: int = 0
    problem: str = ""

    def is_on(self, output: str, at_ms: int) -> bool:
        return any(each.start_ms <= at_ms < each.end_ms for each in self.periods.get(output, ()))

    def reason_of(self, output: str, at_ms: int) -> Reason:
        """Returns the last one that was sampled until then."""
        samples = self.reasons.get(output, [])
        count = bisect_right(samples, at_ms, key=lambda sample: sample.at_ms)
        return samples[count - 1] if count else Reason(0)

    def readings_of(self, device: str, at_ms: int) -> Obj:
        """Returns {} for a Device without readings."""
        reports = self.readings.get(device, [])
        count = bisect_right(reports, at_ms, key=lambda report: report.at_ms)
        return (reports[count - 1].readings or {}) if count else {}


def prepare_process() -> None:
    """A worker prints nothing, and its parent ends it."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    sys.stdout = sys.stderr = open(os.devnull, "w")  # noqa: PTH123, SIM115


def replay(stage: Stage, steps: Sequence[Timed], end_ms: int, *, samples_reasons: bool) -> Outcome:
    outcome = Outcome()
    place = Place(stage.folder / plan.FILE)
    try:
        with read_once():
            setup = [step.from_data(data, place, stage.folder) for data in stage.setup]
            settings = plan.without_steps(stage.settings, place, stage.folder)
            migrates = any(each.kind == "migrate" for each in steps)
            opened = replace(settings, setup=setup, is_open=True, is_virtual=True, may_migrate=migrates)
            run = preparing.silent_run(stage.folder, opened)
            run.loses_no_node = not any(each.kind in (STOP, STOP_BOARD) for each in steps)
            run.script = partial(_follow, stage, steps, end_ms, samples_reasons, outcome)
            asyncio.run(preparing.run_one(run, stage.choices))
    except FAILURES as error:
        outcome.problem = outcome.problem or message_of(error)
    return outcome


async def _follow(
    stage: Stage,
    steps: Sequence[Timed],
    end_ms: int,
    samples_reasons: bool,
    outcome: Outcome,
    session: Session,
) -> None:
    rig = session.rig
    results = await session.start()
    if session.has_failed:
        raise UserError(next(result.problems[0] for result in results if result.problems))
    outcome.deployed_ms = rig.time.test_ms
    outputs = await sweep_outputs.of_devices(rig)
    sampler = _Sampler(session, outputs if samples_reasons else [], outcome)
    try:
        for each in steps:
            await rig.time.step(sampler.pass_until(each.at_ms))
            await _take(session, stage, each, outcome)
        await rig.time.step(sampler.pass_until(end_ms))
    finally:
        rig.record.update()
        outputs += sweep_outputs.of_program(rig, session.plan.faults)
        outcome.outputs = {output.name: output for output in outputs}
        outcome.periods = {output.name: output.periods_in(rig.record) for output in outputs}
        outcome.readings = {name: list(changes) for name, changes in rig.record.readings.changes.items()}
        outcome.end_ms = rig.time.test_ms


async def _take(session: Session, stage: Stage, timed: Timed, outcome: Outcome) -> None:
    """A fault may make an input fail, as when a command is refused. Raises UserError if the nodes do not start."""
    read = step.from_data(timed.step, Place(stage.folder / plan.FILE), stage.folder)
    time = session.rig.time
    begun_ms, has_failed = time.test_ms, False
    if read.action.starts_pods:
        taken = await session.take(read, _ANY_INCIDENT)
        if session.has_failed and taken.result:
            raise UserError(taken.result.problems[0])
    else:
        try:
            await time.step(read.action.run(session.rig))
        except FAILURES:
            has_failed = True
    outcome.steps.append(Ran(begun_ms, time.test_ms, has_failed))


class _Sampler:
    """Lets time pass, and meanwhile asks the drivers for the reason of each output that may have a new one."""

    def __init__(self, session: Session, outputs: Sequence[Output], outcome: Outcome) -> None:
        self._rig = session.rig
        self._outputs = outputs
        self._outcome = outcome
        self._due_ms = 0
        self._seen: object = None

    async def pass_until(self, end_ms: int) -> None:
        time = self._rig.time
        while time.test_ms < end_ms:
            until_ms = min(end_ms, max(self._due_ms, time.test_ms + 1)) if self._outputs else end_ms
            await asyncio.sleep((until_ms - time.test_ms) / 1000)
            if self._outputs and time.test_ms >= self._due_ms:
                self._due_ms = time.test_ms + _SAMPLE_MS
                await self._sample()

    async def _sample(self) -> None:
        record, now_ms = self._rig.record, self._rig.time.test_ms
        counts = [len(record.readings.changes[output.device]) for output in self._outputs]
        state = counts, len(self._outcome.steps), now_ms // (6 * _SAMPLE_MS)
        if state == self._seen:
            return
        self._seen = state
        for output in self._outputs:
            with suppress(NotYet, *FAILURES):
                report = await self._rig.devices.remote(output.name).report()
                code = str(report.get("reason", ""))
                rule = str(report.get("by", "")) if code in ("rule", "held") else ""
                reason = Reason(now_ms, code, rule, bool(report.get("off_at")))
                self._outcome.reasons.setdefault(output.name, []).append(reason)
