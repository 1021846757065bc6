"""Starts, updates and stops the pod of a rules file (docs/guide/rules.md)."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from http import HTTPStatus

from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, limits_for
from kube32.deploy import guards
from kube32.deploy.plan import rules_outcome
from kube32.model.objects import (
    Obj,
    annotation,
    is_deleting,
    is_finished,
    is_true,
    labels_of,
    name_of,
    node_of,
)
from kube32.model.projects import project_of
from kube32.model.releases import is_before
from kube32.model.topics import topics_of
from kube32.operations import rollout
from kube32.operations.objects import MANAGER
from kube32.rules import LABEL, Compiled, pod_name
from kube32.rules.model import RuleSet
from kube32.rules.objects import PROGRAM_ANNOTATION, is_outdated, unresolved
from kube32.rules.program import encode, id_of
from kube32.system.loop import loop_time

_START_S, _UPDATE_S, _POLL_S = 60, 15, 0.05


def overview(compiled: Compiled, *, is_deployed: bool = True) -> str:
    """The number of rules, and where they run. Unless the Devices are deployed, they may still get their nodes."""
    count = len(compiled.rule_set.rules)
    place = f"on node {compiled.node}, also offline" if compiled.node else "on any node, with failover"
    if compiled.awaits_nodes and not is_deployed:
        place = "able to run offline if you deploy all the Devices to one node"
    return f"{count} rule{'s' * (count != 1)}, {place}"


def detail(compiled: Compiled, earlier_pod: Obj) -> str:
    """What becomes of the rules' pod, which may be {}, and where they run."""
    upgrade = " with this release's module" * is_outdated(earlier_pod)
    return f"{rules_outcome(earlier_pod, compiled.pod)}{upgrade}: {overview(compiled)}"


def pod_for(cluster: Cluster, compiled: Compiled) -> Obj:
    """The pod in the form that this cluster's control plane accepts."""
    if not is_before(cluster.version, "0.10"):
        return compiled.pod
    # Control planes of 0.9.0 limit the topics of rules, whose module then polls the other Devices.
    pod = deepcopy(compiled.pod)
    annotations = pod["metadata"]["annotations"]
    annotations[NAMES.ann_topics] = ",".join(topics_of(annotations)[: limits_for("board").pod_topics])
    return pod


async def run(cluster: Cluster, compiled: Compiled, earlier_pod: Obj, report: Callable[[str], None]) -> None:
    """Starts or updates the pod, once the numbers run. `earlier_pod` is the one from before the command, or {}."""
    name = compiled.rule_set.name
    if problem := unresolved(compiled.rule_set):
        raise UserError(f"rules/{name}: {problem}", 1)
    summary, pod = [await cluster.found(kind, pod_name(name)) or {} for kind in ("ConfigMap", "Pod")]
    is_kept = rules_outcome(pod, compiled.pod) in ("configured", "unchanged")
    if is_kept:
        await _update(cluster, compiled)
    else:
        await stop_for_restart(cluster, compiled)
    await cluster.client.apply("ConfigMap", compiled.summary, cluster.namespace, manager=MANAGER)
    if not is_kept:
        await cluster.client.apply("Pod", pod_for(cluster, compiled), cluster.namespace, manager=MANAGER)
    status = await _running(cluster, compiled, _UPDATE_S if is_kept and is_true(pod, "Ready") else _START_S)
    await guards.release(cluster, name, summary, compiled.summary)
    report(f"rules/{name} {detail(compiled, earlier_pod)}")
    _warn_about(cluster, compiled, status, summary)
    await _warn_about_rivals(cluster, compiled.rule_set, project_of(compiled.summary))


async def _warn_about_rivals(cluster: Cluster, rule_set: RuleSet, project: str) -> None:
    """Unless another project owns them, other rules with the same outputs are usually this file's earlier copy."""
    for other in await remote.summaries(cluster.client, cluster.namespace):
        name, outputs = labels_of(other)[LABEL], (other.get("data") or {}).get("outputs", "").split(",")
        if name != rule_set.name and (shared := [each for each in rule_set.outputs if each in outputs]):
            advice = f"if it is an old copy, run kube32-cli{cluster.namespace_option} rules delete {name}"
            if project and project_of(other) not in ("", project):
                advice = f"it belongs to project {project_of(other)}"
            cluster.findings.warn(f"rules/{name} also drives {', '.join(shared)}; {advice}")


