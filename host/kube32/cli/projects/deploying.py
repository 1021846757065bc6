"""Prints a plan, or carries it out. Each step can be repeated, so a second run completes an interrupted one."""

from collections.abc import Callable

from kube32.cli import _entity_checks, rollout, rules_files
from kube32.cli import _rule_pods as rule_sets
from kube32.cli.cluster import Cluster
from kube32.cli.modules import push
from kube32.cli.output import print_json
from kube32.cli.projects import _deletions, _objects, _outputs, _replacing, planning, removal, values
from kube32.cli.projects._change import Change
from kube32.cli.projects._objects import warn
from kube32.cli.projects.inventory import home_of, rules_of
from kube32.cli.projects.plan import Plan, Step
from kube32.cli.projects.values import Transfer
from kube32.client import simulated_parts
from kube32.formats._projects import WORKLOADS
from kube32.formats.objects import name_of, node_of

Report = Callable[[str], None]
# These are applied after the Devices and rules. All other kinds come first, because pods refer to them.
_LAST_KINDS = (*WORKLOADS, "Service", "Ingress")


async def _transfers(cluster: Cluster, plan: Plan) -> dict[str, Transfer]:
    """Names each value that will be lost, and each whose transfer an interruption would prevent."""
    found = {}
    for step in plan.steps:
        if (transfer := await values.transfer_for(cluster, plan.inventory, step)) is None:
            continue
        found[step.name] = transfer
        if transfer.obstacle:
            warn(f"device/{step.name} will lose {transfer.value}, because {transfer.obstacle}")
        elif not transfer.is_copied:
            warn(
                f"device/{step.name} gets {transfer.value} only once it runs; if this command fails, set it again"
            )
    return found


def _outcome(step: Step, transfer: Transfer | None) -> str:
    if not step.moves:
        return step.outcome
    value = f" with {transfer.value}" if transfer and not transfer.obstacle else ""
    return f"moved from {home_of(step.before)} to {step.node or 'another node'}{value}"


async def _move(cluster: Cluster, plan: Plan) -> _replacing.Move | None:
    """Warns of what cannot follow the project to its new node, and of what cannot be stopped on the old one."""
    found, move = plan.inventory, await _replacing.move_of(cluster, plan)
    left = {home_of(step.before) for step in plan.steps if step.moves} | {move.source if move else ""}
    for node in sorted(left & (found.nodes or {}).keys()):
        if found.is_down(node):
            warn(f"the project may also run on node {node}, with its outputs on, until that reconnects")
    if move and move.obstacle:
        warn(f"the program will lose any saved state, because {move.obstacle}")
    return move


def _row(plan: Plan, change: Change, move: _replacing.Move | None) -> tuple[str, str, str]:
    """The object, the change in a word, and the change with the program's place."""
    is_new_pod = change.kind == "Pod" and change.is_main
    outcome = text = "created" if is_new_pod else _objects.outcome(change.before, change.after)
    if change.is_main and move and (plan.steps or move.has_state):
        outcome = "moved"
        text = f"moved from {move.source} to {change.node}{' with its saved state' if move.has_state else ''}"
    elif change.is_main and plan.steps:
        is_offline = change.node in {step.node for step in plan.steps}
        text += (
            f": on node {change.node}{', also offline' if is_offline else ''}"
            if change.node
            else ": on any node"
        )
    return _objects.title(change.manifest), outcome, text


def _print_warnings(plan: Plan) -> None:
    for warning in plan.warnings:
        warn(warning)
    if plan.unlisted:
        warn(
            f"project {plan.project} no longer lists {', '.join(plan.unlisted)}; "
            "unlisted objects stay in the cluster until you add --prune"
        )


async def show(cluster: Cluster, plan: Plan, *, as_json: bool) -> None:
    """Prints what `carry_out` would do, with its warnings."""
    transfers = await _transfers(cluster, plan)
    rows = [(f"device/{s.name}", s.outcome, _outcome(s, transfers.get(s.name))) for s in plan.steps]
    for step in plan.steps:
        for warning in step.warnings:
            warn(f"device/{step.name}: {warning}")
    rows += [(f"rules/{name}", "deleted", "deleted") for name in plan.deleted_rules]
    if plan.rules:
        text = f"{plan.rules_outcome}: {rule_sets.overview(plan.rules)}"
        rows.append((f"rules/{plan.rules.rule_set.name}", plan.rules_outcome, text))
        rules_files.warn(plan.rules, plan.rules_file)
    for device in plan.deleted:
        text = await removal.fate_of(cluster, plan.inventory, device)
        rows.append((f"device/{name_of(device)}", "deleted", text))
    move = await _move(cluster, plan)
    rows += [_row(plan, change, move) for change in plan.changes]
    rows += [
        (_deletions.title(o), "deleted", removal._fate_of_other(plan.inventory, o))
        for o in plan.deleted_others
    ]
    rows += [(_deletions.title(o), "kept", _deletions.kept_for(o, plan.project)) for o in plan.released]
    if as_json:
        print_json(
            {"items": [{"object": name, "change": change, "detail": text} for name, change, text in rows]}
        )
    else:
        for name, change, text in rows:
            print(f"{name} {text}" if change == "unchanged" else f"{name} would be {text}", flush=True)
    _print_warnings(plan)


