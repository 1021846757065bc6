"""Warns of a workload that keeps files on a node without storage. A pod that names its node bypasses the scheduler."""

from collections.abc import Iterator

from kube32.boards import flash_storage
from kube32.contract import text
from kube32.controllers.node_match import lacks_storage
from kube32.deploy.plan import Plan
from kube32.operations.objects import short_title
from kube32.project import manifests


def warnings(plan: Plan) -> Iterator[str]:
    """It is not refused, because the program may work without its files."""
    nodes = plan.inventory.nodes or {}
    for change in plan.changes:
        if change.node in nodes and lacks_storage(nodes[change.node], manifests.pod_of(change.after) or {}):
            foreign = flash_storage.is_foreign(nodes[change.node])
            remedy = f"There, {text.card.flash_foreign(node=change.node)}" if foreign else ""
            yield message(plan, short_title(change.manifest), f"node {change.node}", remedy)


def message(plan: Plan, workload: str, place: str, remedy: str = "") -> str:
    """`place` names a node or a board."""
    is_python = plan.program and plan.program.script
    remedy = remedy or (
        f"Keep small values in {'kube32.state' if is_python else 'saved state'}, or run it on a computer, "
        "a board with a microSD card, or a board with flash storage and current firmware"
    )
    return f"{workload} uses files, but {place} has no storage, so it cannot open them. {remedy}"
