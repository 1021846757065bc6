"""Decides whether a pod may connect a socket to a host, and gives its node the address to use."""

import asyncio
import socket

from kube32.api.cluster import Cluster
from kube32.contract import ABI, resource_of, text
from kube32.egress.dialer import is_own_address, is_protected
from kube32.egress.mocks import mocked_peer
from kube32.egress.policy import Destination, allows
from kube32.egress.reserved import Reserved
from kube32.model.destinations import Target, is_granted
from kube32.model.objects import Obj, key_of, namespace_of


async def review(cluster: Cluster, pod: Obj, target: Target) -> Obj:
    """The grant is checked first, because a DNS query already carries data out."""
    if not is_granted(pod, target):
        return _denial(text.sockets.not_granted())
    if verdict := mocked_peer(str(target)):
        return verdict
    address = await _resolve(target.host)
    if address is None:
        return {"error": ABI.errors["K32_ERR_NOENT"], "cause": text.egress.unresolved()}
    to = Destination(address, int(target.port), protocol="UDP" if target.is_udp else "TCP")
    return _review_address(cluster, pod, to)


def _review_address(cluster: Cluster, pod: Obj, to: Destination) -> Obj:
    reserved = Reserved(_list(cluster, "Node"), _list(cluster, "Pod"), cluster._api_ports)
    is_control_plane = to.address in cluster._api_hosts or is_own_address(to.address)
    if reserved.has(to, is_control_plane=is_control_plane):
        return _denial(text.sockets.reserved())
    if not allows(_list(cluster, "NetworkPolicy", namespace_of(pod)), pod, to):
        cluster.dialer.log_denial("/".join(key_of(pod)), f"{to.address}:{to.port}", text.egress.no_rule())
        return _denial(text.egress.policy())
    is_node = is_control_plane or reserved.is_node(to.address)
    verdict = {"address": to.address, "port": to.port, "node": is_node}
    if reserved.is_own_port(to):  # only the node knows all addresses of its computer
        verdict["kube32Port"] = True
    if is_protected(to.address, cluster.dialer._allowed, is_node=is_node):
        verdict["guarded"] = text.egress.guarded(setting="--egress-allow")
    return verdict


async def _resolve(host: str) -> str | None:
    loop = asyncio.get_running_loop()
    try:
        found = await loop.getaddrinfo(host, None, family=socket.AF_INET, type=socket.SOCK_STREAM)
    except OSError, UnicodeError:
        return None
    return str(found[0][4][0])


def _denial(cause: str) -> Obj:
    return {"error": ABI.errors["K32_ERR_PERM"], "cause": cause}


def _list(cluster: Cluster, kind: str, namespace: str = "") -> list[Obj]:
    resource = resource_of(kind)
    entries, *_ = cluster.store.scan(resource.object_key(namespace, "") if namespace else resource.prefix)
    return [entry.obj for entry in entries]
