"""Handles services/proxy: sends each request to one of the Service's ready pods, in turn.

It tries another pod only if the first one has not seen the request. If a pod is frozen or moving, the request
waits for it, up to `proxy_hold_ms`.
"""

from dataclasses import dataclass

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, bad_request, not_found, unavailable
from kube32.api.subresources import proxy
from kube32.contract import resource_of, text
from kube32.model.checkpoints import is_held_up
from kube32.model.objects import Obj
from kube32.net.waiting import RoomFull, Try


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Returns the response of one of the Service's pods. Raises ApiFailure 400, 404, 413 or 503."""
    name, port = _asked(info.name)
    entry = cluster.store.get(resource_of("Service").object_key(info.namespace, name))
    if entry is None:
        raise not_found(resource_of("Service"), name)
    wanted = _Wanted(cluster, request, info, name, _port_name(entry.obj, name, port))
    wanted.body = await request.body(cluster.limits.pod_request_body_bytes)
    try:
        service = ("Service", info.namespace, name)
        found = await cluster.room.ask(service, len(wanted.body), wanted.ask_each, cluster.limits)
    except RoomFull as full:
        message = text.answers.services_busy() if full.in_all else text.answers.service_busy(service=name)
        raise unavailable(message, cluster.limits.pod_retry_after_s) from None
    if found.answer is None:
        raise wanted.refused()
    return found.answer


@dataclass(slots=True)
class _Wanted:
    """A request to the pods of a Service. The body is kept in memory in case a second pod must be asked."""

    cluster: Cluster
    request: Request
    info: RequestInfo
    service: str
    port: str
    body: bytes = b""
    later: bool = False

    async def ask_each(self, held: bool) -> Try[Response]:
        """Asks each ready pod until one responds. Without an answer, no pod has seen the request."""
        info, cluster = self.info, self.cluster
        ready = _ready_pods(cluster, info.namespace, self.service, self.port)
        others = set(cluster.views.selected(info.namespace, self.service))
        others.difference_update(resource_of("Pod").object_key(info.namespace, pod) for pod in ready)
        soon = any(_on_its_way(cluster, key) for key in others)
        self.later = soon or bool(ready)
        for pod in cluster.turns.order((info.namespace, self.service), ready):
            to_pod = RequestInfo(info.verb, resource_of("Pod"), "proxy", info.namespace, pod, info.rest)
            found = await proxy.try_pod(cluster, self.request, to_pod, self.body, held=held)
            if found.answer is not None:
                return found
            soon = soon or found.soon
        return Try(soon=soon)

    def refused(self) -> ApiFailure:
        """The 503 if no pod took the request. It has a Retry-After header if there are pods that may do so later."""
        retry_s = self.cluster.limits.pod_retry_after_s if self.later else 0
        return unavailable(text.routes.no_endpoints(service=self.service), retry_s)


def _asked(asked: str) -> tuple[str, str]:
    """Returns Service and port from "name", "name:port" or "scheme:name:port". Raises ApiFailure 400."""
    parts = asked.split(":")
    scheme = parts.pop(0) if len(parts) == 3 else ""
    if scheme == "https":
        raise bad_request(text.answers.proxy_https(name=asked))
    if len(parts) > 2 or scheme not in ("", "http") or not parts[0]:
        raise bad_request(text.workloads.service_request(name=asked))
    return parts[0], parts[1] if len(parts) == 2 else ""


def _port_name(service: Obj, name: str, port: str) -> str:
    """Returns the name of the Service's port. Raises ApiFailure 503 if it does not exist, as kube-apiserver does."""
    ports = (service.get("spec") or {}).get("ports") or []
    if not port:
        return str(ports[0].get("name") or "") if ports else ""
    if port.isascii() and port.isdigit():
        found = next((p for p in ports if p.get("port") == int(port[:6])), None)
        if found is None:
            raise unavailable(text.workloads.service_port(port=port[:6], service=name))
        return str(found.get("name") or "")
    return port


def _ready_pods(cluster: Cluster, namespace: str, name: str, port: str) -> list[str]:
    """Returns the Service's ready pods that have this port."""
    entry = cluster.views.store.get(resource_of("Endpoints").object_key(namespace, name))
    found: list[str] = []
    for subset in (entry.obj.get("subsets") or []) if entry is not None else []:
        if any(str(p.get("name") or "") == port for p in subset.get("ports") or []):
            names = [(a.get("targetRef") or {}).get("name") for a in subset.get("addresses") or []]
            found.extend(str(n) for n in names if n)
    return sorted(found)


def _on_its_way(cluster: Cluster, key: str) -> bool:
    entry = cluster.store.get(key)
    return entry is not None and is_held_up(entry.obj)
