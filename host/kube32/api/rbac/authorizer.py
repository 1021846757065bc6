"""Decides whether a request is allowed. Anything that no rule allows is forbidden.

The admin and the controllers may do everything, nodes what the Node authorizer allows, the join user only
joins, pods read themselves, and everybody has the rights that roles and bindings grant. `authorize` checks a
request before its body is read. `admit` compares old and new object, like Kubernetes' NodeRestriction.
"""

from collections.abc import Iterator
from typing import Any

from kube32.api.http import Request, UserInfo
from kube32.api.rbac.index import Decision
from kube32.api.rbac.own_objects import is_own
from kube32.api.rbac.policy import Rbac
from kube32.api.rbac.rules import Attributes
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, forbidden, forbidden_because, forbidden_path
from kube32.contract import NAMES, RESOURCES, Resource, resource_of, text
from kube32.model.needs import config_names
from kube32.model.objects import controller_of, metadata_of, status_of
from kube32.model.pins import is_pin, pins
from kube32.store import Store

_CHANGES = ("get", "update", "patch")
_LISTS = ("list", "watch")
_RESTRICTED_LABEL = "node-restriction.kubernetes.io/"


def node_of(user: UserInfo) -> str | None:
    """Returns the name of the node if `user` is a kubelet, otherwise None."""
    if NAMES.group_nodes not in user.groups or not user.name.startswith(NAMES.user_node_prefix):
        return None
    return user.name[len(NAMES.user_node_prefix) :] or None


def authorize(
    user: UserInfo, info: RequestInfo, request: Request, store: Store | None, rbac: Rbac | None
) -> None:
    """Raises ApiFailure 403 unless `user` may make the request. Without a store, nodes may not access any object."""
    if NAMES.group_masters in user.groups or NAMES.group_controllers in user.groups:
        return
    wanted = attributes(info)
    decision = decide(user, wanted, info, request, store, rbac)
    if decision.allowed:
        return
    if not info.is_resource:
        raise forbidden_path(user.name, info.verb, info.non_resource_path, decision.reason)
    raise refusal(user, wanted, decision.reason, info.resource)


def decide(
    user: UserInfo,
    wanted: Attributes,
    info: RequestInfo,
    request: Request,
    store: Store | None,
    rbac: Rbac | None,
) -> Decision:
    """Decides whether a user who is neither admin nor controller may make a request, and gives the reason.

    `wanted` describes the same request in the terms of RBAC rules.
    """
    node = node_of(user)
    why = ""
    if node is not None and store is not None and info.is_resource:
        refused = NodeAccess(store, node).refusal(info, request)
        if refused is None:
            return Decision(True)
        why = refused
    if store is not None and user.extra and is_own(user, info, store):
        return Decision(True)
    if info.virtual == "join" and info.verb == "create" and (user.name == NAMES.user_join or node):
        return Decision(True)
    decision = rbac.decide(user, wanted) if rbac is not None else Decision(False)
    return decision if decision.allowed else Decision(False, why or decision.reason)


def attributes(info: RequestInfo) -> Attributes:
    """Describes a request in the terms of RBAC rules.

    A list that selects a single name counts as access to that name.
    """
    if not info.is_resource:
        verb = "get" if info.verb == "head" else info.verb
        return Attributes(verb, path=info.non_resource_path, is_resource=False)
    resource = info.resource
    namespace = info.namespace
    if resource is not None and resource.kind == "Namespace" and not resource.group:
        namespace = (
            info.name
        )  # like kube-apiserver: a role in a namespace can grant access to the namespace itself
    return Attributes(
        info.verb,
        resource.group if resource is not None else info.group,
        resource.plural if resource is not None else info.plural,
        info.subresource,
        namespace,
        info.name or info.selected_name,
    )


