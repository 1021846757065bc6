"""The site's Node in Kubernetes, and its Lease. The Node is written only when the site changes."""

import asyncio
import json
import logging
import re
import time
from collections import Counter
from collections.abc import Mapping

from kube32.bridge import names, orphans
from kube32.bridge.clusters import Clusters
from kube32.client.api import ApiClient, ApiError
from kube32.client.conditions import with_condition
from kube32.client.queue import WorkQueue
from kube32.client.status import Written, difference
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.controllers.resources import allocatable, requests
from kube32.formats.times import rfc3339_micro
from kube32.model.needs import amounts
from kube32.model.objects import (
    Key,
    Obj,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    name_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)

_LOG = logging.getLogger(__name__)
# As a kubelet's.
HEARTBEAT_S = 10
_LEASE_S = 40
_VERSION_S = 3600
# Azure's cloud controller deletes a Node that is not Ready and has no VM, unless it has this label.
_UNMANAGED = {"kubernetes.azure.com/managed": "false"}
# A site ignores ephemeral-storage on nodes that report none. Kubernetes would refuse every request for it.
_UNLIMITED = {"ephemeral-storage": 1 << 40}


def _is_closed(node: Obj) -> bool:
    """Whether a node of the site takes no new pods."""
    spec = spec_of(node)
    return bool(spec.get("unschedulable")) or any(
        taint["effect"] != "PreferNoSchedule" for taint in spec.get("taints") or ()
    )


