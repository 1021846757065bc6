"""Records and describes what is left when the rules are refused after their Devices have changed."""

import re
from collections.abc import Mapping

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, annotation, is_deleting, name_of
from kube32.model.rule_sets import SUMMARY_KEY
from kube32.rules import format as fmt
from kube32.rules import pod_name
from kube32.rules.catalog import known
from kube32.rules.words import Words

_UNFINISHED = "kube32.io/unfinished-deploy"  # of a Device; its value is the project
_BLOCK = re.compile(r'(?:"then": "|, ?)block ([\w.-]+)')  # in the JSON of a summary


def is_marked(device: Obj, project: str) -> bool:
    """Whether a deployment of the project has applied this Device, but not the rules."""
    return annotation(device, _UNFINISHED) == project


async def mark(cluster: Cluster, plan: Plan) -> None:
    """Marks the Devices that the deployment has changed."""
    for step in plan.steps:
        if plan.project and step.restarts:
            await _annotate(cluster, step.name, plan.project)


async def unmark(cluster: Cluster, plan: Plan) -> None:
    """Call it when the plan's Devices and rules run."""
    for name, device in plan.inventory.devices.items():
        if is_marked(device, plan.project) and await cluster.found("Device", name):
            await _annotate(cluster, name, None)


async def _annotate(cluster: Cluster, device: str, project: str | None) -> None:
    patch = {"metadata": {"annotations": {_UNFINISHED: project}}}
    await cluster.client.patch("Device", device, patch, cluster.namespace)


async def consequences(
    cluster: Cluster, plan: Plan, devices: list[Obj], descriptions: Mapping[str, Obj], guards: list[str]
) -> list[str]:
    """The lines that follow the error. `devices` and `descriptions` are the current ones.

    The outputs in `guards` stay off until the new rules run.
    """
    changed = [step.name for step in plan.steps if step.restarts]
    if not (changed and plan.rules):
        return []
    rule_set = plan.rules.rule_set
    pod = await cluster.found("Pod", pod_name(rule_set.name))
    is_running = pod is not None and not is_deleting(pod)
    summary = plan.inventory.summaries.get(rule_set.name, {}).get("data") or {}
    words = Words("", {name_of(each): known(each, descriptions.get(name_of(each))) for each in devices})
    endpoints = summary.get("endpoints", summary.get("devices", "")).split(",") if is_running else []

    previous = _BLOCK.findall(summary.get(SUMMARY_KEY, ""))
    blocked = {output for word in previous for output in _outputs(words, word) if output in endpoints}
    blocked.update(output for word in guards for output in _outputs(words, word.removesuffix(".on")))
    intended = [each.device for rule in rule_set.rules for each in rule.actions if each.kind == fmt.DO_BLOCK]
    unblocked = {
        output for word in (*previous, *intended) for output in _outputs(words, word) or [word]
    } - blocked
    missing = [name for name in endpoints if "." in name and not _outputs(words, name)]

    state = "still runs its previous version" if is_running else "is not running"
    lines = [
        f"the deployment is incomplete: the drivers of {', '.join(changed)} are new, but rules/{rule_set.name} {state}"
    ]
    if unblocked:
        lines.append(f"these blocks are not in effect: {', '.join(sorted(unblocked))}")
    if missing:
        lines.append(f"the running rules use outputs that no longer exist: {', '.join(missing)}")
    return [*lines, f"correct {plan.rules_file} or the driver, and deploy again"]


def _outputs(words: Words, word: str) -> list[str]:
    """The existing outputs that a word of a rule stands for."""
    try:
        return [output.name for output in words._outputs(word)]
    except UserError:
        return []