def refusal(user: UserInfo, wanted: Attributes, why: str, resource: Resource | None = None) -> ApiFailure:
    """The 403 for an action on a resource that is not allowed."""
    return forbidden(
        user.name,
        wanted.verb,
        resource or wanted.resource,
        subresource=wanted.subresource,
        namespace=wanted.namespace,
        name=wanted.name,
        group=wanted.group,
        why=why,
    )


class NodeAccess:
    """The Node authorizer: a kubelet may access its own Node, its pods, and the objects that these use."""

    def __init__(self, store: Store, node: str) -> None:
        self._store = store
        self._node = node

    def refusal(self, info: RequestInfo, request: Request) -> str | None:
        """Returns None if the node may make the request, otherwise the reason ("" if there is nothing to add)."""
        if info.resource is None:
            return None if info.virtual in ("egress", "topics") and info.verb == "create" else ""
        if not is_builtin(info.resource):
            return ""
        match info.resource.kind:
            case "Pod":
                return self._pod(info, request)
            case "Node":
                return self._self(info, ("", "status"), creates=not info.subresource)
            case "Lease":
                if info.namespace != NAMES.lease_namespace:
                    return text.requests.node_leases(namespace=NAMES.lease_namespace)
                return self._self(info, ("",), creates=True, deletes=True)
            case "Event":
                return None if not info.subresource and info.verb in ("create", "patch", "update") else ""
            case "Module":
                verbs = {"": ("get", *_LISTS), "data": ("get",)}
                return None if info.verb in verbs.get(info.subresource, ()) else ""
            case "ConfigMap" | "Secret" | "PersistentVolumeClaim":
                return self._named(info) if not info.subresource else ""
            case "ServiceAccount":
                return self._account(info)
            case "Service" | "Endpoints" | "EndpointSlice" | "Ingress" | "IngressClass":
                # The node implements Services and Ingresses, like kube-proxy and an Ingress controller.
                return None if not info.subresource and info.verb in ("get", *_LISTS) else ""
            case "Deployment" | "DaemonSet" | "Job" | "Device":
                # A node learns only that a workload is gone, and then deletes its saved state.
                key = info.resource.object_key(info.namespace, info.name)
                return (
                    None
                    if info.verb == "get" and not info.subresource and self._store.get(key) is None
                    else ""
                )
            case "Checkpoint":
                return self._checkpoint(info) if info.subresource in ("", "data") else ""
        return ""

    def _pod(self, info: RequestInfo, request: Request) -> str | None:
        if info.subresource == "proxy":
            return self._proxied(info)
        allowed = {
            "": ("get", "delete", "patch", *_LISTS),
            "status": _CHANGES,
            "eviction": ("create",),
        }
        if info.verb not in allowed.get(info.subresource, ()):
            return ""
        if info.verb in _LISTS:
            selectors = request.query.get("fieldSelector", [])
            wanted = (f"spec.nodeName={self._node}", f"spec.nodeName=={self._node}")
            # After an escaped comma, what looks like a term is part of a value.
            terms = selectors[0].split(",") if len(selectors) == 1 and "\\" not in selectors[0] else []
            if any(term.strip() in wanted for term in terms):
                return None
            return text.requests.node_pod_list()
        entry = self._store.get(resource_of("Pod").object_key(info.namespace, info.name))
        if entry is None or is_bound(entry.obj, self._node):
            return None  # the handler answers 404 if the pod does not exist
        return self._unrelated()

    def _proxied(self, info: RequestInfo) -> str | None:
        """Allows the pods to which a node forwards requests: drivers, and those that a Service selects."""
        name = (
            info.name.rpartition(":")[0].rpartition(":")[2] or info.name
        )  # the name can be "pod", "pod:port" or "http:pod:port"
        entry = self._store.get(resource_of("Pod").object_key(info.namespace, name))
        if entry is None:
            return text.requests.node_proxy()
        if (controller_of(entry.obj) or {}).get("kind") == "Device":
            return None
        labels = entry.obj["metadata"].get("labels") or {}
        services, _ = self._store.scan(resource_of("Service").object_key(info.namespace, ""))
        for service in services:
            selector = (service.obj.get("spec") or {}).get("selector") or {}
            if selector and all(labels.get(key) == value for key, value in selector.items()):
                return None
        return text.requests.node_proxy()

    def _account(self, info: RequestInfo) -> str | None:
        """Allows the ServiceAccounts of the node's pods, and requests for their tokens (subresources/tokens.py)."""
        if info.subresource == "token":
            return self._used(info, info.name) if info.verb == "create" else ""
        return self._named(info) if not info.subresource else ""

    def _self(
        self, info: RequestInfo, subresources: tuple[str, ...], *, creates: bool, deletes: bool = False
    ) -> str | None:
        """Allows the node's own Node or Lease. For a create the name is in the body, so `admit` checks it."""
        if info.subresource not in subresources:
            return ""
        if info.verb == "create":
            return None if creates else ""
        if info.verb in _LISTS:
            return None if info.selected_name == self._node else self._unrelated()
        if info.verb not in _CHANGES and not (deletes and info.verb == "delete"):
            return ""
        return None if info.name == self._node else self._unrelated()

    def _checkpoint(self, info: RequestInfo) -> str | None:
        """Allows the source of a move to see whether it is over, while the pod is already another node's."""
        if info.verb == "get" and not info.subresource:
            entry = self._store.get(resource_of("Checkpoint").object_key(info.namespace, info.name))
            if entry is not None and status_of(entry.obj).get("nodeName") == self._node:
                return None
        return self._named(info)

    def _named(self, info: RequestInfo) -> str | None:
        """Allows objects that one of the node's pods refers to."""
        assert info.resource is not None
        name = info.name
        if info.verb in _LISTS and info.resource.kind != "Checkpoint":
            name = info.selected_name
        elif info.verb != "get":
            return ""
        if not name or not info.namespace:
            return text.requests.node_list()
        return self._used(info, name)

    def _used(self, info: RequestInfo, name: str) -> str | None:
        assert info.resource is not None
        entries, _ = self._store.scan(resource_of("Pod").object_key(info.namespace, ""))
        for entry in entries:
            if is_bound(entry.obj, self._node) and name in names_in(entry.obj, info.resource.kind):
                return None
        return self._unrelated()

    def _unrelated(self) -> str:
        return text.requests.node_unrelated(node=self._node)


