"""Refuses a plan whose objects and pods the control plane's store cannot take.

A preview checks one object at a time, and never a controller's pod. The sizes here are lower bounds.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, limits_for, text
from kube32.controllers.workloads.deployments.history import History
from kube32.deploy.change import Change
from kube32.deploy.deletions import prune_caveat
from kube32.deploy.fit import capacity
from kube32.deploy.plan import Plan, Step
from kube32.model.objects import Obj, is_finished, labels_of, name_of, namespace_of, spec_of, status_of
from kube32.model.template_hash import template_hash
from kube32.operations import objects
from kube32.project import manifests

_LIMITS = limits_for("board-psram")
_KEY_BYTES = 48  # with the header of its record
_POD_METADATA_BYTES = 300
_POD_STATUS_BYTES = 900  # once it runs
_PROBE = "kube32-probe"
_LARGEST_PROBE_BYTES = 32 << 10
# The API server stores modules and programs apart from their objects.
_CODE = re.compile(rf'"(?:{NAMES.ann_wasm_base64}|{NAMES.ann_python_code}|python)":"[^"]{{100,}}"'.encode())
# Control planes report their use only in this refusal, which is the same in all releases.
_FIGURES = re.compile(
    text.journal.full(live=r"(?P<live>\d+)", capacity=r"(?P<all>\d+)", growth=r"\d+", biggest="(?P<keys>.*)")
)


@dataclass(frozen=True, slots=True)
class _Write:
    """The store grows by `size` bytes. Only a write that `creates` must fit, because updates may use a reserve."""

    subject: str
    size: int
    creates: bool = False


async def check(cluster: Cluster, plan: Plan) -> None:
    """Also moves the plan's deletions to its start if only that makes it fit. Raises UserError."""
    writes = list(_writes(plan))
    freed = list(_deletions(plan))
    found = await _usage(cluster, plan, _peak(writes))
    if found is None or not _shortage(writes, found):
        return
    if shortage := _shortage(freed + writes, found):
        prune = f"; {plan.command} --prune removes {', '.join(plan.unlisted)}{prune_caveat(plan)}"
        raise UserError(f"nothing was changed: {shortage}{prune if plan.unlisted else ''}", 1)
    plan.deletes_first = True


async def check_again(cluster: Cluster, plan: Plan, change: Change) -> None:
    """Before a Deployment's old pod stops, once the earlier steps have taken their true sizes. Raises UserError."""
    writes = list(_of_change(change))
    found = await _usage(cluster, plan, _peak(writes))
    if found and (shortage := _shortage(writes, found)):
        subject = objects.short_title(change.manifest)
        raise UserError(f"{subject} was not changed, and the previous version keeps running: {shortage}", 1)


def _needs(writes: Iterable[_Write]) -> Iterator[tuple[int, str]]:
    """The free bytes that each creation needs before the first write, with its subject."""
    total = 0
    for write in writes:
        total += write.size
        if write.creates:
            yield total, write.subject


def _peak(writes: list[_Write]) -> int | None:
    return max((size for size, _ in _needs(writes)), default=None)


def _shortage(writes: list[_Write], usage: re.Match[str]) -> str:
    live, offered = int(usage["live"]), int(usage["all"])
    refused = [(size, subject) for size, subject in _needs(writes) if live + size > offered]
    if not refused:
        return ""
    lacking = live + max(refused)[0] - offered
    return (
        f"the store is full: {live} of {offered} bytes are in use, which is at least {lacking} too many for "
        f"{refused[0][1]}. Delete objects that you no longer need; the largest keys are {usage['keys']}"
    )


async def _usage(cluster: Cluster, plan: Plan, size: int | None) -> re.Match[str] | None:
    """The store's figures if it lacks `size` free bytes, by a dry run. None if it has them, or does not tell."""
    if size is None:
        return None
    # A smaller update would be granted from the reserve.
    padding = "x" * min(max(size, _LIMITS.journal_update_growth_bytes + 1), _LARGEST_PROBE_BYTES)
    # An existing object also works at the limit of objects.
    stored = [step.before for step in plan.steps] + [change.before for change in plan.changes]
    new: Obj = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": _PROBE}}
    obj = next((each for each in stored if each.get("kind") in ("Device", "Deployment")), new)
    metadata = {"name": name_of(obj), "annotations": {_PROBE: padding}}
    probe = {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "metadata": metadata}
    try:
        await cluster.client.apply(
            obj["kind"], probe, namespace_of(obj) or cluster.namespace, manager=_PROBE, dry_run=True
        )
    except ApiError as error:
        return _FIGURES.search(error.message)
    return None


def _size(value: object) -> int:
    return len(_CODE.sub(b"", orjson.dumps(value)))


def _stored_size(obj: Obj) -> int:
    return _size(obj) + _KEY_BYTES


