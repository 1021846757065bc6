"""The routes of the contract that the scenarios of the other areas do not use directly."""

import hashlib
from typing import Any

from kube32.conformance import pods
from kube32.conformance._conditions import Needs
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import NAMES, offers
from kube32.model.objects import former_uids, is_true, name_of, node_of, uid_of


@scenario(on_node=True, pods=1)
async def kubelet(s: Session) -> None:
    """What a kubelet reports of a pod agrees with the API. Invalid writes change nothing."""
    pod, node = await pods.run_pod(s, "probe"), s.side.schedulable[0]
    await pods.probe(s, "probe")

    def path(endpoint: str) -> str:
        return s.path("Node", node.name, f"proxy/{endpoint}")

    listed = [uid_of(one) for one in (await s.call("GET", path("pods")))["items"]]
    measured = [one["uid"] for one in (await s.call("GET", path("stats")))["pods"] if one["containers"]]
    s.expect("/pods and /stats have the pod", [uid_of(pod) in listed, uid_of(pod) in measured], [True, True])
    log = await s.call("GET", s.path("Pod", "probe", "log"))
    s.expect("log", await s.call("GET", pods.kubelet_path(s, "containerLogs", "probe")), log)
    s.expect("blockers", await s.call("GET", pods.kubelet_path(s, "blockers", "probe")), {"blockers": []})
    footprint = await s.call("GET", pods.kubelet_path(s, "footprint", "probe"))
    s.expect("size of the module", footprint["moduleBytes"], len(pods.module_bytes("probe")))
    s.expect(
        "fields of the node's log",
        sorted(await s.call("GET", path("nodeLog"))),
        ["boot", "dropped", "reset", "text"],
    )

    module = pods.module_bytes("probe")
    preload = f"preload?image={await pods.image(s)}&digest={hashlib.sha256(module).hexdigest()}"
    has_storage = not node.is_firmware or node.obj["metadata"]["annotations"].get(NAMES.ann_storage) == "true"
    can_update = NAMES.ann_firmware_kind in node.obj["metadata"]["annotations"]
    for code, method, endpoint, body in (
        (400, "PUT", "routes", b"not JSON"),
        (200 if has_storage else 404, "DELETE", f"claims/{s.namespace}", None),
        (200, "POST", preload, None),
        (200 if can_update else 404, "GET", "firmware", None),
    ):
        s.expect(
            f"HTTP status of {method} /{endpoint}", (await s.send(method, path(endpoint), body)).code, code
        )
    s.expect("request count", (await pods.probe(s, "probe")).counter, 2)


@scenario(pods=1)
async def pod_subresources(s: Session) -> None:
    """The older form of a binding, the refusal of shells, and the replacement that a migration writes."""
    await pods.create_pod(s, "probe", nodeName=None, schedulerName="example")
    binding = {"metadata": {"name": "probe"}, "target": {"kind": "Node", "name": s.nodes[0]}}
    for step, code in (("bind", 201), ("bind again", 409)):
        await s.compare(step, code, "POST", f"/api/v1/namespaces/{s.namespace}/bindings", binding)
    uid = uid_of(await pods.ready(s, "probe"))
    await pods.probe(s, "probe")
    for name in ("exec", "attach"):
        await s.compare(name, 405, "POST", s.path("Pod", "probe", name))
    if "Pod/portforward" in s.side.served:
        await s.compare("port-forward without an upgrade", 400, "POST", s.path("Pod", "probe", "portforward"))

    path = s.path("Pod", "probe", "replacement")
    await s.compare("replace with an unknown field", 400, "POST", path, {"node": s.nodes[0]})
    await s.compare("replace another pod", 409, "POST", path, {"preconditions": {"uid": "other"}})
    new = await s.call("POST", path, {"preconditions": {"uid": uid}, "nodeName": s.nodes[0]})
    s.expect("node and former UIDs", [node_of(new), *former_uids(new)], [s.nodes[0], uid])
    await s.wait("Pod", "probe", "to run again", lambda pod: uid_of(pod) != uid and is_true(pod, "Ready"))
    s.expect("request count of the replacement", (await pods.probe(s, "probe")).counter, 1)


@scenario()
async def namespace_finalizers(s: Session) -> None:
    namespace = await s.get("Namespace", s.namespace)
    finalizers = [*namespace["spec"]["finalizers"], "example.com/hold"]
    body = manifest("Namespace", s.namespace, spec={"finalizers": finalizers})
    path = s.path("Namespace", s.namespace, "finalize")
    s.expect(
        "finalizers", (await s.call("PUT", f"{path}?dryRun=All", body))["spec"]["finalizers"], finalizers
    )
    s.expect("after the dry run", (await s.get("Namespace", s.namespace))["spec"], namespace["spec"])