def is_builtin(resource: Resource) -> bool:
    """Whether this is a built-in kind, and not a custom kind of the same name in another group."""
    return any(r.kind == resource.kind and r.group == resource.group for r in RESOURCES)


def is_bound(pod: dict[str, Any], node: str) -> bool:
    """Whether the pod is bound to this node."""
    return bool((pod.get("spec") or {}).get("nodeName") == node)


def names_in(pod: dict[str, Any], kind: str) -> Iterator[str]:
    """Yields the names of all objects of a kind that a pod uses."""
    if kind == "ServiceAccount":
        yield (pod.get("spec") or {}).get("serviceAccountName") or "default"
        return
    if kind == "PersistentVolumeClaim":
        for row in (pod.get("spec") or {}).get("volumes") or []:
            yield (row.get("persistentVolumeClaim") or {}).get("claimName", "")
        return
    if kind == "Checkpoint":
        named = (pod["metadata"].get("annotations") or {}).get(NAMES.ann_restore_from)
        if named:
            yield named
        return
    yield from config_names(pod, kind)


def admit(user: UserInfo, info: RequestInfo, old: dict[str, Any] | None, new: dict[str, Any] | None) -> None:
    """Raises ApiFailure 403 if a kubelet would write objects that do not belong to its node.

    `old` is the stored object (None for a create), `new` the object to store (None for a delete). Pods are
    checked again here because they may have been bound to another node since `authorize`.
    """
    node = node_of(user)
    if node is None or info.resource is None or not is_builtin(info.resource):
        return
    why = _fault(node, info, old, new)
    if why:
        subject = new or old or {}
        raise forbidden_because(info.resource, subject.get("metadata", {}).get("name") or info.name, why)


