"""Compares a project's files with the cluster, and refuses what could not be completed."""

import copy
import re
from http import HTTPStatus
from pathlib import Path

from kube32.cli import rules_files
from kube32.cli.cluster import Cluster
from kube32.cli.device_file import Entry
from kube32.cli.errors import CliError
from kube32.cli.projects import capacity, inventory, owners
from kube32.cli.projects.inventory import Inventory, home_of, project_of, rules_of
from kube32.cli.projects.plan import Options, Plan, Step
from kube32.client.api import ApiError
from kube32.contract import NAMES, text
from kube32.formats.objects import Obj, annotation, labels_of, name_of, node_of, spec_of
from kube32.rules import LABEL, Compiled, RulesError, compile_text, pod_name
from kube32.rules.objects import name_in
from kube32.sdk.projects import DEVICES, RULES

MANAGER = "kube32-cli"


async def make(
    cluster: Cluster, project: str, entries: list[Entry], rules: Path | None, node: str, options: Options
) -> Plan:
    """`node` is "" or the one for everything. Raises CliError, ApiError."""
    plan = Plan(project, await inventory.read(cluster), node=node, plugs_parts=options.plugs_parts)
    _choose_nodes([entry.device for entry in entries], plan.inventory)
    for entry in entries:
        plan.steps.append(await _step(cluster, plan, entry))
    name = _rules_name(rules) if rules else ""
    owners.check_devices(plan, name, options)
    if rules:
        owners.check_rules(plan, name, rules, options)
        await _add_rules(cluster, plan, name, rules, options)
    _add_deletions(plan, name, options)
    owners.check_deletions(plan, name, options)
    await capacity.check(cluster, plan)
    return plan


def _rules_name(file: Path) -> str:
    try:
        return name_in(file)
    except RulesError as error:
        raise CliError(str(error)) from None


def bind(device: Obj, node: str) -> None:
    """Puts a Device on a node, whatever its spec selected."""
    device.setdefault("spec", {}).pop("nodeSelector", None)
    device["spec"]["nodeName"] = node


def label(obj: Obj, project: str) -> Obj:
    """Makes an object part of a project, unless that is "". Returns it."""
    if project:
        obj["metadata"]["labels"] = {**labels_of(obj), NAMES.label_project: project}
    return obj


def _boards(found: Inventory) -> set[str]:
    return {name for name, node in (found.nodes or {}).items() if annotation(node, NAMES.ann_hardware)}


def _choose_nodes(devices: list[Obj], found: Inventory) -> None:
    """A Device without a node stays where it is, or joins the project's others, or takes the only board."""
    unbound = [d for d in devices if not node_of(d) and not spec_of(d).get("nodeSelector")]
    for device in unbound:
        if node := node_of(found.devices.get(name_of(device), {})):
            bind(device, node)
    if not (unbound := [device for device in unbound if not node_of(device)]):
        return
    candidates = {node_of(device) for device in devices} - {""} or _boards(found)
    if not candidates and found.nodes is None:
        raise CliError(f"you may not list the nodes: give --node, or set node in {DEVICES}", 1)
    if not candidates:
        raise CliError(
            "no node of this cluster has pins; add a board, or simulate one: kube32-sim up --hardware devkit",
            1,
        )
    if len(candidates) > 1:
        raise CliError(
            f"the Device {name_of(unbound[0])} could be wired to {' or '.join(sorted(candidates))}: "
            f"give --node, or set its nodeName in {DEVICES}"
        )
    for device in unbound:
        bind(device, min(candidates))


async def _step(cluster: Cluster, plan: Plan, entry: Entry) -> Step:
    """Has the API server validate a Device."""
    device, nodes = entry.device, plan.inventory.nodes
    before, warnings = plan.inventory.devices.get(name_of(device), {}), list[str]()
    if nodes is not None and node_of(device) not in ("", *nodes):
        advice = "; to move the project to another node, give --node" * bool(before and plan.project)
        raise CliError(f"node {node_of(device)} not found; the nodes are {', '.join(nodes)}{advice}", 1)
    try:
        after = await cluster.client.apply(
            "Device", device, cluster.namespace, manager=MANAGER, dry_run=True, warn=warnings.append
        )
    except ApiError as error:
        if error.code in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN) or error.is_temporary:
            raise
        if error.code != HTTPStatus.UNSUPPORTED_MEDIA_TYPE:  # an older board, without server-side apply
            raise CliError(f"{entry.place}: {error.message}") from None
        after = device
    return Step(device, entry.place, before, after, _node_for(after, before, nodes), tuple(warnings))


def _node_for(device: Obj, before: Obj, nodes: dict[str, Obj] | None) -> str:
    """A Device with a selector keeps its node while that matches."""
    if node_of(device) or nodes is None:
        return node_of(device) or home_of(before)
    selector = spec_of(device).get("nodeSelector", {}).items()
    matching = [name for name, node in nodes.items() if selector <= labels_of(node).items()]
    return home_of(before) if home_of(before) in matching else matching[0] if len(matching) == 1 else ""


