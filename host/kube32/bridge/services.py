"""Publishes an EndpointSlice that points at the bridge for each Service that selects pods of the site."""

import asyncio
import hashlib
import ipaddress
import math
from collections import deque
from contextlib import suppress
from functools import partial

from kube32.bridge import names
from kube32.bridge.clients import Clients
from kube32.bridge.clusters import Clusters
from kube32.bridge.proxy import ServiceProxy
from kube32.bridge.relay import listen
from kube32.client.api import ApiError
from kube32.client.queue import NotYet, WorkQueue
from kube32.model.objects import (
    Key,
    Obj,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    uid_of,
)

_SERVICE = "kubernetes.io/service-name"
# A board's API server accepts 20 connections of users.
_CONCURRENT_REQUESTS = 8
# Between the Events about one Service's refused clients.
_REFUSAL_EVENT_S = 60


def _selects(service: Obj, pod: Obj) -> bool:
    selector = spec_of(service).get("selector") or {}
    return (
        bool(selector)
        and namespace_of(service) == namespace_of(pod)
        and selector.items() <= labels_of(pod).items()
    )


def _routing(pod: Obj) -> object:
    return labels_of(pod), is_true(pod, "Ready"), is_deleting(pod), is_finished(pod)


class Services:
    """The controller. Proxies listen on `address` and one of `ports`; EndpointSlices name `published`."""

    def __init__(
        self, clusters: Clusters, clients: Clients, address: str, published: str, ports: range
    ) -> None:
        self._clusters = clusters
        self._clients = clients
        self._address = address
        self._published = published
        self._ports = ports
        self._suffix = f"-kube32-{hashlib.sha256(clusters.name.encode()).hexdigest()[:10]}"
        self._proxies: dict[Key, ServiceProxy] = {}
        self._warned: dict[Key, str] = {}
        self._last_refusal_s: dict[Key, float] = {}
        self._slots = asyncio.Semaphore(_CONCURRENT_REQUESTS)
        self._queue: WorkQueue[Key] = WorkQueue()
        self._services = clusters.watch(clusters.upstream, "Service")
        self._slices = clusters.watch(
            clusters.upstream, "EndpointSlice", labels=clusters.upstream_owner.selector
        )
        for informer in (self._services, self._slices):
            informer.subscribe(self._on_service_or_slice)
        clusters.pods.subscribe(self._on_pod)
        clients.policies.subscribe(self._on_policy)

    async def run(self) -> None:
        """Works until cancelled."""
        try:
            await self._queue.run(self._reconcile)
        finally:
            await asyncio.gather(*(proxy.close() for proxy in self._proxies.values()))

    def _on_service_or_slice(self, _change: str, obj: Obj, _old: Obj | None) -> None:
        self._queue.add((namespace_of(obj), name_of(obj).removesuffix(self._suffix)))

    def _on_pod(self, change: str, pod: Obj, old: Obj | None) -> None:
        if old is None or change == "DELETED" or _routing(old) != _routing(pod):
            for key, service in self._services.items.items():
                if _selects(service, pod) or _selects(service, old or pod):
                    self._queue.add(key)

    def _on_policy(self, _change: str, policy: Obj, _old: Obj | None) -> None:
        for key in self._services.items:
            if key[0] == namespace_of(policy):
                self._queue.add(key)

    async def _reconcile(self, key: Key) -> None:
        service, existing = self._services.items.get(key, {}), self._slices.get(key[0], key[1] + self._suffix)
        pods = [
            pod
            for pod in self._clusters.pods.items.values()
            if _selects(service, pod) and not is_finished(pod)
        ]
        if not pods:
            self._warned.pop(key, None)
        pods = self._open_pods(service, pods)
        ports = self._usable_ports(service) if pods else []
        if ports:
            try:
                await self._publish(service, pods, ports, existing)
            except (ApiError, NotYet) as error:
                if not (isinstance(error, ApiError) and error.is_outdated):
                    self._warn(service, str(error))
                raise
            return
        # The port closes first, because the deletion may fail.
        if key in self._proxies:
            await self._proxies.pop(key).close()
        self._last_refusal_s.pop(key, None)
        if existing is not None:
            await self._clusters.upstream.delete(
                "EndpointSlice", name_of(existing), key[0], uid=uid_of(existing)
            )

    def _open_pods(self, service: Obj, pods: list[Obj]) -> list[Obj]:
        """Leaves out those that a NetworkPolicy closes, and records an Event about them."""
        policies = [self._clients.closing_policy(pod) for pod in pods]
        if any(policies):
            self._warn(
                service,
                f"the bridge cannot enforce the ingress rules of NetworkPolicy {max(policies)}, so the pods that "
                "it selects get no requests; exclude them, or select them with a policy that has ingress: [{}]",
            )
        return [pod for pod, policy in zip(pods, policies, strict=True) if not policy]

    def _admits(self, key: Key, address: str) -> bool:
        if self._clients.admits(address):
            return True
        now, service = asyncio.get_running_loop().time(), self._services.items.get(key)
        if service is not None and now - self._last_refusal_s.get(key, -math.inf) >= _REFUSAL_EVENT_S:
            self._last_refusal_s[key] = now
            self._clusters.record(
                service,
                "SiteClientRefused",
                f"site {self._clusters.name}: refused a request from {address}, which is not an address of this "
                f"cluster's nodes or pods; if the cluster's traffic arrives from there, run the bridge with "
                f"--service-client {address}",
            )
        return False

    def _warn(self, service: Obj, cause: str) -> None:
        if self._warned.get(key_of(service)) != cause:
            self._warned[key_of(service)] = cause
            self._clusters.record(service, "SiteEndpoints", f"site {self._clusters.name}: {cause}")

    def _usable_ports(self, service: Obj) -> list[str]:
        ports = spec_of(service).get("ports") or []
        if spec_of(service).get("clusterIP") in (None, "None"):
            self._warn(
                service,
                "pods in a site have no IP addresses, so only a Service with a cluster IP can reach them",
            )
            return []
        if ipaddress.ip_address(self._published).is_loopback:
            self._warn(
                service,
                "an endpoint cannot be a loopback address; give the bridge another --address or --service-address",
            )
            return []
        if any(port["protocol"] != "TCP" for port in ports):
            self._warn(service, "only the Service's TCP ports are forwarded to the site")
        return [port.get("name", "") for port in ports if port["protocol"] == "TCP"]

    async def _publish(self, service: Obj, pods: list[Obj], ports: list[str], existing: Obj | None) -> None:
        clusters, (namespace, name) = self._clusters, key_of(service)
        proxy = self._proxies.get((namespace, name)) or await self._open((namespace, name), existing)
        always = spec_of(service).get("publishNotReadyAddresses")
        proxy.pods = deque(
            key_of(pod) for pod in pods if always or (is_true(pod, "Ready") and not is_deleting(pod))
        )
        content: Obj = {
            "addressType": f"IPv{ipaddress.ip_address(self._published).version}",
            "endpoints": [
                {
                    "addresses": [self._published],
                    "conditions": {"ready": bool(proxy.pods)},
                    "nodeName": clusters.name,
                }
            ],
            "ports": [{"name": port, "port": proxy.port, "protocol": "TCP"} for port in ports],
        }
        if existing is None:
            made = clusters.upstream_owner.new("EndpointSlice", name + self._suffix, namespace)
            made["metadata"]["labels"] |= {
                _SERVICE: name,
                "endpointslice.kubernetes.io/managed-by": names.COMPONENT,
            }
            made["metadata"]["ownerReferences"] = [
                {"apiVersion": "v1", "kind": "Service", "name": name, "uid": uid_of(service)}
            ]
            await clusters.upstream.create("EndpointSlice", made | content)
        elif existing | content != existing:
            await clusters.upstream.update("EndpointSlice", existing | content)

    async def _open(self, key: Key, existing: Obj | None) -> ServiceProxy:
        """After a restart, each Service keeps its published port, so no request reaches another Service's pods."""
        own = [row["port"] for row in (existing or {}).get("ports") or () if row["port"] in self._ports]
        taken = {row["port"] for obj in self._slices.items.values() for row in obj.get("ports") or ()}
        for port in (*own, *(port for port in self._ports if port not in taken)):
            with suppress(OSError):
                listener = listen(self._address, port)
                proxy = ServiceProxy(self._clusters, listener, self._slots, partial(self._admits, key))
                await proxy.start()
                self._proxies[key] = proxy
                return proxy
        raise NotYet("all ports in the bridge's --service-ports range are in use")
