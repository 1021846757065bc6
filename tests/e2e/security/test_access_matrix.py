"""Every kind of credential against every route and verb of the contract.

The requests change nothing: writes have no body, deletions are dry runs, and watches have an invalid version. Those
errors come after authorization, so any status but 401 and 403 means that the request was allowed.
"""

from base64 import b64decode
from contextlib import closing
from dataclasses import dataclass, replace

import pytest
import yaml

from kube32.contract import RESOURCES
from kube32.contract.data import load
from kube32.formats.join_secrets import join_secret
from tests.e2e.support.credentials import Credential, authorization, started, token_request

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
RULES = {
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


def routes(profile):
    """Yields route, verb and path. The path has {name} for the object's name."""
    for resource in (one for one in RESOURCES if profile in one.profiles):
        route = ".".join(filter(None, (resource.plural, resource.group)))
        namespace = "kube-node-lease" if resource.kind == "Lease" else "default"
        collection = resource.collection_path(namespace)
        for verb in resource.verbs:
            yield route, verb, collection if verb in ON_COLLECTIONS else f"{collection}/{{name}}"
        for name, sub in resource.subresources.items():
            for verb in sub.verbs if profile in sub.profiles else ():
                yield f"{route}/{name}", verb, f"{collection}/{{name}}/{name}"
    for route, row in load("resources.yaml")["virtual"].items():
        path, _, optional = row["path"].partition("[")
        path = path.format(namespace="default", topic="news", node="{name}")
        for verb in row["verbs"]:
            yield route, verb, f"{path}/{{name}}" if optional and verb not in ON_COLLECTIONS else path
    rules = [rule for role in load("rbac.yaml")["cluster_roles"].values() for rule in role.get("rules", ())]
    for path in sorted({url for rule in rules for url in rule.get("nonResourceURLs", ())}):
        if not path.endswith(("*", "/")):
            yield path, "get", path


STATED = {
    (route, verb): set(who.split())
    for route, rule in RULES.items()
    for verbs, who in rule.items()
    for verb in verbs.split()
}


@dataclass(frozen=True)
class Client:
    """`roles` are words of RULES; None for an invalid credential. `name` is that of the objects that it requests."""

    credential: Credential
    roles: str | None
    name: str = "tls"

    def verdict(self, route, verb):
        who = STATED[route, verb]
        if self.credential.plain and not self.roles:
            return 403
        if "unchecked" in who:
            return "allowed"
        if self.roles is None:
            return 401
        roles = {"anybody", *self.roles.split()} | ({"authenticated"} if self.roles else set())
        return "allowed" if who & roles or ("masters" in roles and "only" not in who) else 403


def give_objects(api, node):
    """Makes everything that is named like the node belong to it."""
    volumes = [
        {"name": "a", "secret": {"secretName": node}},
        {"name": "b", "configMap": {"name": node}},
        {"name": "c", "persistentVolumeClaim": {"claimName": node}},
    ]
    calls = {"securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}}}
    api.json("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": node}})
    api.bound_pod(node, node, {"labels": {"app": node}}, calls, volumes=volumes, serviceAccountName=node)
    api.bound_pod(f"{node}-restored", node, {"annotations": {"kube32.io/restore-from": node}})
    service = {"metadata": {"name": node}, "spec": {"selector": {"app": node}, "ports": [{"port": 80}]}}
    api.json("POST", "/api/v1/namespaces/default/services", service)
    # No node may read these. It learns only that one does not exist, to delete its saved state.
    pod = {"containers": [{"name": "c", "image": "absent"}], "nodeSelector": {"zone": "none"}}
    labels = {"app": "none"}
    replicated = {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
    }
    for group, plural, spec in (
        ("apps", "deployments", replicated | {"replicas": 0}),
        ("apps", "daemonsets", replicated),
        ("batch", "jobs", {"suspend": True, "template": {"spec": pod | {"restartPolicy": "Never"}}}),
        ("kube32.io", "devices", {"driver": "chip-temp", "nodeSelector": {"zone": "none"}}),
    ):
        api.json(
            "POST",
            f"/apis/{group}/v1/namespaces/default/{plural}",
            {"metadata": {"name": node}, "spec": spec},
        )


