"""Prints the actions of a plan, or runs them."""

import sys

from kube32.cli import rules_files
from kube32.cli.cluster import Cluster
from kube32.cli.output import print_json
from kube32.cli.projects import _program, _sequence
from kube32.cli.projects._actions import Report as Report
from kube32.cli.projects._objects import warn as warn
from kube32.cli.projects._safe_edit import modules
from kube32.cli.projects.plan import Plan


async def show(cluster: Cluster, plan: Plan, *, as_json: bool) -> None:
    """Prints what `carry_out` would do, with its warnings."""
    actions = await _sequence.actions_for(cluster, plan, print)
    actions.print_warnings()
    # A run gets these two kinds of warning when it applies the objects.
    for step in plan.steps:
        for warning in step.warnings:
            warn(f"device/{step.name}: {warning}")
    if plan.rules:
        rules_files.warn(plan.rules, plan.rules_file)
    if as_json:
        items = [
            {"object": each.subject, "change": each.change, "detail": each.detail} for each in actions.changes
        ]
        print_json({"items": items})
        return
    for action in actions.changes:
        print(action.describe(is_done=False), flush=True)
    for line in (
        *_program.socket_summary(plan.program),
        *plan.capacity,
    ):  # standard output has only the changes
        print(line, file=sys.stderr)


async def carry_out(cluster: Cluster, plan: Plan, report: Report) -> None:
    """Returns when the Devices and rules run, and the program is applied. Raises CliError, ApiError."""
    actions = await _sequence.actions_for(cluster, plan, report)
    async with modules.released(cluster, plan):
        await actions.run(report)
