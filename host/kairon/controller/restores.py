"""A MachineSnapshotRestore: a new claim with what a snapshot's volume holds. It never makes a machine."""

from kairon.controller.snapshot_sources import holds, omission_note, source_of, why_unusable
from kairon.controller.view import View
from kairon.kinds.tables import (
    NAMES,
    RESTORE,
    SNAPSHOT,
    TEXTS,
    VOLUME_SNAPSHOT,
    move,
    moved,
    phase_of,
    words,
)
from kube32.client.api import ApiError
from kube32.client.objects import Key, Obj, annotation, is_deleting, namespace_of, spec_of, status_of, uid_of
from kube32.client.status import Written

_LOOK_S = 1.0


class Restores:
    """Looks at one restore at a time."""

    def __init__(self, view: View) -> None:
        self._view = view
        self._written = Written(view.client, RESTORE)

    async def reconcile(self, key: Key) -> float | None:
        """Makes the claim once the snapshot is ready. Returns in how many seconds to look again."""
        seen = self._view.watches["MachineSnapshotRestore"].items.get(key)
        if seen is None:
            return None
        restore = self._written.newest(seen)
        if is_deleting(restore) or phase_of(restore).terminal:
            return None
        name = str(spec_of(restore)["snapshotName"])
        try:
            snapshot = await self._view.client.get(SNAPSHOT, name, namespace_of(restore))
        except ApiError as error:
            if not error.is_not_found:
                raise
            await self._go(restore, "failed", why=words("why_no_snapshot", snapshot=name))
            return None
        if status_of(restore).get("snapshotUID") not in (None, uid_of(snapshot)):
            await self._go(restore, "failed", why=words("why_no_snapshot", snapshot=name))
            return None
        if status_of(snapshot).get("lostVolumes"):  # the wanted volume may not be among them
            await self._make(restore, snapshot)
            return None
        if phase_of(snapshot).name == "Failed":
            await self._go(restore, "failed", why=status_of(snapshot).get("message"))
            return None
        if not status_of(snapshot).get("readyToUse"):
            await self._go(
                restore,
                "waiting",
                {"snapshotUID": uid_of(snapshot)},
                why=words("why_snapshot_not_ready", snapshot=name),
            )
            return _LOOK_S
        await self._make(restore, snapshot)
        return None

    async def _go(self, restore: Obj, event: str, status: Obj | None = None, **values: object) -> None:
        text = TEXTS[move(RESTORE.kind, phase_of(restore).name, event).text]
        if text.reason:
            self._view.events.record(restore, text, **values)
        await self._written.change_status(restore, {**moved(restore, event, **values), **(status or {})})

    async def _make(self, restore: Obj, snapshot: Obj) -> None:
        spec, rows = spec_of(restore), status_of(snapshot)["volumeSnapshots"]
        wanted = spec.get("volumeName")
        found = [row for row in rows if wanted in (None, "", row["volumeName"])]
        if len(found) != 1:
            names = ", ".join(row["volumeName"] for row in rows)
            why = words("why_which_volume", snapshot=spec["snapshotName"], volumes=names)
            await self._go(restore, "failed", why=why)
            return
        space, source = namespace_of(restore), found[0]["volumeSnapshotName"]
        volume = await self._view.client.find(VOLUME_SNAPSHOT, source, space)
        if volume is None or is_deleting(volume) or not holds(volume, snapshot, found[0]):
            await self._go(restore, "failed", why=words("why_saved_gone", name=source))
            return
        original = source_of(self._view, volume)
        sizes = (spec.get("storageSize"), status_of(volume).get("restoreSize"), original.get("size"))
        size = next((str(one) for one in sizes if one and one != "0"), "")
        if (why := why_unusable(self._view, volume)) or not size:
            await self._go(restore, "failed", why=why or words("why_no_size", name=source))
            return
        claim = str(spec["targetClaimName"])
        body: Obj = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {
                "name": claim,
                "namespace": space,
                "annotations": {NAMES.ann_restore: uid_of(restore), NAMES.ann_source_uid: uid_of(volume)},
            },
            "spec": {
                "accessModes": original.get("accessModes") or ["ReadWriteOnce"],
                **{
                    field: original[field]
                    for field in ("storageClassName", "volumeMode")
                    if field in original
                },
                "dataSource": {
                    "apiGroup": VOLUME_SNAPSHOT.group,
                    "kind": VOLUME_SNAPSHOT.kind,
                    "name": source,
                },
                "resources": {"requests": {"storage": size}},
            },
        }
        if chosen := spec.get("storageClassName"):
            body["spec"]["storageClassName"] = chosen
        try:
            await self._view.client.create("PersistentVolumeClaim", body, space)
        except ApiError as error:
            if error.is_conflict and await self._is_ours(claim, restore):
                pass  # a former try has made it
            elif error.is_temporary:
                raise
            else:
                taken = words("why_claim_exists", claim=claim)
                await self._go(restore, "failed", why=taken if error.is_conflict else error.message)
                return
        # kairon-storage fills the PVCs of a deleted VolumeSnapshot, but only those that exist by then.
        now = await self._view.client.find(VOLUME_SNAPSHOT, source, space) or {}
        if uid_of(now) != uid_of(volume) or is_deleting(now):
            await self._go(restore, "failed", why=words("why_source_lost", name=source, claim=claim))
            return
        made = await self._view.client.get("PersistentVolumeClaim", claim, space)
        status = {
            "restoredClaimName": claim,
            "restoredClaimUID": uid_of(made),
            "snapshotUID": uid_of(snapshot),
        }
        await self._go(restore, "made", status, claim=claim, note=omission_note(snapshot))

    async def _is_ours(self, claim: str, restore: Obj) -> bool:
        """One that an earlier restore of the same snapshot made has been written since."""
        found = await self._view.client.get("PersistentVolumeClaim", claim, namespace_of(restore))
        return annotation(found, NAMES.ann_restore) == uid_of(restore)
