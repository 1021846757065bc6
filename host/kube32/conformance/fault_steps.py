"""Steps of the fault matrix: causing each fault, and waiting until the API agrees with the nodes again."""

import asyncio
from contextlib import AsyncExitStack, suppress
from typing import Any

from kube32.conformance.errors import Unmet
from kube32.conformance.fault_matrix import LOST_LINK, NO_CLOCK
from kube32.conformance.session import Session
from kube32.contract import CONSTANTS, NAMES, limits_for
from kube32.model.objects import Obj, is_true, name_of, node_of, spec_of, status_of, uid_of

# By then the control plane has declared a silent node lost.
_SILENCE_S = (CONSTANTS.node_lost_ms + limits_for("board-psram").node_lease_renew_ms) / 1000
_UNREACHABLE_S = 10


async def cause(s: Session, fault: str, node: str, undo: AsyncExitStack) -> list[str]:
    """Returns the nodes that the fault has restarted, once they are back. A lost clock returns with `undo`."""
    if fault == LOST_LINK:
        await _lose_link(s, node)
        return []
    is_clockless_cluster = fault == NO_CLOCK and node == s.side.nodes[0].name
    # A worker that knew the time would tell the control plane.
    nodes = [one.name for one in s.side.nodes if one.capacity] if is_clockless_cluster else [node]
    if fault == NO_CLOCK:
        undo.push_async_callback(_inject, s, "clock", *nodes)
    await _restart(s, fault, nodes)
    if is_clockless_cluster:
        lease = f"/apis/coordination.k8s.io/v1/namespaces/{NAMES.lease_namespace}/leases/{node}"
        await s.until(
            f"{node} to renew its Lease with an unset clock",
            lambda: _try(s, lease),
            lambda found: found["spec"]["renewTime"] < "2020",
        )
    return nodes


async def cut_control_plane_power(s: Session) -> None:
    """The command may return before the power is cut. A restart shows in that it discards Leases."""

    async def has_restarted() -> bool:
        with suppress(Unmet):
            return (await s.send("GET", s.path("Lease", "witness"))).code == 404
        return False

    assert s.side.power_cycle is not None
    await s.create("Lease", "witness")
    await s.side.power_cycle()
    await s.side.client.transport.renew()
    await s.until("a restart of the control plane", has_restarted)


async def nodes_are_back(s: Session) -> None:
    """Waits until the nodes that were schedulable are so again, and their kubelets respond."""
    for name in s.nodes:
        await s.until(
            f"node {name} to be Ready and have no taints",
            lambda name=name: _try(s, s.path("Node", name)),  # type: ignore[misc]
            lambda node: is_true(node, "Ready") and not spec_of(node).get("taints"),
        )
        await s.until(f"the kubelet of {name} to respond", lambda name=name: _stats(s, name))  # type: ignore[misc]


async def nodes_stay_ready(s: Session) -> None:
    """Watches the nodes for longer than one may stay silent."""
    async with s.watch(f"{s.path('Node')}?watch=true&timeoutSeconds={_SILENCE_S:.0f}") as events:
        lost = {name_of(event["object"]) async for event in events if not is_true(event["object"], "Ready")}
    s.expect("nodes that were declared lost", sorted(lost & set(s.nodes)), [])


async def status_is_true(s: Session) -> None:
    """Waits until exactly the pods that the nodes run are Running and Ready in the API."""

    async def read() -> Obj:
        running = {}
        for node in s.nodes:
            for pod in (await _stats(s, node)).get("pods", ()):
                if pod["namespace"] == s.namespace and pod["containers"]:
                    running[pod["uid"]] = [pod["name"], node, "Running", True]
        shown = {
            uid_of(pod): [name_of(pod), node_of(pod), status_of(pod)["phase"], is_true(pod, "Ready")]
            for pod in await s.items("Pod")
            if status_of(pod)["phase"] not in ("Succeeded", "Failed") or is_true(pod, "Ready")
        }
        return {"on the nodes": running, "in the API": shown}

    await s.until(
        "the pods in the API to match those on the nodes",
        read,
        lambda seen: seen["on the nodes"] == seen["in the API"],
    )


async def _inject(s: Session, action: str, *nodes: str) -> None:
    assert s.side.inject is not None
    await s.side.inject(action, *nodes)


async def _restart(s: Session, action: str, nodes: list[str]) -> None:
    now = asyncio.get_running_loop().time
    begun = now()
    s.cleanup.push_async_callback(nodes_are_back, s)
    await _inject(s, action, *nodes)
    await s.side.client.transport.renew()
    for name in nodes:
        await s.until(
            f"a restart of {name}",
            lambda name=name: _stats(s, name),  # type: ignore[misc]
            lambda stats: stats["node"]["uptimeMs"] < (now() - begun) * 1000,
        )
    await nodes_are_back(s)


async def _lose_link(s: Session, node: str) -> None:
    """The link stays down until a worker is declared lost. A control plane that this computer cannot reach either
    gets the time that this takes.
    """
    now = asyncio.get_running_loop().time
    is_control_plane = node == s.side.nodes[0].name
    workers = {name for name in s.nodes if name != s.side.nodes[0].name} if is_control_plane else {node}

    async def is_noticed() -> bool:
        nodes = await _try(s, s.path("Node"), _UNREACHABLE_S)
        if not nodes:
            return is_control_plane and now() > begun + _SILENCE_S
        return any(name_of(one) in workers and not is_true(one, "Ready") for one in nodes["items"])

    s.cleanup.push_async_callback(nodes_are_back, s)
    try:
        await _inject(s, "link-down", node)
        begun = now()
        await s.until("the control plane to notice the lost link", is_noticed)
    finally:
        await _inject(s, "link-up", node)
    await nodes_are_back(s)


async def _stats(s: Session, node: str) -> Any:
    return await _try(s, s.path("Node", node, "proxy/stats"))


async def _try(s: Session, path: str, timeout_s: float | None = None) -> Any:
    """The body of a GET; {} if it fails."""
    with suppress(Unmet, TimeoutError):
        async with asyncio.timeout(timeout_s):
            return await s.call("GET", path)
    return {}
