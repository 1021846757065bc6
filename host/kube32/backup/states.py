"""The saved state of the control plane's own pods: what a restore writes, and which values it loses."""

from kube32.backup.model import Backup, shown
from kube32.backup.survivors import Reports
from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    controller_of,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.state_records import VALUE_DRIVERS, StateRecord, file_name
from kube32.model.workloads import KINDS, NO_UID, Workload

FOLDER = "state"


def workloads(backup: Backup) -> set[Workload]:
    """Returns the workloads of a backup that can have saved state."""
    return {
        Workload(f"{namespace_of(obj)}/{plural}/{name_of(obj)}", NO_UID if kind == "Pod" else uid_of(obj))
        for plural, kind in KINDS.items()
        for obj in backup.of_kind(kind).values()
    }


def merged(backup: Backup, kept: tuple[StateRecord, ...]) -> list[list[StateRecord]]:
    """For each of the backup's own nodes. What the replaced cluster has `kept` is newer, so no total goes back."""
    known = workloads(backup)
    newer = {record.workload: record for record in kept if record.workload in known}
    found = [
        [newer.get(one.workload, one) for one in backup.states.get(node, ()) if one.workload in known]
        for node in backup.source.own_nodes
    ]
    placed = {record.workload for records in found for record in records}
    found[0] += [record for workload, record in newer.items() if workload not in placed]
    return found


def board_files(states: list[list[StateRecord]]) -> dict[str, bytes]:
    """The files in a board's flash."""
    return {f"{FOLDER}/{file_name(r.workload)}": r.encoded() for records in states for r in records}


def missing(backup: Backup, kept: tuple[StateRecord, ...] = ()) -> list[str]:
    """The Devices with a value on a node of the control plane whose saved state the backup lacks."""
    lacking = set(backup.source.own_nodes) - backup.states.keys()
    return [
        shown(device)
        for device in backup.of_kind("Device").values()
        if (node_of(device) or status_of(device).get("nodeName")) in lacking
        and spec_of(device).get("driver") in VALUE_DRIVERS
        and Workload(f"{namespace_of(device)}/devices/{name_of(device)}") not in {r.workload for r in kept}
    ]


def losses(backup: Backup, kept: tuple[StateRecord, ...], reports: Reports) -> list[str]:
    """Warnings that name each value which the restore resets or deletes."""
    known, notes = workloads(backup), []
    deleted = [record.workload.path for record in kept if record.workload not in known]
    for pod in (pod for pods in reports.values() for pod in pods or ()):
        if (workload := _device_with_value(pod)) and workload not in known:
            deleted.append(workload.path)
    if reset := missing(backup, kept):
        notes.append(
            f"warning: the backup lacks the values of these Devices, which are reset: {', '.join(reset)}"
        )
    if deleted:
        notes.append(
            "warning: these workloads are not in the backup, so their saved values are deleted once the cluster "
            f"starts: {', '.join(sorted(deleted))}"
        )
    return notes


def _device_with_value(pod: Obj) -> Workload | None:
    owner = controller_of(pod) or {}
    if owner.get("kind") != "Device" or labels_of(pod).get(NAMES.label_driver) not in VALUE_DRIVERS:
        return None
    return Workload(f"{key_of(pod)[0]}/devices/{owner.get('name')}", str(owner.get("uid")))
