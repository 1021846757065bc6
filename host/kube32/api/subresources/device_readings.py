"""Handles devices/readings: the two requests to a driver that operate nothing, which the role view may make."""

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.routes import RequestInfo
from kube32.api.status import method_not_allowed, not_found, unavailable
from kube32.api.subresources import proxy
from kube32.contract import resource_of, text
from kube32.model.objects import status_of


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """The client chooses no path, query or body. Raises ApiFailure 404, 405 or 503."""
    if request.method != "GET":
        raise method_not_allowed()
    entry = cluster.store.get(resource_of("Device").object_key(info.namespace, info.name))
    if entry is None:
        raise not_found(resource_of("Device"), info.name)
    if not status_of(entry.obj).get("podName"):
        raise unavailable(text.devices.no_driver(name=info.name), 1)
    path = "describe" if request.q("describe") == "true" else ""
    plain = Request("GET", request.path)
    plain.user = request.user
    to_pod = RequestInfo("get", resource_of("Pod"), "proxy", info.namespace, f"{info.name}-driver", path)
    return await proxy.ask_pod(cluster, plain, to_pod)
