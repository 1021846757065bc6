"""The planner's last step: puts a plan's changes in order. A second run completes an interrupted one."""

from dataclasses import replace
from functools import partial

from kube32.client import simulated_parts
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.deploy import (
    entity_checks,
    guards,
    hidden_files,
    migrations,
    notes,
    planning,
    removal,
    replacing,
    restarts,
    saved_state,
    stale_rules,
    stopping_drivers,
    values,
)
from kube32.deploy import rule_pods as rule_sets
from kube32.deploy.actions import Actions, Report
from kube32.deploy.change import Change
from kube32.deploy.page import changes as page_changes
from kube32.deploy.page import layout, password
from kube32.deploy.plan import Plan, Step
from kube32.deploy.safe_edit import modules
from kube32.deploy.values import Transfer
from kube32.model.devices import home_of, is_own_driver
from kube32.model.objects import is_true, node_of
from kube32.model.projects import WORKLOADS
from kube32.model.rule_sets import rules_of
from kube32.operations import objects, rollout
from kube32.operations.push import push
from kube32.operations.rules import compiling
from kube32.rules.objects import unresolved

# These are applied after the Devices and rules. All other kinds come first, because pods refer to them.
_LAST_KINDS = (*WORKLOADS, "Service", "Ingress")


async def actions_for(cluster: Cluster, plan: Plan, report: Report) -> Actions:
    """Changes nothing. The actions `report` what can be known only when they run. Raises UserError, ApiError."""
    found, actions = plan.inventory, Actions(findings=Findings(plan.findings))
    actions.findings.warn(*await hidden_files.warnings(cluster, plan))
    transfers = await _transfers(cluster, plan, actions)
    first = [change for change in plan.changes if change.kind not in _LAST_KINDS]
    last = [change for change in plan.changes if change.kind in _LAST_KINDS]
    old_workloads = [obj for obj in plan.deleted_others if obj["kind"] in _LAST_KINDS]
    old_others = [obj for obj in plan.deleted_others if obj["kind"] not in _LAST_KINDS]
    restarts_rules = plan.rules_outcome == "restarted"
    # Running rules could change a value that has been copied.
    stops_rules_first = plan.deletes_first or (bool(transfers) and restarts_rules)
    stops_rules_first |= restarts.must_precede_drivers(plan)

    actions.add(partial(_push_modules, cluster, plan))
    actions.add(partial(modules.reserve, cluster, plan))
    if page := page_changes.Rollout.of(cluster, plan):
        actions.add(page.read_history)
    replacing.add_destination(actions, cluster, plan)
    for change in sorted(first, key=lambda change: change.kind != "Namespace"):
        add_change = password.add_change if change.kind == "Secret" else replacing.add_change
        await add_change(actions, cluster, plan, change)
    removal._add_others(actions, cluster, found, old_workloads)
    for obj in plan.stopped:
        unlisted = Change(obj, obj, obj, found.pods_of(obj))
        replacing.add_stop(actions, cluster, found, unlisted, "to close its host ports")
    for change in last:
        if change.stops_first:
            replacing.add_stop(actions, cluster, found, change, "until the Devices and rules run")
    await guards.add_preparations(
        actions, cluster, found.summaries, guards.summaries_after(plan), plan.deleted
    )
    announcement = guards.Announcement(cluster, plan, plan.rules) if plan.rules else None
    if announcement:
        actions.add(announcement.store)
        actions.after_failure.append(announcement.withdraw)
    if stops_rules_first:
        removal._add_rules(actions, cluster, found, plan.deleted_rules)
    if stops_rules_first and restarts_rules and plan.rules:
        stop = partial(rule_sets.stop_for_restart, cluster, plan.rules)
        actions.add(stop, f"rules/{plan.rules.rule_set.name}", "stopped until the Devices run")
    if plan.deletes_first:
        await removal._add_devices(actions, cluster, found, plan.deleted)
    if plan.plugs_parts and plan.steps:
        actions.add(partial(_plug_parts, cluster, plan, report))
    _add_devices(actions, cluster, plan, transfers, await restarts.effects(cluster, plan))
    if not stops_rules_first:
        removal._add_rules(actions, cluster, found, plan.deleted_rules)
    if announcement:
        _add_rules(actions, cluster, plan, announcement, report)
    actions.add(partial(stale_rules.unmark, cluster, plan))
    if not plan.deletes_first:
        await removal._add_devices(actions, cluster, found, plan.deleted)
    for change in last:
        if not change.is_page:
            await replacing.add_change(actions, cluster, plan, change)
    actions.add(partial(layout.check_running_drivers, cluster, plan))
    if page:
        await page.add_actions(actions)
    removal._add_others(actions, cluster, found, old_others)
    removal._add_shared(actions, cluster, found, plan.project, plan.released)
    actions.check_losses(plan.consents)
    actions.findings = notes.without_shown(plan, actions.findings)
    actions.add(partial(notes.record, cluster, plan))
    for step in plan.steps:  # last, because the rules must run even if this fails
        if step.name not in plan.descriptions and not (step.may_wait or found.is_down(step.node)):
            actions.add(partial(entity_checks.check_limits, cluster, step.after))
    return actions


