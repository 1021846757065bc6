"""Runs the trials of a sweep on all cores, within a budget, and reports what they find."""

import asyncio
import multiprocessing
import os
import sys
import time
from collections import Counter
from collections.abc import Callable, Hashable, Sequence
from concurrent.futures import BrokenExecutor, ProcessPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from itertools import zip_longest
from pathlib import Path

from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.formats.duration import human
from kube32.formats.spelling import unknown
from kube32.testing.sweep import faults, findings, intent, moments
from kube32.testing.sweep.faults import Kind, Trial
from kube32.testing.sweep.intent import Intent, Leeway
from kube32.testing.sweep.judge import PROGRAM_LEAD_MS, Comparison, Finding
from kube32.testing.sweep.moments import Schedule
from kube32.testing.sweep.replay import Outcome, prepare_process, replay
from kube32.testing.sweep.scenario import Scenario, Timed

SIDE = "faults"
_PROGRESS_S = 5
_MOST_WORKERS = 61  # Windows allows no more
_LONGEST_DELAY_MS = 2 * 3_600_000


@dataclass(slots=True)
class _Subject:
    """A scenario with all that its undisturbed run has shown."""

    scenario: Scenario
    leeway: Leeway
    intents: dict[str, Intent]
    ignored: set[str]
    trials: list[Trial]
    done: int = 0
    references: dict[int, asyncio.Task[Outcome]] = field(default_factory=dict)
    """By the identity of their schedules."""
    found: list[tuple[Trial, Finding | None, Outcome]] = field(default_factory=list)


