"""Reads a project's tests, chooses their boards, and builds their programs."""

import contextvars
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.boards import catalog
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.operations.source_lines import SourceLines
from kube32.project.build import build_stripped
from kube32.project.source import Project
from kube32.testing import plan, run
from kube32.testing.boards import default_board
from kube32.testing.cabled.cable import Cabling
from kube32.testing.costs import Costs
from kube32.testing.coverage.measurement import Measurement, check_language
from kube32.testing.reporting import Reporter
from kube32.testing.session import PHYSICAL
from kube32.testing.suite import TestFile


@dataclass(frozen=True, slots=True)
class Choices:
    """The options of `kube32-cli test`. At most one of the two boards is given."""

    board: str = ""
    control_plane: str = ""
    timeout_s: float | None = None
    no_simulator: bool = False
    sanitize: bool = False
    cabling: Cabling | None = None
    coverage: Measurement | None = None


def prepare(
    tests: Sequence[TestFile],
    plans: Sequence[plan.Plan],
    choices: Choices,
    results: list[Result],
    findings: Findings,
    costs: Costs,
) -> list[run.Run]:
    """Returns the runs of a project's tests, which add to `results` and `findings`.

    It checks all plans first, so a mistake in any of them raises UserError before a test runs.
    """
    chosen = choices.board or choices.control_plane
    if chosen:
        _hardware_of(chosen, _option_of(choices))  # fails before the build
    if choices.coverage:
        check_language(tests[0].project)
    lines = _build(tests[0].project, plans, sanitize=choices.sanitize)
    needs_default = not (chosen or all(each.hardware for each in plans))
    default = default_board(tests[0].project) if needs_default else ""
    runs = []
    for test, written in zip(tests, plans, strict=True):
        steps = _completed(written, default, choices.timeout_s)
        note = f"the test's board is a {default}; to choose another, set hardware in {test.name}"
        reporter = Reporter(test, [*steps.setup, *steps.steps], results)
        has_default = bool(default) and not written.hardware
        runs.append(run.Run(steps, test, lines, reporter, note * has_default, findings, costs=costs))
    for each in runs:
        each.check()
        if choices.coverage:
            each.measure(choices.coverage, sanitize=choices.sanitize)
    return runs


def silent_run(folder: Path, written: plan.Plan) -> run.Run:
    """Returns a run that prints and saves nothing, for a project that is already built. Raises UserError."""
    test = TestFile(folder / plan.FILE)
    reporter = Reporter(test, (), [], is_silent=True)
    return run.Run(_completed(written, "", None), test, SourceLines(), reporter, saves_files=False)


async def run_one(each: run.Run, choices: Choices) -> None:
    """Raises UserError."""
    board = choices.board or choices.control_plane or (each.plan.hardware if choices.cabling else "")
    hardware = _hardware_of(board, _option_of(choices)) if board else each.plan.hardware
    each.no_simulator = choices.no_simulator
    await each.everywhere(board, hardware, bool(choices.control_plane), choices.cabling)


def on_firmware(written: plan.Plan) -> Choices:
    """Returns the choices that run a test only on the firmware of its board. Raises UserError if there is none."""
    _hardware_of(written.hardware, "hardware")
    if written.is_worker:
        return Choices(board=written.hardware, no_simulator=True)
    return Choices(control_plane=written.hardware, no_simulator=True)


def build_normally(folder: Path, written: plan.Plan) -> None:
    """Builds the modules that another process deploys, which knows of no special build. Raises UserError."""
    contextvars.Context().run(_build, folder, [written], sanitize=False)


def _build(folder: Path, plans: Sequence[plan.Plan], *, sanitize: bool) -> SourceLines:
    """Builds the compiled programs of the project and its neighbors. Raises UserError."""
    project, lines = Project(folder), SourceLines()
    if sanitize and not project.is_compiled:
        raise UserError("--sanitize applies only to compiled code")
    neighbors = dict.fromkeys(neighbor.folder for each in plans for neighbor in each.neighbors)
    try:
        for each in (project, *map(Project, neighbors)):
            if not (each.has_only_devices or each.is_python):
                lines.add(*build_stripped(each, sanitize=sanitize and each is project))
    except OSError as error:
        raise UserError(f"{error.filename}: {error.strerror}") from None
    return lines


def _completed(written: plan.Plan, default: str, timeout_s: float | None) -> plan.Plan:
    """Fills in the boards and the timeout. Raises UserError."""
    neighbors = tuple(
        replace(each, hardware=_hardware_of(each.hardware or default_board(each.folder), str(each.place)))
        for each in written.neighbors
    )
    hardware = written.hardware or default
    return replace(written, hardware=hardware, timeout_s=timeout_s or written.timeout_s, neighbors=neighbors)


def remove_earlier_results(test: TestFile, sides: Sequence[str] = (*run.SIDES, PHYSICAL)) -> None:
    """Raises UserError."""
    try:
        for side in sides:
            test.files_of(side).remove()
            for screenshot in (test.output / side).glob("*.png"):
                screenshot.unlink(missing_ok=True)
    except OSError as error:
        raise UserError(f"{error.filename}: {error.strerror}") from None


def _option_of(choices: Choices) -> str:
    return "--board" if choices.board else "--control-plane"


def _hardware_of(board: str, option: str) -> str:
    """The simulator's --hardware for a board: its name, or "" if it has no pins. Raises UserError."""
    try:
        return board if catalog.board(board, catalog.user_folder()).hardware else ""
    except UserError as error:
        raise UserError(f"{option}: {error}") from None