async def _transfers(cluster: Cluster, plan: Plan, actions: Actions) -> dict[str, Transfer]:
    """Records each value that would be lost, and names each whose transfer an interruption would prevent."""
    found = {}
    for step in plan.steps:
        if loss := await values.loss_by_unit(cluster, plan.inventory, step):
            actions.losses.append(loss)
        if not step.before and (node := _abandoned_node(plan, step)):
            obstacle = f"node {node} is not Ready"
            actions.losses.append(saved_state.loss(f"device/{step.name}", None, "its saved value", obstacle))
        if (transfer := await values.transfer_for(cluster, plan.inventory, step)) is None:
            continue
        found[step.name] = transfer
        actions.findings.extend(transfer._choice.findings if transfer._choice else ())
        if transfer.obstacle:
            subject, value = f"device/{step.name}", str(transfer.value)
            actions.losses.append(saved_state.loss(subject, transfer._choice, value, transfer.obstacle))
        elif not transfer.is_copied:
            actions.findings.warn(
                f"device/{step.name} gets {transfer.value} only once it runs; if this command fails, set it again"
            )
    return found


def _abandoned_node(plan: Plan, step: Step) -> str:
    """The node that is down and may have the state of a Device which moves or is recreated elsewhere, or ""."""
    if not step.before:
        return saved_state.unreachable_holder(plan.inventory, step.after, step.node)
    source = home_of(step.before)
    is_holder = step.moves and source in saved_state.holders(plan.inventory, step.before)
    return source if is_holder and plan.inventory.is_down(source) else ""


async def _push_modules(cluster: Cluster, plan: Plan) -> None:
    """A workload's template has its module inline."""
    program = plan.program
    scripted = [step.manifest for step in plan.steps if "python" in step.manifest["spec"]]
    if program and program.script and plan.main:
        scripted.append(program.main)
    if scripted:
        from kube32.deploy import python_runtime  # slow to import

        await python_runtime.prepare(cluster, scripted)
    if program and program.main["kind"] in ("Pod", "Device") and not (program.script or program.flags.embed):
        await push(cluster, program.file, program.name)


async def _plug_parts(cluster: Cluster, plan: Plan, report: Report) -> None:
    wired = [step.after for step in plan.steps if not (step.may_wait or plan.inventory.is_down(step.node))]
    for node, parts in (await simulated_parts.plug_everywhere(cluster.client, wired)).items():
        if parts:
            report(f"simulated board {node}: plugged {', '.join(parts)}")


def _add_devices(
    actions: Actions, cluster: Cluster, plan: Plan, transfers: dict[str, Transfer], effects: dict[str, str]
) -> None:
    # Numbers move first, because a second run would not know that they are to follow Devices that have moved.
    steps = sorted(plan.steps, key=lambda step: not (step.moves and rules_of(step.manifest)))
    for step in steps:
        transfer = transfers.get(step.name)
        is_unchanged_number = step.outcome == "unchanged" and bool(rules_of(step.manifest))
        detail = _outcome(plan, step, transfer)
        if effect := effects.get(step.name):
            detail += f", which {effect}"
        apply = partial(_apply_device, cluster, plan, step, transfer)
        actions.add(apply, f"device/{step.name}", detail, is_quiet=is_unchanged_number)
        if step.moves:
            replacing.warn_if_down(actions, plan.inventory, home_of(step.before))
    needed = {*transfers, *(plan.rules.rule_set.devices if plan.rules else ())}
    for step in steps:
        if step.may_wait and step.name not in needed:
            continue
        if plan.inventory.is_down(step.node):
            actions.findings.warn(f"device/{step.name} is on node {step.node}, which is not Ready")
        else:
            actions.add(partial(_wait_for_device, cluster, plan, step, transfers.get(step.name)))


