"""What snapshots and restores need to know about the PVC behind a VolumeSnapshot."""

import json
from contextlib import suppress

from kairon.controller.view import View
from kairon.kinds.tables import NAMES, words
from kube32.client.objects import (
    Obj,
    annotation,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)


def source_of(view: View, snapshot: Obj) -> Obj:
    """The PVC's properties as recorded in the VolumeSnapshot, or else as they are now."""
    with suppress(ValueError):
        if isinstance(recorded := json.loads(annotation(snapshot, NAMES.ann_source_claim) or ""), dict):
            return recorded
    name = (spec_of(snapshot).get("source") or {}).get("persistentVolumeClaimName", "")
    claim = view.claims.get(namespace_of(snapshot), name) or {}
    spec = spec_of(claim)
    return {
        **{
            field: spec[field] for field in ("accessModes", "storageClassName", "volumeMode") if field in spec
        },
        "size": ((spec.get("resources") or {}).get("requests") or {}).get("storage"),
        "fileBacked": annotation(claim, NAMES.ann_disk_made_by) is not None,
    }


def holds(volume: Obj | None, snapshot: Obj, row: Obj) -> bool:
    """Whether this is the VolumeSnapshot of a row in the snapshot's status, and not a later one of its name."""
    if volume is None:
        return False
    if uid := row.get("volumeSnapshotUID"):
        return bool(uid == uid_of(volume))
    return labels_of(volume).get(NAMES.label_snapshot_uid) in (None, uid_of(snapshot))


def omission_note(snapshot: Obj) -> str:
    """Returns the suffix for a success message if the MachineSnapshot lacks its machine's local disk."""
    return words("note_without_local_disk") if status_of(snapshot).get("localDiskOmitted") else ""


def why_unusable(view: View, snapshot: Obj) -> str:
    """Returns a reason if a CSI driver took the snapshot although the guest's data is in a file, else ""."""
    by_driver = status_of(snapshot).get("boundVolumeSnapshotContentName")
    wrong = by_driver and source_of(view, snapshot).get("fileBacked")
    return words("why_wrong_volume", name=name_of(snapshot)) if wrong else ""
