"""What the page is told of nodes, pods, Devices and moves: a few plain facts of each object."""

from contextlib import suppress
from typing import Any

from kube32.boards import limits
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.formats.quantity import whole_quantity
from kube32.model.blockers import blockers_of
from kube32.model.cards import raw_readings
from kube32.model.objects import (
    Obj,
    annotation,
    condition,
    containers,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
    version_of,
)
from kube32.model.projects import zone_of

Item = dict[str, Any]
FINAL = ("Saved", "Completed", "Failed")
_DRIVER_STAYS = "it is the driver of a Device whose hardware is wired to this node"
_ROLE = "node-role.kubernetes.io/"


def node_item(node: Obj) -> Item:
    """Summarizes a node's readiness and capacity. A simulated board reports the real board's capacity."""
    status, ready = status_of(node), condition(node, "Ready") or {}
    room = status.get("allocatable") or {}
    info, real = status.get("nodeInfo") or {}, _real_board(node)
    return {
        "name": name_of(node),
        "ready": is_true(node, "Ready"),
        "message": "" if is_true(node, "Ready") else str(ready.get("message") or ""),
        "cordoned": bool(spec_of(node).get("unschedulable")),
        "memoryPressure": is_true(node, "MemoryPressure"),
        "roles": sorted(label.removeprefix(_ROLE) for label in labels_of(node) if label.startswith(_ROLE)),
        "system": " ".join(str(info[k]) for k in ("operatingSystem", "architecture") if info.get(k)),
        "board": labels_of(node).get(NAMES.label_board, "board")
        if annotation(node, NAMES.ann_hardware)
        else "",
        "address": next(
            (
                str(row.get("address"))
                for row in status.get("addresses") or []
                if row.get("type") == "InternalIP"
            ),
            "",
        ),
        "pods": real.pods if real else whole_quantity(room.get("pods")) or 0,
        "memory": real.memory_bytes if real else whole_quantity(room.get("memory")) or 0,
        **({"limitsOf": real.board.id} if real else {}),
    }


def _real_board(node: Obj) -> limits.BoardLimits | None:
    """The board that a node simulates, if its file is known."""
    with suppress(UserError):
        return limits.of_node(node) if limits.is_simulated(node) else None
    return None


def pod_item(pod: Obj) -> Item:
    """A pod: where it is and how it is."""
    state, message = _state(pod)
    statuses = status_of(pod).get("containerStatuses") or []
    return {
        "namespace": namespace_of(pod),
        "name": name_of(pod),
        "uid": uid_of(pod),
        "node": node_of(pod),
        "labels": labels_of(pod),
        "state": state,
        "message": message,
        "ready": is_true(pod, "Ready"),
        "ended": is_finished(pod),
        "restarts": sum(int(s.get("restartCount") or 0) for s in statuses),
        "memory": sum(_memory(c) for c in containers(pod)),
        "image": ", ".join(str(c.get("image") or "") for c in containers(pod)),
        "containers": [
            str(c["name"]) for c in (*containers(pod), *(spec_of(pod).get("initContainers") or []))
        ],
        "owner": _owner(pod),
        "ownerName": str((controller_of(pod) or {}).get("name", "")),
        "blockers": [_DRIVER_STAYS] if _owner(pod) == "Device" else blockers_of(pod),
        "created": str(metadata_of(pod).get("creationTimestamp") or ""),
    }


def _state(pod: Obj) -> tuple[str, str]:
    """The word that `kubectl get pods` has under STATUS, and what the cluster says about it."""
    status = status_of(pod)
    if is_deleting(pod):
        return "Terminating", ""
    for container in status.get("containerStatuses") or []:
        state = container.get("state") or {}
        held = state.get("waiting") or state.get("terminated") or {}
        if held.get("reason"):
            return str(held["reason"]), str(held.get("message") or "")
    word = str(status.get("reason") or status.get("phase") or "Pending")
    scheduled = condition(pod, "PodScheduled") or {}
    return word, str(status.get("message") or scheduled.get("message") or "")


def _memory(container: Obj) -> int:
    resources = container.get("resources") or {}
    asked = {**(resources.get("limits") or {}), **(resources.get("requests") or {})}
    return whole_quantity(asked.get("memory")) or 0


def _owner(pod: Obj) -> str:
    """The kind of the object that keeps the pod alive, "" if nobody does."""
    owners = metadata_of(pod).get("ownerReferences") or []
    return next((str(o.get("kind") or "") for o in owners if o.get("controller")), "")


def device_item(device: Obj) -> Item:
    """A Device: its driver, its node and its health."""
    status = status_of(device)
    return {
        "namespace": namespace_of(device),
        "name": name_of(device),
        "version": f"{uid_of(device)} {metadata_of(device).get('generation')}",
        "project": labels_of(device).get(NAMES.label_project, ""),
        "zone": zone_of(device),
        "driver": str(spec_of(device).get("driver") or ""),
        "raw": raw_readings(device),
        "node": str(status.get("nodeName") or ""),
        "phase": str(status.get("phase") or "Pending"),
        "health": str(status.get("health") or ""),
        "message": str(status.get("message") or ""),
    }


def is_move(checkpoint: Obj) -> bool:
    """Whether a Checkpoint moves its pod."""
    return spec_of(checkpoint).get("action") == "Move"


def move_item(checkpoint: Obj) -> Item:
    """A move: from where to where, how far it is, and every reason if it was refused."""
    spec, status = spec_of(checkpoint), status_of(checkpoint)
    phase = str(status.get("phase") or "Pending")
    return {
        "namespace": namespace_of(checkpoint),
        "name": name_of(checkpoint),
        "pod": str(spec.get("podName") or ""),
        "from": str(status.get("nodeName") or ""),
        "to": str(status.get("targetNode") or (spec.get("target") or {}).get("nodeName") or ""),
        "phase": phase,
        "over": phase in FINAL,
        "message": str(status.get("message") or ""),
        "reasons": [str(b) for b in status.get("blockers") or []],
        "revision": version_of(checkpoint),
        "created": str(metadata_of(checkpoint).get("creationTimestamp") or ""),
    }
