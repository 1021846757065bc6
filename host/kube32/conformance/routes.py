"""The routes of the contract, and which of them a run has reached."""

from collections.abc import Mapping
from typing import Any

from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import ClusterAccess
from kube32.client.transport import Body, ClientResponse, Query
from kube32.contract import KUBELET, RESOURCES, Resource, offers
from kube32.contract.data import load

# With these statuses, a request may never have got to the route's handler.
_NOT_REACHED = (401, 403, 404, 405)
# Their handlers respond with 405 to every request.
_ALWAYS_REFUSED = {"pods/exec", "pods/attach"}
_VIRTUAL: dict[str, Any] = load("resources.yaml")["virtual"]
_ROLES: dict[str, Any] = load("rbac.yaml")["cluster_roles"]
_PATHS = {
    url.removesuffix("*").rstrip("/")
    for role in _ROLES.values()
    for rule in role.get("rules", ())
    for url in rule.get("nonResourceURLs", ())
} - {"", "/metrics/slis"}  # Kubernetes' roles name it, but nothing serves it


def _name_of(resource: Resource) -> str:
    return ".".join(filter(None, (resource.plural, resource.group)))


def contract_routes(profile: str) -> set[str]:
    """Such as "pods", "deployments.apps/scale", "backup", "/healthz" and "kubelet/stats"."""
    found = {*_VIRTUAL, *_PATHS, *(f"kubelet/{name}" for name in KUBELET)}
    for resource in (one for one in RESOURCES if profile in one.profiles):
        found.add(_name_of(resource))
        found |= {
            f"{_name_of(resource)}/{name}"
            for name, subresource in resource.subresources.items()
            if profile in subresource.profiles
        }
    if not offers(profile, "metrics"):
        found -= {"/metrics"}
    if "serviceaccounts/token" not in found:
        found -= {"/.well-known/openid-configuration", "/openid/v1/jwks"}
    return found


def routes_of(target: str) -> set[str]:
    """The routes that a request passes. One through nodes/proxy also reaches an endpoint of the kubelet."""
    path = target.partition("?")[0].rstrip("/")
    words = path.split("/")[1:]
    start = 2 if words[:1] == ["api"] else 3
    if words[:1] not in (["api"], ["apis"]) or len(words) <= start:
        covering = [one for one in _PATHS if f"{path}/".startswith(f"{one}/")]
        return {max(covering, key=len)} if covering else set()
    version, rest = "/".join(words[1:start]), words[start:]
    if len(rest) > 2 and rest[0] == "namespaces" and rest[2] not in ("status", "finalize"):
        rest = rest[2:]
    resource = next((one for one in RESOURCES if (one.api_version, one.plural) == (version, rest[0])), None)
    if resource is None:
        return {rest[0]} & _VIRTUAL.keys()
    route = "/".join([_name_of(resource), *rest[2:3]])
    return {route, *(f"kubelet/{name}" for name in rest[3:4] if route == "nodes/proxy")}


class RecordingTransport(HttpTransport):
    """Adds the route of each request that was served to `reached`."""

    def __init__(self, access: ClusterAccess, reached: set[str]) -> None:
        super().__init__(
            access.server,
            ssl_context=access.ssl_context,
            token=access.token,
            server_hostname=access.server_hostname,
            user_agent="kube32-conformance",
        )
        self._reached = reached

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        response = await super().send(
            method, path, query=query, headers=headers, body=body, timeout_s=timeout_s
        )
        if response.status not in _NOT_REACHED:
            self._reached |= routes_of(path)
        elif response.status == 405:
            self._reached |= routes_of(path) & _ALWAYS_REFUSED
        return response
