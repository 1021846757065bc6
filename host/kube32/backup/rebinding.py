"""Binds the pods of a backup to the nodes that run them now.

A migration gives a pod a new uid, and a kubelet stops every pod whose uid the API does not have. Only a pod's name,
uid and node are taken from a worker. Its spec stays that of the backup, so a worker cannot add pods or volumes.
A running pod whose spec differs is not taken over, so the worker replaces it with the backup's.
"""

from kube32.backup.model import Backup, listed, shown
from kube32.backup.survivors import Reports
from kube32.contract import NAMES, resource_of
from kube32.model.checkpoints import is_open
from kube32.model.names import is_dns_subdomain
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    is_deleting,
    is_finished,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    uid_of,
    version_of,
)
from kube32.model.pins import pins

_POD = resource_of("Pod")
_GENERATION_LABEL = "pod-template-generation"
# A migration or an update of the running pod can change these fields of its spec.
_MUTABLE = (
    "nodeName",
    "activeDeadlineSeconds",
    "schedulingGates",
    "terminationGracePeriodSeconds",
    "tolerations",
)
_HARDWARE = (
    NAMES.ann_i2c_device,
    NAMES.ann_i2c_bus_0,
    NAMES.ann_i2c_bus_1,
    NAMES.ann_uart_1,
    NAMES.ann_uart_2,
    NAMES.ann_rmt_tx,
)


def rebind(backup: Backup, reports: Reports) -> list[str]:
    """Changes `backup.objects`, and returns what the user should know."""
    reported = {(node, uid_of(pod)) for node, pods in reports.items() for pod in pods or ()}
    saved = {key_of(pod): pod for pod in backup.of_kind("Pod").values()}
    # A pod that its own worker still has stays there, whatever others claim.
    stale = {key: pod for key, pod in saved.items() if (node_of(pod), uid_of(pod)) not in reported}
    unmatched, notes = [], []
    changed: dict[Key, str] = {}
    # Pods that kept their name choose first, and of these the newest.
    for node, pod in sorted(
        _running(reports), key=lambda one: (key_of(one[1]) not in saved, -version_of(one[1]))
    ):
        current = backup.objects.get(_POD.object_key(*key_of(pod)))
        if current is not None and (node_of(current), uid_of(current)) == (node, uid_of(pod)):
            continue
        before = _predecessor(pod, node, stale, reports, is_new_name=current is None)
        if before is None:
            if key_of(pod) in stale and _has_same_modules(stale[key_of(pod)], pod):
                changed[key_of(pod)] = shown(pod)
            else:
                unmatched.append(f"{shown(pod)} on {node}")
            continue
        del stale[key_of(before)]
        _take_over(backup, before, pod, node)
        notes.append(
            f"pod {shown(pod)} was migrated or replaced after the backup: it keeps running on {node}"
        )
    if silent := [node for node, pods in reports.items() if pods is None]:
        notes.append(
            f"warning: these workers are not responding, so any pods that migrated to them after the backup will "
            f"restart without state: {listed(silent)}"
        )
    if unmatched:
        notes.append(f"warning: these pods are not in the backup and will be stopped: {', '.join(unmatched)}")
    if restarted := [name for key, name in changed.items() if stale.pop(key, None)]:
        notes.append(
            "warning: these pods were created again with another spec, owner or node, and will restart "
            f"as in the backup, without state: {listed(restarted)}"
        )
    if gone := [
        shown(p) for p in stale.values() if reports.get(node_of(p)) is not None and not is_finished(p)
    ]:
        notes.append(
            f"warning: these pods no longer run on their workers and will start without state: {listed(gone)}"
        )
    return notes


def _running(reports: Reports) -> list[tuple[str, Obj]]:
    return [(node, pod) for node, pods in reports.items() for pod in pods or () if not is_deleting(pod)]


def _predecessor(
    pod: Obj, node: str, stale: dict[Key, Obj], reports: Reports, *, is_new_name: bool
) -> Obj | None:
    """The backup's pod of the same name, or else one that the same controller has replaced by `pod`."""
    if not is_new_name:
        candidates = [stale[key_of(pod)]] if key_of(pod) in stale else []
    elif (owner := controller_of(pod)) is not None and is_dns_subdomain(name_of(pod)):
        candidates = [
            other
            for other in stale.values()
            if (namespace_of(other), labels_of(other)) == (namespace_of(pod), labels_of(pod))
            and controller_of(other) == owner
            and owner.get("kind") != "DaemonSet"  # its pods name their node in their affinity
        ]
    else:
        return None
    same = [other for other in candidates if _has_same_modules(other, pod) and _runs_alike(other, pod, node)]
    # One whose worker is silent may still run there.
    return min(same, key=lambda other: reports.get(node_of(other), []) is None, default=None)


def _has_same_modules(saved: Obj, pod: Obj) -> bool:
    return _modules(saved) == _modules(pod) and not is_finished(saved)


def _runs_alike(saved: Obj, pod: Obj, node: str) -> bool:
    """Whether `pod`, which runs on `node`, does what the backup's pod would do."""
    owner, ignored = controller_of(saved), set(_MUTABLE)
    # The backup's pod may have lost an owner whose kind the new control plane does not serve.
    if owner is not None and owner.get("uid") != (controller_of(pod) or {}).get("uid"):
        return False
    if owner is not None and owner.get("kind") == "Device":
        generations = [labels_of(one).get(_GENERATION_LABEL) for one in (saved, pod)]
        if generations[0] != generations[1] or node_of(saved) not in ("", node):
            return False
        ignored.add("nodeSelector")  # only a Device's later pods name the node that its selector chose
    return all(annotation(saved, name) == annotation(pod, name) for name in _HARDWARE) and all(
        spec_of(saved).get(field) == spec_of(pod).get(field)
        for field in {*spec_of(saved), *spec_of(pod)} - ignored
    )


def _modules(pod: Obj) -> dict[str, str]:
    return pins(pod["metadata"].get("annotations") or {})


def _take_over(backup: Backup, before: Obj, now: Obj, node: str) -> None:
    for key, checkpoint in backup.of_kind("Checkpoint").items():
        if is_open(checkpoint) and (namespace_of(checkpoint), spec_of(checkpoint).get("podName")) == key_of(
            before
        ):
            del backup.objects[key]
    del backup.objects[_POD.object_key(*key_of(before))]
    backup.objects[_POD.object_key(*key_of(now))] = before
    before["metadata"].update(name=name_of(now), uid=uid_of(now))
    (before["metadata"].get("annotations") or {}).pop(NAMES.ann_restore_from, None)
    before["spec"] = {**spec_of(before), "nodeName": node}
