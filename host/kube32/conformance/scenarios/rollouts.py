"""Each step of the Deployment and DaemonSet controllers. The scenario decides when a pod is Ready or has failed."""

from collections import Counter
from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import active_pods, has_condition, set_exited, set_ready, with_label
from kube32.model.objects import Obj, labels_of, name_of, uid_of

_COST = "controller.kubernetes.io/pod-deletion-cost"


async def _create(s: Session, kind: str, pod: Obj | None = None, **spec: Any) -> None:
    template = stand_ins.template("web", **(pod or {}))
    template["metadata"]["labels"]["version"] = "1"
    await s.create(
        kind, "web", spec={"selector": {"matchLabels": {"app": "web"}}, "template": template, **spec}
    )


async def _update(s: Session, kind: str, version: str, **spec: Any) -> None:
    await s.patch(kind, "web", spec={"template": {"metadata": {"labels": {"version": version}}}, **spec})


async def _settles(s: Session, kind: str, versions: str, **counts: int) -> Any:
    """Waits for pods with these versions, such as "112", and for a current status with these counts."""
    found = await active_pods(
        s,
        "web",
        len(versions),
        lambda found: Counter(labels_of(pod)["version"] for pod in found) == Counter(versions),
    )

    def is_current(obj: Obj) -> bool:
        is_observed = obj["status"]["observedGeneration"] == obj["metadata"]["generation"]
        return is_observed and all(obj["status"].get(key, 0) == count for key, count in counts.items())

    await s.wait(kind, "web", f"to report {counts}", is_current)
    return found


async def _make_ready(s: Session, found: list[Obj], version: str) -> None:
    for pod in with_label(found, "version", version):
        await set_ready(s, pod)


async def _observe_condition(s: Session, type_: str, reason: str) -> None:
    s.observe(reason, await has_condition(s, "Deployment", "web", type_, reason))


async def _observe_sizes(s: Session, step: str) -> None:
    history = (await s.get("Deployment", "web"))["status"]["history"]
    s.observe(step, [[row.get(key) for key in ("revision", "replicas", "maxReplicas")] for row in history])


