"""Lowers the number of a stopped cluster's nodes without abandoning the pods of those that go."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.client.kubeconfig import KubeconfigError
from kube32.console.errors import UserError
from kube32.model.checkpoints import is_over, phase_of
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_finished,
    key_of,
    name_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.members import start_boards, stop_cluster
from kube32.sim.startup import start_cluster

_POLL_S = 0.1
# A pod that has lost its state may still be starting when its node is Ready.
_ATTEMPTS, _ATTEMPT_PAUSE_S = 3, 1.0


def dropped_nodes(name: str, before: int, after: int) -> list[str]:
    """The names of the nodes that `before` has and `after` does not."""
    return [f"{name}-{number}" for number in range(after + 1, before + 1)]


def vacate(cluster: ClusterFolder, record: Record, target: Path, nodes: list[str]) -> None:
    """Runs the cluster as `record` has it, migrates the pods off these nodes, and stops it again.

    Raises UserError if a pod has to stay.
    """
    print(f"Starting {cluster.name} unchanged, to migrate the pods of {', '.join(nodes)}.", flush=True)
    try:
        start_cluster(cluster, record, target)
        start_boards(cluster)
        obstacle = asyncio.run(_vacate(cluster, nodes))
    except (ApiError, OSError, KubeconfigError) as error:
        obstacle = str(error)
    finally:
        stop_cluster(cluster)
    if obstacle:
        raise UserError(
            f"cannot remove {', '.join(nodes)}: {obstacle}. Run kube32-sim start {cluster.name}, "
            "move or delete what runs there, stop the cluster, and repeat this command"
        )


def forget(cluster: ClusterFolder, nodes: list[str]) -> None:
    """Deletes the Nodes from the running cluster. Raises UserError."""
    try:
        asyncio.run(_forget(cluster, nodes))
    except (ApiError, OSError, KubeconfigError) as error:
        raise UserError(f"{error}; to finish, run kubectl delete node {' '.join(nodes)}") from None
    print(f"Removed {', '.join(nodes)}. A higher --nodes brings back a node with its files.")


def check_worker(worker: ClusterFolder, nodes: int) -> None:
    """Raises UserError if a stopped worker has saved pods on more nodes than these."""
    before = worker.record.nodes if worker.record else 0
    for number in range(nodes + 1, before + 1):
        if any(worker.path.glob(f"node-{number}/pods/*/kept/*.k32s")):
            raise UserError(
                f"node {worker.name}-{number} has saved pods; give --nodes {before}, "
                f"or discard the worker's pods and files with kube32-sim rm {worker.name}"
            )


@asynccontextmanager
async def _connected(cluster: ClusterFolder) -> AsyncIterator[ApiClient]:
    from kube32.client.connect import connect  # slow to import

    client, _ = connect(cluster.path / "kubeconfig")
    try:
        yield client
    finally:
        await client.transport.close()


async def _vacate(cluster: ClusterFolder, nodes: list[str]) -> str:
    """Returns why the nodes are not empty, or "". They stay cordoned only if they are."""
    async with _connected(cluster) as client:
        listed = (await client.list("Node")).items
        to_cordon = [
            name_of(n) for n in listed if name_of(n) in nodes and not spec_of(n).get("unschedulable")
        ]
        is_empty = False
        try:
            await _cordon(client, to_cordon, True)
            obstacle = await _migrate_pods(client, nodes)
            is_empty = not obstacle
            return obstacle
        finally:
            if not is_empty:
                await _cordon(client, to_cordon, None)


async def _cordon(client: ApiClient, nodes: list[str], value: bool | None) -> None:
    for node in nodes:
        await client.patch("Node", node, {"spec": {"unschedulable": value}})


async def _migrate_pods(client: ApiClient, nodes: list[str]) -> str:
    listed = (await client.list("Pod")).items
    pods = [pod for pod in listed if node_of(pod) in nodes and not (is_finished(pod) or is_deleting(pod))]
    owners = [controller_of(pod) or {} for pod in pods]
    if devices := [owner["name"] for owner in owners if owner.get("kind") == "Device"]:
        return f"Devices cannot migrate ({', '.join(devices)})"
    for pod, owner in zip(pods, owners, strict=True):
        if owner.get("kind") != "DaemonSet" and (obstacle := await _migrate(client, pod)):
            return obstacle
    return ""


async def _migrate(client: ApiClient, pod: Obj) -> str:
    """Returns why it failed, or "". An eviction would delete such a pod."""
    namespace, name = key_of(pod)
    manifest = {
        "apiVersion": "kube32.io/v1",
        "kind": "Checkpoint",
        "metadata": {"generateName": f"{name[:50]}-move-"},
        "spec": {"podName": name, "action": "Move"},
    }
    for attempt in range(_ATTEMPTS):
        await asyncio.sleep(_ATTEMPT_PAUSE_S if attempt else 0)
        checkpoint = await client.create("Checkpoint", manifest, namespace)
        while not is_over(checkpoint):
            await asyncio.sleep(_POLL_S)
            checkpoint = await client.get("Checkpoint", name_of(checkpoint), namespace)
        if phase_of(checkpoint) == "Completed":
            print(f"Pod {namespace}/{name} has migrated.", flush=True)
            return ""
        await client.delete("Checkpoint", name_of(checkpoint), namespace)
    return f"pod {namespace}/{name} cannot migrate ({status_of(checkpoint).get('message')})"


async def _forget(cluster: ClusterFolder, nodes: list[str]) -> None:
    async with _connected(cluster) as client:
        for node in nodes:
            if await client.find("Node", node) is not None:
                await client.delete("Node", node)
