"""What a node's credential can read and write: only what its own pods need, by any method or patch type."""

from typing import Any

from kube32.conformance import access_rules, credentials, stand_ins
from kube32.conformance.credentials import Credential, session_as
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import MERGE, STRATEGIC, Session, manifest
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj

_LEASES = resource_of("Lease").collection_path(NAMES.lease_namespace)
_OWNER = {"apiVersion": "v1", "kind": "Namespace", "name": "gone", "uid": "0"}
_HOLD = ["example.com/hold"]


async def _node(s: Session) -> Session:
    """The session of a registered node, which is named after the namespace."""
    token, _ = await credentials.join_node(s, s.namespace, await credentials.invite(s))
    await _remove_afterwards(s, s.namespace)
    node = await s.cleanup.enter_async_context(session_as(s, token))
    await node.call("POST", s.path("Node"), manifest("Node", s.namespace, spec={"unschedulable": True}))
    return node


async def _remove_afterwards(s: Session, node: str) -> None:
    s.delete_afterwards("Node", node)
    s.undo_with("DELETE", f"{_LEASES}/{node}")
    s.undo_with("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
    for path in (s.path("Node", node), f"{_LEASES}/{node}"):  # in case the node could add one
        s.undo_with("PATCH", path, {"metadata": {"finalizers": None}})


async def _give_objects(s: Session, node: str) -> None:
    """Makes everything that is named like the node belong to it, except for workloads, which no node may read."""
    await _remove_afterwards(s, node)
    await s.call("POST", s.path("Node"), manifest("Node", node, spec={"unschedulable": True}))
    volumes = [
        {"name": "a", "secret": {"secretName": node}},
        {"name": "b", "configMap": {"name": node}},
        {"name": "c", "persistentVolumeClaim": {"claimName": node}},
    ]
    calls = {"securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}}}
    await s.create("ServiceAccount", node)
    await stand_ins.create_pod(
        s, node, container=calls, nodeName=node, volumes=volumes, serviceAccountName=node
    )
    restored = {"annotations": {NAMES.ann_restore_from: node}}
    await stand_ins.create_pod(s, f"{node}-restored", restored, nodeName=node)
    await s.create("Service", node, spec={"selector": {"app": node}, "ports": [{"port": 80}]})
    for kind in ("Deployment", "DaemonSet", "Job", "Device"):
        await s.create(kind, node, spec=sample(s, kind)["spec"])


@scenario("Device", disruptive=True)
async def matrix(s: Session) -> None:
    """Each kind of credential against every route and verb of the contract."""
    own, other, invitation = f"{s.namespace}-a", f"{s.namespace}-b", await credentials.invite(s, 2)
    token, certificate = await credentials.join_node(s, own, invitation)
    for node in (own, other):
        await _give_objects(s, node)
    clients = {
        "anonymous": (Credential(), "", own),
        "administrator": (await credentials.add_user(s, "admin", NAMES.group_masters), "masters", own),
        "user without a role": (await credentials.add_user(s, "nobody"), "authenticated", own),
        "view": (await credentials.add_user(s, "viewer", NAMES.group_view, certificate=True), "view", own),
        "invitation": (invitation, "join", own),
        "node token": (token, "node own own-with-tls", own),
        "node certificate": (certificate, "node own own-with-tls", own),
        "another node": (token, "node", other),
    }
    for label, (credential, roles, name) in clients.items():
        async with session_as(s, credential) as client:
            for route, verb, method, url in access_rules.requests(s.side.limits.profile, s.namespace, name):
                code = (await client.send(method, url)).code
                if not access_rules.is_as_stated(route, verb, roles, code):
                    s.failures.append(f"{label}: {verb} {route} returned {code}")


@scenario(disruptive=True)
async def reads(s: Session) -> None:
    """A node reads a Secret, ConfigMap or snapshot only while a pod that is bound to it refers to it."""
    node, name = await _node(s), s.namespace
    uses = ("volume", "projected", "variable", "variables")
    for kind, key, field in (("Secret", "secret", "secretName"), ("ConfigMap", "configMap", "name")):
        spec: Obj = {
            "imagePullSecrets": [{"name": "pull"}] * (kind == "Secret"),
            "volumes": [
                {"name": "a", key: {field: "volume"}},
                {"name": "b", "projected": {"sources": [{key: {"name": "projected"}}]}},
            ],
            "container": {
                "env": [{"name": "A", "valueFrom": {f"{key}KeyRef": {"name": "variable", "key": "a"}}}],
                "envFrom": [{f"{key}Ref": {"name": "variables"}}],
            },
        }
        for use in (*uses, "pull", "unused"):
            await s.create(kind, use)
        await stand_ins.create_pod(s, "unbound", **spec)
        await node.compare(f"{kind} of an unbound pod", 403, "GET", s.path(kind, "volume"))
        await stand_ins.create_pod(s, "own", nodeName=name, **spec)
        for use in (*uses, "pull", "unused"):
            code = 200 if use in uses or (use, kind) == ("pull", "Secret") else 403
            await node.compare(f"{kind} {use}", code, "GET", s.path(kind, use))
        for code, selector in ((200, "metadata.name==volume"), (403, "metadata.name=unused"), (403, "")):
            await node.compare(
                f"list {kind} {selector}", code, "GET", f"{s.path(kind)}?fieldSelector={selector}"
            )
        elsewhere = resource_of(kind).object_path("default", "volume")
        await node.compare(f"{kind} of another namespace", 403, "GET", elsewhere)
        await s.call("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
        await node.compare(f"{kind} of a deleted pod", 403, "GET", s.path(kind, "volume"))

    await s.call("POST", s.path("Checkpoint"), sample(s, "Checkpoint"))
    await node.compare("Checkpoint of another node", 403, "GET", s.path("Checkpoint", "sample"))
    await s.call("PATCH", s.path("Checkpoint", "sample", "status"), {"status": {"nodeName": name}})
    await node.compare("Checkpoint that was taken on the node", 200, "GET", s.path("Checkpoint", "sample"))
    await node.compare("its snapshot", 403, "GET", s.path("Checkpoint", "sample", "data"))
    await stand_ins.create_pod(s, "unselected")
    for code, path in (
        (200, f"{s.path('Pod')}?fieldSelector=status.phase=Running,spec.nodeName=={name}"),
        (403, f"{s.path('Pod')}?fieldSelector=spec.nodeName=other"),
        (403, f"{s.path('Pod')}?fieldSelector=spec.nodeName={name}&fieldSelector=a"),
        (403, s.path("Pod", "unselected", "proxy/")),
        (404, s.path("Pod", "absent")),
        (404, s.path("Deployment", "absent")),
        (403, s.path("Lease", name)),
        (200, f"{_LEASES}?fieldSelector=metadata.name={name}"),
    ):
        await node.compare(path, code, "GET", path)
    await node.compare("rules", 201, "POST", s.path("SelfSubjectRulesReview"), {"spec": {"namespace": name}})


async def _statuses(s: Session, node: Session, path: str, field: str, value: Any) -> list[int]:
    """Sets a field of the metadata in each possible way. The last one is server-side apply."""
    current = await s.call("GET", path.removesuffix("/status"))
    whole = {**current, "metadata": {**current["metadata"], "resourceVersion": "", field: value}}
    patch = {"metadata": {field: value}}
    applied = {key: current[key] for key in ("apiVersion", "kind")}
    applied["metadata"] = {"name": current["metadata"]["name"], field: value}
    operation = {"op": "add", "path": f"/metadata/{field}", "value": value}
    writes = (
        ("PUT", path, whole, None),
        ("PATCH", path, patch, MERGE),
        ("PATCH", path, patch, STRATEGIC),
        ("PATCH", path, [operation], {"Content-Type": "application/json-patch+json"}),
        (
            "PATCH",
            f"{path}?fieldManager=node&force=true",
            applied,
            {"Content-Type": "application/apply-patch+yaml"},
        ),
    )
    return [(await node.send(*write)).code for write in writes]


@scenario(disruptive=True)
async def pod_writes(s: Session) -> None:
    """It writes the status of its pods. Labels or annotations would give it a Service's requests or a snapshot."""
    node, own, digest = await _node(s), s.path("Pod", "own"), NAMES.ann_wasm_sha256
    before = await stand_ins.create_pod(s, "own", {"annotations": {"note": "mine"}}, nodeName=s.namespace)
    for path in (own, f"{own}/status"):
        for field, value in (
            ("annotations", {NAMES.ann_restore_from: "theirs"}),
            ("labels", {"app": "theirs"}),
        ):
            *others, applied = await _statuses(s, node, path, field, value)
            s.expect(f"writes of {field} to {path}", others, [403] * 4)
            s.expect("an apply is refused, or skips the metadata", applied in (200, 403))
            await node.compare(f"remove {field}", 403, "PATCH", path, {"metadata": {field: None}})
            s.expect(field, (await s.get("Pod", "own"))["metadata"][field], before["metadata"][field])
    await node.compare("another pod's snapshot", 403, "GET", s.path("Checkpoint", "theirs", "data"))

    metadata = {"finalizers": stand_ins.hold(s, "Pod", "own"), "ownerReferences": [_OWNER]}
    patch = {"metadata": metadata, "spec": {"serviceAccountName": "other"}, "status": {"message": "hello"}}
    after = await node.call("PATCH", f"{own}/status", patch)
    s.expect("message and spec", (after["status"]["message"], after["spec"]), ("hello", before["spec"]))
    s.expect("metadata from a status write", metadata.keys() & after["metadata"].keys(), set())
    whole = {
        **after,
        "metadata": {**after["metadata"], "resourceVersion": ""},
        "status": {"phase": "Pending"},
    }
    await node.call("PUT", f"{own}/status", whole)

    await node.call("PATCH", own, {"metadata": {"annotations": {digest: "0" * 64}}})
    changed = await node.send("PATCH", own, {"metadata": {"annotations": {digest: "1" * 64}}})
    s.observe_response("change the module's digest", 422, changed)
    kept = await node.call("PATCH", own, {"metadata": {"annotations": {digest: None}}})
    s.expect(
        "the digest after a patch that removes it", kept["metadata"]["annotations"].get(digest), "0" * 64
    )
    await node.compare("create a pod", 403, "POST", s.path("Pod"), sample(s, "Pod"))
    await stand_ins.create_pod(s, "foreign")
    for method, subresource in (("PATCH", "status"), ("DELETE", ""), ("POST", "eviction")):
        await node.compare(f"{method} of another pod", 403, method, s.path("Pod", "foreign", subresource), {})
    await node.call("DELETE", f"{own}?gracePeriodSeconds=0")


@scenario(disruptive=True)
async def own_objects(s: Session) -> None:
    """It cannot block its removal, leave a taint or give itself a restricted label. It edits only its own Events."""
    node, name = await _node(s), s.namespace
    own, restricted = s.path("Node", name), {"node-restriction.kubernetes.io/trusted": "yes"}
    await node.call("POST", _LEASES, manifest("Lease", name))
    for path, field, value in (
        (own, "finalizers", _HOLD),
        (f"{_LEASES}/{name}", "finalizers", _HOLD),
        (own, "ownerReferences", [_OWNER]),
        (own, "labels", restricted),
    ):
        s.expect(f"writes of {field} to {path}", await _statuses(s, node, path, field, value), [403] * 5)
    await s.patch(
        "Node", name, metadata={"labels": restricted}, spec={"taints": [{"key": "a", "effect": "NoSchedule"}]}
    )
    await node.compare("remove a taint", 403, "PATCH", own, {"spec": {"taints": None}})
    await node.compare("remove a restricted label", 403, "PATCH", own, {"metadata": {"labels": None}})
    await node.call("PATCH", own, {"metadata": {"labels": {"zone": "a"}}})
    for path, kind in ((s.path("Node"), "Node"), (_LEASES, "Lease")):
        await node.compare(
            f"create another {kind}", 403, "POST", f"{path}?dryRun=All", manifest(kind, "other")
        )

    involved = {"kind": "Pod", "namespace": name, "name": "own"}
    for title, writer, reporter, code in (("own", node, name, 200), ("foreign", s, "other", 403)):
        await writer.create("Event", title, involvedObject=involved, reportingInstance=reporter)
        found = await _statuses(s, node, s.path("Event", title), "labels", {"a": "b"})
        s.expect(f"writes to the Event {title}", found, [code] * 5)
    await node.compare(
        "take an Event over", 403, "PATCH", s.path("Event", "foreign"), {"reportingInstance": name}
    )
    held = {"metadata": {"finalizers": stand_ins.hold(s, "Event", "own")}}
    await node.compare("add a finalizer to an Event", 403, "PATCH", s.path("Event", "own"), held)
    await node.call("DELETE", f"{_LEASES}/{name}")
