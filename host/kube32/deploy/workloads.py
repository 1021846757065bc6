"""The planner's part for the program and the other objects of pod.yaml. The functions raise UserError."""

import copy
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR
from kube32.console.messages import CLI
from kube32.contract import NAMES
from kube32.deploy import deletions, earlier, placement, service_name
from kube32.deploy.change import Change
from kube32.deploy.consents import Consent
from kube32.deploy.plan import Options, Plan
from kube32.deploy.safe_edit import modules
from kube32.model.objects import Obj, name_of, node_of, spec_of
from kube32.model.projects import WORKLOADS, owners_of
from kube32.operations import objects
from kube32.project import delivery, manifests, memory, sockets
from kube32.project import program as project_program
from kube32.project.modules import saves_at_stop
from kube32.project.ownership import claim, other_owners
from kube32.project.program import Program
from kube32.project.wanted import Wanted


async def complete(cluster: Cluster, plan: Plan, wanted: Wanted) -> None:
    """Adds to the wanted objects what depends on the cluster: the program's name and earlier options."""
    await placement.name_program(cluster, wanted, plan.inventory, plan.consents)
    if program := wanted.program:
        if program.flags.node:
            await cluster.check_node(program.flags.node)
        if program.from_file and (current := await cluster.found("Deployment", program.name)):
            program.main = program.objects[0] = with_module(current, program)
        else:
            before = await objects.stored(cluster, program.main)
            _reuse_options(program, before)
            placement.record_folder(program, before)
            _record_devices(program)
            if program.script:
                from kube32.project.python import volumes  # slow to import

                volumes.keep_versions_apart(program.main, program.script.program, before)
        await service_name.add(cluster, plan, wanted)
        cluster.findings.extend(project_program.settle_memory(program, program.main))
        if program.script:
            plan.findings.extend(program.script.warnings(program, FIRST_ERROR, knows_options=True))


def with_module(deployment: Obj, program: Program) -> Obj:
    """A copy of a stored Deployment that runs the module."""
    changed = copy.deepcopy(deployment)
    template = changed["spec"]["template"]
    manifests.run_module(template, program.name, program.data, program.info, program.flags)
    if program.sockets:
        sockets.revoke(program.sockets.settings, template, manifests.container_of(template, program.name))
    if program.sockets and program.sockets.settings.places:
        project_program.grant_sockets(program, template)
    manifests.avoid_rolling_update(changed, not program.script and saves_at_stop(program.info))
    return changed


def _reuse_options(program: Program, before: Obj) -> None:
    program.flags, said = earlier.remember(program.main, program.name, program.flags, before)
    if said:
        CLI.say(f"reusing earlier options: {said} (to clear one, give an empty value; for --env, KEY-)")
        project_program.fill(program)


def _record_devices(program: Program) -> None:
    """So that a command for another project can tell which Devices are in use."""
    if (
        program.script
        and program.main["kind"] != "Device"
        and (names := program.script.program.needs.devices)
    ):
        objects.annotate(program.main, NAMES.ann_uses_devices, ",".join(sorted(names)))


async def add_changes(cluster: Cluster, plan: Plan, program: Program, options: Options) -> bool:
    """Plans the objects that are not among the steps. Returns whether the program is new on its Devices' node."""
    joins = False
    for obj in program.objects:
        if any(obj is step.manifest for step in plan.steps):
            continue
        before = await objects.stored(cluster, obj)
        if obj is program.main and not (program.from_file and obj["kind"] == "Deployment"):
            homes = Change(obj, before, obj, plan.inventory.pods_of(before)).homes
            node = placement.pin(obj, [step.node for step in plan.steps], before, homes)
            earlier_pod = manifests.pod_of(before) if before else None
            joins = bool(node) and node != node_of(earlier_pod or {})
        plan.changes.append(await change_for(cluster, plan, obj, before))
    if main := plan.main:
        _check_main(plan, program, main, options)
    return joins


def _check_main(plan: Plan, program: Program, main: Change, options: Options) -> None:
    if main.kind == "Pod" and main.before and not options.replace:
        raise UserError(
            f'pods "{name_of(main.before)}" already exists. '
            "Use --replace to delete it, with its state, and start the new one",
            1,
        )
    pod, nodes = manifests.pod_of(main.manifest) or {}, list((plan.inventory.nodes or {}).values())
    advice = project_program.memory_advice(program, main.manifest)
    if program.script and program.script.has_default_memory:  # the planner may still lower it to this
        pod = copy.deepcopy(pod)
        limits = manifests.container_of(pod, program.name)["resources"]["limits"]
        limits["memory"] = memory.quantity(program.script.lowest_limit)
    if main.before or not plan.project:
        memory.check_capacity(pod, nodes, advice)
    # An apply keeps the variables of other field managers.
    kept = manifests.env_names(manifests.pod_of(main.after) or {}, program.name)
    for name in sorted(program.flags.removed_env & kept):
        remedy = f"kubectl set env -n {plan.inventory.namespace} {objects.title(main.after)} {name}-"
        raise UserError(f"cannot remove {name}, because another client manages it. To remove it: {remedy}", 1)
    earlier_node = node_of((manifests.pod_of(main.before) if main.before else None) or {})
    if program.sockets and program.sockets.listen and earlier_node and not node_of(pod):
        plan.findings.warn(
            f"the program is no longer tied to a node, so its host ports may leave node {earlier_node}. "
            f'To keep them there, add "programNode: {earlier_node}" to devices.yaml'
        )
    if not program.script and "k32_event" in program.info.exports and not manifests.topics_of(main.after):
        plan.findings.warn(
            f"{program.file} exports k32_event, but the pod gets no events: subscribe to topics "
            f"with --topics A,B, or in the pod's annotation {NAMES.ann_topics}"
        )


