"""Adding boards to a cluster: their tokens, with or without TLS, and whether they have arrived."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import quote, urlsplit

from kube32.client import mdns
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import JOIN_PATH, KUBELET, resource_of
from kube32.model.objects import Obj
from kube32.operations.firmware import Standing
from kube32.operations.users import ask, server_for_others

_EVERYWHERE = ("0.0.0.0", "[::]")
_PROBE_S = 10  # includes a TLS handshake with a board


@dataclass(frozen=True, slots=True)
class Presence:
    """A node as the control plane sees it."""

    address: str
    is_ready: bool
    answers: bool
    """It is Ready and its kubelet responds now: the Ready condition outlasts a node by its Lease."""


async def add(cluster: Cluster, name: str) -> Obj:
    """Returns the node's name and token, and the URL where it joins."""
    status = await _join(cluster, {"nodeName": name, "plain": True})
    return {
        "node": name,
        "token": status["token"],
        "server": await _plain_url(cluster, status["plain"]),
        **_host(status),
    }


async def invite(cluster: Cluster, name: str) -> Obj:
    """Returns a join token and URL for a node with TLS, and the plaintext listener's URL or "". Changes nothing."""
    status = await _join(cluster, {"nodeName": name, "invite": True})
    plain = await _plain_url(cluster, status["plain"]) if status["plain"] else ""
    return {
        "token": status["token"],
        "server": await server_for_others(cluster),
        "plainServer": plain,
        **_host(status),
    }


def _host(status: Obj) -> Obj:
    """The mDNS name, which only a board has."""
    return {"host": status["host"]} if status.get("host") else {}


def stable_host(issued: Obj) -> str:
    """The host for a worker board, given the result of `add` or `invite`. It blocks for up to 2 s.

    The mDNS name survives a new DHCP address, but is used only if it resolves here, to this control plane alone.
    """
    address = urlsplit(issued["server"]).hostname or ""
    with suppress(OSError):
        if "host" in issued and mdns.look_up(issued["host"]) == [address]:
            return str(issued["host"])
    return address


async def board_url(issued: Obj) -> str:
    """The URL of `add` or `invite`, with the `stable_host`."""
    server: str = issued["server"]
    return server.replace(urlsplit(server).hostname or "", await asyncio.to_thread(stable_host, issued), 1)


async def presence(cluster: Cluster, name: str) -> Presence | None:
    """Looks a node up and probes its kubelet. Returns None if there is no such node."""
    try:
        node = await cluster.client.get("Node", name)
    except ApiError as error:
        if error.is_not_found:
            return None
        raise
    addresses = (node.get("status") or {}).get("addresses") or []
    address = next((one["address"] for one in addresses if one["type"] == "InternalIP"), "")
    is_ready = Standing.of(node).is_ready
    return Presence(address, is_ready, is_ready and await _answers(cluster, name))


async def _answers(cluster: Cluster, name: str) -> bool:
    path = resource_of("Node").object_path("", quote(name, safe=""), "proxy") + KUBELET["healthz"].path()
    try:
        async with asyncio.timeout(_PROBE_S), await cluster.client.raw("GET", path) as response:
            if response.status == HTTPStatus.FORBIDDEN:
                await cluster.client.check(response)
            return response.status == HTTPStatus.OK
    except TimeoutError:
        return False


async def _join(cluster: Cluster, spec: Obj) -> Obj:
    body = {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": spec}
    status: Obj = (await ask(cluster, "POST", JOIN_PATH, body))["status"]
    return status


async def _plain_url(cluster: Cluster, listener: str) -> str:
    host, _, port = listener.rpartition(":")
    if host in _EVERYWHERE:
        host = urlsplit(await server_for_others(cluster)).hostname or host
        host = f"[{host}]" if ":" in host else host
    return f"http://{host}:{port}"
