"""The site's Node in Kubernetes, and its Lease. The Node is written only when the site changes."""

import asyncio
import logging
import time
from collections import Counter

from kube32.bridge import names
from kube32.bridge.clusters import BridgeError, Clusters
from kube32.client.api import ApiClient, ApiError
from kube32.client.conditions import with_condition
from kube32.client.queue import WorkQueue
from kube32.client.status import Written
from kube32.contract import NAMES
from kube32.controllers.resources import allocatable, requests
from kube32.formats.needs import amounts
from kube32.formats.objects import Obj, is_finished, is_true, name_of, node_of, spec_of, status_of, uid_of
from kube32.formats.times import rfc3339_micro

_LOG = logging.getLogger(__name__)
# As a kubelet's.
HEARTBEAT_S = 10
_LEASE_S = 40


class VirtualNode:
    """The controller. `address` and `port` are those of the log endpoint."""

    def __init__(self, clusters: Clusters, address: str, port: int) -> None:
        self._clusters = clusters
        self._address = address
        self._port = port
        self._uid = ""
        self._failures: dict[ApiClient, str] = {}
        self._written = Written(clusters.upstream, "Node")
        self._queue: WorkQueue[str] = WorkQueue(HEARTBEAT_S)
        self._own = clusters.watch(clusters.upstream, "Node", fields=f"metadata.name={clusters.name}")
        self._nodes = clusters.watch(clusters.site, "Node")
        for informer in (self._own, self._nodes, clusters.site_pods):
            informer.subscribe(self._on_change)

    async def register(self) -> Obj:
        """Returns the Node, which is created if it is missing. Raises BridgeError if it is not this site's."""
        clusters, name = self._clusters, self._clusters.name
        node = await clusters.upstream.find("Node", name)
        if node is None:
            node = clusters.upstream_owner.new("Node", name)
            node["metadata"]["labels"] |= {
                "kubernetes.io/hostname": name,
                "kubernetes.io/arch": "wasm32",
                "node-role.kubernetes.io/kube32-site": "",
                "node.kubernetes.io/exclude-from-external-load-balancers": "",
            }
            node["spec"] = {"taints": [{"key": names.SITE, "value": name, "effect": "NoSchedule"}]}
            node = await clusters.upstream.create("Node", node)
        if not clusters.upstream_owner.owns(node):
            raise BridgeError(
                f'Node "{name}" exists and does not belong to this site: choose another --name, or delete that Node'
            )
        self._uid = uid_of(node)
        return node

    async def run(self) -> None:
        """Works until cancelled."""
        clusters = self._clusters
        await asyncio.gather(
            self._queue.run(self._sync), self._beat(clusters.upstream), self._beat(clusters.site)
        )

    def _on_change(self, _change: str, obj: Obj, _old: Obj | None) -> None:
        if not self._clusters.site_owner.owns(obj):
            self._queue.add(self._clusters.name)

    async def _beat(self, client: ApiClient) -> None:
        """Renews the Lease, or probes the site. After an outage, it replaces connections that may be dead."""
        is_site = client is self._clusters.site
        peer = "the site" if is_site else "Kubernetes"
        while True:
            try:
                async with asyncio.timeout(2 * HEARTBEAT_S):
                    await (client.get("Namespace", "kube-system") if is_site else self._renew())
            except (ApiError, OSError, ValueError) as error:
                if client not in self._failures:
                    self._failures[client] = f"lost contact with {peer}: {str(error) or 'timed out'}"
                    _LOG.warning("%s", self._failures[client])
                await client.transport.renew()
            else:
                if self._failures.pop(client, None):
                    _LOG.warning("reconnected to %s", peer)
                    for informer in self._clusters.informers:
                        if informer.client is client:
                            informer.reopen()
            self._queue.add(self._clusters.name)
            await asyncio.sleep(HEARTBEAT_S)

    async def _renew(self) -> None:
        name = self._clusters.name
        lease = self._clusters.upstream_owner.new("Lease", name, NAMES.lease_namespace)
        lease["metadata"]["ownerReferences"] = [
            {"apiVersion": "v1", "kind": "Node", "name": name, "uid": self._uid}
        ]
        lease["spec"] = {
            "holderIdentity": name,
            "leaseDurationSeconds": _LEASE_S,
            "renewTime": rfc3339_micro(time.time_ns()),
        }
        await self._clusters.upstream.apply("Lease", lease, NAMES.lease_namespace, manager=names.COMPONENT)

    async def _sync(self, name: str) -> None:
        seen = self._own.get("", name)
        node = self._written.newest(seen) if seen and uid_of(seen) == self._uid else await self.register()
        status: Obj = status_of(node) | {
            "addresses": [{"type": "InternalIP", "address": self._address}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self._port}},
            "nodeInfo": (status_of(node).get("nodeInfo") or {}) | {"kubeletVersion": self._version()},
            "conditions": self._conditions(status_of(node).get("conditions") or []),
        }
        for field, total in self._resources().items():
            if amounts(status.get(field)) != total:
                status[field] = {
                    key: f"{value}m" if key == "cpu" else str(value) for key, value in total.items()
                }
        await self._written.change_status(node, status)

    def _version(self) -> str:
        """The version that most of the site's nodes report."""
        infos = (status_of(node).get("nodeInfo") or {} for node in self._nodes.items.values())
        versions = sorted(str(info.get("kubeletVersion", "")) for info in infos)
        return max(versions, key=versions.count, default="")

    def _resources(self) -> dict[str, dict[str, int]]:
        """Allocatable is what the usable nodes offer, less the requests of the site's own pods."""
        capacity, free, usable = Counter[str](), Counter[str](), set()
        for node in self._nodes.items.values():
            capacity.update(amounts(status_of(node).get("capacity")))
            tainted = any(
                taint["effect"] != "PreferNoSchedule" for taint in spec_of(node).get("taints") or ()
            )
            if is_true(node, "Ready") and not tainted and not spec_of(node).get("unschedulable"):
                free.update(allocatable(node))
                usable.add(name_of(node))
        for pod in self._clusters.site_pods.items.values():
            if node_of(pod) in usable and not is_finished(pod) and not self._clusters.site_owner.owns(pod):
                free.subtract(requests(pod))
        return {"capacity": dict(capacity), "allocatable": {key: max(free[key], 0) for key in capacity}}

    def _conditions(self, known: list[Obj]) -> list[Obj]:
        ready = sum(is_true(node, "Ready") for node in self._nodes.items.values())
        failure = self._failures.get(self._clusters.site)
        holds = ready > 0 and not failure
        message = failure or f"{ready} of the site's {len(self._nodes.items)} nodes are Ready"
        # During an outage Kubernetes adds a kubelet's other conditions, as Unknown.
        kept = [row for row in known if row["type"] == "Ready" or row["status"] != "Unknown"]
        rows = with_condition(kept, "Ready", str(holds), "SiteReady" if holds else "SiteNotReady", message)
        return [{"lastHeartbeatTime": row["lastTransitionTime"]} | row for row in rows]
