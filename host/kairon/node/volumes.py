"""The disks of a Machine's PersistentVolumeClaims: files of one folder, which the nodes of a cluster may share."""

import asyncio
from pathlib import Path

from kairon.kinds import disks
from kairon.kinds.machine import Impossible
from kairon.kinds.tables import NAMES, VOLUME_SNAPSHOT, words
from kairon.node import _unbound_claims
from kairon.node.bound_volumes import BoundVolumes
from kairon.node.context import Options
from kairon.node.runtime import Record, Runtime
from kube32.client.api import ApiClient, ApiError
from kube32.client.finalizers import add_finalizer
from kube32.client.objects import (
    Obj,
    annotation,
    is_deleting,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    to_int,
)
from kube32.client.queue import NotYet
from kube32.client.status import Written

_PROVISIONER = "volume.kubernetes.io/storage-provisioner"


def _requested(claim: Obj) -> str:
    return str(((spec_of(claim).get("resources") or {}).get("requests") or {}).get("storage") or "")


class Volumes:
    """The claims whose disks are below `folder`; with None the node has no storage for them."""

    def __init__(
        self, client: ApiClient, folder: Path | None, node: str, bound: BoundVolumes | None = None
    ) -> None:
        self._bound = bound or BoundVolumes(client, Options(node, "", Path()))
        self._client = client
        self._written = Written(client, "PersistentVolumeClaim")
        self._folder = folder
        self._node = node

    async def disks(self, machine: Obj) -> tuple[Obj, ...]:
        """Returns the disks of the machine's volumes, as the runtime takes them. Raises Impossible or NotYet."""
        found = []
        for volume in spec_of(machine).get("volumes") or []:
            found.append({"name": str(volume["name"]), **await self._disk(machine, str(volume["claimName"]))})
        return tuple(found)

    async def expand(self, namespace: str, runtime: Runtime, record: Record) -> None:
        """Enlarges the disks of an existing VM whose PVCs request more than they have."""
        for volume in record.request.get("volumes") or []:
            if volume.get("driver"):
                continue
            claim = await self._client.get("PersistentVolumeClaim", disks.claim_of(volume["path"]), namespace)
            path, size = Path(volume["path"]), to_int(_requested(claim) or "0")
            if (
                path == disks.disk_of(path.parent, claim)
                and size > (await asyncio.to_thread(path.stat)).st_size
            ):
                await runtime.post(record, "volumes/expand", {"name": volume["name"], "size_bytes": size})

    async def _disk(self, machine: Obj, name: str) -> Obj:
        try:
            claim = await self._client.get("PersistentVolumeClaim", name, namespace_of(machine))
        except ApiError as error:
            if error.is_not_found:
                raise Impossible(words("claim_missing", name=name)) from None
            raise
        asked = _requested(claim)
        if not asked:
            raise Impossible(words("claim_size", name=name))
        if is_deleting(claim):
            raise Impossible(words("claim_deleting", name=name))
        path = None if self._folder is None else disks.disk_of(self._folder, claim)
        made_by = annotation(claim, NAMES.ann_disk_made_by)
        # A claim whose data is in the folder keeps using it. An empty file must not stand in for any other volume.
        if made_by is None and not (path and path.exists()):
            if _unbound_claims.has_volume(claim):
                return await self._bound.disk(machine, claim)
            saved = self._folder and disks.restored_from(self._folder, claim)
            if annotation(claim, NAMES.ann_restore) and not (saved and saved.exists()):
                await self._source(claim)  # a CSI driver would find its source by name
            await self._bound.await_provisioning(claim)
            if driver := annotation(claim, _PROVISIONER):
                raise Impossible(words("claim_provisioned", name=name, driver=driver))
            if not disks.source_of(claim)[1]:  # a restored claim has the class of its original
                await _unbound_claims.await_binding(self._client, claim)
        if path is None:
            raise Impossible(words("claim_elsewhere", node=self._node))
        claim = await add_finalizer(self._written, claim, NAMES.finalizer_disk)
        if not path.exists():
            if made_by is not None:
                # An empty disk in its place would look as if all data were lost.
                raise Impossible(words("claim_not_here", name=name, node=self._node, other=made_by))
            await self._fill(claim, path)
        claim = await _unbound_claims.prevent_binding(self._client, self._written, claim)
        await asyncio.to_thread(disks.make, path, to_int(str(asked)))
        if made_by is None:
            patch = {"metadata": {"annotations": {NAMES.ann_disk_made_by: self._node}}}
            await self._written.change(claim, patch)
        return {"path": str(path)}

    async def _fill(self, claim: Obj, path: Path) -> None:
        """Copies the snapshot that a new claim is made from, if it names one."""
        kind, name = disks.source_of(claim)
        if not name or self._folder is None:
            return
        if kind != VOLUME_SNAPSHOT.kind:
            raise Impossible(words("claim_source", kind=kind, name=name))
        saved = disks.restored_from(self._folder, claim)
        if saved is None or not saved.exists():
            snapshot = await self._source(claim)
            if snapshot is None:
                raise Impossible(words("claim_source", kind=kind, name=name))
            if not status_of(snapshot).get("readyToUse"):
                raise NotYet(f"waiting for VolumeSnapshot {name}, which is not ready")
            saved = disks.snapshot_of(self._folder, snapshot)
        try:
            await asyncio.to_thread(disks.copy, saved, path)
        except BlockingIOError:
            raise NotYet(f"the disk of PVC {name_of(claim)} is being copied for another machine") from None

    async def _source(self, claim: Obj) -> Obj | None:
        """Returns the VolumeSnapshot that a claim names. Raises Impossible if another one has taken its name."""
        name = disks.source_of(claim)[1]
        snapshot = await self._client.find(VOLUME_SNAPSHOT, name, namespace_of(claim))
        if snapshot is not None and not disks.is_made_from(claim, snapshot):
            raise Impossible(words("claim_source_gone", name=name, claim=name_of(claim)))
        return snapshot
