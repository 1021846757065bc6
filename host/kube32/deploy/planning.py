"""Compares a project's files with the cluster, and refuses what could not be completed."""

import copy
from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Place, device_warning
from kube32.contract import NAMES, text
from kube32.deploy import (
    default_pins,
    deletions,
    entity_checks,
    environment,
    guards,
    inventory,
    mqtt_topics,
    node_releases,
    origins,
    owners,
    peer_checks,
    pushed_drivers,
    restarts,
    rival_rules,
    rule_pods,
    secret_plan,
    service_name,
    workloads,
)
from kube32.deploy.consents import Consent
from kube32.deploy.entity_checks import missing_peers
from kube32.deploy.fit import board, capacity
from kube32.deploy.inventory import Inventory
from kube32.deploy.page import changes, layout
from kube32.deploy.plan import Options, Plan, Step
from kube32.deploy.safe_edit import modules, store
from kube32.formats.spelling import unknown
from kube32.formats.user_files import file_at
from kube32.model.devices import home_of
from kube32.model.objects import Obj, annotation, labels_of, name_of, namespace_of, node_of, spec_of
from kube32.model.projects import owners_of, project_of
from kube32.model.rule_sets import rules_of
from kube32.operations.objects import MANAGER, resource_for
from kube32.operations.rules import compiling
from kube32.project import delivery, manifests, settings
from kube32.project.device_file import Entry
from kube32.project.device_project import bind
from kube32.project.files import DEVICES, MANIFEST
from kube32.project.ownership import claim, label
from kube32.project.wanted import Wanted
from kube32.rules import LABEL, Compiled, compile_text, pod_name, read_file


async def make(
    cluster: Cluster, project: str, entries: list[Entry], rules: Path | None, node: str, options: Options
) -> Plan:
    """`node` is "" or the one for everything. Raises UserError, ApiError."""
    wanted = Wanted(project, entries, rules, node, rules_text=read_file(rules) if rules else "")
    return await _make(cluster, wanted, options)


async def _make(cluster: Cluster, wanted: Wanted, options: Options) -> Plan:
    """The only planner. It completes the objects of `wanted` in place, and changes nothing in the cluster."""
    found = await _inventory(cluster, wanted)
    plan = Plan(
        wanted.project,
        found,
        node=wanted.node,
        plugs_parts=options.plugs_parts,
        consents=options.consents,
        program=wanted.program,
        descriptions=wanted.descriptions,
        home=wanted.home,
        renamed_nodes=wanted.renamed_nodes,
    )
    rules = wanted.rules_name = owners.name_for_rules(plan, wanted, wanted.rules) if wanted.rules else ""
    if wanted.folder and Consent.SAME_PROJECT not in plan.consents:
        origins.check(plan, wanted.folder)
    await workloads.complete(cluster, plan, wanted)
    if wanted.python_programs:
        from kube32.deploy import stored_choices  # slow to import
        from kube32.deploy.fit import python_memory

        plan.findings.extend(python_memory.warnings(wanted))
    await secret_plan.add(cluster, plan, wanted)
    await _add_devices(cluster, plan, wanted)
    owners.check_devices(plan, rules)
    if wanted.rules:
        plan.rules_file = wanted.rules
        plan.text = wanted.rules_text
        try:
            await _add_rules(cluster, plan, rules, options)
        except UserError:  # another project's rules of this name would be the cause
            owners.check_rules(plan, rules, wanted.rules)
            raise
        owners.check_rules(plan, rules, wanted.rules)
    await layout.add(cluster, plan, wanted)
    await changes.add(cluster, plan, wanted)
    await service_name.warn_of_conflicts(cluster, plan)
    deletions.add(plan, rules, prune=options.prune)
    guards.check_limits(plan, plan.descriptions)
    rival_rules.check(plan)
    joins = bool(plan.program and await workloads.add_changes(cluster, plan, plan.program, options))
    node_releases.check(cluster, plan)
    await _preview_again(cluster, plan, default_pins.grant(plan, wanted))
    if wanted.python_programs:
        await stored_choices.check(cluster, plan, wanted)
        async for resized in python_memory.fit(cluster, plan, wanted):
            await _preview_again(cluster, plan, resized)
        for site in await board.sites_of(cluster, plan, wanted):
            if site.board:  # a simulated board gets the limits of the real one
                await _preview_again(cluster, plan, python_memory.lower_for_board(plan, wanted, site))
    try:
        await capacity.check(cluster, plan)
    except UserError as error:
        if not (joins and await _schedule_elsewhere(cluster, plan, str(error))):
            raise
    workloads.check_owners(plan, wanted)
    await store.check(cluster, plan)
    await _check_boards(cluster, plan, wanted, options)
    if Consent.BREAK_DEPENDENTS not in plan.consents:
        deletions.check_unused(plan, Consent.BREAK_DEPENDENTS)
    deletions.warn(plan)
    warn_of_unknown_devices(plan)
    plan.findings.warn(*restarts.warnings(cluster, plan))
    stored = [*found.others, *(step.after for step in plan.steps), *(change.after for change in plan.changes)]
    environment.check(wanted, stored, plan.findings)
    await mqtt_topics.check(cluster, plan)
    plan.findings.extend(settings.expiry_warnings(wanted, found.devices))
    return plan


