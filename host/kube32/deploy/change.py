"""The planned change of one object that is neither a Device nor part of the rules."""

from dataclasses import dataclass

from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    annotation,
    is_finished,
    is_true,
    labels_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.model.projects import is_of_page
from kube32.model.template_hash import template_hash
from kube32.project import manifests

STOPPED = NAMES.ann_stopped_for_deploy
"""REPLICAS,NODE[,DESTINATION] of a Deployment that a command stops or moves, so that the next can continue.

REPLICAS and NODE are empty until it is scaled to zero.
"""


def _progress(obj: Obj) -> list[str]:
    return f"{annotation(obj, STOPPED) or ''},,".split(",")[:3]


def stop_of(obj: Obj) -> tuple[int, str] | None:
    """The replicas and the node from before an unfinished command stopped a Deployment."""
    count, node, _ = _progress(obj)
    return (int(count), node) if count.isdecimal() and spec_of(obj).get("replicas") == 0 else None


def destination_of(obj: Obj) -> str:
    """The node to which an unfinished command was moving a Deployment, or ""."""
    return _progress(obj)[2]


def _has_restarted(pod: Obj) -> bool:
    containers = status_of(pod).get("containerStatuses") or ()
    return not is_finished(pod) and any(each.get("restartCount") for each in containers)


def _backs_off(pod: Obj) -> bool:
    states = (each.get("state") or {} for each in status_of(pod).get("containerStatuses") or ())
    return any((state.get("waiting") or {}).get("reason") == "CrashLoopBackOff" for state in states)


@dataclass(slots=True)
class Change:
    """`before` is {} if the object is new, and `after` is what the API server would store. `pods` are its current ones.

    With `stops_first`, the Devices or rules need what those pods hold.
    """

    manifest: Obj
    before: Obj
    after: Obj
    pods: list[Obj]
    is_main: bool = False
    stops_first: bool = False

    @property
    def kind(self) -> str:
        """The object's kind."""
        return str(self.manifest["kind"])

    @property
    def is_page(self) -> bool:
        """Whether it is the Deployment of the project's page."""
        return self.kind == "Deployment" and is_of_page(self.manifest)

    @property
    def node(self) -> str:
        """The node that its pods name, or ""."""
        return node_of(manifests.pod_of(self.after) or {})

    @property
    def stopped(self) -> tuple[int, str] | None:
        """The replicas and the node from before an interrupted command stopped it."""
        return stop_of(self.before)

    @property
    def replicas(self) -> int:
        """How many pods it will have."""
        count = self.stopped[0] if self.stopped else spec_of(self.after).get("replicas", 1)
        return int(spec_of(self.manifest).get("replicas") or count)

    @property
    def homes(self) -> list[str]:
        """The nodes on which it runs, or ran until it was stopped."""
        if self.stopped:
            return [self.stopped[1]] if self.stopped[1] else []
        alive = [pod for pod in self.pods if node_of(pod) and not is_finished(pod)]
        return [
            node_of(pod) for pod in sorted(alive, key=lambda pod: pod["status"].get("phase") != "Running")
        ]

    @property
    def restarts(self) -> bool:
        """Whether it gets new pods. That includes a rollout that is stuck."""
        if self.kind != "Deployment":
            return self.kind in ("Pod", "Job") and (not self.before or (self.is_main and self.kind == "Pod"))
        is_edited = spec_of(self.before).get("template") != spec_of(self.after).get("template")
        return (
            is_edited or bool(self.stopped) or sum(not is_finished(pod) for pod in self.pods) > self.replicas
        )

    @property
    def replaces_pods(self) -> bool:
        """Whether a Deployment loses a Ready pod, or else one that crashes.

        Reverting a failed edit keeps the pod that still runs.
        """
        if self.kind != "Deployment" or not self.restarts:
            return False
        wanted = template_hash(spec_of(self.after)["template"])
        current = [pod for pod in self.pods if is_true(pod, "Ready")] or filter(_has_restarted, self.pods)
        return any(labels_of(pod).get("pod-template-hash") != wanted for pod in current)

    @property
    def crashed_pods(self) -> list[Obj]:
        """A Deployment's pods that already have the wanted version, and wait for their next start after a crash."""
        if self.kind != "Deployment":
            return []
        wanted = template_hash(spec_of(self.after)["template"])
        return [
            pod for pod in self.pods if labels_of(pod).get("pod-template-hash") == wanted and _backs_off(pod)
        ]
