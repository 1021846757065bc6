"""kaironctl snapshot and restore."""

import asyncio
import sys
from datetime import UTC, datetime

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.machine import attached_volumes, has_guest_agent, has_own_disk, may_write, wanted
from kairon.kinds.tables import RESTORE, SNAPSHOT, phase_of, words
from kube32.client.objects import Obj, Resource, status_of


async def snapshot(
    cluster: Cluster,
    machine: str,
    name: str,
    class_name: str,
    wait_s: float,
    *,
    without_local_disk: bool = False,
) -> int:
    """Saves the volumes of a machine."""
    found = await cluster.machine(machine)
    if not attached_volumes(found):
        raise CtlError(words("why_no_volumes", machine=machine), status=409)
    if has_own_disk(found) and not without_local_disk:
        raise CtlError(words("why_local_disk", machine=machine), status=409)
    if may_write(found) and wanted(found) == "Running" and not has_guest_agent(found):
        raise CtlError(words("why_writing", machine=machine), status=409)
    name = name or f"{machine}-{datetime.now(UTC):%Y%m%d-%H%M%S}"
    spec: Obj = {"machineName": machine, **({"volumeSnapshotClassName": class_name} if class_name else {})}
    if without_local_disk:
        spec["withoutLocalDisk"] = True
    return await _make(cluster, SNAPSHOT, name, spec, wait_s)


async def restore(cluster: Cluster, name: str, claim: str, volume: str, wait_s: float) -> int:
    """Makes a claim of what a snapshot holds."""
    await cluster.get(SNAPSHOT, name)
    spec = {"snapshotName": name, "targetClaimName": claim, **({"volumeName": volume} if volume else {})}
    return await _make(cluster, RESTORE, claim, spec, wait_s)


async def _make(cluster: Cluster, kind: Resource, name: str, spec: Obj, wait_s: float) -> int:
    meta = {"name": name, "namespace": cluster.namespace}
    body = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": meta, "spec": spec}
    await cluster.client.create(kind, body, cluster.namespace)
    print(f"{kind.kind} {name} created")
    told = ""
    try:
        async with asyncio.timeout(wait_s or None):
            while wait_s:
                found = await cluster.get(kind, name)
                message = str(status_of(found).get("message") or "")
                if message and message != told:
                    print(f"{phase_of(found).name}: {message}")
                    told = message
                if phase_of(found).terminal:
                    return 0 if phase_of(found).name == "Succeeded" else 1
                await asyncio.sleep(0.2)
    except TimeoutError:
        print(
            f"{kind.kind} {name} is still in progress: see kubectl get {kind.plural} {name}", file=sys.stderr
        )
        return 1
    return 0
