"""Prints the actions of a plan, or runs them."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from kube32.client.cluster import Cluster
from kube32.console.output import print_json
from kube32.deploy import notes, sequence
from kube32.deploy.actions import Report
from kube32.deploy.plan import Plan
from kube32.deploy.safe_edit import modules
from kube32.project import program


async def show(cluster: Cluster, plan: Plan, *, as_json: bool) -> None:
    """Prints what `carry_out` would do, with its warnings."""
    actions = await sequence.actions_for(cluster, plan, print)
    cluster.findings.extend(actions.findings)
    # A run gets these two kinds of warning when it applies the objects.
    for step in plan.steps:
        cluster.findings.extend(step.warnings)
    if plan.rules:
        cluster.findings.extend(notes.without_shown(plan, plan.rules.rule_set.warnings))
    if as_json:
        items = [
            {"object": each.subject, "change": each.change, "detail": each.detail} for each in actions.changes
        ]
        print_json({"items": items})
        return
    with _counting_unchanged(plan, partial(print, flush=True)) as report:
        for action in actions.changes:
            report(action.describe(is_done=False))
    for line in (
        *program.socket_summary(plan.program),
        *plan.capacity,
    ):  # standard output has only the changes
        print(line, file=sys.stderr)


async def carry_out(cluster: Cluster, plan: Plan, report: Report) -> None:
    """Returns when the Devices and rules run, and the program is applied. Raises UserError, ApiError."""
    with _counting_unchanged(plan, report) as brief:
        actions = await sequence.actions_for(cluster, plan, brief)
        async with modules.released(cluster, plan):
            await actions.run(brief, cluster.findings)


@contextmanager
def _counting_unchanged(plan: Plan, report: Report) -> Iterator[Report]:
    """On a terminal, one last line replaces those of a project's unchanged objects. Scripts get them all."""
    if not (plan.project and sys.stdout.isatty()):
        yield report
        return
    unchanged = list[str]()

    def brief(line: str) -> None:
        detail = line.partition(" ")[2]
        if detail.partition(":")[0] == "unchanged":
            unchanged.append(line)
        else:
            report(line)

    yield brief
    if unchanged:
        report(f"{len(unchanged)} object{'s' * (len(unchanged) > 1)} unchanged")
