"""Where the scheduler binds a pod, and what taints, lost nodes and evictions do to it. The nodes have no kubelet."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import StandIn, has_condition
from kube32.conformance.tables import observe_table
from kube32.contract import NAMES
from kube32.model.objects import Obj, condition, is_deleting, is_true, name_of, node_of, spec_of

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
_CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


async def _create(s: Session, name: str, metadata: Obj | None = None, **spec: Any) -> None:
    """A pod that the scheduler may bind only to the scenario's nodes."""
    spec["nodeSelector"] = {"conformance": s.namespace, **spec.get("nodeSelector", {})}
    spec["tolerations"] = [*stand_ins.tolerations(s), *spec.get("tolerations", ())]
    await stand_ins.create_pod(s, name, metadata, schedulerName=None, **spec)


async def _place(s: Session, step: str, expected: StandIn | str, name: str = "", **spec: Any) -> None:
    """Expects a node, or a part of the reason why there is none. Only a pod with a `name` stays."""
    await _create(s, name or "pod", **spec)
    wanted = expected if isinstance(expected, str) else expected.name

    def outcome(pod: Obj) -> Any:
        return node_of(pod) or (condition(pod, "PodScheduled") or {})["message"]

    found = outcome(
        await s.wait(
            "Pod", name or "pod", f"to get {wanted}", lambda pod: node_of(pod) or wanted in outcome(pod)
        )
    )
    s.expect(step, wanted if wanted in found else found, wanted)
    s.observe(step, found)
    if not name:
        await s.call("DELETE", f"{s.path('Pod', 'pod')}?gracePeriodSeconds=0")


def _term(key: str, operator: str, *values: str) -> Obj:
    return {"matchExpressions": [{"key": key, "operator": operator, "values": values}]}


def _requests(**amounts: str) -> Obj:
    return {"resources": {"requests": amounts}}


@scenario(disruptive=True)
async def node_affinity(s: Session) -> None:
    a, b = await stand_ins.stand_ins(s, "a", "b")
    await s.patch("Node", a.name, metadata={"labels": {"rank": "3"}})
    await s.patch("Node", b.name, metadata={"labels": {"rank": "7", "only": "b"}})
    await _place(s, "equal nodes", a)
    by_name = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [b.name]}]}
    terms: list[tuple[Obj, StandIn | str]] = [
        *(
            (term, b)
            for term in (_term("zone", "NotIn", "a"), _term("only", "Exists"), _term("rank", "Gt", "3"))
        ),
        *((term, "affinity") for term in (_term("zone", "DoesNotExist"), _term("rank", "Lt", "3"), {})),
        (_term("rank", "Lt", "7"), a),
        (by_name, b),
    ]
    for term, expected in terms:
        await _place(
            s, f"{term}", expected, affinity={"nodeAffinity": {_REQUIRED: {"nodeSelectorTerms": [term]}}}
        )
    preferences = [
        {"weight": weight, "preference": _term("zone", "In", zone)} for weight, zone in ((1, "a"), (5, "b"))
    ]
    await _place(s, "preferred", b, affinity={"nodeAffinity": {_PREFERRED: preferences}})
    for node, code in ((a, 403), (b, 201)):
        pod = stand_ins.template("named", nodeName=node.name, nodeSelector={"only": "b"})
        pod["metadata"]["name"] = "named"
        response = await s.send(
            "POST", f"{s.path('Pod')}?dryRun=All", {"apiVersion": "v1", "kind": "Pod", **pod}
        )
        s.expect(f"a nodeName with a nodeSelector: {code}", response.code, code)
    await _place(s, "gated", "gate", "gated", schedulingGates=[{"name": "a"}])
    await s.patch("Pod", "gated", spec={"schedulingGates": None})
    await s.wait("Pod", "gated", "to be bound", node_of)