async def carry_out(cluster: Cluster, plan: Plan, report: Report) -> None:
    """Returns when the Devices and rules run, and the program is applied. Raises CliError, ApiError."""
    found, transfers = plan.inventory, await _transfers(cluster, plan)
    move = await _move(cluster, plan)

    async def apply(changes: list[Change]) -> None:
        for change in changes:
            await _replacing.apply(cluster, plan, change, move if change.is_main else None)
            name, _, text = _row(plan, change, move)
            report(f"{name} {text}")

    await _push_modules(cluster, plan)
    await apply([change for change in plan.changes if change.kind == "Namespace"])
    await apply([change for change in plan.changes if change.kind not in ("Namespace", *_LAST_KINDS)])
    await removal._delete_others(
        cluster, found, [o for o in plan.deleted_others if o["kind"] in _LAST_KINDS], report
    )
    for change in plan.changes:
        if change.stops_first:
            await _replacing.stop(cluster, found, change)
            report(f"{_objects.title(change.manifest)} stopped until the Devices and rules run")
    if plan.deletes_first:
        await _stop_old_rules(cluster, plan, report)
        await removal.delete_devices(cluster, found, plan.deleted, report)
    elif transfers and plan.rules_outcome == "restarted":  # they could change a value that has been copied
        await _stop_old_rules(cluster, plan, report)
    await _run_devices(cluster, plan, transfers, report)
    for name in plan.deleted_rules:
        await removal.delete_rules(cluster, name, report)
    if plan.rules:
        await _run_rules(cluster, plan, plan.rules.rule_set.name, report)
    if not plan.deletes_first:
        await removal.delete_devices(cluster, found, plan.deleted, report)
    await apply([change for change in plan.changes if change.kind in _LAST_KINDS])
    await removal._delete_others(
        cluster, found, [o for o in plan.deleted_others if o["kind"] not in _LAST_KINDS], report
    )
    await removal._release(cluster, found, plan.project, plan.released, report)
    _print_warnings(plan)


async def _push_modules(cluster: Cluster, plan: Plan) -> None:
    """A workload's template has its module inline."""
    program = plan.program
    scripted = [step.manifest for step in plan.steps if "python" in step.manifest["spec"]]
    if program and program.script and plan.main:
        scripted.append(program.main)
    if scripted:
        from kube32.cli.python import installing  # slow to import

        await installing.prepare(cluster, scripted)
    if program and program.main["kind"] in ("Pod", "Device") and not (program.script or program.flags.embed):
        await push(cluster, program.file, program.name)


async def _run_devices(cluster: Cluster, plan: Plan, transfers: dict[str, Transfer], report: Report) -> None:
    found = plan.inventory
    if plan.plugs_parts and plan.steps:
        wired = [step.after for step in plan.steps if not (step.may_wait or found.is_down(step.node))]
        for node, parts in (await simulated_parts.plug_everywhere(cluster.client, wired)).items():
            if parts:
                report(f"simulated board {node}: plugged {', '.join(parts)}")
    applied = []
    # Numbers move first, because a second run would not know that they are to follow Devices that have moved.
    steps = sorted(plan.steps, key=lambda step: not (step.moves and rules_of(step.manifest)))
    for step in steps:
        if (transfer := transfers.get(step.name)) and transfer.is_copied:
            await values.copy(cluster, step)
        if step.moves and step.before["spec"].get("image") and not found.is_down(home_of(step.before)):
            for warning in await _outputs.turn_off(cluster.client, step.before):
                warn(warning)
        applied.append(await _objects.apply(cluster, step.manifest, step.before))
        if step.outcome != "unchanged" or not rules_of(step.manifest):
            report(f"device/{step.name} {_outcome(step, transfer)}")
    for step, device in zip(steps, applied, strict=True):
        if step.may_wait and step.name not in (
            *transfers,
            *(plan.rules.rule_set.devices if plan.rules else ()),
        ):
            continue
        if found.is_down(step.node):
            warn(f"device/{step.name} is on node {step.node}, which is not Ready")
            continue
        await rollout.wait_for_driver(cluster, device)
        for warning in await _entity_checks.warnings(cluster.client, device):
            warn(f"device/{step.name}: {warning}")
        if (transfer := transfers.get(step.name)) and not (transfer.is_copied or transfer.obstacle):
            await values.put_back(cluster, transfer.value)


async def _stop_old_rules(cluster: Cluster, plan: Plan, report: Report) -> None:
    for name in plan.deleted_rules:
        await removal.delete_rules(cluster, name, report)
    if plan.rules and plan.rules_outcome == "restarted":
        await rule_sets.stop_for_restart(cluster, plan.rules)


async def _run_rules(cluster: Cluster, plan: Plan, name: str, report: Report) -> None:
    """Compiles them again, now that the Devices have nodes and their drivers can describe themselves."""
    if plan.rules_outcome == "unchanged" and plan.inventory.is_down(node_of(plan.rules_pod)):
        warn(f"rules/{name} is on node {node_of(plan.rules_pod)}, which is not Ready")
        return
    devices = (await cluster.client.list("Device", cluster.namespace)).items
    compiled = planning.compile_rules(
        plan, name, devices, await rules_files.describe(cluster, devices, plan.text)
    )
    rules_files.warn(compiled, plan.rules_file)
    await rule_sets.run(cluster, compiled, plan.rules_pod, report)
