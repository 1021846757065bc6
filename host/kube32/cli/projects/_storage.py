"""Warns of a workload that keeps files on a node without storage. A pod that names its node bypasses the scheduler."""

from collections.abc import Iterator

from kube32.cli import manifests
from kube32.cli.projects._objects import short_title
from kube32.cli.projects.plan import Plan
from kube32.contract import text
from kube32.controllers.node_match import lacks_storage
from kube32.formats import _flash_storage


def warnings(plan: Plan) -> Iterator[str]:
    """It is not refused, because the program may work without its files."""
    nodes = plan.inventory.nodes or {}
    for change in plan.changes:
        if change.node in nodes and lacks_storage(nodes[change.node], manifests.pod_of(change.after) or {}):
            is_python = change.is_main and plan.program and plan.program.script
            remedy = (
                f"Keep small values in {'kube32.state' if is_python else 'saved state'}, or run it on a computer, "
                "a board with a microSD card, or a board with flash storage and current firmware"
            )
            if _flash_storage.is_foreign(nodes[change.node]):
                remedy = f"There, {text.card.flash_foreign(node=change.node)}"
            yield (
                f"{short_title(change.manifest)} uses files, but node {change.node} has no storage, so it cannot "
                f"open them. {remedy}"
            )
