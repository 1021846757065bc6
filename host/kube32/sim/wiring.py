"""Gives the simulated boards of a restarted cluster or worker the parts of their projects' Devices again."""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.kubeconfig import KubeconfigError
from kube32.contract import NAMES
from kube32.model.objects import node_of
from kube32.sim.clusters import ClusterFolder

_WAIT_S, _RETRY_S = 5.0, 0.2


def plug_projects(started: ClusterFolder) -> None:
    """`started` is a cluster or one of its workers. It gives up quietly, because a Device reports a missing part."""
    cluster = ClusterFolder(started.owner) if started.owner else started
    own = {started.name, *(board.name for board in started.boards())}
    with suppress(ApiError, OSError, KubeconfigError):
        asyncio.run(_plug(cluster, own))


async def _plug(cluster: ClusterFolder, own: set[str]) -> None:
    from kube32.client import simulated_parts
    from kube32.client.connect import connect

    client, _ = connect(cluster.path / "kubeconfig")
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