@scenario("Deployment")
async def rolling_update(s: Session) -> None:
    """It keeps to maxSurge and maxUnavailable, also while it is scaled or paused."""
    kind = "Deployment"
    await _create(s, kind, replicas=2, strategy={"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}})
    found = await _settles(s, kind, "11", unavailableReplicas=2)
    await _observe_condition(s, "Available", "MinimumReplicasUnavailable")
    await _make_ready(s, found, "1")
    await _observe_condition(s, "Progressing", "NewReplicaSetAvailable")
    await _update(s, kind, "2")
    await _settles(s, kind, "112", replicas=3, updatedReplicas=1, availableReplicas=2)
    await _observe_condition(s, "Progressing", "ReplicaSetUpdated")
    for replicas, versions in ((1, "12"), (3, "1122"), (2, "122")):
        await s.patch(kind, "web", spec={"replicas": replicas})
        found = await _settles(s, kind, versions, replicas=len(versions))
        await _observe_sizes(s, f"scaled to {replicas}")
        await _make_ready(s, found, "1")
    await _update(s, kind, "3", paused=True)
    await _observe_condition(s, "Progressing", "DeploymentPaused")
    await _settles(s, kind, "122", replicas=3, updatedReplicas=0)
    await s.patch(kind, "web", metadata={"annotations": {"kubernetes.io/change-cause": "third"}})
    await s.patch(kind, "web", spec={"paused": False})
    for versions, available in (("123", 1), ("133", 2)):  # pods that are not available go first
        await _make_ready(s, await _settles(s, kind, versions, availableReplicas=available), "3")
    await _settles(s, kind, "33", replicas=2, availableReplicas=2)
    await _observe_condition(s, "Progressing", "NewReplicaSetAvailable")
    s.observe("ReplicaSets", await s.items("ReplicaSet"))
    await s.patch(kind, "web", spec={"paused": True, "replicas": 1})
    await _settles(s, kind, "3", replicas=1)
    events = await s.items("Event", "?fieldSelector=reason=ScalingReplicaSet")
    for direction in ("up", "down"):
        s.expect(f"an Event reports scaling {direction}", f"Scaled {direction}" in str(events))


@scenario("Deployment")
async def recreate_and_deadlines(s: Session) -> None:
    kind = "Deployment"
    await _create(s, kind, strategy={"type": "Recreate"}, progressDeadlineSeconds=2, minReadySeconds=1)
    await _observe_condition(s, "Progressing", "ProgressDeadlineExceeded")
    (old,) = await active_pods(s, "web", 1)
    await set_ready(s, old)
    await _settles(s, kind, "1", availableReplicas=1)
    await s.patch("Pod", name_of(old), metadata={"finalizers": stand_ins.hold(s, "Pod", name_of(old))})
    await _update(s, kind, "2", minReadySeconds=1000, progressDeadlineSeconds=2**31 - 1)
    await _settles(s, kind, "", replicas=0, terminatingReplicas=1)
    await s.patch("Pod", name_of(old), metadata={"finalizers": None})
    await _make_ready(s, await _settles(s, kind, "2", terminatingReplicas=0), "2")
    await _settles(s, kind, "2", readyReplicas=1, availableReplicas=0)
    conditions = (await s.get(kind, "web"))["status"]["conditions"]
    s.expect("conditions without a deadline", [one["type"] for one in conditions], ["Available"])
    await s.patch(kind, "web", spec={"template": {"spec": {"serviceAccountName": "late"}}})
    refused = await has_condition(s, kind, "web", "ReplicaFailure", "FailedCreate")
    s.expect("the condition names the cause", '"late" not found' in refused["message"])
    await s.event("web", "FailedCreate")
    await s.create("ServiceAccount", "late")
    await _settles(s, kind, "2", replicas=1)
    await s.wait(kind, "web", "to drop ReplicaFailure", lambda obj: len(obj["status"]["conditions"]) == 1)


@scenario("Deployment")
async def choice_of_pods(s: Session) -> None:
    """The order in which surplus pods are deleted, adoption, release, and the replacement of failed pods."""
    kind = "Deployment"
    await _create(s, kind, replicas=4)
    kept, cheap, unready, pending = map(name_of, await _settles(s, kind, "1111"))
    await stand_ins.set_status(s, unready, phase="Running")
    await set_ready(s, kept)
    await set_ready(s, cheap)
    await s.patch("Pod", cheap, metadata={"annotations": {_COST: "-1"}})
    await _settles(s, kind, "1111", readyReplicas=2)
    for expected in ([kept, cheap, unready], [kept, cheap], [kept]):
        await s.patch(kind, "web", spec={"replicas": len(expected)})
        s.expect("remaining pods", list(map(name_of, await active_pods(s, "web", len(expected)))), expected)
    await s.gone("Pod", pending)

    await s.patch("Pod", kept, metadata={"labels": {"app": "released"}})
    await s.wait("Pod", kept, "to be released", lambda pod: not pod["metadata"].get("ownerReferences"))
    await _settles(s, kind, "1", replicas=1, readyReplicas=0)
    await s.patch("Pod", kept, metadata={"labels": {"app": "web"}})
    (adopted,) = await active_pods(s, "web", 1, lambda found: name_of(found[0]) == kept)
    s.observe("owner", adopted["metadata"]["ownerReferences"])

    await s.patch(kind, "web", spec={"replicas": 3})
    failed = list(map(name_of, await _settles(s, kind, "111", replicas=3)))
    for name in failed:
        await set_exited(s, name, 1)
    await s.gone("Pod", failed[0])
    await _settles(s, kind, "111", replicas=3)
    query = "?fieldSelector=status.phase=Failed"
    s.expect("failed pods that are kept", list(map(name_of, await s.items("Pod", query))), failed[1:])
    await _update(s, kind, "2", replicas=0)
    await s.until("the removal of all pods", lambda: s.items("Pod"), lambda found: not found)


def _node_of(pod: Obj) -> Any:
    terms = pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    return terms["nodeSelectorTerms"][0]["matchFields"][0]["values"][0]


@scenario("DaemonSet", nodes=2)
async def daemon_updates(s: Session) -> None:
    """In place, with surge and on deletion."""
    kind, surge = "DaemonSet", {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    await _create(s, kind, {"affinity": pods.on_nodes(*s.nodes[:2]), "hostNetwork": True})
    found = await _settles(s, kind, "11", currentNumberScheduled=2, numberUnavailable=2)
    s.observe("tolerations", found[0]["spec"]["tolerations"])
    await _update(s, kind, "2")  # pods that are not available are replaced at once
    await _make_ready(s, await _settles(s, kind, "22", updatedNumberScheduled=2), "2")
    await _settles(s, kind, "22", numberAvailable=2)
    await _update(s, kind, "3")
    for versions in ("23", "33"):
        await _make_ready(
            s, await _settles(s, kind, versions, numberAvailable=1, currentNumberScheduled=2), "3"
        )
    await _settles(s, kind, "33", numberAvailable=2)
    await _update(s, kind, "4", updateStrategy=surge)
    for versions in ("334", "344"):
        await _make_ready(s, await _settles(s, kind, versions, currentNumberScheduled=2), "4")
    await _settles(s, kind, "44", numberAvailable=2, updatedNumberScheduled=2)
    await _update(s, kind, "5", updateStrategy={"type": "OnDelete", "rollingUpdate": None})
    first, _ = await _settles(s, kind, "44", updatedNumberScheduled=0)
    await s.delete("Pod", name_of(first))
    await _settles(s, kind, "45", updatedNumberScheduled=1, numberAvailable=1)
    await _update(s, kind, "6", updateStrategy={"type": "RollingUpdate", **surge})
    # Replacing the unavailable pod does not use up maxSurge.
    await _settles(s, kind, "4566", currentNumberScheduled=2)


@scenario("DaemonSet", nodes=2)
async def daemon_pods(s: Session) -> None:
    """A node keeps exactly one pod, and only while the template matches it."""
    kind = "DaemonSet"
    await _create(s, kind, {"affinity": pods.on_nodes(*s.nodes[:2])}, updateStrategy={"type": "OnDelete"})
    for code, reason in ((0, "SucceededDaemonPod"), (1, "FailedDaemonPod"), (1, "FailedDaemonPod")):
        found = await _settles(s, kind, "11", currentNumberScheduled=2)
        (ended,) = (pod for pod in found if _node_of(pod) == s.nodes[0])
        await set_exited(s, ended, code)
        await s.gone("Pod", name_of(ended))
        await s.event("web", reason)
    found = await _settles(s, kind, "11", currentNumberScheduled=2)
    await s.create("Pod", "zz-copy", metadata={"labels": labels_of(found[0])}, spec=found[0]["spec"])
    await s.gone("Pod", "zz-copy")
    s.expect("pods after a duplicate", list(map(uid_of, await s.items("Pod"))), list(map(uid_of, found)))
    await s.patch(kind, "web", spec={"template": {"spec": {"affinity": pods.on_nodes(s.nodes[1])}}})
    (last,) = await _settles(s, kind, "1", desiredNumberScheduled=1, numberMisscheduled=0)
    s.expect("node of the remaining pod", _node_of(last), s.nodes[1])
    for reason in ("SuccessfulCreate", "SuccessfulDelete"):
        await s.event("web", reason)


@scenario("Deployment")
async def large_templates(s: Session) -> None:
    """If the history cannot hold two templates, the old pods are still replaced."""
    padding = [{"name": "A", "value": "a" * (s.side.limits.deployment_history_bytes // 2)}]
    await _create(s, "Deployment", {"container": {"env": padding}}, replicas=1)
    await _make_ready(s, await _settles(s, "Deployment", "1"), "1")
    await _update(s, "Deployment", "2")
    found = await _settles(s, "Deployment", "12", replicas=2)
    stored = str((await s.get("Deployment", "web"))["status"]).count(padding[0]["value"])
    s.observe("templates in the status", stored)
    s.expect("the status has both templates", stored > 1, False)
    await _make_ready(s, found, "2")
    await _settles(s, "Deployment", "2", replicas=1, updatedReplicas=1)