async def _check_boards(cluster: Cluster, plan: Plan, wanted: Wanted, options: Options) -> None:
    sites = await board.sites_of(cluster, plan, wanted)
    verdict = board.judge(plan, wanted, sites)
    problems, plan.capacity = verdict.problems, verdict.table
    if refused := [each for each in problems if options.strict or each in verdict.refused]:
        raise UserError("\n".join(map(str, refused)), 1)
    warn = options.warn_of_limit or plan.findings.add
    for problem in problems:
        if problem.message not in plan.explained:
            warn(problem)


async def _preview_again(cluster: Cluster, plan: Plan, edited: list[Obj]) -> None:
    for index, step in enumerate(plan.steps):
        if step.manifest in edited:
            plan.steps[index] = await _step(
                cluster, plan, Entry(step.manifest, step.place), may_wait=step.may_wait
            )
    if (main := plan.main) and main.manifest in edited:
        main.after = (await workloads.change_for(cluster, plan, main.manifest, main.before)).after
    await changes.refresh(cluster, plan)


def warn_of_unknown_devices(plan: Plan, *, is_complete: bool = False) -> None:
    """They are not refused, because another project may add them later."""
    own = [step.after for step in plan.steps]
    peers = peer_checks.Peers([*plan.inventory.devices.values(), *own])
    names = dict.fromkeys(sorted(peers.known))
    rule_set = plan.rules.rule_set if plan.rules else None
    for step in plan.steps:
        problems = [*missing_peers(step.after, names), *peer_checks.problems(step.after, peers, rule_set)]
        plan.findings.extend(device_warning(step.name, message, key) for key, message in problems)
        if description := plan.descriptions.get(step.name):
            plan.findings.extend(entity_checks.in_description(step.after, description, rule_set, own))
    is_complete = is_complete or bool(names)  # no names may mean that the user cannot list Devices
    if is_complete and plan.program and plan.program.script and plan.program.main["kind"] != "Device":
        missing = sorted(plan.program.script.program.needs.devices.difference(names))
        places = _first_mentions(plan.program.script.program.files) if missing else {}
        for name in missing:
            if "." in name:  # it may also be NAME.NAMESPACE, which is not in the inventory
                problem = entity_checks.missing_output(
                    name.removesuffix(f".{plan.inventory.namespace}"), plan.descriptions
                )
            else:
                problem = str(unknown("Device", name, names))
            if problem:
                place = places.get(name) or places.get(NAMES.device_topic_prefix + name, Place())
                plan.findings.add(place.warning(f"the program: {problem}"))