def user(api, name, *options):
    added = api.cluster.cli("user", "add", name, "-o", "-", *options)
    entry = yaml.safe_load(added)["users"][0]["user"]
    if "token" in entry:
        return Credential(entry["token"])
    parts = (b64decode(entry[f"client-{part}-data"]).decode() for part in ("key", "certificate"))
    return api.certificate(name, "".join(parts))


def clients_of(api, is_simulator):
    (token, certificate), plain, removed = api.node("tls"), api.plain_node("plain"), api.node("removed")
    for node in ("tls", "plain"):
        give_objects(api, node)
    former = user(api, "former", "--role", "cluster-admin")
    api.json("DELETE", "/apis/kube32.io/v1/users/former")
    api.json("DELETE", "/apis/kube32.io/v1/nodecredentials/removed")
    found = {
        "anonymous": Client(Credential(), ""),
        "administrator": Client(api.admin, "masters"),
        "user without a role": Client(user(api, "nobody", "--token"), "authenticated"),
        "view": Client(user(api, "viewer", "--role", "view"), "view"),
        "join token": Client(api.permanent_join_token, "join"),
        "invitation": Client(api.invitation(), "join"),
        "node token": Client(token, "node own own-with-tls"),
        "node certificate": Client(certificate, "node own own-with-tls"),
        "another node": Client(token, "node", "plain"),
        "plaintext node": Client(replace(plain, plain=True), "node own", "plain"),
        "plaintext node on the TLS port": Client(plain, "node own", "plain"),
        "administrator on the plaintext port": Client(replace(api.admin, plain=True), None),
        "TLS node on the plaintext port": Client(replace(token, plain=True), None),
        "expired invitation": Client(Credential(join_secret(api.permanent_join_token.token, 1)), None),
        "removed user": Client(former, None),
        "removed node's token": Client(removed[0], None),
        "removed node's certificate": Client(removed[1], None),
    }
    if is_simulator:  # a board has neither RBAC objects nor ServiceAccount tokens
        issued = api.json(
            "POST", "/api/v1/namespaces/default/serviceaccounts/tls/token", token_request("tls")
        )
        found |= {
            "edit": Client(user(api, "editor", "--role", "edit", "--token"), "view edit"),
            "admin": Client(user(api, "owner", "--role", "admin", "--token"), "view edit admin"),
            "pod": Client(Credential(issued["status"]["token"]), "pod"),
        }
    return found


def test_every_route_and_verb_has_a_rule():
    assert {(route, verb) for route, verb, _ in routes("laptop")} == STATED.keys()


@pytest.mark.both_control_planes
def test_every_credential_gets_what_the_rules_state(tmp_path, control_plane_kind):
    is_simulator = control_plane_kind == "simulator"
    served = list(routes("laptop" if is_simulator else "board-psram"))
    wrong = []
    with started(tmp_path, control_plane_kind) as api:
        for label, client in clients_of(api, is_simulator).items():
            with closing(api.connect(client.credential)) as connection:
                for route, verb, path in served:
                    query = (
                        "watch=1&resourceVersion=x" if verb == "watch" else "dryRun=All&labelSelector=none"
                    )
                    url = f"{path}?{query}" if route != "egress" else f"{path}?pod=default/{{name}}"
                    method = METHODS.get(verb, "GET")
                    connection.request(
                        method, url.format(name=client.name), None, authorization(client.credential)
                    )
                    response = connection.getresponse()
                    response.read()
                    got = response.status if response.status in (401, 403) else "allowed"
                    if got != client.verdict(route, verb) or response.status in (429, 500):
                        wrong.append(f"{label}: {verb} {route} returned {response.status}")
    assert not wrong, "\n".join(wrong)
