"""Gives the simulated boards of a restarted cluster the parts of their projects' Devices again."""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.kubeconfig import KubeconfigError
from kube32.contract import NAMES
from kube32.model.objects import node_of
from kube32.sim.clusters import ClusterFolder

_WAIT_S, _RETRY_S = 5.0, 0.2


def plug_projects(cluster: ClusterFolder) -> None:
    """Gives up quietly, because a Device without its part says so itself."""
    with suppress(ApiError, OSError, KubeconfigError):
        asyncio.run(_plug(cluster))


async def _plug(cluster: ClusterFolder) -> None:
    from kube32.client import simulated_parts
    from kube32.client.connect import connect

    client, _ = connect(cluster.path / "kubeconfig")
    own = {cluster.name, *(board.name for board in cluster.boards())}
    try:
        async with asyncio.timeout(_WAIT_S):
            listed = await client.list("Device", label_selector=NAMES.label_project)
            devices = [device for device in listed.items if node_of(device) in own]
            while devices:  # the API server may still have a node's previous address
                reached = await simulated_parts.plug_everywhere(client, devices)
                if devices := [device for device in devices if node_of(device) not in reached]:
                    await asyncio.sleep(_RETRY_S)
    finally:
        await client.transport.close()
