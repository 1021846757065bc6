"""Refuses a plan that needs a node outside the version window, or one that lacks a module's imports."""

from collections.abc import Iterator

from kube32 import __version__
from kube32.client import window
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.deploy.plan import Plan
from kube32.formats.wasm_module import parse_module
from kube32.model.devices import home_of
from kube32.model.objects import node_of
from kube32.model.releases import is_before, min_release, node_version
from kube32.page import module as page
from kube32.rules import objects as rules


def check(cluster: Cluster, plan: Plan) -> None:
    """Pods that name no node are left to the scheduler. Raises UserError."""
    nodes = plan.inventory.nodes or {}
    for name in sorted(_involved_nodes(plan) & nodes.keys()):
        window.check_node(nodes[name], cluster.version)
    for name, what, module in _pinned_modules(plan):
        version = node_version(nodes.get(name, {}))
        if is_before(version, __version__) and is_before(version, min_release(parse_module(module, LIMITS))):
            raise UserError(
                f"node {name} runs {version}, which lacks imports of {what}; {window.update_of(nodes[name])}",
                1,
            )


def _involved_nodes(plan: Plan) -> set[str]:
    """Those that get a new pod or new rules, and the Ready ones whose values and files a new pod takes over."""
    targets, sources = set[str](), set[str]()
    for step in plan.steps:
        if step.restarts:
            targets.add(step.node)
            sources.add(home_of(step.before))
    for change in plan.changes:
        if change.restarts:
            targets.add(change.node)
            sources.update(change.homes)
    if plan.rules and plan.rules_outcome != "unchanged":
        targets.add(node_of(plan.rules_pod) if plan.rules_outcome == "configured" else plan.rules.node)
    return targets | {name for name in sources if not plan.inventory.is_down(name)}


def _pinned_modules(plan: Plan) -> Iterator[tuple[str, str, bytes]]:
    """The node, a title and the module of each new pod but the drivers, which check DEVICE_ABI themselves."""
    for change in plan.changes:
        if change.restarts and change.is_main and plan.program:
            yield change.node, plan.program.name, plan.program.data
        elif change.restarts and change.is_page:
            yield change.node, "the page", page.prebuilt()
    if plan.rules and plan.rules_outcome in ("created", "restarted"):
        yield plan.rules.node, "the rules", rules.module()
