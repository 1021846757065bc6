"""Pods with migration policies, and migrations at a given stage."""

from collections.abc import Callable
from typing import Any

from tests.support.waiting import until_changed
from tests.unit.controllers.peers import (
    Cell,
    Obj,
    restore_from,
)

from kube32.contract import NAMES


async def on_its_way(cell: Cell) -> Obj:
    """A pod that has left node a and does not start on node b; all nodes live."""
    await cell.keep_alive("a", "b", "c")
    await cell.start()
    await cell.add_pod()
    waiting: list[Obj] = []
    cell.kubelets.nodes["b"].on_pod = lambda pod: waiting.append(pod)
    await cell.checkpoint(action="Move", target={"nodeName": "b"})
    await cell.until(lambda: cell.phases()[-1:] == ["Moving"] and waiting)
    return waiting[0]


def arrived(cell: Cell) -> Obj | None:
    """The pod once it runs and no longer names a Checkpoint."""
    pod = cell._running("echo")
    return pod if pod is not None and restore_from(pod) is None else None


SAVED = {NAMES.ann_checkpoint_interval: "60s"}
MINUTE_S = 60.0


async def annotated(cell: Cell, name: str, marks: dict[str, str], node: str = "a", memory: str = "") -> Obj:
    """A running pod with these annotations."""
    if cell.server.cluster.store.get("/registry/modules/m") is None:
        await cell.push_module()
    container: Obj = {"name": "main", "image": "wasm://m"}
    if memory:
        container["resources"] = {"requests": {"memory": memory}}
    meta = {"name": name, "namespace": "default", "annotations": marks}
    spec = {"containers": [container], "nodeName": node}
    await cell.client.create("Pod", {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec})
    pod: Obj = await cell.until(lambda: cell._running(name))
    return pod


async def until(cell: Cell, check: Callable[[], Any]) -> Any:
    """As Cell.until, for an hour of the turned clock."""
    return await until_changed(cell._changed, check, 60 * MINUTE_S)


async def start(cell: Cell) -> None:
    """Starts the controllers; the nodes renew their Leases."""
    await cell.start()
    await cell.keep_alive("a", "b", "c")


def node_of(cell: Cell, name: str) -> str:
    """Where the pod is, as far as is known."""
    return str(cell.pod(name)["spec"].get("nodeName") or "")


def own(cell: Cell, trigger: str) -> list[Obj]:
    """Checkpoints with that label, the oldest first."""
    found = [
        c
        for c in cell.checkpoints.items.values()
        if c["metadata"].get("labels", {}).get(NAMES.label_trigger) == trigger
    ]
    return sorted(found, key=lambda c: int(c["metadata"]["resourceVersion"]))


async def saved(cell: Cell, name: str = "kept", marks: dict[str, str] = SAVED) -> Obj:
    """A pod on node a with a periodic checkpoint, and Leases of all nodes; returns the checkpoint."""
    await annotated(cell, name, marks)
    await start(cell)
    checkpoint: Obj = await until(
        cell, lambda: next((c for c in own(cell, "periodic") if c["status"]["phase"] == "Saved"), None)
    )
    return checkpoint