@scenario("ReplicationController")
async def replication_controllers(s: Session) -> None:
    """They can only be listed, for `kubectl get all`."""
    listed = await s.compare("list", 200, "GET", s.path("ReplicationController"))
    s.expect("items", listed["items"], [])
    await s.compare("create", 405, "POST", s.path("ReplicationController"), {"metadata": {"name": "a"}})


@scenario()
async def reviews(s: Session) -> None:
    """The firmware has none of them (accepted.yaml), and must then respond with 404."""

    async def review(kind: str, spec: Any, field: str, expected: bool) -> None:
        response = await s.send("POST", s.path(kind), {"spec": spec})
        s.expect(f"HTTP status of a {kind}", response.code, 201 if kind in s.side.served else 404)
        if response.code == 201:
            s.expect(f"{kind} {spec}", bool(response.body["status"].get(field)), expected)

    for kind in ("SubjectAccessReview", "LocalSubjectAccessReview"):
        for resource, allowed in (("pods", True), ("secrets", False)):
            attributes = {"verb": "list", "resource": resource, "namespace": s.namespace}
            spec = {"user": "a", "groups": [NAMES.group_view], "resourceAttributes": attributes}
            await review(kind, spec, "allowed", allowed)
    await review("TokenReview", {"token": "invalid"}, "authenticated", False)


@scenario("ServiceAccount/token")
async def service_account_tokens(s: Session) -> None:
    await s.create("ServiceAccount", "robot")
    issued = await s.call("POST", s.path("ServiceAccount", "robot", "token"), {"spec": {}})
    review = await s.call("POST", s.path("TokenReview"), {"spec": {"token": issued["status"]["token"]}})
    s.expect("user", review["status"]["user"]["username"], f"{NAMES.user_account_prefix}{s.namespace}:robot")
    s.expect(
        "issuer", (await s.call("GET", "/.well-known/openid-configuration"))["issuer"], NAMES.token_issuer
    )
    s.expect("a signing key is published", bool((await s.call("GET", "/openid/v1/jwks"))["keys"]))


@scenario("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "SubjectAccessReview")
async def roles(s: Session) -> None:
    """A binding grants its role's rules, in its namespace or everywhere, until it is deleted."""
    name, group = s.namespace, "rbac.authorization.k8s.io"

    async def allowed() -> list[bool]:
        found = []
        for namespace in (s.namespace, "default"):
            attributes = {"verb": "get", "resource": "configmaps", "namespace": namespace}
            spec = {"user": name, "resourceAttributes": attributes}
            found.append(
                (await s.call("POST", s.path("SubjectAccessReview"), {"spec": spec}))["status"]["allowed"]
            )
        return found

    for kind in ("Role", "ClusterRole"):
        await s.create(kind, name, rules=[{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}])
        role, user = ({"apiGroup": group, "kind": one, "name": name} for one in (kind, "User"))
        await s.create(f"{kind}Binding", name, roleRef=role, subjects=[user])
        s.expect(f"access with a {kind}Binding", await allowed(), [True, kind == "ClusterRole"])
        await s.delete(f"{kind}Binding", name)
        s.expect("access without it", await allowed(), [False, False])


@scenario("CustomResourceDefinition/status", "StorageClass")
async def definitions(s: Session) -> None:
    group = f"{s.namespace}.example.com"
    schema = {"openAPIV3Schema": {"type": "object"}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"plural": "notes", "kind": "Note"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    await s.create("CustomResourceDefinition", f"notes.{group}", spec=spec)
    path = s.path("CustomResourceDefinition", f"notes.{group}", "status")
    await s.until(
        "the CRD to be established", lambda: s.call("GET", path), lambda crd: is_true(crd, "Established")
    )
    s.expect("custom objects", (await s.call("GET", f"/apis/{group}/v1/notes"))["items"], [])
    s.expect(
        "the default StorageClass exists", NAMES.storage_class in map(name_of, await s.items("StorageClass"))
    )


@scenario(
    only_if=Needs("a control plane that serves metrics", lambda side: offers(side.limits.profile, "metrics"))
)
async def metrics(s: Session) -> None:
    """The page is in Prometheus' text format, and declares each family of samples."""
    lines = (await s.call("GET", "/metrics")).splitlines()
    families = tuple(line.split()[2] for line in lines if line.startswith("# TYPE "))
    s.expect("the page has metrics", bool(families))
    s.expect("undeclared samples", [line for line in lines if not line.startswith(("#", *families))], [])
