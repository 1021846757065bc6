"""Runs a project's test files, and then the sweep of faults for those that have passed."""

from collections.abc import Awaitable, Sequence
from dataclasses import replace

from kube32.conformance.runner import Result
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.testing import plan, preparing
from kube32.testing.costs import Costs
from kube32.testing.preparing import Choices
from kube32.testing.run import SIDES, Run
from kube32.testing.suite import TestFile


def prepare(
    tests: Sequence[TestFile],
    choices: Choices,
    results: list[Result],
    findings: Findings,
    costs: Costs,
    budget_s: float | None = None,
) -> Awaitable[None]:
    """`budget_s` is that of the sweep, 0 for no limit, and None without a sweep. Raises UserError."""
    plans = [plan.read(test.path) for test in tests]
    if budget_s is not None:
        for test, written in zip(tests, plans, strict=True):
            if written.unmocked == plan.CALL:
                raise UserError(
                    "--faults runs in virtual time, which a real host does not follow", file=test.path
                )
        plans = [replace(written, is_virtual=True) for written in plans]
    runs = preparing.prepare(tests, plans, choices, results, findings, costs)
    for test in tests:
        preparing.remove_earlier_results(test)
    return _run_all(runs, choices, budget_s)


async def _run_all(runs: Sequence[Run], choices: Choices, budget_s: float | None) -> None:
    for each in runs:
        await preparing.run_one(each, choices)
    if budget_s is not None:
        await _sweep(runs, choices, budget_s)


async def _sweep(runs: Sequence[Run], choices: Choices, budget_s: float) -> None:
    from kube32.testing.sweep.scenario import Scenario  # slow to import
    from kube32.testing.sweep.sweeping import SIDE, Sweep

    scenarios = []
    for each in runs:
        name = each.test.name.replace("/", "-").rpartition(".")[0]
        if each.reporter.failed_sides:
            each.reporter.add(
                Result(f"{SIDE}/{name}", skipped="the test has failed without a fault"), "sweep"
            )
            continue
        session = each.sessions.get(SIDES[1]) or each.sessions[SIDES[0]]
        scenarios.append(Scenario.of(session, choices, session.journal, session.journal[-1].ended_ms, name))
    if not scenarios:
        return
    sweep = Sweep(scenarios, budget_s)
    for result in await sweep.run():
        runs[0].reporter.add(result, result.name.partition("/")[2], is_whole_title=True)
    print(*sweep.summary(), sep="\n")
