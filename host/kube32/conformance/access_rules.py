"""Who may use each route and verb of the contract, and a request that tries it.

The requests change nothing: writes have no body, deletions are dry runs, and watches have an invalid version. Those
errors come after authorization, so any status but 401 and 403 means that the request was allowed.
"""

from collections.abc import Iterator

from kube32.contract import NAMES, RESOURCES
from kube32.contract.data import load

READ, WRITE, CHANGE = "get list watch", "create update patch delete deletecollection", "update patch"
PROXY = "get create update patch delete"
EDITABLE = {READ: "view", WRITE: "edit"}
STATUS = {"get": "view", CHANGE: ""}
PRIVATE = {READ: "", WRITE: ""}
PRIVATE_STATUS = {"get": "", CHANGE: ""}
ROUTING = {READ: "view node", WRITE: "edit"}
USED_BY_PODS = {"get": "view own", "list watch": "view", WRITE: "edit"}

# Who is allowed, besides the administrator. "node" is any node, "own" the node that the object belongs to, and "pod"
# the token of a pod. "only" excludes the administrator.
RULES: dict[str, dict[str, str]] = {
    "pods": {
        "get": "view own pod",
        "list watch": "view",
        "patch delete": "edit own",
        "create update deletecollection": "edit",
    },
    "pods/status": {"get": "view own", CHANGE: "own"},
    "pods/log": {"get": "view"},
    "pods/binding": {"create": ""},
    "pods/eviction": {"create": "edit own"},
    "pods/replacement": {"create": ""},
    "pods/proxy": {PROXY: "edit node"},  # a Service selects the pod
    "pods/portforward": {"get create": "edit"},
    "pods/exec": {"get create": "edit"},
    "pods/attach": {"get create": "edit"},
    "nodes": {
        "get": "view own pod",
        "list watch": "view",
        "create": "node",
        CHANGE: "own",
        "delete deletecollection": "",
    },
    "nodes/status": {"get": "own", CHANGE: "own"},
    "nodes/proxy": {PROXY: ""},
    "namespaces": {READ: "view", WRITE: ""},
    "namespaces/status": STATUS,
    "namespaces/finalize": {"update": ""},
    "events": {READ: "view", "create update patch": "edit node", "delete deletecollection": "edit"},
    "events.events.k8s.io": {READ: "", "create update patch": "node", "delete deletecollection": ""},
    "configmaps": USED_BY_PODS,
    "secrets": {"get": "edit own", "list watch": "edit", WRITE: "edit"},
    "serviceaccounts": USED_BY_PODS,
    "serviceaccounts/token": {"create": "edit own-with-tls"},
    "persistentvolumeclaims": USED_BY_PODS,
    "persistentvolumeclaims/status": STATUS,
    "services": ROUTING,
    "services/status": STATUS,
    "services/proxy": {PROXY: "edit"},
    "endpoints": {READ: "view node"},
    "replicationcontrollers": {READ: "view"},
    "leases.coordination.k8s.io": {
        "get": "view own",
        "list watch": "view",
        "create": "edit node",
        "update patch delete": "edit own",
        "deletecollection": "edit",
    },
    "modules.kube32.io": ROUTING,
    "modules.kube32.io/status": STATUS,
    "modules.kube32.io/data": {"get": "edit node", "update": "edit"},
    "checkpoints.kube32.io": USED_BY_PODS,
    "checkpoints.kube32.io/status": STATUS,
    "checkpoints.kube32.io/data": {"get": "edit own", "update": "edit"},
    "devices.kube32.io": EDITABLE,
    "devices.kube32.io/status": STATUS,
    "devices.kube32.io/readings": {"get": "view"},
    "deployments.apps": EDITABLE,
    "deployments.apps/status": STATUS,
    "deployments.apps/scale": {"get": "view", CHANGE: "edit"},
    "daemonsets.apps": EDITABLE,
    "daemonsets.apps/status": STATUS,
    "replicasets.apps": {READ: "view"},
    "jobs.batch": EDITABLE,
    "jobs.batch/status": STATUS,
    "ingresses.networking.k8s.io": ROUTING,
    "ingresses.networking.k8s.io/status": STATUS,
    "ingressclasses.networking.k8s.io": {READ: "view node", WRITE: ""},
    "networkpolicies.networking.k8s.io": EDITABLE,
    "poddisruptionbudgets.policy": EDITABLE,
    "poddisruptionbudgets.policy/status": STATUS,
    "storageclasses.storage.k8s.io": {READ: "view", WRITE: ""},
    "endpointslices.discovery.k8s.io": {READ: "view node"},
    "roles.rbac.authorization.k8s.io": {READ: "admin", WRITE: "admin"},
    "rolebindings.rbac.authorization.k8s.io": {READ: "admin", WRITE: "admin"},
    "clusterroles.rbac.authorization.k8s.io": PRIVATE,
    "clusterrolebindings.rbac.authorization.k8s.io": PRIVATE,
    "customresourcedefinitions.apiextensions.k8s.io": PRIVATE,
    "customresourcedefinitions.apiextensions.k8s.io/status": PRIVATE_STATUS,
    "selfsubjectaccessreviews.authorization.k8s.io": {"create": "authenticated"},
    "selfsubjectrulesreviews.authorization.k8s.io": {"create": "authenticated"},
    "subjectaccessreviews.authorization.k8s.io": {"create": ""},
    "localsubjectaccessreviews.authorization.k8s.io": {"create": "admin"},
    "selfsubjectreviews.authentication.k8s.io": {"create": "authenticated"},
    "tokenreviews.authentication.k8s.io": {"create": ""},
    "nodes.metrics.k8s.io": {"get list": "view"},
    "pods.metrics.k8s.io": {"get list": "view"},
    "join": {"create": "join node"},
    "egress": {"create": "only own"},
    "topics": {"create": "edit node"},
    "users": {"get list create delete": ""},
    "nodecredentials": {"delete": ""},
    "backup": {"create": ""},
    "mqtt": {"list": ""},
    "bindings": {"create": ""},
    **{path: {"get": "unchecked"} for path in ("/healthz", "/livez", "/readyz")},
    **{path: {"get": "anybody"} for path in ("/version", "/cacerts")},
    **{path: {"get": "authenticated"} for path in ("/api", "/apis", "/openapi")},
    **{path: {"get": "pod"} for path in ("/.well-known/openid-configuration", "/openid/v1/jwks")},
    **{path: {"get": ""} for path in ("/metrics", "/metrics/devices", "/metrics/slis")},
}
METHODS = {
    "create": "POST",
    "update": "PUT",
    "patch": "PATCH",
    "delete": "DELETE",
    "deletecollection": "DELETE",
}
ON_COLLECTIONS = ("list", "watch", "create", "deletecollection")
STATED = {
    (route, verb): set(who.split())
    for route, rule in RULES.items()
    for verbs, who in rule.items()
    for verb in verbs.split()
}