def _outcome(plan: Plan, step: Step, transfer: Transfer | None) -> str:
    if step.moves:
        value = ""
        if transfer and not transfer.obstacle:
            recovery = transfer._choice and transfer._choice.recovery(transfer.value.noun)
            value = f" with {recovery or transfer.value}"
        return f"moved from {home_of(step.before)} to {step.node or 'another node'}{value}"
    if step.is_outdated and not step.is_edited:
        return "restarted with this release's driver"
    if restarts.has_new_runtime(step):
        return "restarted with this release's Python runtime"
    if step.before and step.restarts:
        return f"{step.outcome}; its driver restarts"
    homes = {*map(home_of, plan.inventory.devices.values()), *(each.node for each in plan.steps)}
    if not step.before and rules_of(step.manifest) and len(homes) > 1:
        return f"created on node {step.node}"
    return step.outcome


async def _apply_device(cluster: Cluster, plan: Plan, step: Step, transfer: Transfer | None) -> str | None:
    if transfer and transfer._choice:
        choice = await saved_state.hand_over(cluster, plan.inventory, step.before, transfer._choice)
        transfer = replace(transfer, _choice=choice)
    await values.turn_off_earlier_level(cluster, step)
    leaves = (step.moves or step.changes_bus) and not plan.inventory.is_down(home_of(step.before))
    if step.is_outdated and not step.moves:
        await migrations.save_total(cluster, step.before)
    stored = await objects.apply(cluster, step.manifest, step.before)
    await saved_state.give_up(cluster, stored, _abandoned_node(plan, step))
    if step.is_outdated and not step.is_edited:
        await restarts.replace_driver(cluster, plan.inventory.driver(step.name))
    if leaves and is_own_driver(pod := plan.inventory.driver(step.name)):
        await stopping_drivers.wait(cluster, step.before, pod)
    return _outcome(plan, step, transfer) if step.moves else None


async def _wait_for_device(cluster: Cluster, plan: Plan, step: Step, transfer: Transfer | None) -> None:
    device = await cluster.client.get("Device", step.name, cluster.namespace)
    was_running = not step.restarts and is_true(plan.inventory.driver(step.name), "Ready")
    await rollout.wait_for_driver(cluster, device, was_running=was_running)
    found = await entity_checks.warnings(
        cluster.client,
        device,
        plan.rules.rule_set if plan.rules else None,
        [each.after for each in plan.steps],
    )
    cluster.findings.extend(found)
    if transfer and not (transfer.is_copied or transfer.obstacle):
        await values.put_back(cluster, transfer.value)


def _add_rules(
    actions: Actions, cluster: Cluster, plan: Plan, announcement: guards.Announcement, report: Report
) -> None:
    rules = announcement.rules
    name, node = rules.rule_set.name, node_of(plan.rules_pod)
    if plan.rules_outcome == "unchanged" and plan.inventory.is_down(node):
        actions.findings.warn(f"rules/{name} is on node {node}, which is not Ready")
        return
    detail = rule_sets.detail(rules, plan.rules_pod)
    actions.add(
        partial(_run_rules, cluster, plan, announcement, report), f"rules/{name}", detail, is_quiet=True
    )


async def _run_rules(cluster: Cluster, plan: Plan, announcement: guards.Announcement, report: Report) -> None:
    """Compiles and reports them, now that the Devices have nodes and their drivers can describe themselves."""
    name = announcement.rules.rule_set.name
    devices = (await cluster.client.list("Device", cluster.namespace)).items
    descriptions = await compiling.describe(cluster, devices, plan.text)
    try:
        compiled = planning.compile_rules(plan, name, devices, descriptions)
        if problem := unresolved(compiled.rule_set):
            raise UserError(f"rules/{name}: {problem}", 1)
        guards.check_limits(plan, descriptions)
    except UserError as error:
        await stale_rules.mark(cluster, plan)
        lines = await stale_rules.consequences(
            cluster, plan, devices, descriptions, await announcement.lasting()
        )
        raise UserError("\nkube32-cli: ".join([str(error), *lines]), error.code) from None
    cluster.findings.extend(notes.without_shown(plan, compiled.rule_set.warnings))
    announcement.hand_over()
    await rule_sets.run(cluster, compiled, plan.rules_pod, report)
