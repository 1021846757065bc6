"""Refuses changes to what another project owns or uses. The functions raise UserError.

What would not change is shared.
Objects without an owner are adopted, unless they evidently belong to other files.
"""

import hashlib
import os
from pathlib import Path

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, annotation, name_of, namespace_of
from kube32.model.projects import SHARED_WITH, owners_of, project_of
from kube32.model.rule_sets import SUMMARY_KEY, names_in, rules_of
from kube32.operations.objects import annotate
from kube32.project import device_file, rules_name
from kube32.project.files import DEVICES, RULES
from kube32.project.ownership import other_owners
from kube32.project.wanted import Wanted
from kube32.rules.objects import DEFAULT_NAME, name_in

_ORIGIN = "kube32.io/rules-file"


def is_unrelated(summary: Obj, devices: set[str]) -> bool:
    """Whether rules operate none of these Devices."""
    operated = names_in(summary, "outputs") or names_in(summary, "devices")
    return bool(operated and devices) and operated.isdisjoint(devices)


def _is_first_deployment(plan: Plan) -> bool:
    has_objects = any(project_of(step.before) == plan.project for step in plan.steps)
    return not has_objects and not all(step.before for step in plan.steps)


def check_devices(plan: Plan, rules: str) -> None:
    """For the Devices of devices.yaml and pod.yaml."""
    listed = {step.name for step in plan.steps}
    for step in [] if Consent.TAKE_OVER in plan.consents else plan.steps:
        owner, other_rules = project_of(step.before), rules_of(step.before)
        users = [each for each in plan.inventory.rules_using(step.name) if is_unrelated(each, listed)]
        if (others := other_owners(step.before, plan.project)) and (step.is_edited or other_rules):
            cause = f"belongs to project {others[0]}"
        elif step.may_wait:
            continue
        elif not owner and other_rules not in ("", rules):
            cause = f"is a number of rules/{other_rules}"
        elif not owner and step.before and step.is_edited and users and _is_first_deployment(plan):
            cause = f"already exists, and rules/{rules_of(users[0])} uses it"
        else:
            continue
        raise step.place.error(f"the Device {step.name} {cause}; rename it, or add {Consent.TAKE_OVER}", 1)


def _has_same_rules(plan: Plan, name: str) -> bool:
    if plan.rules is None or name not in plan.inventory.summaries:
        return False
    old, new = plan.inventory.summaries[name].get("data", {}), plan.rules.summary["data"]
    numbers = {key for key, device in plan.inventory.devices.items() if rules_of(device) == name}
    steps = [step for step in plan.steps if rules_of(step.manifest)]
    has_same_numbers = numbers == {step.name for step in steps} and not any(step.is_edited for step in steps)
    return has_same_numbers and all(old.get(key) == new[key] for key in ("id", SUMMARY_KEY))


def _project_for(plan: Plan, file: Path) -> str:
    """The project that a rules file is part of, also if it is applied by itself; or ""."""
    is_in_project = not plan.project and file.name == RULES and file.with_name(DEVICES).exists()
    return device_file.project_name(file.parent) if is_in_project else plan.project


def _origin_of(file: Path) -> str:
    """A digest of the whole path, and its last two parts for messages."""
    path = file.resolve()
    shown = os.fsencode(f"{path.parent.name}/{path.name}").decode(errors="replace")
    return f"{hashlib.sha256(os.fsencode(path)).hexdigest()[:8]} {shown}"


def name_for_rules(plan: Plan, wanted: Wanted, file: Path) -> str:
    """The name of the wanted rules, beside those that the namespace has."""
    found, text, project = plan.inventory, wanted.rules_text, _project_for(plan, file)
    if wanted.rules_name or not (project and rules_name.is_unnamed(file, text)):
        return wanted.rules_name or rules_name.of_running(file, found.summaries.values(), text)
    is_taken = bool(_recorded_source(found, DEFAULT_NAME, project, file))
    devices = [*found.devices.values(), *wanted.devices]
    return rules_name.choose(file, text, project, found.summaries, devices, is_taken)


def record_file(plan: Plan, summary: Obj) -> None:
    """Marks rules with their file, unless a project owns them: any clone of that may change them."""
    if rules_of(summary) != name_in(plan.rules_file, plan.text):
        project = plan.project or device_file.project_name(plan.rules_file.resolve().parent)
        annotate(summary, rules_name.DEFAULT_FOR, project)
    if not owners_of(summary):
        annotate(summary, _ORIGIN, _origin_of(plan.rules_file))


def check_rules(plan: Plan, name: str, file: Path) -> None:
    """For the rules with this name, and their numbers."""
    if Consent.TAKE_OVER in plan.consents or _has_same_rules(plan, name):
        return
    if cause := _other_source(plan, name, file):
        raise UserError(
            f"rules/{name} {cause}; set another 'name' in the file, or add {Consent.TAKE_OVER} to replace them",
            1,
            file=file,
        )


def _recorded_source(found: Inventory, name: str, project: str, file: Path) -> str:
    """Says which other project or file the rules of this name come from, or is ""."""
    summary = found.summaries.get(name, {})
    origin = annotation(summary, _ORIGIN)
    parts = [summary, *(device for device in found.devices.values() if rules_of(device) == name)]
    if others := {owner for part in parts for owner in owners_of(part)} - {project}:
        return f"belongs to project {min(others)}"
    if origin and origin != _origin_of(file):
        return f"came from another file, {origin.partition(' ')[2]}"
    return ""


def _other_source(plan: Plan, name: str, file: Path) -> str:
    """Why the running rules of this name are not an earlier version of the file, or ""."""
    if cause := _recorded_source(plan.inventory, name, _project_for(plan, file), file):
        return cause
    summary = plan.inventory.summaries.get(name, {})
    if annotation(summary, _ORIGIN) or project_of(summary):
        return ""
    # Rules from a manifest have no record, so their outputs decide.
    devices = {step.name for step in plan.steps}
    if not plan.project and plan.rules:
        devices = {*plan.rules.rule_set.devices}
    if is_unrelated(summary, devices) and (not plan.project or _is_first_deployment(plan)):
        return f"already runs for {', '.join(sorted(names_in(summary, 'devices')))}"
    return ""


async def leave(cluster: Cluster, obj: Obj, project: str) -> None:
    """Leaves a shared object to its other owners."""
    first, *rest = other_owners(obj, project)
    metadata = {"labels": {NAMES.label_project: first}, "annotations": {SHARED_WITH: ",".join(rest)}}
    await cluster.client.patch(obj["kind"], name_of(obj), {"metadata": metadata}, namespace_of(obj))
