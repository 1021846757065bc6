"""Attaches, stages and publishes CSI volumes. A record is written first, so teardown needs neither PVC nor PV."""

import asyncio
import base64
import hashlib
import json
from contextlib import suppress
from pathlib import Path

from kairon.kinds.machine import Impossible
from kairon.kinds.volumes import is_block
from kairon.node.context import Options
from kube32.client.api import ApiClient
from kube32.client.kinds import custom
from kube32.client.objects import Obj, is_deleting, name_of, spec_of, status_of
from kube32.system.disk import write_atomic

_DRIVER = custom("storage.k8s.io", "v1", "CSIDriver", "csidrivers", namespaced=False)
_ATTACHMENT = custom("storage.k8s.io", "v1", "VolumeAttachment", "volumeattachments", namespaced=False)
_RECORD = "volume.json"
# How often to look whether the external-attacher has acted, half a second apart.
_LOOKS = 120


class CsiVolumes:
    """Keeps each volume below STATE/csi/VM/PV. Its methods raise Impossible, ApiError or OSError."""

    def __init__(self, client: ApiClient, options: Options) -> None:
        self._client = client
        self._options = options
        self._root = options.state.absolute() / "csi"

    def users(self) -> set[str]:
        """Returns the VMs that have volumes."""
        return {record.parents[1].name for record in self._root.glob(f"*/*/{_RECORD}")}

    async def publish(self, vm: str, volume: Obj) -> Path:
        """Returns the mounted directory or block device. Every step may be repeated."""
        from kairon.node.csi import protocol  # gRPC is slow to import

        spec, source, folder = spec_of(volume), spec_of(volume)["csi"], self._root / vm / name_of(volume)
        driver, socket = source["driver"], self._options.csi_drivers[source["driver"]]
        secrets = {step: protocol.entries(await self._secret(source, step)) for step in ("Stage", "Publish")}
        offered = (await protocol.call(driver, socket, "NodeGetCapabilities", {})).get("capabilities", ())
        stages = {"rpc": {"type": protocol.STAGE_UNSTAGE_VOLUME}} in offered
        attaches = spec_of(await self._client.find(_DRIVER, driver) or {}).get("attachRequired", True)
        # Not the name that Kubernetes would choose: its attach/detach controller deletes those that no Pod uses.
        identity = hashlib.sha256(f"{name_of(volume)}/{self._options.node}/{vm}".encode()).hexdigest()
        attachment = f"kairon-{identity}" if attaches else ""
        (folder / "staging").mkdir(parents=True, exist_ok=True)
        record = {
            "driver": driver,
            "handle": source["volumeHandle"],
            "staged": stages,
            "attachment": attachment,
        }
        await asyncio.to_thread(write_atomic, folder / _RECORD, json.dumps(record).encode())
        shared = "ReadWriteMany" in spec["accessModes"]
        mount = {"fs_type": source.get("fsType", ""), "mount_flags": spec.get("mountOptions", [])}
        common = {
            "volume_id": source["volumeHandle"],
            "publish_context": protocol.entries(
                await self._attach(attachment, driver, volume) if attaches else {}
            ),
            "staging_target_path": str(folder / "staging") if stages else "",
            "volume_capability": {
                **({"block": {}} if is_block(volume) else {"mount": mount}),
                "access_mode": {
                    "mode": protocol.MULTI_NODE_MULTI_WRITER if shared else protocol.SINGLE_NODE_WRITER
                },
            },
            "volume_context": protocol.entries(source.get("volumeAttributes")),
        }
        if stages:
            await protocol.call(driver, socket, "NodeStageVolume", common | {"secrets": secrets["Stage"]})
        target = {"secrets": secrets["Publish"], "target_path": str(folder / "target")}
        await protocol.call(driver, socket, "NodePublishVolume", common | target)
        return folder / "target"

    async def _secret(self, source: Obj, step: str) -> dict[str, str]:
        if (named := source.get(f"node{step}SecretRef")) is None:
            return {}
        if named["namespace"] != self._options.csi_secret_namespace:
            raise Impossible(
                f"CSI driver {source['driver']} needs a Secret from namespace {named['namespace']}, "
                "but kairon-node reads Secrets only from the namespace given with "
                "--third-party-csi-secret-namespace"
            )
        secret = await self._client.get("Secret", named["name"], named["namespace"])
        return {key: base64.b64decode(value).decode() for key, value in secret.get("data", {}).items()}

    async def _attach(self, name: str, driver: str, volume: Obj) -> dict[str, str]:
        spec = {
            "attacher": driver,
            "nodeName": self._options.node,
            "source": {"persistentVolumeName": name_of(volume)},
        }
        body = {
            "apiVersion": _ATTACHMENT.api_version,
            "kind": _ATTACHMENT.kind,
            "metadata": {"name": name},
            "spec": spec,
        }
        for _ in range(_LOOKS):
            found = await self._client.find(_ATTACHMENT, name) or await self._client.create(_ATTACHMENT, body)
            if status_of(found).get("attached") and not is_deleting(found):
                return status_of(found).get("attachmentMetadata") or {}
            if failure := status_of(found).get("attachError"):
                raise Impossible(
                    f"CSI driver {driver} cannot attach volume {name_of(volume)}: {failure.get('message')}"
                )
            await asyncio.sleep(0.5)
        raise Impossible(
            f"CSI driver {driver} has not attached volume {name_of(volume)} yet: see VolumeAttachment {name}"
        )

    async def release(self, vm: str) -> None:
        """Unpublishes, unstages and detaches all volumes of a VM that no longer exists."""
        for file in sorted((self._root / vm).glob(f"*/{_RECORD}")):
            await self._tear_down(file.parent, json.loads(file.read_bytes()))
            file.unlink()
            # Never recursively: something may still be mounted.
            for folder in (file.with_name("target"), file.with_name("staging"), file.parent, self._root / vm):
                with suppress(OSError):
                    folder.rmdir()

    async def _tear_down(self, folder: Path, record: Obj) -> None:
        from kairon.node.csi import protocol

        driver, volume, attachment = record["driver"], {"volume_id": record["handle"]}, record["attachment"]
        if (socket := self._options.csi_drivers.get(driver)) is None:
            raise Impossible(
                f"cannot release volume {folder.name}, because CSI driver {driver} is no longer enabled: "
                "add it to kairon-node --third-party-csi-driver"
            )
        await protocol.call(
            driver, socket, "NodeUnpublishVolume", volume | {"target_path": str(folder / "target")}
        )
        if record["staged"]:
            staging = {"staging_target_path": str(folder / "staging")}
            await protocol.call(driver, socket, "NodeUnstageVolume", volume | staging)
        for _ in range(_LOOKS):
            if not attachment or (found := await self._client.find(_ATTACHMENT, attachment)) is None:
                return
            await (asyncio.sleep(0.5) if is_deleting(found) else self._client.delete(_ATTACHMENT, attachment))
        raise Impossible(
            f"CSI driver {driver} has not detached volume {folder.name} yet: "
            f"see VolumeAttachment {attachment}"
        )
