"""VolumeSnapshots as copies of files, and the end of disks whose claims were deleted."""

import asyncio
import logging
from pathlib import Path

from kairon.kinds import disks, files
from kairon.kinds.tables import NAMES, VOLUME_SNAPSHOT
from kairon.kinds.volumes import driver_of, volume_of
from kube32.client.api import ApiClient, ApiError
from kube32.client.finalizers import add_finalizer, remove_finalizer
from kube32.client.informer import Informer
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    metadata_of,
    namespace_of,
    now_rfc3339,
    spec_of,
    status_of,
    uid_of,
)
from kube32.client.queue import NotYet, WorkQueue
from kube32.client.status import Written
from kube32.client.tasks import Tasks

_LOG = logging.getLogger(__name__)
_AGAIN_S = 1.0


class Storage:
    """The claims and snapshots below one folder."""

    def __init__(self, client: ApiClient, folder: Path) -> None:
        self._client = client
        self._folder = folder
        self._snapshots = Informer(client, VOLUME_SNAPSHOT)
        self._claims = Informer(client, "PersistentVolumeClaim")
        self._written = Written(client, VOLUME_SNAPSHOT)
        self._queue: WorkQueue[Key] = WorkQueue(retry_max_s=5)
        self._written_claims = Written(client, "PersistentVolumeClaim")
        self._claim_queue: WorkQueue[Key] = WorkQueue(retry_max_s=5)
        self._tasks = Tasks()

    async def run(self) -> None:
        """Works until cancelled."""
        ends = [self._snapshots.subscribe(self._on_snapshot), self._claims.subscribe(self._on_claim)]
        try:
            self._tasks.spawn(self._snapshots.run)
            self._tasks.spawn(self._claims.run)
            self._tasks.spawn(self._claim_queue.run, self._reconcile_claim)
            await self._queue.run(self.reconcile)
        finally:
            for end in ends:
                end()
            await self._tasks.close()

    def _on_snapshot(self, kind: str, snapshot: Obj, old: Obj | None) -> None:
        if kind != "DELETED":
            self._queue.add(key_of(snapshot))
        elif _was_seen(snapshot, old, disks.snapshot_of(self._folder, snapshot)):
            self._tasks.spawn(self._remove, snapshot)

    def _on_claim(self, kind: str, claim: Obj, old: Obj | None) -> None:
        disk = disks.disk_of(self._folder, claim)
        if kind != "DELETED":
            self._claim_queue.add(key_of(claim))
        elif _was_seen(claim, old, disk):
            disk.unlink(missing_ok=True)
            _LOG.info("deleted the disk of the deleted PVC %s", "/".join(key_of(claim)))

    async def _reconcile_claim(self, key: Key) -> None:
        if (claim := self._claims.items.get(key)) is not None:
            await _hold(self._written_claims, claim, disks.disk_of(self._folder, claim))

    async def _remove(self, snapshot: Obj) -> None:
        """Removes what a snapshot holds. Claims that are made from it, and were not used yet, get it first."""
        saved = disks.snapshot_of(self._folder, snapshot)
        try:
            for claim in (await self._client.list("PersistentVolumeClaim", namespace_of(snapshot))).items:
                is_new = annotation(claim, NAMES.ann_disk_made_by) is None and not is_deleting(claim)
                if is_new and disks.is_made_from(claim, snapshot):
                    await self._fill(claim, saved)
        except (ApiError, OSError) as error:
            _LOG.error(
                "keeping the deleted snapshot's file %s: cannot copy it to the PVCs that may need it: %s",
                saved,
                files.why(error),
            )
            return
        saved.unlink(missing_ok=True)

    async def _fill(self, claim: Obj, saved: Path) -> None:
        while True:
            try:
                await asyncio.to_thread(disks.copy, saved, disks.disk_of(self._folder, claim))
                return
            except BlockingIOError:  # a node does it
                await asyncio.sleep(_AGAIN_S)

    async def reconcile(self, key: Key) -> None:
        """Copies the disk of a new snapshot, once: if that fails it is to be said, and not to fill the disk again."""
        snapshot = self._snapshots.items.get(key)
        if snapshot is None:
            return
        known = status_of(self._written.newest(snapshot))
        if known.get("readyToUse") or known.get("error"):
            await _hold(self._written, snapshot, disks.snapshot_of(self._folder, snapshot))
            return
        name = (spec_of(snapshot).get("source") or {}).get("persistentVolumeClaimName")
        try:
            claim = await self._client.get("PersistentVolumeClaim", str(name), namespace_of(snapshot))
            disk = disks.disk_of(self._folder, claim)
            if spec_of(claim).get("volumeName") and not disk.exists():
                driver = driver_of(volume := await volume_of(self._client, claim))
                if "csi" in spec_of(volume):
                    return  # its driver takes the snapshot
                raise OSError(
                    f"kairon-storage cannot take a snapshot of a volume of type {driver}; "
                    "snapshots require a CSI volume, or a PVC whose disk is in the --claims directory"
                )
            taken = now_rfc3339()
            await asyncio.to_thread(disks.copy, disk, disks.snapshot_of(self._folder, snapshot))
            size = (await asyncio.to_thread(disk.stat)).st_size
        except BlockingIOError:
            raise NotYet("its disk is still being copied") from None
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and error.is_temporary:
                raise
            status: Obj = {
                "readyToUse": False,
                "error": {"message": f"{NAMES.storage_error_prefix}{error}", "time": now_rfc3339()},
            }
        else:
            status = {"readyToUse": True, "creationTime": taken, "restoreSize": str(size)}
        if uid_of(self._snapshots.items.get(key) or {}) != uid_of(snapshot):
            # It was deleted meanwhile, when there was nothing to remove yet.
            disks.snapshot_of(self._folder, snapshot).unlink(missing_ok=True)
            return
        try:
            await self._written.change_status(self._written.newest(snapshot), status)
        except ApiError as error:
            if not error.is_outdated:
                raise
            raise NotYet("the snapshot was modified concurrently") from None


async def _hold(written: Written, seen: Obj, disk: Path) -> None:
    """Delays the deletion of an object that has a file until this program is there to see it."""
    obj = written.newest(seen)
    try:
        if not is_deleting(obj):
            if await asyncio.to_thread(disk.exists):
                await add_finalizer(written, obj, NAMES.finalizer_file)
        elif metadata_of(obj).get("finalizers") == [NAMES.finalizer_file]:
            await remove_finalizer(written, obj, NAMES.finalizer_file)
    except ApiError as error:
        if not error.is_outdated:
            raise
        raise NotYet("the object was modified concurrently") from None


def _was_seen(obj: Obj, old: Obj | None, disk: Path) -> bool:
    """Whether somebody was seen to delete an object that has a disk.

    One that is just missing from a new list may be so because that is of another cluster, or of one whose database was
    lost: then no disk must go.
    """
    if obj is not old or is_deleting(obj):
        return disk.exists()
    if disk.exists():
        _LOG.warning(
            "keeping %s: %s is missing from the cluster, but its deletion was not observed; "
            "delete the file if it is no longer needed",
            disk,
            "/".join(key_of(obj)),
        )
    return False