@scenario(disruptive=True)
async def pod_affinity(s: Session) -> None:
    a, b = await stand_ins.stand_ins(s, "a", "b")

    def near(app: str, **fields: Any) -> Obj:
        return {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": app}}, **fields}

    def required(kind: str, term: Obj) -> Obj:
        return {"affinity": {kind: {_REQUIRED: [term]}}}

    await _place(s, "the first of its kind", a, **required("podAffinity", near("pod")))
    await _place(
        s, "no such topology", "affinity", **required("podAffinity", near("pod", topologyKey="other"))
    )
    await _place(s, "no such pod", "affinity", **required("podAffinity", near("db")))
    await _place(s, "db", b, "db", nodeSelector={"zone": "b"}, **required("podAntiAffinity", near("noisy")))
    await _place(s, "near", b, **required("podAffinity", near("db")))
    await _place(
        s, "another namespace", "affinity", **required("podAffinity", near("db", namespaces=["other"]))
    )
    await _place(
        s, "apart", "anti-affinity", nodeSelector={"zone": "b"}, **required("podAntiAffinity", near("db"))
    )
    await _place(s, "repelled", "anti-affinity", "noisy", nodeSelector={"zone": "b"})
    for kind, expected in (("podAffinity", b), ("podAntiAffinity", a)):
        preferred = {kind: {_PREFERRED: [{"weight": 50, "podAffinityTerm": near("db")}]}}
        await _place(s, f"preferred {kind}", expected, affinity=preferred)
    await s.call("DELETE", f"{s.path('Pod', 'db')}?gracePeriodSeconds=0")
    await s.wait("Pod", "noisy", "to be bound", node_of)


@scenario(disruptive=True)
async def resources_and_taints(s: Session) -> None:
    a, b = await stand_ins.stand_ins(s, "a", "b")
    await _place(s, "half of a node", a, "half", container=_requests(cpu="500m", memory="512Ki"))
    await _place(s, "the emptier node", b)
    on_a: Obj = {"nodeSelector": {"zone": "a"}}
    await _place(
        s, "the other half", a, container=_requests(cpu="500m", **{"ephemeral-storage": "1"}), **on_a
    )
    await _place(s, "too much", "Insufficient cpu", container=_requests(cpu="501m", memory="513Ki"), **on_a)
    init = [{"name": "init", "image": stand_ins.IMAGE, **_requests(cpu="600m")}]
    await _place(s, "an init container", "Insufficient cpu", initContainers=init, **on_a)
    await stand_ins.set_exited(s, "half", 0)
    await _place(s, "after the pod has ended", a, container=_requests(cpu="1"), **on_a)
    await s.call("PATCH", s.path("Node", b.name, "status"), {"status": {"allocatable": {"pods": "0"}}})
    await _place(s, "no slot", "Too many pods", nodeSelector={"zone": "b"})
    await s.call("PATCH", s.path("Node", b.name, "status"), {"status": {"allocatable": {"pods": "8"}}})

    display = {"securityContext": {"capabilities": {"add": ["DISPLAY"]}}}
    await _place(s, "no capability", "DISPLAY", container=display)
    await s.patch("Node", b.name, metadata={"annotations": {NAMES.ann_capabilities: "SD, DISPLAY"}})
    await _place(s, "a capability", b, container=display)
    await _place(s, "no bus", "I2C", metadata={"annotations": {NAMES.ann_i2c_device: "addr=0x40"}})
    state = f"{NAMES.saved_state_prefix}{s.namespace}/pods/pod"
    for node, generation in ((a, 1), (b, 2)):
        await s.call(
            "PATCH",
            s.path("Node", node.name, "status"),
            {"status": {"volumesInUse": [f"{state}/{generation}"]}},
        )
    await _place(s, "the newest saved state", b)
    await b.set_taint({"key": "soft", "effect": "PreferNoSchedule"})
    await _place(s, "a soft taint", a)
    await a.set_taint({"key": "hard", "value": "1", "effect": "NoSchedule"})
    for toleration, expected in (
        ({"value": "2"}, "hard"),
        ({"value": "1", "effect": "NoExecute"}, "hard"),
        ({"value": "1"}, a.name),
    ):
        await _place(
            s, f"toleration {toleration}", expected, tolerations=[{"key": "hard", **toleration}], **on_a
        )
    await s.patch("Node", b.name, spec={"unschedulable": True})
    await _place(s, "cordoned", "unschedulable")
    await _place(
        s, "cordon tolerated", b, tolerations=[{"key": NAMES.taint_unschedulable, "operator": "Exists"}]
    )


@scenario("DaemonSet", disruptive=True)
async def node_changes(s: Session) -> None:
    """A node's labels decide its roles and its daemon pods. Its registration and outage have Events."""
    (node,) = await stand_ins.stand_ins(s, "a")
    template = stand_ins.template(
        "a", nodeSelector={s.namespace: "yes"}, tolerations=stand_ins.tolerations(s)
    )
    await s.create("DaemonSet", "a", spec={"selector": {"matchLabels": {"app": "a"}}, "template": template})
    await s.wait("DaemonSet", "a", "to be observed", lambda found: found["status"].get("observedGeneration"))
    for value, count in (("yes", 1), (None, 0)):
        await s.patch("Node", node.name, metadata={"labels": {s.namespace: value}})
        await stand_ins.active_pods(s, "a", count)
    roles = {"node-role.kubernetes.io/b": "", "node-role.kubernetes.io/a": "", "kubernetes.io/role": "c"}
    await s.patch("Node", node.name, metadata={"labels": roles})
    s.expect("roles", (await observe_table(s, "Node", node.name))["Roles"], "a,b,c")

    async def reasons() -> list[str]:
        events = await s.call("GET", f"/api/v1/events?fieldSelector=involvedObject.name={node.name}")
        return [event["reason"] for event in events["items"]]

    before = await s.until("the Event of the registration", reasons, lambda found: "RegisteredNode" in found)
    s.expect("an Event reports an outage of the Ready node", "NodeNotReady" in before, False)
    down = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
    await s.call("PATCH", s.path("Node", node.name, "status"), down)
    await s.until("the Event of the outage", reasons, lambda found: "NodeNotReady" in found)


@scenario("PersistentVolumeClaim", disruptive=True)
async def claims(s: Session) -> None:
    """A pod follows its claim. Missing and ephemeral claims are created for it."""
    kind, (a, b) = "PersistentVolumeClaim", await stand_ins.stand_ins(s, "a", "b")

    def using(claim: str) -> Obj:
        return {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}]}

    await _create(s, "implicit", **using("missing"))
    await s.create(kind, "data", spec=_CLAIM)
    await _place(s, "the first user", b, "user", nodeSelector={"zone": "b"}, **using("data"))
    await _place(s, "the second user", b, **using("data"))
    await _place(s, "on another node", "volume", nodeSelector={"zone": "a"}, **using("data"))
    await s.create(kind, "foreign", spec={**_CLAIM, "storageClassName": "other"})
    await _place(s, "another class", "unbound", **using("foreign"))
    ephemeral = [
        {
            "name": "v",
            "ephemeral": {"volumeClaimTemplate": {"metadata": {"labels": {"a": "b"}}, "spec": _CLAIM}},
        }
    ]
    await s.create(kind, "taken-v", spec=_CLAIM)
    await _place(s, "an ephemeral volume's name is taken", "not created for pod", "taken", volumes=ephemeral)
    await _place(s, "an ephemeral volume", a, "own", volumes=ephemeral, nodeSelector={"zone": "a"})
    await pods.in_phase(s, kind, "own-v", "Bound")
    await s.compare("ephemeral claim", 200, "GET", s.path(kind, "own-v"), ignore=("managedFields",))
    await s.wait("Pod", "implicit", "to be bound", node_of)
    made = await s.get(kind, "missing")
    s.expect(
        "the pod that the claim was made for", made["metadata"]["annotations"][NAMES.ann_made_for], "implicit"
    )
    await s.patch("Node", a.name, metadata={"annotations": {NAMES.ann_storage: "false"}})
    await s.create(kind, "new", spec=_CLAIM)
    await _place(s, "no storage", "storage", nodeSelector={"zone": "a"}, **using("new"))
    await s.call("DELETE", s.path(kind, "data"))
    await _place(s, "a claim that is being deleted", "being deleted", **using("data"))
    await s.call("DELETE", f"{s.path('Pod', 'user')}?gracePeriodSeconds=0")
    await pods.observe_event(s, "data", "FailedDelete")  # its node cannot delete the data
    await s.delete("Node", b.name)
    await s.gone(kind, "data")


