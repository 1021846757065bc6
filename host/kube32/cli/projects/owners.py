"""Refuses changes to what another project owns or uses. The functions raise CliError.

What would not change is shared.
Objects without an owner, as 0.3.0 made them, are adopted, unless they evidently belong to other files.
"""

from pathlib import Path

from kube32.cli import device_file
from kube32.cli.errors import CliError
from kube32.cli.projects._ownership import other_owners
from kube32.cli.projects.inventory import Inventory, names_in, project_of, rules_of
from kube32.cli.projects.plan import Options, Plan
from kube32.formats.objects import Obj, name_of
from kube32.formats.rule_sets import SUMMARY_KEY
from kube32.sdk.projects import DEVICES, RULES

_FORCE = "or add --force to take it over"


def is_unrelated(summary: Obj, devices: set[str]) -> bool:
    """Whether rules operate none of these Devices."""
    operated = names_in(summary, "outputs") or names_in(summary, "devices")
    return bool(operated and devices) and operated.isdisjoint(devices)


def _is_first_deployment(plan: Plan) -> bool:
    has_objects = any(project_of(step.before) == plan.project for step in plan.steps)
    return not has_objects and not all(step.before for step in plan.steps)


def check_devices(plan: Plan, rules: str, options: Options) -> None:
    """For the Devices of devices.yaml and pod.yaml."""
    listed = {step.name for step in plan.steps}
    for step in [] if options.force else plan.steps:
        owner, other_rules = project_of(step.before), rules_of(step.before)
        users = [each for each in plan.inventory.rules_using(step.name) if is_unrelated(each, listed)]
        if (others := other_owners(step.before, plan.project)) and (step.restarts or other_rules):
            cause = f"belongs to project {others[0]}"
        elif step.may_wait:
            continue
        elif not owner and other_rules not in ("", rules):
            cause = f"is a number of rules/{other_rules}"
        elif not owner and step.before and step.restarts and users and _is_first_deployment(plan):
            cause = f"already exists, and rules/{rules_of(users[0])} uses it"
        else:
            continue
        raise CliError(f"{step.place}: the Device {step.name} {cause}; rename it, {_FORCE}", 1)


def _has_same_rules(plan: Plan, name: str) -> bool:
    if plan.rules is None or name not in plan.inventory.summaries:
        return False
    old, new = plan.inventory.summaries[name].get("data", {}), plan.rules.summary["data"]
    numbers = {key for key, device in plan.inventory.devices.items() if rules_of(device) == name}
    steps = [step for step in plan.steps if rules_of(step.manifest)]
    has_same_numbers = numbers == {step.name for step in steps} and not any(step.restarts for step in steps)
    return has_same_numbers and all(old.get(key) == new[key] for key in ("id", SUMMARY_KEY))


def check_rules(plan: Plan, name: str, file: Path, options: Options) -> None:
    """For the rules with this name, and their numbers."""
    found, project = plan.inventory, plan.project
    if not project and file.name == RULES and file.with_name(DEVICES).exists():
        project = device_file.project_name(file.parent)
    if options.force or not project or _has_same_rules(plan, name):
        return
    summary = found.summaries.get(name, {})
    parts = [summary, *(device for device in found.devices.values() if rules_of(device) == name)]
    if others := {owner for part in parts for owner in other_owners(part, project)}:
        cause = f"belongs to project {min(others)}"
    elif (
        not project_of(summary)
        and is_unrelated(summary, {step.name for step in plan.steps})
        and _is_first_deployment(plan)
    ):
        cause = f"already runs for {', '.join(sorted(names_in(summary, 'devices')))}"
    else:
        return
    advice = "or add --force to take it over" if plan.project else "or use deploy --force to take it over"
    raise CliError(f"{file}: rules/{name} {cause}; set another 'name' in the file, {advice}", 1)


def check_deletions(plan: Plan, rules: str, options: Options) -> None:
    """For the Devices that the plan deletes."""
    if not options.force:
        check_unused(
            plan.inventory, plan.deleted, {rules, *plan.deleted_rules}, is_project=bool(plan.project)
        )


def check_unused(
    found: Inventory, devices: list[Obj], own_rules: set[str], *, is_project: bool = True
) -> None:
    """Refuses to delete a Device that other rules need. Only a project protects the numbers that it uses."""
    for device in devices:
        for summary in found.rules_using(name_of(device)):
            owner = project_of(summary)
            if rules_of(summary) not in own_rules and (owner or not rules_of(device)):
                user = f"rules/{rules_of(summary)}" + f" of project {owner}" * bool(owner)
                advice = "change those rules first" + ", or add --force" * is_project
                raise CliError(
                    f"the Device {name_of(device)} would be deleted, but {user} uses it; {advice}", 1
                )
