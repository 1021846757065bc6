"""Waits until a Deployment or Device runs its newest pods, and says why when it does not."""

import asyncio
import math
import re
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, text
from kube32.model.objects import Obj, condition, is_deleting, is_true, labels_of, node_of, status_of
from kube32.model.template_hash import template_hash
from kube32.operations.driver_start import DriverStart
from kube32.system.loop import loop_time

_PATIENCE_S = 60
_POLL_S = 0.1
# What is over sooner is not worth a line.
_QUIET_S = 3
# How long a lack of memory may last: nodes report what a deleted pod has freed with their next status update.
_MEMORY_S = 15
# How long the API server may refuse the pods, because the controller retries.
_REFUSED_S = 5
# The same if the refusal is older than the wait. Between its attempts, the controller pauses for up to 30 s.
RETRIED_S = 30 + _REFUSED_S
_NO_CAPACITY = "NoCapacity"
_FAILED_CREATE = "FailedCreate"
_TEMPLATE = "pod-template-hash"
_GENERATION = "pod-template-generation"
_REJECTED, _FULL = "Rejected", "Full"
# The scheduler keeps the place of a deleted driver for a moment.
_PATIENCE_BY_REASON_S = {
    _REJECTED: _QUIET_S,
    _FULL: _QUIET_S + CONSTANTS.pod_place_kept_ms / 1000,
    text.reasons.no_slot(): _QUIET_S + 3 * CONSTANTS.pod_place_kept_ms / 1000,
}
HOPELESS = ("CrashLoopBackOff", "ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError")
# How nodes and the scheduler report that a pod does not fit.
_NO_MEMORY = re.compile(
    "bytes of memory left|largest free block|node's free memory|Insufficient memory|memory-pressure"
)
_NODE_FULL = text.scheduling.too_many_pods(count="")
_UNUSABLE_PIN = re.compile(r"GPIO \d+ is (reserved|not available|input only)")

Translate = Callable[[str, Obj], str]
"""Rewrites a message about a pod."""


async def wait(
    cluster: Cluster, name: str, memory_advice: str = "", translate: Translate | None = None
) -> None:
    """Returns when the rollout is complete. What keeps the pods from being ready is printed as it is seen.

    `memory_advice` is added if they lack memory. Raises UserError when they cannot start, or take long.
    """
    lacking_since = refused_since = loop_time()
    first_refusal: str | None = None

    async def look() -> list[tuple[str, str]] | None:
        nonlocal lacking_since, refused_since, first_refusal
        deployment = await cluster.client.get("Deployment", name, cluster.namespace)
        if _complete(deployment):
            return None
        refusal = refusal_of(deployment)
        if first_refusal is None:
            first_refusal = refusal
        if refusal != first_refusal and first_refusal:  # the controller has tried again
            first_refusal, refused_since = "", loop_time()
        if not refusal or await _has_stopping_pods(cluster):
            refused_since = loop_time()
        elif loop_time() - refused_since > (RETRIED_S if first_refusal else _REFUSED_S):
            raise UserError(f"deployment {name} cannot create its pod: {refusal}", 1)
        troubles = await _troubles(cluster, deployment, translate or _unchanged)
        causes = [words for _, words in troubles if _NO_MEMORY.search(words)]
        if memory_advice and causes:
            troubles.append(("", f"hint: {memory_advice}"))
        if refusal:
            refused = "was refused earlier, and will be tried again" if first_refusal else "is refused"
            troubles.append(("", f"deployment {name}: its pod {refused}: {refusal}"))
        if not causes or await _has_stopping_pods(cluster):
            lacking_since = loop_time()
        elif loop_time() - lacking_since > _MEMORY_S:
            troubles.append((_NO_CAPACITY, f"deployment {name} starts by itself if memory becomes free"))
        return troubles

    await _wait(f"deployment {name}", look)


async def wait_for_driver(
    cluster: Cluster, device: Obj, translate: Translate | None = None, *, was_running: bool = False
) -> None:
    """As `wait`, until the driver of this version of a Device has started.

    `was_running` says that its pod was Ready before the command, and has not been replaced.
    """
    start = DriverStart(cluster.client, device, cluster.findings, was_running=was_running)
    name, generation = device["metadata"]["name"], str(device["metadata"]["generation"])

    async def look() -> list[tuple[str, str]] | None:
        pod = await cluster.found("Pod", f"{name}-driver")
        if pod is None or labels_of(pod).get(_GENERATION) != generation or is_deleting(pod):
            message = status_of(await cluster.client.get("Device", name, cluster.namespace)).get("message")
            return [("", f"device {name}: {message}")] if message else []
        if is_true(pod, "Ready"):
            return None if await start.is_complete(pod) else []
        if status_of(pod).get("phase") == "Failed":
            return [(_REJECTED, f"device {name}: its driver pod failed: {status_of(pod).get('message')}")]
        troubles = [(reason, (translate or _unchanged)(words, pod)) for reason, words in troubles_of(pod)]
        return troubles + await _dead_ends(cluster, node_of(device), troubles)

    await _wait(f"device {name}", look)