@scenario(disruptive=True)
async def taint_eviction(s: Session) -> None:
    """Conditions become taints, and NoExecute deletes each pod when its toleration ends."""
    (node,) = await stand_ins.stand_ins(s, "a")
    toleration = {"key": "leave", "operator": "Exists", "effect": "NoExecute"}
    for name, tolerations in (
        ("at-once", []),
        ("soon", [{**toleration, "tolerationSeconds": 1}]),
        ("late", [{**toleration, "tolerationSeconds": 1000}]),
        ("never", [toleration]),
    ):
        await stand_ins.create_pod(s, name, nodeName=node.name, tolerations=tolerations)
    await node.set_taint({"key": "leave", "effect": "NoExecute"})
    for name in ("at-once", "soon"):
        s.observe(
            name, condition(await s.wait("Pod", name, "to be deleted", is_deleting), "DisruptionTarget")
        )
        await pods.observe_event(s, name, "TaintManagerEviction")
    await node.set_taint(None)
    s.expect("the Event", "Cancelling" in await pods.observe_event(s, "late", "TaintManagerEviction"))
    s.expect(
        "remaining pods",
        [name_of(pod) for pod in await s.items("Pod") if not is_deleting(pod)],
        ["late", "never"],
    )

    s.observe(
        "unreachable",
        (await has_condition(s, "Node", node.name, "NetworkUnavailable", "Unreachable"))["status"],
    )
    conditions = [{"type": "Ready", "status": "False"}, {"type": "DiskPressure", "status": "True"}]
    await s.call("PATCH", s.path("Node", node.name, "status"), {"status": {"conditions": conditions}})

    def taints(found: Obj) -> list[str]:
        return sorted(
            f"{one['key'].rpartition('/')[2]}:{one['effect']}"
            for one in spec_of(found)["taints"]
            if "/" in one["key"]
        )

    expected = ["disk-pressure:NoSchedule", "not-ready:NoExecute", "not-ready:NoSchedule"]
    await s.wait("Node", node.name, f"to have the taints {expected}", lambda found: taints(found) == expected)
    tolerant = [
        {"key": "node.kubernetes.io/disk-pressure", "operator": "Exists"},
        {"key": NAMES.taint_not_ready, "operator": "Exists"},
    ]
    await _place(s, "not Ready", "ready", tolerations=tolerant)
    await s.compare("request to the node", 503, "GET", s.path("Node", node.name, "proxy/healthz"))


