"""Steps of disruptive scenarios that change nodes. Each registers its own undoing."""

import asyncio
from typing import Any

from kube32.conformance.errors import Skipped
from kube32.conformance.session import STRATEGIC, Session
from kube32.conformance.simulator import NodeProcess
from kube32.contract import JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH
from kube32.model.objects import Obj, metadata_of, spec_of

# What the scenarios and data/commands.yaml set on the user's nodes.
_CHANGED = {"labels": ["disk"], "annotations": ["example.com/room", NAMES.ann_interp_mops]}
_TAINT = "example.com/only"


async def restore_afterwards(s: Session, name: str) -> None:
    """After the scenario a schedulable node gets its labels and annotations back, and is schedulable again.

    A later run undoes less, because the user may have changed the node since: only what scenarios change. It leaves
    a cordon, because the user may have drained the node meanwhile, which does not change one that is cordoned.
    """
    before, path = metadata_of(await s.get("Node", name)), s.path("Node", name)
    changed = {key: {one: before.get(key, {}).get(one) for one in names} for key, names in _CHANGED.items()}
    s._note_undo("PATCH", path, {"metadata": changed})
    is_own_taint = {"op": "test", "path": "/spec/taints/0/key", "value": _TAINT}
    s._note_undo("PATCH", path, [is_own_taint, {"op": "remove", "path": "/spec/taints/0"}])

    async def restore() -> None:
        now = metadata_of(await s.get("Node", name))
        metadata = {
            key: dict.fromkeys(now.get(key, {})) | before.get(key, {}) for key in ("labels", "annotations")
        }
        await s.patch("Node", name, metadata=metadata, spec={"unschedulable": None, "taints": None})
        await untainted(s, name)

    s.cleanup.push_async_callback(restore)


async def untainted(s: Session, name: str) -> None:
    await s.wait("Node", name, "to have no taints", lambda node: not spec_of(node).get("taints"))


async def set_speed(s: Session, name: str, mops: int) -> None:
    await s.patch("Node", name, metadata={"annotations": {NAMES.ann_interp_mops: str(mops)}})


async def set_condition(s: Session, name: str, kind: str, status: str) -> None:
    """Sets a condition in the kubelet's place. A running kubelet corrects it with its next status update."""
    patch = {"status": {"conditions": [{"type": kind, "status": status}]}}
    await s.call("PATCH", s.path("Node", name, "status"), patch, STRATEGIC)


def join_request(**spec: Any) -> Obj:
    return {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": spec}


def tolerations(s: Session) -> list[Obj]:
    """Lets the scheduler place a pod on a temporary worker."""
    return [{"key": s.settings.run, "operator": "Exists"}]


def require_node_slots(s: Session, count: int = 1) -> None:
    """Raises Skipped unless this many more nodes can join."""
    if s.side.psram_bytes and len(s.side.nodes) + count > s.side.limits.cluster_nodes:
        raise Skipped(f"needs {count} more node(s), which would exceed the {s.side.label} cluster's limit")


def outlast_invitation(s: Session) -> None:
    """The invitations of one second are the same, so a later scenario could get the one that this one revokes."""
    s.cleanup.push_async_callback(asyncio.wait, [asyncio.ensure_future(asyncio.sleep(1))])


async def temporary_worker(s: Session) -> NodeProcess:
    """Joins a simulated worker from this computer. Its taint keeps the user's pods away."""
    require_node_slots(s)
    worker = NodeProcess(s.namespace, s.folder)
    invitation = await s.call("POST", JOIN_PATH, join_request(nodeName=worker.name, invite=True))
    outlast_invitation(s)
    s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=worker.name))
    lease = f"/apis/coordination.k8s.io/v1/namespaces/{NAMES.lease_namespace}/leases/{worker.name}"
    s.undo_with("DELETE", lease)
    s.delete_afterwards("Node", worker.name)
    s.cleanup.push_async_callback(worker.stop)
    options = ("--worker", "--ephemeral", "--profile", s.side.limits.profile, "--join", s.side.access.server)
    await worker.start(*options, token=invitation["status"]["token"])
    await s.patch("Node", worker.name, spec={"taints": [{"key": s.settings.run, "effect": "NoSchedule"}]})
    return worker