def _fault(
    node: str, info: RequestInfo, old: dict[str, Any] | None, new: dict[str, Any] | None
) -> str | None:
    assert info.resource is not None
    kind = info.resource.kind
    if kind == "Pod":
        return _pod_fault(node, info, old, new)
    if kind not in ("Node", "Lease", "Event"):
        return None
    name = ((new or old or {}).get("metadata") or {}).get("name")
    is_own = (old is None or old.get("reportingInstance") == node) if kind == "Event" else name == node
    if not is_own:
        return text.requests.node_other_object(node=node, kind=kind.lower(), name=name)
    # A finalizer would block its removal. A missing owner would get the Node and its taints deleted.
    fixed = ("finalizers", "ownerReferences") if kind == "Node" else ("finalizers",)
    if new is not None and _differ(old or {}, new, fixed):
        return text.requests.node_lifecycle(node=node)
    return _node_fault(node, old, new) if kind == "Node" else None


def _differ(old: dict[str, Any], new: dict[str, Any], fields: tuple[str, ...]) -> bool:
    """Compares fields of the metadata. A missing list or map equals an empty one."""
    before, after = metadata_of(old), metadata_of(new)
    return any((before.get(field) or None) != (after.get(field) or None) for field in fields)


def _node_fault(node: str, old: dict[str, Any] | None, new: dict[str, Any] | None) -> str | None:
    if new is None:
        return text.requests.node_deletes(node=node)
    if old is not None and _taints(old) != _taints(new):
        return text.requests.node_taints(node=node)
    if _restricted(old) != _restricted(new):
        return text.requests.node_labels(node=node, prefix=_RESTRICTED_LABEL)
    return None


def _taints(node: dict[str, Any]) -> list[Any]:
    return (node.get("spec") or {}).get("taints") or []


def _restricted(node: dict[str, Any] | None) -> dict[str, str]:
    labels = ((node or {}).get("metadata") or {}).get("labels") or {}
    return {key: value for key, value in labels.items() if _RESTRICTED_LABEL in key}


def _pod_fault(
    node: str, info: RequestInfo, old: dict[str, Any] | None, new: dict[str, Any] | None
) -> str | None:
    if old is None:
        return text.requests.node_creates_pod(node=node)
    if not is_bound(old, node):
        return text.requests.node_other_pod(node=node)
    if new is None or info.verb == "delete" or info.subresource == "eviction":
        return None
    if info.subresource == "status":
        # Labels select a pod for Services, and annotations grant access to Checkpoints.
        if _differ(old, new, ("labels", "annotations")):
            return text.requests.node_status_only(node=node)
        return None if is_bound(new, node) else text.requests.node_binds(node=node)
    if _without_pin(old) != _without_pin(new):
        return text.requests.node_changes_pod(node=node, name=NAMES.ann_wasm_sha256)
    for name, pinned in pins(_annotations(old)).items():
        if _annotations(new).get(name) != pinned:
            return text.requests.node_changes_pin(node=node, name=name)
    return None


def _annotations(obj: dict[str, Any]) -> dict[str, str]:
    return (obj.get("metadata") or {}).get("annotations") or {}


def _without_pin(pod: dict[str, Any]) -> dict[str, Any]:
    metadata = dict(pod.get("metadata") or {})
    for name in ("resourceVersion", "managedFields", "generation"):
        metadata.pop(name, None)
    # The API server derives the minimum release from the pins.
    metadata["annotations"] = {
        k: v for k, v in _annotations(pod).items() if not is_pin(k) and k != NAMES.ann_min_release
    }
    return {**pod, "metadata": metadata}