@scenario(disruptive=True)
async def lost_and_deleted_nodes(s: Session) -> None:
    """Takes 40 s: the pods of a silent node are not Ready after 20 s, and those of a deleted one go after 40 s."""
    silent, deleted = await stand_ins.stand_ins(s, "a", "b")
    short = [
        {"key": NAMES.taint_unreachable, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 0}
    ]
    impatient: Obj = {"tolerations": short}
    for name, node, spec in (
        ("waits", silent, {}),
        ("deleted", silent, {}),
        ("impatient", silent, impatient),
        ("orphan", deleted, {}),
    ):
        await stand_ins.create_pod(s, name, nodeName=node.name, **spec)
        await stand_ins.set_ready(s, name)
    await s.call("DELETE", s.path("Pod", "deleted"))
    lost = {"preconditions": {"lostNode": silent.name}}
    await s.compare(
        "replace before the node is lost", 409, "POST", s.path("Pod", "waits", "replacement"), lost
    )
    for node in (silent, deleted):
        await node.fall_silent()
    warned = await s.send("DELETE", s.path("Node", deleted.name))
    s.expect("the deletion warns of the pod", f"{s.namespace}/orphan" in "".join(warned.warnings))
    s.observe_response("delete the Node", 200, warned)
    for name in ("deleted", "impatient"):
        await s.gone("Pod", name)
    pod = await s.wait("Pod", "waits", "not to be Ready", lambda pod: not is_true(pod, "Ready"))
    s.observe("condition", condition(pod, "Ready"))
    await pods.observe_event(s, "waits", "NodeNotReady")
    await s.gone("Pod", "orphan")
    await pods.observe_event(s, "orphan", "StateLost")
    s.expect("a bare pod waits for its node", is_deleting(await s.get("Pod", "waits")), False)