class VirtualNode:
    """The controller. `address` and `port` are those of the log endpoint."""

    def __init__(
        self,
        clusters: Clusters,
        address: str,
        port: int,
        labels: Mapping[str, str] | None = None,
        provider_id: str = "",
    ) -> None:
        self._clusters = clusters
        self._address = address
        self._port = port
        self._labels = dict(labels or {})
        self._provider_id = provider_id
        self._uid = ""
        self._server_version = ""
        self._version_due = 0.0
        self._failures: dict[ApiClient, str] = {}
        self._written = Written(clusters.upstream, "Node")
        self._queue: WorkQueue[str] = WorkQueue(HEARTBEAT_S)
        self._own = clusters.watch(clusters.upstream, "Node", fields=f"metadata.name={clusters.name}")
        self._nodes = clusters.watch(clusters.site, "Node")
        for informer in (self._own, self._nodes, clusters.site_pods):
            informer.subscribe(self._on_change)

    async def register(self) -> Obj:
        """Returns the Node, which is created if it is missing. Raises UserError if it is not this site's."""
        clusters, name = self._clusters, self._clusters.name
        node = await clusters.upstream.find("Node", name)
        if node is None:
            await clusters.check_upstream()
            await orphans.keep_all(clusters)
            node = clusters.upstream_owner.new("Node", name)
            node["metadata"]["labels"] |= {
                "kubernetes.io/hostname": name,
                "kubernetes.io/arch": "wasm32",
                "node-role.kubernetes.io/kube32-site": "",
                "node.kubernetes.io/exclude-from-external-load-balancers": "",
                **_UNMANAGED,
                **self._labels,
            }
            node["spec"] = {"taints": [{"key": names.SITE, "value": name, "effect": "NoSchedule"}]}
            if self._provider_id:
                node["spec"]["providerID"] = self._provider_id
            node = await clusters.upstream.create("Node", node)
        if not clusters.upstream_owner.owns(node):
            raise UserError(
                f'Node "{name}" exists and does not belong to this site: choose another --name, or delete that Node',
                1,
            )
        self._check_provider_id(node)
        self._uid = uid_of(node)
        return await self._label(node)

    async def _label(self, node: Obj) -> Obj:
        """Adds missing labels through the status subresource, as a kubelet does. Only the user's are required."""
        missing = difference(labels_of(node), _UNMANAGED | labels_of(node) | self._labels)
        if not missing:
            return node
        try:
            patch = {"metadata": {"labels": missing}}
            return await self._clusters.upstream.patch("Node", name_of(node), patch, subresource="status")
        except ApiError as error:
            if missing.keys() & self._labels.keys():
                raise
            _LOG.warning("cannot label the Node: %s", error)
            return node

    def _check_provider_id(self, node: Obj) -> None:
        """The bridge may not change the spec of an existing Node."""
        found, name = spec_of(node).get("providerID"), name_of(node)
        if self._provider_id not in ("", found):
            patch = json.dumps({"spec": {"providerID": self._provider_id}})
            raise UserError(
                f'Node "{name}" has the provider ID {found}, which cannot change: delete the Node first'
                if found
                else f"Node \"{name}\" exists without a provider ID: run kubectl patch node {name} -p '{patch}'",
                1,
            )

    async def run(self) -> None:
        """Works until cancelled."""
        clusters = self._clusters
        await asyncio.gather(
            self._queue.run(self._sync), self._beat(clusters.upstream), self._beat(clusters.site)
        )

    def _on_change(self, _change: str, obj: Obj, _old: Obj | None) -> None:
        host = self._nodes.get("", node_of(obj))
        if not self._clusters.site_owner.owns(obj) or (host is not None and _is_closed(host)):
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
                    self._version_due = 0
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
        await self._read_server_version()
        status: Obj = status_of(node) | {
            "addresses": [{"type": "InternalIP", "address": self._address}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self._port}},
            "nodeInfo": (status_of(node).get("nodeInfo") or {}) | {"kubeletVersion": self._version()},
            "conditions": self._conditions(status_of(node).get("conditions") or []),
        }
        for field, total in self._resources(await orphans.uncounted(self._clusters)).items():
            if amounts(status.get(field)) != total:
                status[field] = {
                    key: f"{value}m" if key == "cpu" else str(value) for key, value in total.items()
                }
        await self._written.change_status(node, status)

    async def _read_server_version(self) -> None:
        """Reads it again after an outage and every hour, since Kubernetes may have been upgraded."""
        upstream, now = self._clusters.upstream, asyncio.get_running_loop().time()
        if now < self._version_due:
            return
        self._version_due = now + _VERSION_S
        try:
            async with await upstream.raw("GET", "/version") as response:
                await upstream.check(response)
                self._server_version = re.split("[-+]", json.loads(await response.read())["gitVersion"])[0]
        except (ApiError, OSError, LookupError, ValueError) as error:
            _LOG.warning("cannot read the version of Kubernetes: %s", error)
            self._version_due = now + 6 * HEARTBEAT_S

    def _version(self) -> str:
        """The API server's version, which kubeadm's skew check expects, with that of most site nodes as a suffix."""
        infos = (status_of(node).get("nodeInfo") or {} for node in self._nodes.items.values())
        versions = sorted(str(info.get("kubeletVersion", "")) for info in infos)
        site = max(versions, key=versions.count, default="")
        suffix = ".".join(["kube32", *re.findall("[0-9A-Za-z-]+", site.removeprefix("v"))])
        return f"{self._server_version}+{suffix}" if self._server_version else site

    def _resources(self, orphaned: set[Key]) -> dict[str, dict[str, int]]:
        """Allocatable is what the usable nodes offer, less the requests of the site's own and `orphaned` pods.

        A tainted or cordoned node offers only what its copies hold, which Kubernetes counts for their pods.
        """
        capacity, free, usable, closed = Counter[str](), Counter[str](), set[str](), set[str]()
        for node in self._nodes.items.values():
            capacity.update(_UNLIMITED | amounts(status_of(node).get("capacity")))
            if is_true(node, "Ready") and _is_closed(node):
                closed.add(name_of(node))
            elif is_true(node, "Ready"):
                free.update(_UNLIMITED | allocatable(node))
                usable.add(name_of(node))
        for pod in self._clusters.site_pods.items.values():
            is_unknown = key_of(pod) in orphaned or not self._clusters.site_owner.owns(pod)
            if node_of(pod) in usable and not is_finished(pod) and is_unknown:
                free.subtract(requests(pod))
            elif node_of(pod) in closed and not (is_finished(pod) or is_deleting(pod) or is_unknown):
                free.update(requests(pod))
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
