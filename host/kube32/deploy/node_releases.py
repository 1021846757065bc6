"""Refuses a plan that needs a node outside the version window, or one that lacks a module's imports."""

from collections.abc import Iterator
from itertools import chain

from kube32 import __version__
from kube32.client import window
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.contract.devices import DRIVERS, driver_module
from kube32.deploy.plan import Plan
from kube32.formats.wasm_module import parse_module
from kube32.model.devices import home_of
from kube32.model.objects import node_of, spec_of
from kube32.model.releases import is_before, min_release, node_version
from kube32.page import module as page
from kube32.rules import objects as rules


def check(cluster: Cluster, plan: Plan) -> None:
    """Pods that name no node are left to the scheduler. Raises UserError."""
    nodes = plan.inventory.nodes or {}
    for name in sorted(_involved_nodes(plan) & nodes.keys()):
        window.check_node(nodes[name], cluster.version)
    older = {name for name, node in nodes.items() if is_before(node_version(node), __version__)}
    if not older:
        return
    for name, what, module in chain(_pinned_modules(plan), _driver_modules(cluster, plan)):
        version = node_version(nodes.get(name, {}))
        if name in older and is_before(version, min_release(parse_module(module, LIMITS))):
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
    """Yields the node, a title and the module of each new pod but the drivers."""
    for change in plan.changes:
        if change.restarts and change.is_main and plan.program:
            yield change.node, plan.program.name, plan.program.data
        elif change.restarts and change.is_page:
            yield change.node, "the page", page.prebuilt()
    if plan.rules and plan.rules_outcome in ("created", "restarted"):
        yield plan.rules.node, "the rules", rules.module()


def _driver_modules(cluster: Cluster, plan: Plan) -> Iterator[tuple[str, str, bytes]]:
    """Yields the same for the drivers. An older control plane gives a Device its own built-in driver."""
    has_current_drivers = not is_before(cluster.version, __version__)
    for step in plan.steps:
        if not step.restarts:
            continue
        spec, title = spec_of(step.after), f"device/{step.name}"
        if "python" in spec:
            from kube32.python import runtime  # it imports wasmtime, which a project without code never needs

            yield step.node, title, runtime.runtime().data
        elif plan.program and plan.program.main is step.manifest:
            yield step.node, title, plan.program.data
        elif has_current_drivers and not spec.get("image") and spec.get("driver") in DRIVERS:
            yield step.node, title, driver_module(spec["driver"])
