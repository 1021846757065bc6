"""The life of one pytest case: its setup, its cluster, its steps and its final checks."""

import asyncio
import contextvars
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import NoReturn

import pytest

from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.formats.user_files import read_once
from kube32.model.objects import Obj
from kube32.pytest import comparing, coverage, rehearsal, settings
from kube32.pytest.bridge import Bridge, Work
from kube32.testing import preparing, step_checks
from kube32.testing.action import Facts, Observation
from kube32.testing.cabled.support import Unsupported
from kube32.testing.costs import Costs
from kube32.testing.incidents import Later
from kube32.testing.parts.recorder import Recorder
from kube32.testing.run import SIDES, Run
from kube32.testing.session import FAILURES, PHYSICAL, Session, Taken, message_of
from kube32.testing.step import Step
from kube32.testing.steps.control_plane import ControlPlane
from kube32.testing.steps.migrate import Migrate
from kube32.testing.steps.waits.base import Wait
from kube32.testing.sweep.scenario import Scenario
from kube32.testing.sweep.sweeping import Sweep

_ANY_INCIDENT = Later(is_next_any=True)
"""A later call may expect any incident, so incidents are judged at the end of the case."""


class StepFailed(AssertionError):
    """A step has failed, as it would in a test file."""


class Case:
    """`engine` is "simulator", "firmware" or "board". The cluster starts at the first call that needs it."""

    def __init__(self, item: pytest.Item, engine: str) -> None:
        self._item = item
        self._engine = engine
        self._choice: str = item.config.option.kube32
        with _failing():
            self._settings = settings.read(item)
        self.file = self._settings.file
        self.bridge = Bridge()
        self.asked_pins: dict[int, str] = {}
        """The GPIOs that the case has read, each with the place of the first call."""
        self.not_on_cable: list[str] = []
        """Why the case's calls that are not steps cannot work on a physical board."""
        self._setup: list[Step] = []
        self._journal: list[Taken] = []
        self._keeps_journal = self._choice == "board" or self._is_swept
        self._run: Run | None = None
        self._choices = preparing.Choices()
        self._facts = Facts({}, has_code=False, has_rules=False)
        self._grants: tuple[Obj, list[Obj]] = ({}, [])
        self._thread = threading.current_thread()
        self._is_explained = False
        self._rehearsal = self._find_rehearsal() if engine == PHYSICAL else None

    @property
    def session(self) -> Session:
        """Deploys the project, unless that has happened."""
        __tracebackhide__ = True
        if self._run is None:
            self._start()
        assert self._run is not None
        if self._engine not in self._run.sessions:
            raise RuntimeError("the cluster of this case has not started")
        return self._run.sessions[self._engine]

    @property
    def is_worker(self) -> bool:
        """Whether the tested board is a worker, with its control plane on this computer."""
        return self._settings.plan.is_worker

    def call[T](self, work: Work[T]) -> T:
        """Has the session do something that is no step. Raises StepFailed."""
        __tracebackhide__ = True
        self._check_usable()
        try:
            return self.bridge.call(work)
        except FAILURES as error:
            raise StepFailed(message_of(error)) from None

    def take(self, step: Step) -> Observation:
        """Raises StepFailed, or ValueError for a step that cannot apply."""
        __tracebackhide__ = True
        if self._run is None and step.action.suits_setup:
            self._setup.append(step)
            return None
        self._check_usable()
        if problem := self._problem_of(step):
            raise ValueError(f"{step.summary}: {problem}")
        is_in_model = self.bridge.depth > 0
        taken = self.call(lambda session: _apply(session, step) if is_in_model else _take(session, step))
        if self._keeps_journal:
            self._journal.append(taken)
        if taken.result:
            self._judge([taken.result])
        return taken.observation

    def explain_failure(self) -> None:
        """Prints the last pin changes, the end of the log and the incidents, unless a failed step has."""
        if self._is_explained or not self.bridge.is_listening:
            return
        result = Result("")
        self.bridge.call(lambda session: session.add_context(result))
        print("\n".join(result.problems))
        self.session.reporter.failed_sides.add(self._engine)

    def finish(self) -> None:
        """Makes the final checks of a case whose function has returned."""
        __tracebackhide__ = True
        self._check_usable()
        session = self.session
        results = self.call(Session.finish)
        problems = [problem for result in results for problem in result.problems]
        problems += self.call(self._unrecorded_pins)
        length_ms = session.rig.time.test_ms
        self.close()
        if self._choice == "both" and not problems:
            problems += self._differences(session)
        if problems:
            pytest.fail("\n".join(problems), pytrace=False)
        if self._is_swept:
            self._sweep(session, length_ms)
        if self._choice == "board" and self._engine != PHYSICAL:
            steps = [taken.step for taken in self._journal]
            found = rehearsal.Rehearsal(self._setup, steps, length_ms, *self._grants, self.not_on_cable)
            self._item.config.stash.setdefault(rehearsal.REHEARSALS, {})[str(self.file.output)] = found

    def close(self) -> None:
        """Ends the cluster, and saves the log and the pin history."""
        results = self._run.reporter.results if self._run else []
        known = len(results)
        with _failing():
            self.bridge.close()
        if problems := [problem for result in results[known:] for problem in result.problems]:
            pytest.fail("\n".join(problems), pytrace=False)

    @property
    def _is_swept(self) -> bool:
        """A case that runs twice is swept once, on the firmware if it runs there."""
        engine = SIDES[1] if self._choice in ("firmware", "both") else SIDES[0]
        return self._settings.budget_s is not None and self._engine == engine

    def _check_usable(self) -> None:
        __tracebackhide__ = True
        if threading.current_thread() is not self._thread:
            raise RuntimeError("a part or another thread can read only now, pin, changes, log and messages")
        _ = self.session
        if self.bridge.is_broken or not self.bridge.is_listening:
            raise RuntimeError("this case cannot continue, because an exception has interrupted a step")

    def _problem_of(self, step: Step) -> str:
        action, plan = step.action, self._settings.plan
        if self.bridge.depth and (action.virtual_ms or action.starts_pods or isinstance(action, Wait)):
            return "a function that `every` or `wait` calls can give inputs, but cannot wait or restart"
        if isinstance(action, ControlPlane) and not plan.is_worker:
            return "this step needs a board that is a worker; add @pytest.mark.kube32(worker=True)"
        if isinstance(action, Migrate) and self._facts.has_code and not plan.may_migrate:
            return "this step needs a second node; add @pytest.mark.kube32(migrates=True)"
        for error in step_checks.unknown_values(
            replace(plan, setup=self._setup, steps=[step]), self._facts.devices, {}
        ):
            return error.message.removeprefix(f"{step.summary}: ")
        return action.problem(self._facts)

    def _start(self) -> None:
        __tracebackhide__ = True
        with read_once():  # the copy keeps the files that it reads for the whole case
            context = contextvars.copy_context()
        try:
            with _failing(is_about_board=self._engine == PHYSICAL):
                self._start_cluster(context)
        except BaseException:
            self._is_explained = True
            raise
        self.session.runs_apart = True
        if self._is_swept and (parts := self.session.rig.parts):
            parts.recorder = Recorder()
        self._judge(self.call(Session.start))
        if self._choice == "board" and self._engine != PHYSICAL:
            self._grants = self.call(rehearsal.grants_in)

    def _start_cluster(self, context: contextvars.Context) -> None:
        plan = replace(self._settings.plan, setup=self._setup)
        preparing.remove_earlier_results(self.file, [self._engine])
        if self._engine == SIDES[0]:
            measurement = coverage.measurement_for(self._item.config, self.file.project)
            self._choices = replace(self._choices, coverage=measurement)
        (run,) = context.run(preparing.prepare, [self.file], [plan], self._choices, [], Findings(), Costs())
        run.script = self.bridge.serve
        self._facts = run.facts or self._facts
        self._run = run
        if self._rehearsal and (cabling := settings.cabling_of(self._item.config)):
            try:
                board = context.run(self._rehearsal.board_test, run, cabling)
            except Unsupported as error:
                self._cannot_run("; ".join(dict.fromkeys(error.causes)))
            self.bridge.start(lambda: run.on_physical(board), context)
            return
        try:
            self._choices = preparing.on_firmware(run.plan) if self._engine == SIDES[1] else self._choices
        except UserError as error:
            self._cannot_run(str(error))
        self.bridge.start(lambda: preparing.run_one(run, self._choices), context)

    def _find_rehearsal(self) -> rehearsal.Rehearsal:
        found = self._item.config.stash.get(rehearsal.REHEARSALS, {}).get(str(self.file.output))
        return found or self._cannot_run(
            "it has not passed on the simulator, which shows the pins that it needs"
        )

    def _cannot_run(self, cause: str) -> NoReturn:
        __tracebackhide__ = True
        self._skip(f"this case cannot run on the {self._engine}: {cause}")

    def _skip(self, message: str) -> NoReturn:
        __tracebackhide__ = True
        if self._item.config.option.kube32_no_skips:
            pytest.fail(message, pytrace=False)
        raise pytest.skip.Exception(message, _use_item_location=True)

    def _judge(self, results: Sequence[Result]) -> None:
        __tracebackhide__ = True
        for result in results:
            if result.problems:
                self._is_explained = True
                raise StepFailed(f"{result.name.partition('/')[2]}: " + "\n".join(result.problems))

    async def _unrecorded_pins(self, session: Session) -> list[str]:
        """A mistyped number would otherwise pass as a pin that never changes."""
        found = [(place, await session.rig.why_unrecorded(pin)) for pin, place in self.asked_pins.items()]
        return [f"{place}: {problem}" for place, problem in found if problem]

    def _differences(self, session: Session) -> list[str]:
        history = session.rig.record.pins
        return comparing.differences(self._item.config, self.file.output, self._engine, history) or []

    def _sweep(self, session: Session, length_ms: int) -> None:
        __tracebackhide__ = True
        workers = getattr(self._item.config, "workerinput", {}).get("workercount", 1)
        with _failing():
            scenario = Scenario.of(session, self._choices, self._journal, length_ms, self.file.case)
            sweep = Sweep([scenario], self._settings.budget_s or 0, share=workers)
            results = asyncio.run(sweep.run())
        print(*sweep.summary(), sep="\n")
        if problems := [problem for result in results for problem in result.problems]:
            pytest.fail("\n".join([*problems, *sweep.summary()]), pytrace=False)
        if results[0].skipped:
            self._skip(f"the sweep of faults has not run: {results[0].skipped}")
        if sweep.left_out:
            self._item.warn(pytest.PytestWarning(" ".join(sweep.summary())))


async def _take(session: Session, step: Step) -> Taken:
    """A case may catch a step's failure, and continue."""
    taken = await session.take(step, _ANY_INCIDENT)
    session.has_failed = False
    return taken


async def _apply(session: Session, step: Step) -> Taken:
    """A model's input is no step of the report."""
    time = session.rig.time
    begun_ms = time.test_ms
    observation = await step.action.run(session.rig)
    return Taken(step, begun_ms, time.test_ms, None, observation)


@contextmanager
def _failing(*, is_about_board: bool = False) -> Iterator[None]:
    """Reports a mistake in the project or the settings without a traceback."""
    __tracebackhide__ = True
    try:
        yield
    except UserError as error:
        message = settings.in_pytests_words(str(error)) if is_about_board else str(error)
        raise pytest.fail.Exception(message, pytrace=False) from None