async def change_for(cluster: Cluster, plan: Plan, manifest: Obj, before: Obj) -> Change:
    """Has the API server validate an object."""
    claim(manifest, before, plan.project, force=plan.takes_over or has_earlier_name(plan, before))
    delivery.wrap(manifest, (plan.inventory.nodes or {}).values())
    is_main = plan.program is not None and manifest is plan.program.main
    change = Change(manifest, before, manifest, plan.inventory.pods_of(before), is_main)
    if is_main and plan.steps and change.kind == "Pod":
        _record_home(manifest)
    is_applied = not (
        is_main and plan.program and (plan.program.from_file or (before and change.kind == "Pod"))
    )
    if is_applied:
        change.after = await _preview(cluster, plan, manifest)
    elif change.kind == "Deployment":
        change.after = await _preview_update(cluster, manifest)
    # The strategy of the last rollout stays until the next one.
    if (
        spec_of(before).get("strategy") == objects.RECREATE
        and not change.restarts
        and "strategy" not in spec_of(manifest)
    ):
        manifests.avoid_rolling_update(manifest, must_stop_first=True)
    if spec_of(manifest).get("strategy") == objects.RECREATE:
        change.after["spec"]["strategy"] = objects.RECREATE
    return change


def has_earlier_name(plan: Plan, before: Obj) -> bool:
    """Whether an object is of this program from before it had Devices, when the project had the program's name."""
    name = name_of(plan.program.main) if plan.program and plan.project else ""
    return owners_of(before) == [name] and not placement.has_devices(plan.inventory, name)


async def _preview_update(cluster: Cluster, deployment: Obj) -> Obj:
    metadata = {key: value for key, value in deployment["metadata"].items() if key != "resourceVersion"}
    return await cluster.client.update("Deployment", deployment | {"metadata": metadata}, dry_run=True)


def _record_home(pod: Obj) -> None:
    """A Deployment's controller does this for its pods."""
    if node_of(pod):
        objects.annotate(pod, NAMES.ann_pinned_to, node_of(pod))
    else:
        pod["metadata"].get("annotations", {}).pop(NAMES.ann_pinned_to, None)


async def _preview(cluster: Cluster, plan: Plan, manifest: Obj) -> Obj:
    sent = manifest
    if spec_of(manifest).get("strategy") == objects.RECREATE:  # it takes two writes to set
        sent = manifest | {
            "spec": {key: value for key, value in spec_of(manifest).items() if key != "strategy"}
        }
    try:
        return await objects.preview(cluster, sent)
    except ApiError as error:
        # These can be invalid only until an earlier object is created, or an old one deleted.
        freed = {port for obj in plan.deleted_others for port in _node_ports(obj)}
        may_depend = error.code == HTTPStatus.FORBIDDEN and manifest["kind"] in ("Pod", "RoleBinding")
        if not (may_depend or freed & _node_ports(manifest)):
            raise modules.refusal(objects.short_title(manifest), error) from None
        return manifest


def _node_ports(obj: Obj) -> set[str]:
    ports = spec_of(obj).get("ports", ()) if obj["kind"] == "Service" else ()
    return {str(port["nodePort"]) for port in ports if "nodePort" in port}


def check_owners(plan: Plan, wanted: Wanted) -> None:
    """Refuses to change a shared object, and warns of a program that seems to be an old copy."""
    for change in plan.changes:
        # A PVC or a Namespace keeps the label of a removed project.
        others = list(filter(plan.inventory.objects_of, other_owners(change.manifest, plan.project)))
        if others and objects.content_of(change.before) != objects.content_of(change.after):
            subject = objects.short_title(change.manifest)
            raise UserError(
                f"{subject} belongs to project {others[0]}; rename it, or add {Consent.TAKE_OVER}", 1
            )
    if plan.takes_over:
        _warn_of_takeovers(plan)
    if not (plan.program and plan.main) or plan.main.before:
        return
    earlier_names = placement.twins(wanted, plan.inventory)
    if not placement.has_devices(plan.inventory, plan.program.folder_name):
        earlier_names.add(plan.program.folder_name)
    for twin in sorted(earlier_names - {plan.project}):
        for obj in plan.inventory.objects_of(twin):
            if obj["kind"] in WORKLOADS:
                plan.findings.warn(
                    f"{objects.short_title(obj)} of project {twin} keeps running; "
                    f"if that is this project's old name, delete it and its saved state with "
                    f"kube32-cli remove project/{twin}"
                )


def _warn_of_takeovers(plan: Plan) -> None:
    stored = [*(step.before for step in plan.steps), *(change.before for change in plan.changes)]
    if plan.rules:
        stored.append(plan.inventory.summaries.get(plan.rules.rule_set.name, {}))
    taken: dict[str, list[str]] = {}
    for obj in stored:
        for owner in filter(plan.inventory.objects_of, other_owners(obj, plan.project)):
            taken.setdefault(owner, []).append(deletions.title(obj))
    for owner, titles in taken.items():
        plan.findings.warn(
            f"{Consent.TAKE_OVER} takes {', '.join(titles)} from project {owner}; "
            f"if {owner} still needs its share, deploy it again with the same entries"
        )
