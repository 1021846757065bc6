"""The verb `conformance`: its options, signals, report file and exit code."""

import asyncio
import signal
import sys
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

import click

from kube32.cli.cluster import run_verb
from kube32.cli.errors import CliError
from kube32.cli.output import PATH
from kube32.client.kubeconfig import KubeconfigError
from kube32.formats.disk import write_atomic
from kube32.system.loop import on_signal
from kube32.system.processes import HANGUP

CLUSTERS = "kube32.conformance.clusters"
"""The key in click's `Context.meta` under which `make conformance` passes `suite.Options.clusters`."""


@click.command()
@click.option(
    "--against",
    type=PATH,
    metavar="KUBECONFIG",
    help="Reference cluster (default: a temporary simulator with the same profiles and nodes).",
)
@click.option("--junit", type=PATH, metavar="FILE", help="Write a JUnit XML report.")
@click.option(
    "--only",
    multiple=True,
    metavar="PATTERN",
    help="Run only the areas or scenarios that match this name or glob (see --list); repeatable.",
)
@click.option("--quick", is_flag=True, help="Run only a short, representative set of scenarios.")
@click.option(
    "--jumper",
    metavar="OUT,IN[,CLOCK]",
    help="Also test pins, edges, UART and SPI through a wire from GPIO OUT to GPIO IN. SPI needs the unconnected "
    "GPIO CLOCK. No other pin of a physical board is used.",
)
@click.option(
    "--scenarios",
    type=PATH,
    multiple=True,
    metavar="DIR",
    help="Run your own scenarios from this folder instead of the built-in ones; repeatable.",
)
@click.option("--node", default="", metavar="NAME", help="Compare this node with a simulated node.")
@click.option(
    "--strict",
    is_flag=True,
    help="Fail if a scenario is skipped although it applies to the cluster and needs no further option or "
    "optional service.",
)
@click.option(
    "--disruptive",
    is_flag=True,
    help="Also run the scenarios that modify, drain or add nodes, or fill the cluster to its limits.",
)
@click.option(
    "--rotate-join-token",
    is_flag=True,
    help="Also test the rotation of the join token. This revokes all invitations and copies of worker.kubeconfig.",
)
@click.option(
    "--power-cycle",
    default="",
    metavar="COMMAND",
    help="Also test power loss. COMMAND is a shell command that turns the control plane off and on.",
)
@click.option(
    "--fault",
    default="",
    metavar="COMMAND",
    help="Also run the fault injection scenarios. This shell command causes each fault: it receives an action, "
    "such as power-cut or link-down, and node names.",
)
@click.option(
    "--fault-seed",
    type=click.IntRange(0),
    metavar="N",
    help="With --fault: run only the four fault scenarios that this seed selects. Eight successive seeds cover all 32.",
)
@click.option(
    "--timeout",
    type=click.IntRange(1),
    default=120,
    show_default=True,
    metavar="SECONDS",
    help="Time limit for each request or awaited condition.",
)
@click.option("--list", "list_only", is_flag=True, help="List the scenarios without running them.")
@click.pass_context
def conformance(
    context: click.Context,
    /,
    *,
    against: Path | None,
    junit: Path | None,
    only: Sequence[str],
    node: str,
    strict: bool,
    disruptive: bool,
    power_cycle: str,
    timeout: int,
    list_only: bool,
    scenarios: Sequence[Path] = (),
    fault: str = "",
    fault_seed: int | None = None,
    rotate_join_token: bool = False,
    quick: bool = False,
    jumper: str | None = None,
) -> None:
    """Compare the cluster with the simulator.

    Runs the same scenarios on both, in temporary namespaces, and prints each difference. Exits with 0 if they
    match, 1 if they differ, and 2 if the comparison could not run.
    """
    from kube32.conformance import report, suite
    from kube32.conformance.errors import CannotRun
    from kube32.conformance.runner import Result

    target = context.obj
    options = suite.Options(
        target.kubeconfig,
        target.context,
        against,
        only,
        node,
        strict,
        disruptive,
        power_cycle,
        timeout,
        scenarios,
        fault,
        fault_seed,
        context.meta.get(CLUSTERS, ()),
        rotate_join_token,
        quick,
        jumper,
    )

    def verb() -> int:
        if target.namespace:
            raise CliError("the conformance suite creates its own namespaces: omit --namespace")
        if list_only and junit:
            raise CliError("--list runs nothing: omit --junit")
        if fault_seed is not None and not fault and not list_only:
            raise CliError("--fault-seed needs --fault")
        results: list[Result] = []
        error = "the run was interrupted"
        write_report(
            junit, report.junit(results, error)
        )  # fails early, and replaces the report of an earlier run
        try:
            if list_only:
                for one in suite.matching(options):
                    print(f"{one.name} {suite.missing_flag(one, options)}".rstrip())
            elif number := asyncio.run(until_signal(suite.run(options, results))):
                return 128 + number
            error = ""
        except (CannotRun, KubeconfigError) as cause:
            error = str(cause)
            raise CliError(error) from None
        finally:
            write_report(junit, report.junit(results, error))
        return int(any(result.problems for result in results))

    run_verb(verb)


def write_report(junit: Path | None, content: bytes) -> None:
    """Writes the file of --junit, if one is given. Raises CliError."""
    if junit is None:
        return
    if junit.exists() and not junit.is_file():
        raise CliError(f"--junit {junit}: not a regular file")
    try:
        write_atomic(junit, content, mode=0o644, durable=False)
    except OSError as error:
        raise CliError(f"--junit {junit}: {error.strerror}") from None


async def until_signal(work: Awaitable[None]) -> int:
    """Cancels `work` at a signal, so that it cleans up. Returns the signal's number, or 0."""
    task, received = asyncio.ensure_future(work), 0

    def interrupt(number: int) -> None:
        nonlocal received
        if received and number != signal.SIGINT:  # supervisors signal both the process and its group
            return
        received = number
        task.cancel()
        with suppress(OSError):  # the terminal may be gone
            print("\nInterrupted: cleaning up. Press Ctrl-C again to skip that.", file=sys.stderr)

    for number in (signal.SIGINT, signal.SIGTERM, HANGUP):
        if number != HANGUP or signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            on_signal(number, partial(interrupt, number))
    with suppress(asyncio.CancelledError):
        await task
    return received