def routes(profile: str, namespace: str) -> Iterator[tuple[str, str, str]]:
    """Yields route, verb and path. The path has {name} for the object's name."""
    for resource in (one for one in RESOURCES if profile in one.profiles):
        route = ".".join(filter(None, (resource.plural, resource.group)))
        collection = resource.collection_path(
            NAMES.lease_namespace if resource.kind == "Lease" else namespace
        )
        for verb in resource.verbs:
            yield route, verb, collection if verb in ON_COLLECTIONS else f"{collection}/{{name}}"
        for name, sub in resource.subresources.items():
            for verb in sub.verbs if profile in sub.profiles else ():
                yield f"{route}/{name}", verb, f"{collection}/{{name}}/{name}"
    for route, row in load("resources.yaml")["virtual"].items():
        path, _, optional = row["path"].partition("[")
        path = path.format(namespace=namespace, topic="news", node="{name}")
        for verb in row["verbs"]:
            yield route, verb, f"{path}/{{name}}" if optional and verb not in ON_COLLECTIONS else path
    rules = [rule for role in load("rbac.yaml")["cluster_roles"].values() for rule in role.get("rules", ())]
    for path in sorted({url for rule in rules for url in rule.get("nonResourceURLs", ())}):
        if not path.endswith(("*", "/")):
            yield path, "get", path


def requests(profile: str, namespace: str, name: str) -> Iterator[tuple[str, str, str, str]]:
    """Yields route, verb, method and URL, for objects with this name."""
    for route, verb, path in routes(profile, namespace):
        query = "watch=1&resourceVersion=x" if verb == "watch" else "dryRun=All&labelSelector=none"
        query = f"pod={namespace}/{name}" if route == "egress" else query
        yield route, verb, METHODS.get(verb, "GET"), f"{path.format(name=name)}?{query}"


def is_as_stated(route: str, verb: str, roles: str | None, code: int) -> bool:
    """Whether `code` is the right status for a client. `roles` are words of RULES; None for an invalid credential."""
    who, is_served = STATED[route, verb], code not in (401, 403, 429, 500)
    if "unchecked" in who:
        return is_served
    if roles is None:
        return code == 401
    held = {"anybody", *roles.split()} | ({"authenticated"} if roles else set())
    return is_served if who & held or ("masters" in held and "only" not in who) else code == 403
