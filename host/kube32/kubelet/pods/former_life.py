"""What this kubelet left of a container before it restarted."""

from dataclasses import dataclass

from kube32.contract import Limits, text
from kube32.kubelet.calls.calls import Exits
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.pod_status import ContainerRecord
from kube32.model.objects import Obj, status_of


@dataclass(frozen=True, slots=True)
class FormerLife:
    """`started`: it has served under the pod's uid. `kept` is its state, if it was saved; else that is lost.

    `loss` is the cause to tell, "" if the container had ended before its node did.
    """

    started: bool
    kept: KeptState | None = None
    loss: str = ""


def former_life(context: PodContext, record: ContainerRecord, limits: Limits, node: str) -> FormerLife:
    """Returns what is known of the container's earlier runs, and puts it into its record."""
    part = "initContainerStatuses" if record.init else "containerStatuses"
    statuses = status_of(context.pod).get(part) or []
    before: Obj = next((s for s in statuses if s.get("name") == record.name), {})
    state, marked = before.get("state") or {}, context.state.restarts(record.name)
    started = bool(before.get("containerID")) or marked is not None
    kept = KeptState(context.directory, record.name)
    is_kept = not record.init and kept.exists
    if not started and not is_kept:
        return FormerLife(started=False)
    record.restart_count = max(int(before.get("restartCount") or 0), marked or 0)
    record.container_id = str(before.get("containerID") or "")
    record.image_id = str(before.get("imageID") or "")
    record.last_terminated = (before.get("lastState") or {}).get("terminated")
    started_at = (state.get("running") or {}).get("startedAt")
    if is_kept:
        record.started_at, record.frozen = started_at, True
        return FormerLife(started, kept)
    reason = kept.take_reason()
    if "terminated" in state:
        record.terminated = state["terminated"]
        return FormerLife(started)
    record.started_at = started_at
    record.end(Exits(limits).lost())
    if "waiting" in state or record.init:
        return FormerLife(started)
    words = text.statuses
    loss = words.not_kept(node=node, cause=reason) if reason else words.not_saved(node=node)
    return FormerLife(started, loss=loss)
