"""The subcommand `test`: its options, report file and exit code."""

import asyncio
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from kube32.cli.options import PATH
from kube32.cli.port_options import PortOptions, port_options
from kube32.cli.reported_runs import until_signal, write_report
from kube32.console.errors import UserError
from kube32.console.shared_help import board_help
from kube32.formats.duration import duration_ms
from kube32.formats.user_files import read_once


@click.command("test")
@click.argument("paths", type=PATH, metavar="[DIR | FILE...]", nargs=-1)
@click.option(
    "--board",
    default="",
    metavar="BOARD",
    help=board_help(
        "Also run the steps on the firmware on this computer, as a worker with the limits, pins and parts"
        " of BOARD, and report differences from the simulator."
    ),
)
@click.option(
    "--control-plane",
    default="",
    metavar="BOARD",
    help=board_help("Like --board, but the firmware is also the control plane."),
)
@click.option("--no-simulator", is_flag=True, help="Run only on the firmware.")
@click.option(
    "--profile",
    is_flag=True,
    help="Print an estimate of the time that each request and tick takes on the chip, and of the "
    "functions that take it.",
)
@click.option(
    "--sanitize",
    is_flag=True,
    help="Compile the program with run-time checks for undefined behavior and array bounds.",
)
@click.option(
    "--faults",
    is_flag=True,
    help="Then repeat each test with one fault at each moment that matters, and report each output that a fault "
    "turns on, or that stays off afterwards. With --board or --control-plane, this runs on the firmware.",
)
@click.option(
    "--budget",
    metavar="DURATION",
    help="With --faults: start no further trial after this time, such as 2m, and list what is left out.",
)
@click.option(
    "--coverage",
    type=PATH,
    metavar="FILE",
    help="Write an LCOV file with the lines of C, C++ and Python that the tests execute on the simulator.",
)
@click.option("--junit", type=PATH, metavar="FILE", help="Write a JUnit XML report.")
@click.option(
    "--timeout",
    type=click.FloatRange(0.1, 3600),
    metavar="SECONDS",
    help="Time limit for each step (default: timeout in test.yaml, or 30).",
)
@port_options
@click.pass_context
def run_test(
    context: click.Context,
    /,
    paths: tuple[Path, ...],
    board: str,
    junit: Path | None,
    timeout: float | None,
    control_plane: str = "",
    no_simulator: bool = False,
    profile: bool = False,
    sanitize: bool = False,
    faults: bool = False,
    budget: str | None = None,
    coverage: Path | None = None,
    **cable: Any,
) -> None:
    """Build a project and run its tests, each in a temporary cluster.

    The tests are test.yaml and the files in the folder tests, unless you name some of them.
    Your own clusters and kubeconfig are not used. Logs and screenshots are saved in build/test. Exits with 1 if the
    build or a step fails, a pod crashes or raises an exception, or the firmware differs from the simulator,
    and with 2 if the test could not run.
    """

    from kube32.conformance import report
    from kube32.conformance.runner import Result
    from kube32.testing import reporting, suite
    from kube32.testing.costs import Costs
    from kube32.testing.coverage.measurement import Measurement
    from kube32.testing.coverage.report import clear
    from kube32.testing.preparing import Choices
    from kube32.testing.whole_suite import prepare

    results: list[Result] = []
    costs = Costs(is_profile=profile)
    measurement = Measurement() if coverage else None

    @read_once()
    def test() -> int:
        target = context.obj
        if target.kubeconfig or target.context or target.namespace:
            raise UserError("test creates its own cluster: omit --kubeconfig, --context and --namespace")
        if board and control_plane:
            raise UserError("give either --board or --control-plane")
        cabling = PortOptions(**cable).cabling()
        if no_simulator and cabling:
            raise UserError("--port learns the project's pins from the simulator: omit --no-simulator")
        if no_simulator and not (board or control_plane):
            raise UserError("--no-simulator needs --board or --control-plane")
        if no_simulator and profile:
            raise UserError("--profile counts on the simulator: omit --no-simulator")
        if coverage and no_simulator:
            raise UserError("--coverage counts on the simulator: omit --no-simulator")
        if coverage and profile:
            raise UserError("give either --coverage or --profile, because counting lines distorts the times")
        if faults and cabling:
            raise UserError("--faults needs virtual time, which a board lacks: omit --port")
        budget_s = _budget_s(budget, faults)
        if coverage:
            clear(coverage)
        choices = Choices(board, control_plane, timeout, no_simulator, sanitize, cabling, measurement)
        work = prepare(
            suite.find(paths or [Path()], junit), choices, results, target.findings, costs, budget_s
        )
        return asyncio.run(until_signal(work))

    error = "the run was interrupted"
    if junit and all(path.exists() for path in paths):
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
    if coverage and measurement:
        counted = measurement.finish()
        counted.write(coverage)
        print(f"\n{counted.summary()}\n")
    if profile:
        print(costs.profile(), end="\n\n")
    print(reporting.summary(results))
    raise SystemExit(int(any(result.problems for result in results)))


def _budget_s(budget: str | None, faults: bool) -> float | None:
    """Returns 0 for a sweep without a limit, and None without a sweep. Raises UserError."""
    if budget is None:
        return 0 if faults else None
    if not faults:
        raise UserError("--budget needs --faults")
    if not (budget_ms := duration_ms(budget)):
        raise UserError(f'--budget "{budget}": give a duration, such as 90s or 5m')
    return budget_ms / 1000
