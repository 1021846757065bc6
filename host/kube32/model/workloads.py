"""The workload that a pod belongs to, and which nodes have its saved state (k32_state_save)."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from kube32.contract import NAMES
from kube32.model.needs import volume_claims
from kube32.model.objects import (
    Obj,
    annotation,
    controller_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
)

KINDS = {
    "pods": "Pod",
    "deployments": "Deployment",
    "daemonsets": "DaemonSet",
    "jobs": "Job",
    "devices": "Device",
}
_PLURALS = {kind: plural for plural, kind in KINDS.items() if kind != "Pod"}
# Users can write owner references, and these texts go into files and URLs.
_PLAIN = re.compile(r"[a-z0-9][a-z0-9.-]*")
NO_UID = "-"


@dataclass(frozen=True, slots=True)
class Workload:
    """`path` is NAMESPACE/PLURAL/NAME, and identifies the workload. `uid` changes when the object is recreated."""

    path: str
    uid: str = field(default=NO_UID, compare=False)


def workload_of(pod: Obj) -> Workload:
    """The pod's controller if that is a built-in kind, and otherwise the pod."""
    owner = controller_of(pod) or {}
    plural, name, uid = _PLURALS.get(str(owner.get("kind"))), str(owner.get("name")), str(owner.get("uid"))
    if plural and _PLAIN.fullmatch(name) and _PLAIN.fullmatch(uid):
        return Workload(f"{namespace_of(pod)}/{plural}/{name}", uid)
    return Workload(f"{namespace_of(pod)}/pods/{name_of(pod)}")


def state_generation(node: Obj, workload: Workload) -> int:
    """The generation of the saved state that a Node reports, or -1. It increases with each migration."""
    prefix = f"{NAMES.saved_state_prefix}{workload.path}/"
    for entry in status_of(node).get("volumesInUse") or ():
        if found := re.fullmatch(r"[0-9]{1,10}", entry[len(prefix) :] if entry.startswith(prefix) else ""):
            return int(found[0])
    return -1


def paths_on(node: Obj) -> set[str]:
    """The paths of the workloads whose saved state a Node reports."""
    entries = status_of(node).get("volumesInUse") or ()
    return {entry.removeprefix(NAMES.saved_state_prefix).rpartition("/")[0] for entry in entries}


def can_only_return(pod: Obj, nodes: Iterable[Obj]) -> bool:
    """Whether the pod's template, its PVCs or its nodeSelector allow a replacement only on the pod's own node."""
    if annotation(pod, NAMES.ann_pinned_to) == node_of(pod) or any(volume_claims(pod)):
        return True
    selector = (spec_of(pod).get("nodeSelector") or {}).items()
    others = (node for node in nodes if name_of(node) != node_of(pod))
    return bool(selector) and not any(selector <= labels_of(node).items() for node in others)


def is_tied_to_node(pod: Obj) -> bool:
    """Whether no controller would start a replacement of the pod on another node."""
    owner = controller_of(pod)
    if owner is None or owner.get("kind") in ("Device", "DaemonSet"):
        return True
    return annotation(pod, NAMES.ann_pinned_to) == node_of(pod)