def _deletions(plan: Plan) -> Iterator[_Write]:
    found = plan.inventory
    owners = [*plan.deleted, *plan.deleted_others, *(found.summaries[name] for name in plan.deleted_rules)]
    for owner in owners:
        pods = [pod for pod in found.pods_of(owner) if pod is not owner]
        yield _Write("", -sum(map(_stored_size, [owner, *pods])))


def _writes(plan: Plan) -> Iterator[_Write]:
    """In the order of `sequence`."""
    workloads = [change for change in plan.changes if manifests.pod_of(change.manifest)]
    early = [change for change in workloads if change.stops_first]
    for change in plan.changes:
        if change not in workloads:
            yield _of_object(change.before, change.after)
    yield _Write("", -sum(_stored_size(pod) for change in early for pod in change.pods))
    for step in plan.steps:
        yield from _of_step(plan, step)
    yield from _of_rules(plan)
    for change in sorted(workloads, key=lambda change: change.is_page):
        yield from _of_change(change)


def _of_object(before: Obj, after: Obj) -> _Write:
    subject = objects.short_title(after)
    if not before:
        return _Write(subject, _stored_size(after), creates=True)
    return _Write(subject, _size(after) - _size(before))


def _of_pod(subject: str, old: Obj, pod: Obj, growth: int, *, stops_first: bool = True) -> Iterator[_Write]:
    """The new pod is like the `old` one with `growth` more bytes. Without an old one, it is like `pod`."""
    if not old:
        yield _Write(subject, _stored_size(pod) + _POD_METADATA_BYTES, creates=True)
        yield _Write(subject, _POD_STATUS_BYTES)
        return
    status_size, old_size = _size(status_of(old)), _stored_size(old)
    yield _Write(subject, -old_size if stops_first else 0)
    yield _Write(subject, old_size - status_size + growth, creates=True)
    yield _Write(subject, status_size if stops_first else status_size - old_size)


def _of_step(plan: Plan, step: Step) -> Iterator[_Write]:
    found = plan.inventory
    yield _of_object(step.before, step.after)
    if step.restarts and not step.may_wait:
        growth = _size(spec_of(step.after)) - _size(spec_of(step.before))
        pod = capacity._driver_pod(step, found.namespace)
        yield from _of_pod(f"device/{step.name}", found.driver(step.name), pod, growth)


def _of_rules(plan: Plan) -> Iterator[_Write]:
    if plan.rules is None or plan.rules_outcome == "unchanged":
        return
    name, old, pod = plan.rules.rule_set.name, plan.rules_pod, plan.rules.pod
    summary = plan.inventory.summaries.get(name, {})
    growth = _size(plan.rules.summary["data"]) - _size(summary.get("data", {}))
    yield _Write(f"rules/{name}", growth, creates=not summary)
    growth = _program_size(pod) - _program_size(old)
    if plan.rules_outcome == "configured":
        yield _Write(f"rules/{name}", growth)
    else:
        yield from _of_pod(f"rules/{name}", old, pod, growth)


def _program_size(pod: Obj) -> int:
    return len(pod.get("metadata", {}).get("annotations", {}).get(NAMES.ann_rules_program, ""))


def _of_change(change: Change) -> Iterator[_Write]:
    subject = objects.short_title(change.manifest)
    if change.kind == "Pod" and change.before and change.restarts:
        yield from _of_pod(subject, change.before, change.after, 0)
        return
    yield _of_object(change.before, change.after)
    is_awaited = change.kind == "Deployment" and (change.is_main or change.is_page)
    if not (is_awaited and change.restarts and change.replicas):
        return
    template = spec_of(change.after)["template"]
    alive = [pod for pod in change.pods if not is_finished(pod)]
    hashes = {labels_of(pod).get("pod-template-hash", "") for pod in alive}
    if template_hash(template) in hashes:  # a failed edit is reverted
        return
    yield _Write(subject, _history_growth(change, hashes))
    if change.stops_first or not alive:
        yield from _of_pod(subject, {}, template, 0)
    else:
        growth = _size(template) - _size(spec_of(change.before)["template"])
        yield from _of_pod(subject, alive[0], template, growth, stops_first=not _rolls(change))


def _rolls(change: Change) -> bool:
    """Whether the new pod is certainly created beside the old one."""
    surge = spec_of(change.after).get("strategy", {}).get("rollingUpdate", {}).get("maxSurge")
    return surge not in (None, 0, "0%") and change.replicas == 1 and change.node in ("", *change.homes)


def _history_growth(change: Change, in_use: set[str]) -> int:
    """The controller records the template in the status before it creates the pod."""
    before = _size(status_of(change.before).get("history", []))
    if before > _LIMITS.deployment_history_bytes:  # this control plane has a larger limit
        return 0
    history = History(change.after, template_hash(spec_of(change.after)["template"]))
    newest = history.revisions[-1].modules if history.revisions else None
    revision = history.begin()
    revision.modules = revision.modules or newest
    history.trim(in_use, _LIMITS)
    return _size(history.rows(_LIMITS)) - before
