"""Reports what may still be on after a user's driver has left its node. The control plane sends the "off"."""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import EVENTS
from kube32.deploy import inventory
from kube32.model.devices import is_own_driver
from kube32.model.objects import Obj, is_true, name_of, node_of, spec_of, uid_of
from kube32.operations import objects

_NODE_POLL_S = 1.0


def unreachable(device: Obj, node: str) -> str:
    """The warning for a Device that is deleted while its node is not Ready."""
    outputs = ", and its outputs may stay on" if spec_of(device).get("image") else ""
    return f"device/{name_of(device)} may run until node {node} reconnects{outputs}"


async def wait(cluster: Cluster, device: Obj, pod: Obj) -> None:
    """Returns when the driver has stopped, or its node is not Ready. Raises UserError."""
    gone = asyncio.create_task(objects.wait_until_gone(cluster, [pod]))
    try:
        await asyncio.wait([gone], timeout=_NODE_POLL_S)
        while not gone.done():
            await asyncio.wait([gone], timeout=_NODE_POLL_S)
            # Also if the pod is gone now, because that of a lost node is deleted unconfirmed.
            if await _is_down(cluster, node_of(pod)):
                cluster.findings.warn(unreachable(device, node_of(pod)))
                return
        gone.result()
    finally:
        gone.cancel()
    if is_own_driver(pod):
        events = await inventory._if_allowed(cluster, "Event", cluster.namespace, field=_about(pod)) or []
        for event in events:
            cluster.findings.warn(f"device/{name_of(device)}: {event['message']}")


def _about(pod: Obj) -> str:
    return f"involvedObject.uid={uid_of(pod)},reason={EVENTS['OutputMayBeOn'].reason}"


async def _is_down(cluster: Cluster, node: str) -> bool:
    with suppress(ApiError):
        return bool(node) and not is_true(await cluster.client.get("Node", node), "Ready")
    return False
