"""The verb `conformance`: its options, signals, report file and exit code."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from kube32.cli.conformance_options import OPTION_SECTIONS, shared_options
from kube32.cli.reported_runs import until_signal, write_report
from kube32.console.errors import UserError
from kube32.console.option_sections import OptionSections

if TYPE_CHECKING:
    from kube32.conformance.runner import Result
    from kube32.conformance.suite import Options

CLUSTERS = "kube32.conformance.clusters"
"""The key in click's `Context.meta` under which `make conformance` passes `suite.Options.clusters`."""


@click.command(cls=OptionSections, sections=OPTION_SECTIONS)
@shared_options()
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
    match, 1 if they differ, a node restarts or a board cannot take part, and 2 if the comparison could not run or
    a node was lost.
    """
    target = context.obj
    options = options_of(
        kubeconfig=target.kubeconfig,
        context=target.context,
        against=against,
        only=only,
        node=node,
        strict=strict,
        disruptive=disruptive,
        power_cycle=power_cycle,
        timeout=timeout,
        scenarios=scenarios,
        fault=fault,
        fault_seed=fault_seed,
        clusters=context.meta.get(CLUSTERS, ()),
        rotate_join_token=rotate_join_token,
        quick=quick,
        jumper=jumper,
    )

    from kube32.conformance import suite

    if target.namespace:
        raise UserError("the conformance suite creates its own namespaces: omit --namespace")
    raise SystemExit(judge(options, junit, list_only, suite.run))


def options_of(timeout: int, **options: Any) -> "Options":
    from kube32.conformance.suite import Options

    return Options(timeout_s=timeout, **options)


def judge(
    options: "Options",
    junit: Path | None,
    list_only: bool,
    run: Callable[["Options", list["Result"]], Awaitable[None]],
) -> int:
    """Lists or runs the scenarios, writes the report, and returns the exit code. Raises UserError."""
    from kube32.conformance import report, suite

    if list_only and junit:
        raise UserError("--list runs nothing: omit --junit")
    if options.fault_seed is not None and not options.fault and not list_only:
        raise UserError("--fault-seed needs --fault")
    results: list[Result] = []
    error = "the run was interrupted"
    write_report(
        junit, report.junit(results, error)
    )  # fails early, and replaces the report of an earlier run
    try:
        if list_only:
            for one in suite.matching(options):
                print(f"{one.name} {suite.missing_flag(one, options)}".rstrip())
        elif number := asyncio.run(until_signal(run(options, results))):
            return 128 + number
        error = ""
    except UserError as cause:
        error = str(cause)
        raise
    finally:
        write_report(junit, report.junit(results, error))
    return int(any(result.problems for result in results))
