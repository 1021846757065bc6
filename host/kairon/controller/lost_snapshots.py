"""Fails a MachineSnapshot that had succeeded when one of its VolumeSnapshots is deleted."""

from collections.abc import Callable

from kairon.controller.snapshot_sources import holds
from kairon.controller.view import View
from kairon.kinds.tables import NAMES, TEXTS, VOLUME_SNAPSHOT, phase_of, words
from kube32.client.informer import Informer
from kube32.client.objects import Key, Obj, is_deleting, labels_of, now_rfc3339, status_of, uid_of
from kube32.client.tasks import Tasks

_SYNC_S = 1.0


class LostSnapshots:
    """`wake` queues a MachineSnapshot. The watch starts with the first success, since the CRD is optional."""

    def __init__(self, view: View, tasks: Tasks, wake: Callable[[Key], None]) -> None:
        self._view, self._tasks, self._wake = view, tasks, wake
        self._volumes: Informer | None = None

    def _on_volume(self, kind: str, volume: Obj, old: Obj | None) -> None:
        if kind == "DELETED" or (old is not None and uid_of(old) != uid_of(volume)):
            owner = labels_of(old or volume).get(NAMES.label_snapshot_uid)
            for key, snapshot in self._view.watches["MachineSnapshot"].items.items():
                if owner in (None, uid_of(snapshot)):
                    self._wake(key)

    async def reconcile(self, key: Key) -> float | None:
        """Checks one snapshot. Returns the seconds until a retry."""
        view = self._view
        if (seen := view.watches["MachineSnapshot"].items.get(key)) is None:
            return None
        snapshot = view.written_snapshots.newest(seen)
        status = status_of(snapshot)
        if is_deleting(snapshot) or not (phase_of(snapshot).name == "Succeeded" or status.get("lostVolumes")):
            return None
        if self._volumes is None:
            self._volumes = Informer(view.client, VOLUME_SNAPSHOT)
            self._volumes.subscribe(self._on_volume)
            self._tasks.spawn(self._volumes.run)
        if not self._volumes.synced.is_set():
            return _SYNC_S
        lost = []
        for row in status.get("volumeSnapshots") or ():
            name = row["volumeSnapshotName"]
            if holds(self._volumes.get(key[0], name), snapshot, row):
                continue
            # The watch may lag behind a new VolumeSnapshot.
            if not holds(await view.client.find(VOLUME_SNAPSHOT, name, key[0]), snapshot, row):
                lost.append(row)
        if lost and [row["volumeName"] for row in lost] != status.get("lostVolumes"):
            await self._fail(snapshot, lost)
        return None

    async def _fail(self, snapshot: Obj, lost: list[Obj]) -> None:
        """This is no move of phases.yaml, in which Succeeded is final for those who wait for a snapshot."""
        status = status_of(snapshot)
        why = words("why_saved_gone", name=lost[0]["volumeSnapshotName"])
        changes = {
            "phase": "Failed",
            "phaseSince": now_rfc3339(),
            "message": why,
            "readyToUse": False,
            "lostVolumes": [row["volumeName"] for row in lost],
            "volumeSnapshots": [row | {"readyToUse": row not in lost} for row in status["volumeSnapshots"]],
        }
        await self._view.written_snapshots.change_status(snapshot, status | changes)
        self._view.events.record(snapshot, TEXTS["snapshot_failed"], why=why)