async def _dead_ends(cluster: Cluster, node: str, troubles: list[tuple[str, str]]) -> list[tuple[str, str]]:
    """What to do about a driver that waiting will not start on its node: the pin is unusable, or the node is full."""
    causes = " ".join(words for _, words in troubles) if node else ""
    if _UNUSABLE_PIN.search(causes):
        return [(_NO_CAPACITY, "hint: choose another pin")]
    if _NODE_FULL not in causes:
        return []
    if await _has_stopping_pods(cluster):
        return []
    limit = "has no free pod slot"
    with suppress(ApiError, KeyError):
        limit = (
            f"runs at most {status_of(await cluster.client.get('Node', node))['allocatable']['pods']} pods"
        )
    advice = "Delete a Device or a pod, use a constant instead of a number, or move a Device to another node"
    return [(_FULL, f"hint: node {node} {limit}, and each Device, number and rules file takes one. {advice}")]


async def _has_stopping_pods(cluster: Cluster) -> bool:
    return any(map(is_deleting, (await cluster.client.list("Pod", cluster.namespace)).items))


def _unchanged(words: str, _: Obj) -> str:
    return words


async def _wait(subject: str, look: Callable[[], Awaitable[list[tuple[str, str]] | None]]) -> None:
    """`look` returns None when the pods are ready, and otherwise what keeps them from it."""
    begun, told = loop_time(), set[str]()
    while (troubles := await look()) is not None:
        waited = loop_time() - begun
        hopeless = any(
            reason in (*HOPELESS, _NO_CAPACITY) or waited > _PATIENCE_BY_REASON_S.get(reason, math.inf)
            for reason, _ in troubles
        )
        if waited > _QUIET_S or hopeless:
            for words in [words for _, words in troubles if words not in told]:
                print(words, file=sys.stderr, flush=True)
                told.add(words)
        if hopeless or waited > _PATIENCE_S:
            what = "failed to start" if hopeless else f"is not ready after {_PATIENCE_S} s"
            if any(reason == text.reasons.no_slot() or _NODE_FULL in words for reason, words in troubles):
                what += "; it stays in the cluster, and starts when a pod slot is free"
            raise UserError(f"{subject} {what}", 1)
        await asyncio.sleep(_POLL_S)


def is_observed(deployment: Obj) -> bool:
    return bool(status_of(deployment).get("observedGeneration", 0) >= deployment["metadata"]["generation"])


def refusal_of(deployment: Obj) -> str:
    """Why the API server has refused the pod that the controller last tried to create, or ""."""
    failure = condition(deployment, "ReplicaFailure") or {}
    is_current = failure.get("reason") == _FAILED_CREATE and is_observed(deployment)
    return str(failure.get("message", "")) if is_current else ""


def _complete(deployment: Obj) -> bool:
    status = deployment.get("status") or {}
    wanted = deployment["spec"].get("replicas", 1)
    counts = [status.get(key, 0) for key in ("replicas", "updatedReplicas", "availableReplicas")]
    return is_observed(deployment) and counts == [wanted] * 3


async def _troubles(cluster: Cluster, deployment: Obj, translate: Translate) -> list[tuple[str, str]]:
    """Reasons and sentences of what keeps the newest pods from being ready."""
    selector = {
        **deployment["spec"]["selector"].get("matchLabels", {}),
        _TEMPLATE: template_hash(deployment["spec"]["template"]),
    }
    labels = ",".join(f"{key}={value}" for key, value in selector.items())
    pods = await cluster.client.list("Pod", cluster.namespace, label_selector=labels)
    statuses = [pod.get("status") or {} for pod in pods.items]
    # Failed pods stay for a while. They say why only as long as there is no other.
    if statuses and all(status.get("phase") == "Failed" and status.get("message") for status in statuses):
        name = deployment["metadata"]["name"]
        return [(_REJECTED, f"deployment {name}: its pods are rejected: {statuses[0]['message']}")]
    return [(reason, translate(words, pod)) for pod in pods.items for reason, words in troubles_of(pod)]


def troubles_of(pod: Obj) -> list[tuple[str, str]]:
    """Reasons and sentences of what keeps a pod from running."""
    status, name = pod.get("status") or {}, pod["metadata"]["name"]
    found = [
        (
            str(condition.get("reason")),
            f"pod {name} is waiting to be scheduled: {condition.get('message', '')}",
        )
        for condition in status.get("conditions") or []
        if condition["type"] == "PodScheduled" and condition["status"] == "False"
    ]
    if status.get("phase") == "Pending" and status.get("message"):  # its node cannot receive the object
        found.append((str(status.get("reason")), f"pod {name}: {status['message']}"))
    for container in status.get("containerStatuses") or []:
        state = container.get("state") or {}
        last = (container.get("lastState") or {}).get("terminated")
        for now in (state.get("waiting"), state.get("terminated")):
            if now and now.get("reason") not in ("ContainerCreating", "PodInitializing"):
                said = (last or now).get("message") or now.get("message") or now.get("reason")
                found.append((str(now.get("reason")), f"pod {name}: {said}"))
    return found
