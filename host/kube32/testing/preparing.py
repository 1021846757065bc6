"""Reads a project's test, chooses its boards, and builds its programs."""

from collections.abc import Awaitable
from dataclasses import replace
from pathlib import Path

from kube32.boards import catalog
from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.operations.source_lines import SourceLines
from kube32.project.build import build_stripped
from kube32.project.source import Project
from kube32.testing import plan, run
from kube32.testing.cabled.cable import Cabling
from kube32.testing.costs import Costs
from kube32.testing.history import waveforms


def prepare(
    folder: Path,
    board: str,
    control_plane: str,
    timeout_s: float | None,
    results: list[Result],
    findings: Findings,
    junit: Path | None = None,
    *,
    no_simulator: bool = False,
    costs: Costs,
    sanitize: bool = False,
    cabling: Cabling | None = None,
) -> Awaitable[None]:
    """Returns the run, which adds to `results` and `findings`. At most one of the two boards is given.

    Raises UserError.
    """
    project, chosen = Project(folder), board or control_plane
    steps = plan.read(folder / plan.FILE, plan.default_board(project))
    steps = replace(steps, timeout_s=timeout_s or steps.timeout_s)
    if cabling:
        chosen = chosen or steps.hardware
    hardware = _hardware_of(chosen, "--board" if board else "--control-plane") if chosen else steps.hardware
    neighbors = [
        replace(
            each,
            hardware=_hardware_of(each.hardware or plan.default_board(Project(each.folder)), str(each.place)),
        )
        for each in steps.neighbors
    ]
    steps = replace(steps, neighbors=tuple(neighbors))
    lines, output = SourceLines(), folder / "build" / "test"
    if sanitize and not project.is_compiled:
        raise UserError("--sanitize applies only to compiled code")
    try:
        for each in (project, *(Project(neighbor.folder) for neighbor in neighbors)):
            if not (each.has_only_devices or each.is_python):
                lines.add(*build_stripped(each, sanitize=sanitize and each is project))
        for side in run.SIDES:
            histories = waveforms.files_of(waveforms.stem_for(side, output, junit))
            for stale in (*(output / side).glob("*.png"), *histories):
                stale.unlink(missing_ok=True)
    except OSError as error:
        raise UserError(f"{error.filename}: {error.strerror}") from None
    return run.Run(steps, folder, output, lines, results, findings, junit, no_simulator, costs).everywhere(
        chosen, hardware, bool(control_plane), cabling
    )


def _hardware_of(board: str, option: str) -> str:
    """The simulator's --hardware for a board: its name, or "" if it has no pins. Raises UserError."""
    try:
        return board if catalog.board(board, catalog.user_folder()).hardware else ""
    except UserError as error:
        raise UserError(f"{option}: {error}") from None