def _first_mentions(files: tuple[Path, ...]) -> dict[str, Place]:
    """The place of each text between quotes."""
    places: dict[str, Place] = {}
    for file in files:
        for number, line in enumerate(file_at(file).text.split("\n"), 1):
            for quote in "\"'":
                for literal in line.split(quote)[1:-1]:
                    places.setdefault(literal, Place(file, number))
    return places


async def _inventory(cluster: Cluster, wanted: Wanted) -> Inventory:
    """A module that becomes a bare pod is checked only against the nodes, which spares a board many requests."""
    program = wanted.program
    if wanted.project or program is None or await cluster.found("Deployment", program.name):
        return await inventory.read(cluster, needs_devices=bool(wanted.entries or wanted.rules))
    nodes = await inventory._if_allowed(cluster, "Node")
    return Inventory(cluster.namespace, {}, {}, {}, None if nodes is None else {name_of(n): n for n in nodes})


async def _add_devices(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    _choose_nodes([entry.device for entry in wanted.entries], plan.inventory)
    for entry in wanted.entries:
        plan.steps.append(await _step(cluster, plan, entry))
    plan.findings.extend(
        await pushed_drivers.unused_settings_of(cluster.client, [e.device for e in wanted.entries])
    )
    for obj in wanted.program.objects if wanted.program else ():
        if resource_for(obj).kind == "Device" and namespace_of(obj) in ("", cluster.namespace):
            plan.steps.append(await _step(cluster, plan, Entry(obj, Place(Path(MANIFEST))), may_wait=True))


async def _schedule_elsewhere(cluster: Cluster, plan: Plan, cause: str) -> bool:
    """Leaves a program that its Devices' board cannot run to the scheduler. Returns False if no node can run it."""
    main = plan.main
    if main is None or not capacity._fits_elsewhere(plan, main):
        return False
    del spec_of(manifests.pod_of(main.manifest) or {})["nodeName"]
    main.after = (await workloads.change_for(cluster, plan, main.manifest, main.before)).after
    await capacity.check(cluster, plan)
    plan.findings.warn(f"the program runs on another node than its Devices, and so not offline: {cause}")
    return True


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
        raise UserError(f"you may not list the nodes: give --node, or set node in {DEVICES}", 1)
    if not candidates:
        raise UserError(
            "no node of this cluster has pins; add a board, or simulate one: kube32-sim up --hardware devkit",
            1,
        )
    if len(candidates) > 1:
        raise UserError(
            f"the Device {name_of(unbound[0])} could be wired to {' or '.join(sorted(candidates))}: "
            f"give --node, or set its nodeName in {DEVICES}"
        )
    for device in unbound:
        bind(device, min(candidates))


async def _step(cluster: Cluster, plan: Plan, entry: Entry, *, may_wait: bool = False) -> Step:
    """Has the API server validate a Device."""
    device, nodes = entry.device, plan.inventory.nodes
    before, warnings = plan.inventory.devices.get(name_of(device), {}), list[str]()
    claim(device, before, plan.project, force=plan.takes_over)
    if not may_wait and nodes is not None and node_of(device) not in ("", *nodes):
        advice = "; to move the project to another node, give --node" * bool(before and plan.project)
        raise UserError(f"node {node_of(device)} not found; the nodes are {', '.join(nodes)}{advice}", 1)
    delivery.wrap(device, (nodes or {}).values())
    try:
        after = await cluster.client.apply(
            "Device", device, cluster.namespace, manager=MANAGER, dry_run=True, warn=warnings.append
        )
    except ApiError as error:
        if error.code in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN) or error.is_temporary:
            raise modules.refusal(f"device/{name_of(device)}", error) from None
        if not (error.is_not_found and plan.program):  # pod.yaml may create the namespace
            raise next(iter(_mistakes_in(entry)), entry.place.error(error.message)) from None
        after = device
    of_server = tuple(device_warning(name_of(device), message) for message in warnings)
    node, is_outdated = _node_for(after, before, nodes), restarts.is_replaceable(plan.inventory, before)
    return Step(device, entry.place, before, after, node, of_server, may_wait, is_outdated)