def _warn_about(cluster: Cluster, compiled: Compiled, status: Obj, earlier: Obj | None) -> None:
    if status["unavailable"]:
        cluster.findings.warn(
            f"no reading yet from {', '.join(status['unavailable'])}; see kube32-cli devices"
        )
    if not status["clock"] and compiled.rule_set.uses_clock:
        cluster.findings.warn("the node's clock is not set, so rules with times or days wait for it")
    devices = set(filter(None, ((earlier or {}).get("data") or {}).get("devices", "").split(",")))
    if devices and devices.isdisjoint(compiled.rule_set.devices):
        cluster.findings.warn(
            f"this replaced rules for {', '.join(sorted(devices))}; to run two files, give each its own 'name'"
        )


async def _update(cluster: Cluster, compiled: Compiled) -> None:
    pod = pod_for(cluster, compiled)
    changes = {key: annotation(pod, key) for key in (PROGRAM_ANNOTATION, NAMES.ann_topics)}
    patch = {"metadata": {"annotations": changes, "labels": labels_of(compiled.pod)}}
    await cluster.client.patch("Pod", name_of(compiled.pod), patch, cluster.namespace)


async def stop_for_restart(cluster: Cluster, compiled: Compiled) -> None:
    """Deletes the pod. Outputs that it holds stay on for their time limit, within which the next pod renews them."""
    await _delete_pod(cluster, compiled.rule_set.name, releases_outputs=False)


async def stop(cluster: Cluster, name: str) -> None:
    """Deletes the pod and the summary of the rules with this name, but not their numbers."""
    await _delete_pod(cluster, name, releases_outputs=True)
    if summary := await _part(cluster, "ConfigMap", name):
        await cluster.client.delete("ConfigMap", pod_name(name), cluster.namespace)
        await guards.release(cluster, name, summary, {})


async def _part(cluster: Cluster, kind: str, name: str) -> Obj | None:
    found = await cluster.found(kind, pod_name(name))
    return found if labels_of(found or {}).get(LABEL) == name else None


async def _delete_pod(cluster: Cluster, name: str, *, releases_outputs: bool) -> None:
    if await _part(cluster, "ConfigMap", name):  # otherwise the control plane would replace the pod
        patch = {"data": {NAMES.rules_spec_key: None}}
        await cluster.client.patch("ConfigMap", pod_name(name), patch, cluster.namespace)
    deadline = loop_time() + _START_S
    while pod := await _part(cluster, "Pod", name):
        if not is_deleting(pod):
            # Without rules, it turns off what it holds. Otherwise the outputs' time limits do.
            with suppress(ApiError, OSError):
                if releases_outputs:
                    await remote.load(cluster.client, pod, encode(RuleSet(name), {}))
            await cluster.client.delete("Pod", name_of(pod), cluster.namespace)
        if loop_time() > deadline:
            raise UserError(
                f"node {node_of(pod)} has not confirmed the end of pod {name_of(pod)}, so its rules may still run; "
                "repeat the command when the node is back, or remove the node",
                1,
            )
        await asyncio.sleep(_POLL_S)


async def _running(cluster: Cluster, compiled: Compiled, timeout_s: float) -> Obj:
    """Sends the program to a pod that has another. Returns the module's status once it has evaluated it."""
    deadline, cause = loop_time() + timeout_s, "its pod is not ready"
    while True:
        pod = await cluster.found("Pod", name_of(compiled.pod)) or {}  # a migration replaces it
        if pod and annotation(pod, PROGRAM_ANNOTATION) != annotation(compiled.pod, PROGRAM_ANNOTATION):
            await _update(cluster, compiled)
        troubles = rollout.troubles_of(pod) if pod else []
        is_hopeless = is_finished(pod) or any(reason in rollout.HOPELESS for reason, _ in troubles)
        if troubles or is_hopeless:
            cause = troubles[0][1] if troubles else pod["status"].get("message", "its pod has ended")
        elif pod and pod["status"].get("phase") == "Running":
            try:
                status = await remote.load(cluster.client, pod, compiled.program)
                if status["id"] == id_of(compiled.program) and status["ready"]:
                    return status
            except (ApiError, OSError) as error:
                if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
                    raise
                cause = str(error) or "its node is not responding"
        if is_hopeless or loop_time() > deadline:
            raise UserError(f"rules/{compiled.rule_set.name} was saved, but is not in effect: {cause}", 1)
        await asyncio.sleep(_POLL_S)
