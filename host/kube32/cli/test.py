"""The subcommand `test`: its options, report file and exit code."""

import asyncio
from contextlib import suppress
from pathlib import Path

import click

from kube32.cli.conformance import until_signal, write_report
from kube32.cli.options import PATH
from kube32.console.errors import UserError
from kube32.formats.user_files import read_once
from kube32.project.source import Project


@click.command("test")
@click.argument("folder", type=PATH, metavar="[DIR]", default=Path())
@click.option(
    "--board",
    default="",
    metavar="BOARD",
    help="Also run the steps on the firmware of a simulated board, such as cardputer, and report "
    "differences.",
)
@click.option(
    "--control-plane",
    default="",
    metavar="BOARD",
    help="Like --board, but the board, such as devkit, is also the control plane.",
)
@click.option("--junit", type=PATH, metavar="FILE", help="Write a JUnit XML report.")
@click.option(
    "--timeout",
    type=click.FloatRange(0.1, 3600),
    metavar="SECONDS",
    help="Time limit for each step (default: timeout in test.yaml, or 30).",
)
@click.pass_context
def run_test(
    context: click.Context,
    folder: Path,
    board: str,
    junit: Path | None,
    timeout: float | None,
    control_plane: str = "",
) -> None:
    """Build a project and run its test.yaml in a temporary cluster.

    A compiled program is built first.
    Your own clusters and kubeconfig are not used. Screenshots are saved in build/test. Exits with 1 if the
    build or a step fails, a pod crashes or raises an exception, or the firmware differs from the simulator,
    and with 2 if the test could not run.
    """
    from dataclasses import replace

    from kube32.conformance import report
    from kube32.conformance.runner import Result
    from kube32.operations.source_lines import SourceLines
    from kube32.project.build import build_stripped
    from kube32.testing import plan, run

    results: list[Result] = []

    @read_once()
    def test() -> int:
        target = context.obj
        if target.kubeconfig or target.context or target.namespace:
            raise UserError("test creates its own cluster: omit --kubeconfig, --context and --namespace")
        if board and control_plane:
            raise UserError("give either --board or --control-plane")
        project, chosen = Project(folder), board or control_plane
        steps = plan.read(folder / plan.FILE, plan.default_board(project))
        steps = replace(steps, timeout_s=timeout or steps.timeout_s)
        hardware = (
            _hardware_of(chosen, "--board" if board else "--control-plane") if chosen else steps.hardware
        )
        neighbors = [
            replace(
                each,
                hardware=_hardware_of(each.hardware or plan.default_board(Project(each.folder)), each.place),
            )
            for each in steps.neighbors
        ]
        steps = replace(steps, neighbors=tuple(neighbors))
        lines, output = SourceLines(), folder / "build" / "test"
        try:
            for each in (project, *(Project(neighbor.folder) for neighbor in neighbors)):
                if not (each.has_only_devices or each.is_python):
                    lines.add(*build_stripped(each))
            for side in run.SIDES:
                for stale in (output / side).glob("*.png"):
                    stale.unlink()
        except OSError as error:
            raise UserError(f"{error.filename}: {error.strerror}") from None
        work = run.Run(steps, folder, output, lines, results).everywhere(
            chosen, hardware, bool(control_plane)
        )
        return asyncio.run(until_signal(work))

    error = "the run was interrupted"
    if junit and folder.is_dir():
        with suppress(OSError):  # reported when the file is written
            junit.parent.mkdir(parents=True, exist_ok=True)
    write_report(junit, report.junit(results, error, "kube32-test"))  # replaces the report of an earlier run
    try:
        if signal_number := test():
            raise SystemExit(128 + signal_number)
        error = ""
    except UserError as cause:
        error = str(cause)
        raise
    finally:
        write_report(junit, report.junit(results, error, "kube32-test"))
    print(run.summary(results))
    raise SystemExit(int(any(result.problems for result in results)))


def _hardware_of(board: str, option: str) -> str:
    """The simulator's --hardware for a board: its name, or "" if it has no pins. Raises UserError."""
    from kube32.boards import catalog

    try:
        return board if catalog.board(board, catalog.user_folder()).hardware else ""
    except UserError as error:
        raise UserError(f"{option}: {error}") from None
