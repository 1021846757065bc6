"""Decides what becomes of the objects that a project no longer lists."""

from kube32.cli import manifests
from kube32.cli.projects._objects import short_title
from kube32.cli.projects._ownership import other_owners
from kube32.cli.projects.inventory import rules_of
from kube32.cli.projects.plan import Plan
from kube32.contract import NAMES
from kube32.formats._projects import owners_of
from kube32.formats.objects import Obj, name_of, spec_of


def _is_summary(obj: Obj) -> bool:
    return obj["kind"] == "ConfigMap" and bool(rules_of(obj))


def title(obj: Obj) -> str:
    """As in device/fan or rules/attic."""
    return f"rules/{rules_of(obj)}" if _is_summary(obj) else short_title(obj)


def kept_for(obj: Obj, project: str) -> str:
    """Says why a shared object is not deleted."""
    return f"kept for project {', '.join(other_owners(obj, project))}"


def add(plan: Plan, rules: str, *, prune: bool) -> None:
    """`rules` is the name of the wanted rules, or "". Their unused numbers and earlier names need no `prune`."""
    wanted = [*(step.manifest for step in plan.steps), *(change.manifest for change in plan.changes)]
    listed = {
        f"rules/{rules}",
        *map(title, wanted),
        *map(title, plan.program.objects if plan.program else ()),
    }
    for obj in plan.inventory.objects:
        is_of_rules = bool(rules and rules_of(obj))
        is_unused_number = is_of_rules and rules_of(obj) == rules
        if title(obj) in listed or not (is_unused_number or plan.project in owners_of(obj)):
            continue
        if not (prune or is_of_rules):
            plan.unlisted.append(title(obj))
        elif other_owners(obj, plan.project) and not is_unused_number:
            plan.released.append(obj)
        elif _is_summary(obj):
            plan.deleted_rules.append(rules_of(obj))
        else:
            (plan.deleted if obj["kind"] == "Device" else plan.deleted_others).append(obj)
    _warn_of_readers(plan)


def _warn_of_readers(plan: Plan) -> None:
    """The drivers and programs of other projects that read a deleted Device."""
    for obj in plan.inventory.objects:
        if owners_of(obj) == [plan.project]:
            continue
        topics = manifests.topics_of(obj).split(",")
        for name in map(name_of, plan.deleted):
            if name in spec_of(obj).get("inputs", ()) or NAMES.device_topic_prefix + name in topics:
                plan.warnings.append(f"{title(obj)} reads the Device {name}, and will fail without it")