def _mistakes_in(entry: Entry) -> list[UserError]:
    """Those of a refused Device, in the words of `check`."""
    from kube32.deploy import admission
    from kube32.project import lines  # slow to import

    return admission.validate(entry.device, lines.Lines(entry.place.file or Path())).errors


def _node_for(device: Obj, before: Obj, nodes: dict[str, Obj] | None) -> str:
    """A Device with a selector keeps its node while that matches."""
    if node_of(device) or nodes is None:
        return node_of(device) or home_of(before)
    selector = spec_of(device).get("nodeSelector", {}).items()
    matching = [name for name, node in nodes.items() if selector <= labels_of(node).items()]
    return home_of(before) if home_of(before) in matching else matching[0] if len(matching) == 1 else ""


async def _add_rules(cluster: Cluster, plan: Plan, name: str, options: Options) -> None:
    file = plan.rules_file
    devices = _as_the_rules_see_them(plan, name, options)
    changed = {step.name for step in plan.steps if step.restarts}
    described = await compiling.describe(cluster, list(plan.inventory.devices.values()), plan.text)
    current_ones = {key: description for key, description in described.items() if key not in changed}
    certain = plan.descriptions | current_ones
    plan.rules = compile_rules(plan, name, devices, certain)
    if described.keys() - certain.keys():
        # An edited driver cannot describe itself yet, so only warnings that also hold for the running one count.
        with suppress(UserError):
            confirmed = compile_rules(plan, name, devices, described | certain).rule_set.warnings
            warnings = tuple(each for each in plan.rules.rule_set.warnings if each in confirmed)
            plan.rules = replace(plan.rules, rule_set=replace(plan.rules.rule_set, warnings=warnings))
    for number in plan.rules.numbers:
        if not node_of(number):
            raise UserError(f"{name_of(number)} could be on several nodes; set its 'node'", file=file)
        plan.steps.append(await _step(cluster, plan, Entry(number, Place(file))))
    for obj in (plan.rules.summary, rule_pods.pod_for(cluster, plan.rules)):
        current = await cluster.found(obj["kind"], name_of(obj))
        if current is not None and rules_of(current) != name:
            taken = f"{obj['kind'].lower()}/{pod_name(name)}"
            raise UserError(f"{taken} exists and is not part of these rules; set another 'name'", 1)
        if current is None or obj is plan.rules.summary:
            await _validate(cluster, obj)


async def _validate(cluster: Cluster, obj: Obj) -> None:
    try:
        await cluster.client.apply(obj["kind"], obj, cluster.namespace, manager=MANAGER, dry_run=True)
    except ApiError as error:
        # The limit of pods is checked later, without those that the plan deletes.
        if "pods" not in error.message or not error.has_cause(text.causes.capacity_exceeded()):
            raise modules.refusal(f"rules/{rules_of(obj)}", error) from None


def compile_rules(plan: Plan, name: str, devices: list[Obj], descriptions: dict[str, Obj]) -> Compiled:
    """The objects have the project's label. Rules that are applied by themselves keep the one they have."""
    found = plan.inventory
    homes = {step.node for step in plan.steps} - {""} or _boards(found) or set(found.nodes or ())
    fallback = min(homes) if (plan.steps and homes) or len(homes) == 1 else ""
    compiled = compile_text(
        plan.text,
        plan.rules_file,
        devices,
        descriptions,
        plan.node,
        plan.home or fallback,
        renamed_nodes=plan.renamed_nodes,
        default_name=name,
    )
    for obj in (*compiled.numbers, compiled.summary):
        claim(obj, found.summaries.get(name, {}), plan.project, force=plan.takes_over)
    label(compiled.pod, project_of(compiled.summary))
    owners.record_file(plan, compiled.summary)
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
        is_own = owners_of(device) == [plan.project]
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
