"""The disks of PVCs that are bound to a PersistentVolume: hostPath, local, iSCSI and CSI."""

import asyncio
import shutil
from pathlib import Path
from urllib.parse import quote

from kairon.kinds import disks
from kairon.kinds.machine import Impossible, runtime_name, wants_power
from kairon.kinds.tables import MACHINE, NAMES, words
from kairon.kinds.volumes import HOST_DRIVERS, driver_of, is_block, reaches, volume_of
from kairon.node import chap
from kairon.node.context import Options
from kairon.node.csi.volumes import CsiVolumes
from kube32.client.api import ApiClient
from kube32.client.finalizers import add_finalizer
from kube32.client.objects import Obj, annotation, name_of, namespace_of, spec_of, status_of, to_int, uid_of
from kube32.client.queue import NotYet
from kube32.client.status import Written
from kube32.system.disk import sync_directory

_DISK = "disk.img"
_SELECTED_NODE = "volume.kubernetes.io/selected-node"
_MIB = 1 << 20


class BoundVolumes:
    """Its methods raise Impossible, NotYet, ApiError or OSError."""

    def __init__(self, client: ApiClient, options: Options) -> None:
        self.csi = CsiVolumes(client, options)
        self._client = client
        self._options = options
        self._written = Written(client, "PersistentVolumeClaim")

    async def await_provisioning(self, claim: Obj) -> None:
        """Raises if an allowed driver is to provision the unbound claim, and selects this node for it."""
        if not self._options.csi_drivers or not (name := spec_of(claim).get("storageClassName")):
            return
        storage = await self._client.find("StorageClass", name) or {}
        if storage.get("provisioner") in self._options.csi_drivers:
            if storage.get("volumeBindingMode") == "WaitForFirstConsumer" and not annotation(
                claim, _SELECTED_NODE
            ):
                await self._annotate(claim, _SELECTED_NODE, self._options.node)
            raise Impossible(
                f"waiting for CSI driver {storage['provisioner']} to provision "
                f"PersistentVolumeClaim {name_of(claim)}"
            )

    async def disk(self, machine: Obj, claim: Obj) -> Obj:
        """Prepares a claim's volume and returns the fields of its disk for the runtime."""
        volume = await volume_of(self._client, claim)
        driver, spec = driver_of(volume), spec_of(volume)
        if why := await self._obstacle(volume):
            named = spec_of(claim)["volumeName"]
            raise Impossible(words("claim_bound", name=name_of(claim), volume=named, driver=driver, why=why))
        # Anybody can name a volume in a claim. Only Kubernetes' binding makes it theirs.
        owner = (spec.get("claimRef") or {}).get("uid")
        if owner != uid_of(claim):
            raise (Impossible if owner else NotYet)(
                f"PersistentVolume {name_of(volume)} is not bound to PersistentVolumeClaim {name_of(claim)}: "
                "the volume's spec.claimRef does not have the PVC's UID; if it has the UID of a deleted PVC, "
                "remove spec.claimRef so that Kubernetes can bind the volume again"
            )
        claim = await self._reserve(machine, await add_finalizer(self._written, claim, NAMES.finalizer_disk))
        login: Obj = {}
        if "iscsi" in spec:
            target = spec["iscsi"]
            path = f"iscsi://{target['targetPortal']}/{quote(target['iqn'], safe=':')}/{target['lun']}"
            if target.get("initiatorName"):
                login["initiator_name"] = target["initiatorName"]
            if target.get("chapAuthSession"):
                allowed = self._options.csi_secret_namespace
                login["chap"] = await chap.credentials(self._client, target, namespace_of(claim), allowed)
        else:
            place = (
                await self.csi.publish(runtime_name(machine), volume)
                if "csi" in spec
                else _host_path(spec[driver])
            )
            if not (place.exists() and place.is_dir() != is_block(volume)):
                kind = "block device" if is_block(volume) else "directory"
                raise Impossible(
                    f"{driver} volume {name_of(volume)}: node {self._options.node} has no {kind} {place}; "
                    "create it there, or use a PersistentVolume with the correct path and node affinity"
                )
            path = str(place if is_block(volume) else await self._image(place / _DISK, claim))
        return {"path": path, "claim": name_of(claim), "driver": driver, **login}

    async def _obstacle(self, volume: Obj) -> str:
        driver, spec = driver_of(volume), spec_of(volume)
        source = spec.get("csi") or spec.get(driver) or {}
        if "csi" in spec and driver not in self._options.csi_drivers:
            return "the driver is not enabled on this node: add it to kairon-node --third-party-csi-driver"
        if "csi" not in spec and driver not in (*HOST_DRIVERS, "iscsi"):
            return (
                "only hostPath, local, iscsi and CSI volumes are supported; if the driver is unknown, "
                "check that the PersistentVolume exists and that kairon-node may read it"
            )
        if source.get("readOnly") or spec["accessModes"] == ["ReadOnlyMany"]:
            return "it is read-only, and machines need writable volumes"
        if "iscsi" in spec and not is_block(volume):
            return "an iSCSI volume needs volumeMode: Block"
        for field in ("chapAuthDiscovery", "portals"):
            if source.get(field):
                return f"iscsi.{field} is not supported; use a PersistentVolume without it, or a CSI driver"
        node = await self._client.get("Node", self._options.node)
        return "" if reaches(volume, node) else f"its node affinity excludes node {self._options.node}"

    async def _reserve(self, machine: Obj, claim: Obj) -> Obj:
        """No file lock protects a network volume from a second guest."""
        holder = annotation(claim, NAMES.ann_used_by)
        if holder == name_of(machine):
            return claim
        if holder and (other := await self._client.find(MACHINE, holder, namespace_of(claim))):
            wanted = [row["claimName"] for row in spec_of(other).get("volumes") or () if wants_power(other)]
            if name_of(claim) in (*wanted, *status_of(other).get("claims", ())):
                raise Impossible(
                    f"PersistentVolumeClaim {name_of(claim)} is in use by machine {holder}: "
                    "use another PVC, or stop that machine, which keeps its PVCs (a local disk needs --discard-disk)"
                )
        return await self._annotate(claim, NAMES.ann_used_by, name_of(machine))

    async def _image(self, path: Path, claim: Obj) -> Path:
        node, first = self._options.node, annotation(claim, NAMES.ann_volume_first_node)
        if path.is_symlink() or (path.exists() and not path.is_file()):  # a Pod may have written the volume
            raise Impossible(
                f"the disk image {path} of PVC {name_of(claim)} is not a regular file: "
                "replace it with a raw disk image; symbolic links are not followed"
            )
        if first and not path.exists():
            raise Impossible(words("claim_not_here", name=name_of(claim), node=node, other=first))
        # A file system of the requested size has less than that for its files.
        usable = int(shutil.disk_usage(path.parent).total * 0.94) // _MIB * _MIB
        requested = to_int(spec_of(claim)["resources"]["requests"]["storage"])
        await asyncio.to_thread(disks.make, path, min(requested, usable))
        if not first:
            await asyncio.to_thread(sync_directory, path.parent)
            await self._annotate(claim, NAMES.ann_volume_first_node, node)
        return path

    async def _annotate(self, claim: Obj, name: str, value: str) -> Obj:
        return await self._written.change(claim, {"metadata": {"annotations": {name: value}}})


def _host_path(source: Obj) -> Path:
    path = Path(source["path"])
    if source.get("type") == "DirectoryOrCreate":
        path.mkdir(parents=True, exist_ok=True)
    return path