class Sweep:
    """`budget_s` is 0 for no limit. With a `share` above 1, so many sweeps divide the cores among themselves."""

    def __init__(self, scenarios: Sequence[Scenario], budget_s: float, share: int = 1) -> None:
        self._scenarios = scenarios
        self._budget_s = budget_s
        self._workers = min(max(1, (os.process_cpu_count() or 1) // share), _MOST_WORKERS)
        self._begun_s = self._told_s = time.monotonic()
        self._total = self._done = self._finding_count = 0
        self.left_out: Counter[Kind] = Counter()
        """The number of the trials of each kind for which the budget had no time."""

    async def run(self) -> list[Result]:
        """Returns a result for each finding, or for each scenario without one. Raises UserError."""
        context = multiprocessing.get_context("spawn")
        self._pool = ProcessPoolExecutor(self._workers, context, initializer=prepare_process)
        try:
            subjects = await asyncio.gather(*map(self._study, self._scenarios))
            rounds = zip_longest(*([(each, trial) for trial in each.trials] for each in subjects))
            pending = [job for jobs in rounds for job in jobs if job]
            self._total = len(pending)
            print(f"{SIDE:10} {self._total} trials on {self._workers} cores", file=sys.stderr, flush=True)
            await asyncio.gather(*(self._work(pending) for _ in range(self._workers)))
            self.left_out = Counter(trial.kind for _, trial in pending)
        except BrokenExecutor:
            raise UserError("a process of the sweep has been killed; the computer may lack memory") from None
        finally:
            self._pool.terminate_workers()
        return [result for each in subjects for result in self._report(each)]

    def summary(self) -> list[str]:
        """Returns the sentences that end the report."""
        count, took = self._finding_count, human(time.monotonic() - self._begun_s)
        lines = [f"The sweep ran {self._done} trials in {took}, and has {count} finding{'s' * (count != 1)}."]
        if self.left_out:
            kinds = ", ".join(f"{kind}s: {count}" for kind, count in self.left_out.items())
            lines.append(f"The budget left out {self.left_out.total()} of {self._total} trials ({kinds}).")
        return lines

    async def _replay(
        self, scenario: Scenario, steps: Sequence[Timed], end_ms: int, *, is_usual: bool
    ) -> Outcome:
        work: Callable[[], Outcome] = partial(replay, scenario.stage, steps, end_ms, samples_reasons=is_usual)
        outcome = await asyncio.get_running_loop().run_in_executor(self._pool, work)
        if is_usual and outcome.problem:
            raise UserError(
                f"the sweep cannot repeat {scenario.name} even without a fault: {outcome.problem}", 1
            )
        return outcome

    async def _study(self, scenario: Scenario) -> _Subject:
        findings.remove_earlier(scenario)
        rule_sets, leeway = intent.rule_sets_of(scenario.subject), intent.leeway_of(scenario.subject)
        end_ms = scenario.end_ms + leeway.settle_ms
        base = await self._replay(scenario, scenario.inputs, end_ms, is_usual=True)
        ignored = _ignored(scenario, base)
        base.periods = {name: periods for name, periods in base.periods.items() if name not in ignored}
        intents = {name: intent.intent_of(name, rule_sets) for name in base.outputs}
        delay_ms = min(max((each.delay_ms for each in intents.values()), default=0), _LONGEST_DELAY_MS)
        schedules = moments.schedules_of(scenario, base, leeway, delay_ms) if base.periods else []
        trials = [trial for each in schedules for trial in faults.trials_at(each, scenario, base, rule_sets)]
        trials.sort(key=lambda trial: list(Kind).index(trial.kind))
        return _Subject(scenario, leeway, intents, ignored, trials)

    async def _work(self, pending: list[tuple[_Subject, Trial]]) -> None:
        while pending and not (self._budget_s and time.monotonic() - self._begun_s >= self._budget_s):
            subject, trial = pending.pop(0)
            outcome = await self._replay(subject.scenario, trial.steps, trial.schedule.end_ms, is_usual=False)
            if len(outcome.steps) < trial.first:
                raise UserError(f"the sweep cannot repeat {subject.scenario.name}: {outcome.problem}", 1)
            found: list[Finding | None] = [None] if outcome.problem else []
            if len(outcome.steps) > trial.last:
                reference = await self._reference(subject, trial.schedule)
                judged = Comparison(trial, outcome, reference, subject.intents, subject.leeway).findings()
                found += [each for each in judged if each.output.name not in subject.ignored]
            subject.found += [(trial, each, outcome) for each in found]
            subject.done += 1
            self._done += 1
            self._tell_progress()

    def _reference(self, subject: _Subject, schedule: Schedule) -> asyncio.Task[Outcome]:
        """It lasts longer than the trials, so that it has the period that one of them may begin early."""
        if id(schedule) not in subject.references:
            lead_ms = PROGRAM_LEAD_MS if subject.leeway.has_program else subject.leeway.settle_ms
            work = self._replay(subject.scenario, schedule.inputs, schedule.end_ms + lead_ms, is_usual=True)
            subject.references[id(schedule)] = asyncio.create_task(work)
        return subject.references[id(schedule)]

    def _tell_progress(self) -> None:
        if time.monotonic() - self._told_s >= _PROGRESS_S:
            self._told_s = time.monotonic()
            done = f"{100 * self._done // self._total:3}%   {self._done} of {self._total} trials"
            print(f"{SIDE:10} {done}", file=sys.stderr, flush=True)

    def _report(self, subject: _Subject) -> list[Result]:
        """Of the findings with the same output, breach and kind of fault, it reports the earliest."""
        name = subject.scenario.name
        groups: dict[Hashable, list[tuple[Trial, Finding | None, Outcome]]] = {}
        for row in sorted(subject.found, key=lambda row: (row[0].schedule.moment.at_ms, row[0].words)):
            trial, finding, _ = row
            groups.setdefault((trial.kind, finding and (finding.output.name, finding.breach)), []).append(row)
        results, files = [], set[Path]()
        for (trial, finding, outcome), *similar in groups.values():
            file = findings.write(subject.scenario, trial, finding, outcome, files)
            files.add(file)
            others = f" {len(similar) + 1} trials have found it." * bool(similar)
            lines = [
                findings.sentence(trial, finding, outcome),
                f"{os.path.relpath(file)} repeats it.{others}",
            ]
            results.append(Result(f"{SIDE}/{file.stem}", problems=lines))
        self._finding_count += len(results)
        skipped = "" if subject.trials else "the project has no output that the sweep can follow"
        if subject.trials and not subject.done:
            skipped = "the budget has ended before its first trial"
        return results or [Result(f"{SIDE}/{name}", skipped=skipped)]


def _ignored(scenario: Scenario, base: Outcome) -> set[str]:
    """Returns the names of the outputs that the field `faults` leaves out. Raises UserError."""
    names = {name: name for name in base.outputs}
    names |= {
        str(each.pin.number): name for name, each in base.outputs.items() if each.pin and not each.pin.board
    }
    for word in scenario.faults.ignored:
        if word not in names:
            raise UserError(f"faults: {unknown('output', word, names)}")
    for number in scenario.faults.active_low:
        if f"GPIO {number}" not in names:
            raise UserError(
                f"faults: the program does not drive GPIO {number}; a Device has the setting `active`"
            )
    return {names[word] for word in scenario.faults.ignored}
