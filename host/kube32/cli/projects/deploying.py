"""Prints a plan, or carries it out. Each step can be repeated, so a second run completes an interrupted one."""

import sys
from collections.abc import Callable

from kube32.cli import deploy, rollout, rules_files
from kube32.cli import rules as rule_sets
from kube32.cli.cluster import Cluster
from kube32.cli.output import print_json
from kube32.cli.projects import planning, removal, values
from kube32.cli.projects.inventory import home_of, rules_of
from kube32.cli.projects.plan import Plan, Step
from kube32.cli.projects.values import Transfer
from kube32.client import simulated_parts
from kube32.formats.objects import name_of, node_of

Report = Callable[[str], None]


def _warn(message: str) -> None:
    print(f"kube32-cli: warning: {message}", file=sys.stderr, flush=True)


async def _transfers(cluster: Cluster, plan: Plan) -> dict[str, Transfer]:
    """Names each value that will be lost, and each whose transfer an interruption would prevent."""
    found = {}
    for step in plan.steps:
        if (transfer := await values.transfer_for(cluster, plan.inventory, step)) is None:
            continue
        found[step.name] = transfer
        if transfer.obstacle:
            _warn(f"device/{step.name} will lose {transfer.value}, because {transfer.obstacle}")
        elif not transfer.is_copied:
            _warn(
                f"device/{step.name} gets {transfer.value} only once it runs; if this command fails, set it again"
            )
    return found


def _outcome(step: Step, transfer: Transfer | None) -> str:
    if not step.moves:
        return step.outcome
    value = f" with {transfer.value}" if transfer and not transfer.obstacle else ""
    return f"moved from {home_of(step.before)} to {step.node or 'another node'}{value}"


def _name_unlisted(plan: Plan) -> None:
    if plan.unlisted:
        _warn(
            f"project {plan.project} no longer lists {', '.join(plan.unlisted)}, which stay in the cluster; "
            "add --prune to remove them"
        )


async def show(cluster: Cluster, plan: Plan, *, as_json: bool) -> None:
    """Prints what `carry_out` would do, with its warnings."""
    transfers = await _transfers(cluster, plan)
    rows = [(f"device/{s.name}", s.outcome, _outcome(s, transfers.get(s.name))) for s in plan.steps]
    for step in plan.steps:
        for warning in step.warnings:
            _warn(f"device/{step.name}: {warning}")
    rows += [(f"rules/{name}", "deleted", "deleted") for name in plan.deleted_rules]
    if plan.rules:
        text = f"{plan.rules_outcome}: {rule_sets.overview(plan.rules)}"
        rows.append((f"rules/{plan.rules.rule_set.name}", plan.rules_outcome, text))
        rules_files.warn(plan.rules, plan.rules_file)
    for device in plan.deleted:
        text = await removal.fate_of(cluster, plan.inventory, device)
        rows.append((f"device/{name_of(device)}", "deleted", text))
    if as_json:
        print_json(
            {"items": [{"object": name, "change": change, "detail": text} for name, change, text in rows]}
        )
    else:
        for name, change, text in rows:
            print(f"{name} {text}" if change == "unchanged" else f"{name} would be {text}", flush=True)
    _name_unlisted(plan)


async def carry_out(cluster: Cluster, plan: Plan, report: Report) -> None:
    """Returns when everything runs. Raises CliError, ApiError."""
    if scripted := [step.manifest for step in plan.steps if "python" in step.manifest["spec"]]:
        from kube32.cli.python import installing  # slow to import

        await installing.prepare(cluster, scripted)
    found, transfers = plan.inventory, await _transfers(cluster, plan)
    if plan.deletes_first:
        await _stop_old_rules(cluster, plan, report)
        await removal.delete_devices(cluster, found, plan.deleted, report)
    elif transfers and plan.rules_outcome == "restarted":  # they could change a value that has been copied
        await _stop_old_rules(cluster, plan, report)
    if plan.plugs_parts:
        wired = [step.after for step in plan.steps if not found.is_down(step.node)]
        for node, parts in (await simulated_parts.plug_everywhere(cluster.client, wired)).items():
            if parts:
                report(f"simulated board {node}: plugged {', '.join(parts)}")
    applied = []
    # Numbers move first, because a second run would not know that they are to follow Devices that have moved.
    steps = sorted(plan.steps, key=lambda step: not (step.moves and rules_of(step.manifest)))
    for step in steps:
        if (transfer := transfers.get(step.name)) and transfer.is_copied:
            await values.copy(cluster, step)
        applied.append(await deploy.apply(cluster, step.manifest, quiet=True))
        if step.outcome != "unchanged" or not rules_of(step.manifest):
            report(f"device/{step.name} {_outcome(step, transfer)}")
    for step, device in zip(steps, applied, strict=True):
        if found.is_down(step.node):
            _warn(f"device/{step.name} is on node {step.node}, which is not Ready")
            continue
        await rollout.wait_for_driver(cluster, device)
        if (transfer := transfers.get(step.name)) and not (transfer.is_copied or transfer.obstacle):
            await values.put_back(cluster, transfer.value)
    for name in plan.deleted_rules:
        await removal.delete_rules(cluster, name, report)
    if plan.rules:
        await _run_rules(cluster, plan, plan.rules.rule_set.name, report)
    if not plan.deletes_first:
        await removal.delete_devices(cluster, found, plan.deleted, report)
    _name_unlisted(plan)


async def _stop_old_rules(cluster: Cluster, plan: Plan, report: Report) -> None:
    for name in plan.deleted_rules:
        await removal.delete_rules(cluster, name, report)
    if plan.rules and plan.rules_outcome == "restarted":
        await rule_sets.stop_for_restart(cluster, plan.rules)


async def _run_rules(cluster: Cluster, plan: Plan, name: str, report: Report) -> None:
    """Compiles them again, now that the Devices have nodes and their drivers can describe themselves."""
    if plan.rules_outcome == "unchanged" and plan.inventory.is_down(node_of(plan.rules_pod)):
        _warn(f"rules/{name} is on node {node_of(plan.rules_pod)}, which is not Ready")
        return
    devices = (await cluster.client.list("Device", cluster.namespace)).items
    compiled = planning.compile_rules(
        plan, name, devices, await rules_files.describe(cluster, devices, plan.text)
    )
    rules_files.warn(compiled, plan.rules_file)
    await rule_sets.run(cluster, compiled, plan.rules_pod, report)
