"""Parses URL paths into verb, resource, namespace, name and subresource, with the rules of kube-apiserver."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache

from kube32.api.http import decode_segment
from kube32.api.schema.catalog import Catalog
from kube32.api.status import ApiFailure, bad_request, method_not_allowed, read_only
from kube32.contract import Resource, resource_of, text
from kube32.contract.mqtt import WORDS as MQTT
from kube32.net.urls import path_fault

_OF_NAMESPACES = resource_of("Namespace").subresources
_OBJECT_VERBS = {
    "GET": "get",
    "HEAD": "get",
    "PUT": "update",
    "PATCH": "patch",
    "DELETE": "delete",
    "POST": "create",
}
_COLLECTION_VERBS = {"GET": "list", "HEAD": "list", "POST": "create", "DELETE": "deletecollection"}
# Kinds that are made from others, and from which.
_SOURCES = {
    "endpoints": text.requests.from_services(),
    "endpointslices": text.requests.from_services(),
    "replicasets": text.requests.from_deployments(),
    "replicationcontrollers": text.requests.deployment_instead(),
}
_REMEMBERED = 512
_METHODS = frozenset(_OBJECT_VERBS)
_VIRTUAL = {
    ("", "v1", "bindings"),
    ("kube32.io", "v1", "backup"),
    ("kube32.io", "v1", "egress"),
    ("kube32.io", "v1", "join"),
    ("kube32.io", "v1", "mqtt"),
    ("kube32.io", "v1", "nodecredentials"),
    ("kube32.io", "v1", "topics"),
    ("kube32.io", "v1", "users"),
}
# Virtual resources without a namespace, and whether the path of a virtual resource may, or must, have a name.
_CLUSTER_WIDE = ("backup", "egress", "join", "mqtt", "nodecredentials", "users")
_NAMED = {"nodecredentials": (True,), "topics": (True,), "users": (True, False)}


@dataclass(slots=True)
class RequestInfo:
    """What a request asks for.

    `rest` is the path after the subresource, still percent-encoded and without its leading "/"; `has_rest`
    tells "x" from "x/". `resource` is None if the path is not a stored kind. `virtual` is then "join", "topics"
    (name = topic), "users" (name = user or ""), "nodecredentials" (name = node), "egress", "backup", "mqtt" or
    "bindings", or "" if the path is not served. `selected_name` is the only name that a list selects
    (fieldSelector=metadata.name=...), for the authorizer. For paths outside the resource API, only `verb` (the
    method in lower case) and `non_resource_path` are set.
    """

    verb: str
    resource: Resource | None = None
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    rest: str = ""
    is_resource: bool = True
    non_resource_path: str = ""
    group: str = ""
    plural: str = ""
    virtual: str = ""
    selected_name: str = ""
    has_rest: bool = False


def parse(method: str, path: str, query: Mapping[str, Sequence[str]], catalog: Catalog) -> RequestInfo:
    """Parses a request. Raises ApiFailure 400 for a malformed path, 405 for an unknown method."""
    if method not in _METHODS:
        raise method_not_allowed()
    parts = path.split("/")
    if parts[0] or len(parts) == 1:
        raise bad_request(text.requests.relative_path())
    if fault := path_fault(path):
        raise bad_request(fault)
    if len(parts) > 3 and parts[3] and parts[1] == "api":
        return _resource_info(method, catalog, "", parts[2], parts, 3, query)
    if len(parts) > 4 and parts[4] and parts[1] == "apis":
        return _resource_info(method, catalog, parts[2], parts[3], parts, 4, query)
    return RequestInfo(method.lower(), is_resource=False, non_resource_path=path)


@lru_cache(_REMEMBERED)
def parse_get(path: str, catalog: Catalog, _generation: int) -> RequestInfo:
    """Parses a GET without a query and caches the result.

    `_generation` invalidates the cache when the catalog changes. The result is shared, so callers must not
    change it.
    """
    return parse("GET", path, {}, catalog)


def _resource_info(
    method: str,
    catalog: Catalog,
    group: str,
    version: str,
    parts: list[str],
    at: int,
    query: Mapping[str, Sequence[str]],
) -> RequestInfo:
    """Parses a path below a group and version. `parts[at]` is its first segment."""
    kinds = catalog.kinds(group, version)
    namespace = ""
    if parts[at] == "namespaces" and len(parts) > at + 2 and parts[at + 2] not in _OF_NAMESPACES:
        namespace = decode_segment(parts[at + 1])
        at += 2
        if not namespace or not parts[at]:
            return _unknown(method, group, parts, at)
    plural = parts[at]
    resource = kinds.get(plural)
    everywhere = resource is not None and resource.namespaced and not namespace and len(parts) == at + 1
    if resource is not None and not resource.builtin and method != "GET":
        everywhere = False  # as in Kubernetes, where this is a 404 for custom kinds and a 405 for its own
    if resource is None or (resource.namespaced != bool(namespace) and not everywhere):
        return _unknown(method, group, parts, at, version, namespace)
    if len(parts) == at + 1:
        return _collection(method, resource, namespace, query)
    name = decode_segment(parts[at + 1])
    if not name:
        return _unknown(method, group, parts, at)
    if len(parts) == at + 2:
        return RequestInfo(_OBJECT_VERBS[method], resource, "", namespace, name, group=group, plural=plural)
    subresource = decode_segment(parts[at + 2])
    rest = "/".join(parts[at + 3 :])
    verb = _OBJECT_VERBS[method]
    return RequestInfo(
        verb,
        resource,
        subresource,
        namespace,
        name,
        rest,
        group=group,
        plural=plural,
        has_rest=len(parts) > at + 3,
    )


def _collection(
    method: str,
    resource: Resource,
    namespace: str,
    query: Mapping[str, Sequence[str]],
) -> RequestInfo:
    verb = _COLLECTION_VERBS.get(method)
    if verb is None or (resource.namespaced and not namespace and verb != "list"):
        raise method_not_allowed()
    info = RequestInfo(verb, resource, "", namespace, group=resource.group, plural=resource.plural)
    if query and verb != "create":
        watch = query.get("watch")
        if verb == "list" and watch and watch[0].lower() in ("1", "t", "true"):
            info.verb = "watch"
        selectors = query.get("fieldSelector", ())
        if len(selectors) == 1:  # with several, lists ignore all but the first, so they must not grant access
            key, _, value = selectors[0].partition("=")
            if key == "metadata.name" and "," not in value:
                info.selected_name = value.removeprefix("=")
    return info


def _unknown(
    method: str,
    group: str,
    parts: list[str],
    at: int,
    version: str = "",
    namespace: str = "",
) -> RequestInfo:
    """Describes a virtual or unknown resource. The authorizer needs the details even if it is not served."""
    plural = decode_segment(parts[at])
    name = parts[at + 1] if len(parts) > at + 1 else ""
    name = decode_segment(name, slashes=plural == "topics" and name.startswith(MQTT["pod_prefix"]))
    verb = _OBJECT_VERBS[method] if name else _COLLECTION_VERBS.get(method, _OBJECT_VERBS[method])
    info = RequestInfo(verb, namespace=namespace, name=name, group=group, plural=plural)
    if (
        (group, version, plural) in _VIRTUAL
        and bool(namespace) == (plural not in _CLUSTER_WIDE)
        and len(parts) == at + 1 + bool(name)
        and bool(name) in _NAMED.get(plural, (False,))
    ):
        info.virtual = plural
    return info


def check_served(info: RequestInfo) -> ApiFailure | None:
    """Returns a 405 if the resource does not support the verb.

    Returns None if it does or if it is not served at all.
    """
    resource = info.resource
    if resource is None:
        only_verb = {"nodecredentials": "delete", "mqtt": "list"}.get(info.virtual, "create")
        answered = not info.virtual or info.verb == only_verb or info.virtual == "users"
        return None if answered else method_not_allowed()
    if info.subresource:
        sub = resource.subresources.get(info.subresource)
        return method_not_allowed() if sub is not None and info.verb not in sub.verbs else None
    if info.verb == "create" and info.name:
        return method_not_allowed()
    if info.verb in resource.verbs:
        return None
    source = _SOURCES.get(resource.plural)
    return method_not_allowed() if source is None else read_only(resource.plural, source)
