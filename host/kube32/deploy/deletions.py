"""Decides what becomes of the objects that a project no longer lists."""

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy.plan import Plan
from kube32.model.needs import config_names
from kube32.model.objects import (
    Obj,
    annotation,
    is_finished,
    name_of,
    namespace_of,
    spec_of,
    uid_of,
)
from kube32.model.projects import is_of_page, owners_of, project_of
from kube32.model.rule_sets import names_in, rules_of
from kube32.model.sockets import all_host_ports
from kube32.operations.objects import is_applied_by_us, short_title
from kube32.project import manifests, secrets
from kube32.project.ownership import other_owners


def _is_summary(obj: Obj) -> bool:
    return obj["kind"] == "ConfigMap" and bool(rules_of(obj))


def title(obj: Obj) -> str:
    """As in device/fan or rules/attic."""
    return f"rules/{rules_of(obj)}" if _is_summary(obj) else short_title(obj)


def kept_for(obj: Obj, project: str) -> str:
    """Says why a shared object is not deleted."""
    return f"kept for project {', '.join(other_owners(obj, project))}"


def is_users_route(obj: Obj) -> bool:
    """Whether it is a Service or an Ingress that deploy has not applied. `kubectl expose` copies a project's labels."""
    return obj["kind"] in ("Service", "Ingress") and not is_applied_by_us(obj)


def add(plan: Plan, rules: str, *, prune: bool, is_removal: bool = False) -> None:
    """`rules` is the name of the wanted rules, or "". Raises UserError.

    An earlier name of the rules, and what deploy has opened to the network, need no `prune`. Only the removal of the
    project deletes the user's own routes.
    """
    wanted = [*(step.manifest for step in plan.steps), *(change.manifest for change in plan.changes)]
    listed = {
        f"rules/{rules}",
        *plan.kept,
        *map(title, wanted),
        *map(title, plan.program.objects if plan.program else ()),
    }
    for obj in plan.inventory.objects:
        is_unused_number = bool(rules) and rules_of(obj) == rules
        if title(obj) in listed or not (is_unused_number or plan.project in owners_of(obj)):
            continue
        if is_users_route(obj) and not is_removal:
            continue
        if not (prune or _opens_a_port(obj) or (rules and _is_summary(obj))):
            plan.unlisted.append(title(obj))
            _close_host_ports(plan, obj)
        elif other_owners(obj, plan.project) and not is_unused_number:
            plan.released.append(obj)
        elif _is_summary(obj):
            plan.deleted_rules.append(rules_of(obj))
        else:
            (plan.deleted if obj["kind"] == "Device" else plan.deleted_others).append(obj)


def _opens_a_port(obj: Obj) -> bool:
    has_node_port = obj["kind"] == "Service" and spec_of(obj).get("type") in ("NodePort", "LoadBalancer")
    return is_applied_by_us(obj) and (has_node_port or obj["kind"] == "Ingress" or is_of_page(obj))


def _close_host_ports(plan: Plan, obj: Obj) -> None:
    """A stopped Deployment keeps its saved state, and starts again once it is listed. No other kind can do that."""
    ports = all_host_ports(manifests.pod_of(obj) or {})
    is_running = not all(map(is_finished, plan.inventory.pods_of(obj))) or spec_of(obj).get("replicas")
    if not (ports and is_running and is_applied_by_us(obj)) or other_owners(obj, plan.project):
        return
    if obj["kind"] != "Deployment":
        raise UserError(
            f"project {plan.project} no longer lists {title(obj)}, which listens at {', '.join(ports)}; "
            "list it again, or delete it with deploy --prune",
            1,
        )
    plan.stopped.append(obj)


def check_unused(plan: Plan, option: str) -> None:
    """Raises UserError if anything uses an object that the plan deletes. `option` is the one that allows that."""
    projects = {title(obj): project_of(obj) for obj in plan.inventory.objects}
    for obj in (*plan.deleted, *plan.deleted_others):
        if users := _users_of(plan, obj):
            owner = projects.get(users[0])
            user = f"{users[0]} of project {owner}" if owner else users[0]
            raise UserError(
                f"the {obj['kind']} {name_of(obj)} would be deleted, but {user} uses it; "
                f"change that first, or add {option}",
                1,
            )


def warn(plan: Plan) -> None:
    """Names the users of what is deleted, and suggests --prune only if that would break nothing."""
    for obj in (*plan.deleted, *plan.deleted_others):
        for user in _users_of(plan, obj):
            plan.findings.warn(f"{user} reads the {obj['kind']} {name_of(obj)}, and will fail without it")
    if plan.unlisted:
        hazards = _prune_hazards(plan)
        advice = f"; pruning is not safe: {hazards}" if hazards else f" until you run {plan.command} --prune"
        subject = f"project {plan.project}" if plan.project else plan.rules_file
        plan.findings.warn(
            f"{subject} no longer lists {', '.join(plan.unlisted)}; "
            f"unlisted objects stay in the cluster{advice}"
        )


def prune_caveat(plan: Plan) -> str:
    """Ends a refusal that mentions --prune."""
    return f", but {hazards}" if (hazards := _prune_hazards(plan)) else ""


def _prune_hazards(plan: Plan) -> str:
    unlisted = [obj for obj in plan.inventory.objects if title(obj) in plan.unlisted]
    doomed = [obj for obj in unlisted if not other_owners(obj, plan.project)]
    uses = [f"{user} still uses {title(obj)}" for obj in doomed for user in _users_of(plan, obj)]
    return ", and ".join(uses)


def _users_of(plan: Plan, used: Obj) -> list[str]:
    """Among the objects as they would be after the plan, without those that the project no longer lists."""
    found = plan.inventory
    gone = {*plan.unlisted, *map(title, plan.deleted), *map(title, plan.deleted_others)}
    gone.update(f"rules/{name}" for name in plan.deleted_rules)
    planned = [*(step.after for step in plan.steps), *(change.after for change in plan.changes)]
    if plan.rules:
        planned.append(plan.rules.summary)
    of_projects = {
        uid_of(pod) for obj in (*found.objects, *plan.deleted_others) for pod in found.pods_of(obj)
    }
    of_projects.update(uid_of(pod) for change in plan.changes for pod in change.pods)
    pods = [
        pod for pod in found.pods.values() if namespace_of(pod) == found.namespace and not is_finished(pod)
    ]
    foreign = [pod for pod in pods if uid_of(pod) not in of_projects and not rules_of(pod)]
    objects = {title(obj): obj for obj in (*found.objects, *foreign, *planned)}
    return [name for name, obj in objects.items() if name not in gone and _uses(obj, used)]


def _uses(obj: Obj, used: Obj) -> bool:
    name = name_of(used)
    match used["kind"]:
        case "Secret":
            return secrets.refers_to(obj, name)
        case "ConfigMap":
            return name in config_names(manifests.pod_of(obj) or {}, "ConfigMap")
        case "Device" if _is_summary(obj):
            return name in names_in(obj, "devices")
        case "Device":
            named = [
                *spec_of(obj).get("inputs", ()),
                *(annotation(obj, NAMES.ann_uses_devices) or "").split(","),
            ]
            named = [each.partition(".")[0] for each in named]  # as for DEVICE.OUTPUT
            return name in named or NAMES.device_topic_prefix + name in manifests.topics_of(obj).split(",")
    return False