async def _add_rules(cluster: Cluster, plan: Plan, name: str, file: Path, options: Options) -> None:
    plan.rules_file, plan.text = file, rules_files.read(file)
    _adopt_unnamed_rules(plan, name)
    devices = _as_the_rules_see_them(plan, name, options)
    changed = {step.name for step in plan.steps if step.restarts}
    running = [device for key, device in plan.inventory.devices.items() if key not in changed]
    plan.rules = compile_rules(plan, name, devices, await rules_files.describe(cluster, running, plan.text))
    for number in plan.rules.numbers:
        if not node_of(number):
            raise CliError(f"{file}: {name_of(number)} could be on several nodes; set its 'node'")
        plan.steps.append(await _step(cluster, plan, Entry(number, str(file))))
    for obj in (plan.rules.summary, plan.rules.pod):
        current = await cluster.found(obj["kind"], name_of(obj))
        if current is not None and rules_of(current) != name:
            taken = f"{obj['kind'].lower()}/{pod_name(name)}"
            raise CliError(f"{taken} exists and is not part of these rules; set another 'name'", 1)
        if current is None or obj is plan.rules.summary:
            await _validate(cluster, obj)


def _adopt_unnamed_rules(plan: Plan, name: str) -> None:
    """Rules without an owner are an earlier version of the file if they have its default name and its numbers."""
    found, default = plan.inventory, Path(RULES).stem
    summary = found.summaries.get(default)
    if not plan.project or summary is None or name in found.summaries or project_of(summary):
        return
    numbers = [device for device in found.devices.values() if rules_of(device) == default]
    is_related = not owners.is_unrelated(summary, {step.name for step in plan.steps})
    if is_related and set(map(name_of, numbers)) & set(re.findall(r"([\w-]+)[\"']?\s*:", plan.text)):
        for obj in (summary, *numbers):
            label(obj, plan.project)


async def _validate(cluster: Cluster, obj: Obj) -> None:
    try:
        await cluster.client.apply(obj["kind"], obj, cluster.namespace, manager=MANAGER, dry_run=True)
    except ApiError as error:
        # The limit of pods is checked later, without those that the plan deletes.
        if "pods" not in error.message or not error.has_cause(text.causes.capacity_exceeded()):
            raise


def compile_rules(plan: Plan, name: str, devices: list[Obj], descriptions: dict[str, Obj]) -> Compiled:
    """The objects have the project's label. Rules that are applied by themselves keep the one they have."""
    found = plan.inventory
    homes = {step.node for step in plan.steps} - {""} or _boards(found) or set(found.nodes or ())
    fallback = min(homes) if (plan.steps and homes) or len(homes) == 1 else ""
    try:
        compiled = compile_text(plan.text, plan.rules_file, devices, descriptions, plan.node, fallback)
    except RulesError as error:
        raise CliError(str(error)) from None
    for obj in compiled.objects:
        label(obj, plan.project or project_of(found.summaries.get(name, {})))
    return compiled


def _as_the_rules_see_them(plan: Plan, name: str, options: Options) -> list[Obj]:
    """The Devices after the deployment, and the numbers that the rules may keep."""
    listed = {step.name: step for step in plan.steps}
    left = {home_of(step.before) for step in plan.steps} - {step.node for step in plan.steps}
    devices = [step.after | {"status": {"nodeName": step.node}} for step in plan.steps]
    for device in devices:  # a number that has moved to devices.yaml is an ordinary Device
        device["metadata"] = {"name": name_of(device)}
    for device in plan.inventory.devices.values():
        if name_of(device) in listed:
            continue
        is_own = bool(plan.project) and project_of(device) == plan.project
        if rules_of(device) == name or (rules_of(device) and is_own):
            number = copy.deepcopy(device)
            number["metadata"]["labels"][LABEL] = name
            is_gone = plan.inventory.nodes is not None and node_of(device) not in plan.inventory.nodes
            if is_gone or node_of(device) in left:  # it follows the Devices
                number["spec"].pop("nodeName", None)
            devices.append(number)
        elif not (is_own and options.prune):
            devices.append(device)
    return devices


def _add_deletions(plan: Plan, name: str, options: Options) -> None:
    """The rules' unused numbers always go, and so do the project's rules under an earlier name."""
    found, listed = plan.inventory, {step.name for step in plan.steps}

    def is_own(obj: Obj) -> bool:
        return bool(plan.project) and project_of(obj) == plan.project

    for rules, summary in found.summaries.items():
        if rules != name and is_own(summary):
            if name or options.prune:
                plan.deleted_rules.append(rules)
            else:
                plan.unlisted.append(f"rules/{rules}")
    for device in found.devices.values():
        if name_of(device) in listed:
            continue
        is_number = bool(name and rules_of(device)) and (rules_of(device) == name or is_own(device))
        if is_number or (is_own(device) and options.prune):
            plan.deleted.append(device)
        elif is_own(device):
            plan.unlisted.append(f"device/{name_of(device)}")
