"""What the control plane sends to a kubelet, and what it makes of each answer. The scenario plays the kubelet."""

import asyncio
from typing import Any

import orjson

from kube32.conformance import pods, stand_ins
from kube32.conformance.normalize import without
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import OCTETS, TABLE, Session
from kube32.contract import NAMES, text
from kube32.model.objects import Obj, is_deleting, uid_of


async def _running(
    s: Session, name: str, node: ScriptedKubelet, metadata: Obj | None = None, **spec: Any
) -> Any:
    """A pod that may run only on the scenario's nodes."""
    place = {
        "nodeName": node.name,
        "nodeSelector": {"conformance": s.namespace},
        "tolerations": stand_ins.tolerations(s),
    }
    await stand_ins.create_pod(s, name, metadata, **place, **spec)
    await stand_ins.set_status(s, name, podIP="192.0.2.1")
    return await stand_ins.set_ready(s, name)


@with_kubelets("a", "b")
async def proxy(s: Session, node: ScriptedKubelet, other: ScriptedKubelet) -> None:
    """A user's credentials do not reach a node, and no node can claim another's requests."""
    await _running(s, "pod", node)
    node.replies["proxy"] = (201, b"reply")
    node.headers = {"Set-Cookie": "a=b", "X-Reply": "1"}
    headers = {**OCTETS, "Cookie": "session=1", "Authorization": "Basic YTpi", "X-Own": "1"}
    if s.side.access.token:
        del headers["Authorization"]
    reply = await s.send("PUT", s.path("Pod", "pod", "proxy/a?b=c"), b"body", headers)
    s.expect("the reply", (reply.code, reply.data, reply.headers.get("X-Reply")), (201, b"reply", "1"))
    s.expect("the reply sets a cookie of the API server's site", "Set-Cookie" in reply.headers, False)
    got = node.requests("proxy")[-1]
    s.expect(
        "the request", (got.method, got.target, got.body), ("PUT", f"/proxy/{s.namespace}/pod/a?b=c", b"body")
    )
    s.expect("its headers", got.headers.keys() & {"authorization", "cookie", "x-own"}, {"x-own"})
    assert node.connection is not None
    node.connection.write(b"HTTP/1.1 418 Forged\r\nContent-Length: 0\r\n\r\n")
    await s.get("Pod", "pod")  # gives it the time to arrive
    reply = await s.send("GET", s.path("Pod", "pod", "proxy/"))
    s.expect("HTTP status after the node has sent a response unasked", reply.code, 201)
    node.replies["proxy"], node.headers = (404, {}), {NAMES.header_not_here: "true"}
    await s.compare("the node does not know the pod", 503, "GET", s.path("Pod", "pod", "proxy/"))
    node.headers = {}

    log = s.path("Pod", "pod", "log")
    node.replies["containerLogs"] = (200, b"line\n")
    await s.compare("log", 200, "GET", f"{log}?timestamps=1&follow=false&tailLines=2")
    s.observe("log request", node.requests("containerLogs")[-1].target)
    for code, answer in ((404, (404, {"message": "gone"})), (502, (204, b""))):
        node.replies["containerLogs"] = answer
        await s.compare(f"log after {answer}", code, "GET", log)
    for reason in ("ErrImagePull", "ImagePullBackOff", "Other", ""):
        waiting = {"name": "main", "state": {"waiting": {"reason": reason}}}
        await stand_ins.set_status(s, "pod", containerStatuses=[waiting])
        await s.compare(f"log while waiting for {reason}", 400, "GET", log)
    await stand_ins.set_exited(s, "pod", 0)
    await s.compare("request to a finished pod", 503, "GET", s.path("Pod", "pod", "proxy/"))

    status = {"daemonEndpoints": {"kubeletEndpoint": {"Port": node.port}}}
    await s.call("PATCH", s.path("Node", other.name, "status"), {"status": status})
    claimed = await s.send("GET", s.path("Node", other.name, "proxy/secret"))
    s.expect(
        "a request to a node whose address another node has",
        (claimed.code, node.requests("secret")),
        (502, []),
    )


@with_kubelets("a")
async def events_and_metrics(s: Session, node: ScriptedKubelet) -> None:
    topics = f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics"
    pod = await _running(s, "pod", node, {"annotations": {NAMES.ann_topics: "other, news"}})
    await _running(s, "second", node, {"annotations": {NAMES.ann_topics: "news"}})
    node.replies["events"] = (200, {"delivered": 2})
    for target in ("unheard", "news", "news?pod=pod", "news?local=,pod,"):
        node.received.clear()
        await s.compare(target, 200, "POST", f"{topics}/{target}", b"event", OCTETS)
        s.observe(
            f"requests for {target}", [[one.target, one.body.decode()] for one in node.requests("events")]
        )
    node.replies["events"] = (200, b"not JSON")
    await s.compare("an unclear answer", 504, "POST", f"{topics}/news?pod=pod", b"event", OCTETS)

    used = [{"name": name, "cpuNanos": 5_000_000, "memoryBytes": 3 << 19} for name in ("main", "side")]
    stats = {
        "monotonicMs": 2500,
        "node": {"cpuNanos": 10**9, "memoryBytes": 4096},
        "pods": [{"uid": uid_of(pod), "containers": used}],
    }
    node.replies["stats"] = (200, stats)
    found = await s.until(
        "the metrics", lambda: s.send("GET", s.path("NodeMetrics", node.name)), lambda got: got.code == 200
    )
    s.expect(
        "usage of the node",
        (found.body["usage"], found.body["window"]),
        ({"cpu": "400000000n", "memory": "4Ki"}, "2.5s"),
    )
    path = s.path("PodMetrics", "pod")
    await s.compare("pod", 200, "GET", path)
    await s.compare("for kubectl top", 200, "GET", path, headers={"Kubectl-Command": "kubectl top pod"})
    s.observe("table", (await s.call("GET", path, headers=TABLE))["rows"][0]["cells"])


@with_kubelets("a")
async def route_table(s: Session, node: ScriptedKubelet) -> None:
    await _running(s, "web", node, container={"ports": [{"name": "http", "containerPort": 81}]})
    ports = [
        {"name": "a", "port": 80, "targetPort": "http"},
        {"name": "b", "port": 81, "targetPort": "absent"},
    ]
    datagrams = [{"name": "c", "port": 53, "protocol": "UDP"}]
    for name, spec in {
        "web": {"selector": {"app": "web"}, "ports": ports + datagrams, "sessionAffinity": "ClientIP"},
        "headless": {"selector": {NAMES.label_device: "a"}, "clusterIP": "None", "ports": ports[:1]},
        "datagrams": {"selector": {"app": "web"}, "ports": datagrams},
        "outside": {"type": "ExternalName", "externalName": "example.invalid", "ports": ports[:1]},
    }.items():
        await s.create("Service", name, spec=spec)
    for direction in ("Ingress", "Egress"):
        policy = {"podSelector": {"matchLabels": {"app": direction}}, "policyTypes": [direction]}
        await s.create("NetworkPolicy", direction.lower(), spec=policy)
    backend = {"service": {"name": "web", "port": {"name": "a"}}}
    paths = [
        {"pathType": "ImplementationSpecific", "backend": {"service": {"name": "web", "port": {"name": "c"}}}}
    ]
    rules = [{"host": "a.invalid"}, {"host": "b.invalid", "http": {"paths": paths}}]
    await s.create("Ingress", "foreign", spec={"ingressClassName": "other", "rules": rules})
    await s.create("Ingress", "web", spec={"defaultBackend": backend, "rules": rules})

    async def read() -> Obj:
        table = orjson.loads(pushes[-1].body) if (pushes := node.requests("routes")) else {}
        lists = {key: table.get(key, []) for key in ("services", "ingresses", "policies", "ingressPolicies")}
        return {key: [one for one in rows if one["namespace"] == s.namespace] for key, rows in lists.items()}

    def endpoints(table: Obj) -> Any:
        return table["services"][1]["ports"][0]["endpoints"]

    table = await s.until(
        "the table", read, lambda table: table["ingresses"] and table["policies"] and endpoints(table)
    )
    s.expect("Services", [one["name"] for one in table["services"]], ["headless", "web"])
    s.observe("table", table)
    await stand_ins.set_status(
        s, "web", conditions=[{"type": "Ready", "status": "False", "reason": "Frozen"}]
    )
    s.observe("with a frozen pod", await s.until("the next table", read, lambda table: not endpoints(table)))


@with_kubelets("a")
async def node_ports(s: Session, node: ScriptedKubelet) -> None:
    """A Service reports a port that a node cannot open, and its recovery."""
    # The other nodes have the same address, but none of them opens a port for UDP.
    both = [{"name": "a", "port": 53, "protocol": "UDP"}, {"name": "b", "port": 80}]
    spec = {"type": "NodePort", "selector": {"app": "web"}, "ports": both}
    port = (await s.create("Service", "web", spec=spec))["spec"]["ports"][0]["nodePort"]
    taken = {"open": [], "taken": {str(port): "in use"}}
    for number, (reason, ports) in enumerate((("PortTaken", taken), ("PortOpen", {"open": [port]}))):
        node.replies["routes"] = (200, {"nodePorts": ports})
        await _running(s, f"web-{number}", node, {"labels": {"app": "web"}})  # a new table is sent
        found = await stand_ins.has_condition(s, "Service", "web", "NodePortsOpen", reason)
        own = [part.replace(str(port), "PORT") for part in found["message"].split("; ") if str(port) in part]
        s.observe(reason, [found["status"], own])
        s.observe(f"Event after {reason}", (await s.event("web", f"Node{reason}"))["type"])


@with_kubelets("a", "b")
async def fit(s: Session, source: ScriptedKubelet, target: ScriptedKubelet) -> None:
    """A check compares the pod's footprint with the target's capacity. What a node does not report is no obstacle."""
    await _running(s, "unlimited", source)
    await _running(s, "limited", source, container={"resources": {"limits": {"memory": "128Ki"}}})
    source.replies["blockers"] = (200, {"blockers": []})
    small: Obj = {"memoryBytes": 1000, "moduleBytes": 500}
    pool = {"limits": {}, "podOverheadBytes": 100, "freeBytes": 100_000}
    cases: list[tuple[str, Obj | None, Obj | None, str]] = [
        ("unlimited", small, {"limits": {}, "freeBytes": 1000}, ""),
        ("unlimited", small, {"limits": {}, "freeBytes": 1000, "modules": []}, "memory"),
        ("unlimited", small, {"limits": {}, "freeBytes": 1000, "largestBytes": 999}, "999"),
        ("unlimited", small, {"limits": {"memoryBytes": 999}}, "999"),
        ("limited", small, {"limits": {"memoryBytes": 999}}, ""),
        ("limited", small, pool, "memory"),
        ("limited", {**small, "memoryMaxPages": 1}, pool, ""),
        (
            "limited",
            {"channels": 2, "assets": "site"},
            {"limits": {"channels": 1}},
            "site",
        ),
        ("limited", {"memoryBytes": 500_000}, None, ""),
        ("unlimited", None, {"limits": {}, "freeBytes": 599_999}, ""),
        ("unlimited", {"memoryBytes": 1 << 30}, {"limits": {}}, ""),
    ]
    for number, (pod, footprint, capacity, cause) in enumerate(cases):
        source.replies["footprint"] = (200, footprint) if footprint else (404, {})
        target.replies["capacity"] = (
            (200, {"pods": {}, "freeBytes": 1 << 31, **capacity}) if capacity else (404, {})
        )
        phase, spec = "Failed" if cause else "Completed", {"nodeName": target.name}
        status = await pods.checkpoint(s, f"check-{number}", pod, phase, action="Check", target=spec)
        (row,) = (one for one in status["nodes"] if one["name"] == target.name)
        s.expect(f"{row} names {cause!r}", cause in str(row.get("reasons")))
        s.observe("reasons", row)
    source.replies["blockers"] = (200, {"blockers": ["a blocker of the node"]})
    await pods.checkpoint(s, "blocked", "limited", "Failed", action="Check", target={"nodeName": target.name})
    await pods.checkpoint(s, "absent", "absent", "Failed", action="Check")


@with_kubelets("a")
async def refused_snapshots(s: Session, node: ScriptedKubelet) -> None:
    """A Checkpoint fails with the node's reason, or with the control plane's own."""
    await _running(s, "pod", node)
    for number, answer in enumerate(
        (
            (409, {"blockers": ["too many files"], "cause": text.causes.state_too_large()}),
            (504, {"blockers": ["a call runs"]}),
            (503, {"message": "no memory", "cause": text.causes.out_of_memory()}),
            (409, {"reason": "Held"}),
            (404, {}),
            (200, b"not a snapshot" * 20),
        )
    ):
        node.replies["checkpoint"] = answer
        await pods.checkpoint(s, f"save-{number}", "pod", "Failed")
    s.observe("request", node.requests("checkpoint")[-1].target)
    await pods.observe_event(s, "pod", "CheckpointFailed")
    await pods.checkpoint(s, "another-pod", "pod", "Failed", podUID="other")
    await stand_ins.create_pod(s, "unbound")
    await stand_ins.create_pod(
        s, "two", containers=[{"name": name, "image": stand_ins.IMAGE} for name in "ab"]
    )
    await pods.checkpoint(s, "unbound", "unbound", "Failed")
    for action, container in (("Save", ""), ("Save", "a"), ("Move", "a")):
        await pods.checkpoint(
            s, f"{action.lower()}-of-two{container}", "two", "Failed", action=action, containerName=container
        )
    await stand_ins.set_exited(s, "pod", 0)
    await pods.checkpoint(s, "finished", "pod", "Failed")


@with_kubelets("a", "b")
async def outbound_calls(s: Session, node: ScriptedKubelet, other: ScriptedKubelet) -> None:
    """Each Checkpoint waits six freeze timeouts for an outbound call. Only a drain and a periodic one then force it."""

    async def forced() -> list[bool]:
        attempts = await s.until(
            "six attempts",
            lambda: asyncio.sleep(0, node.requests("checkpoint")),
            lambda found: len(found) >= 6,
        )
        node.received.clear()
        return ["force=true" in attempt.target for attempt in attempts]

    blockers = ["call k32_tick still running after 10000 ms"]
    node.replies["checkpoint"] = (504, {"blockers": blockers, "cause": text.causes.outbound_call()})
    before = await _running(s, "pod", node)
    status = await pods.move(s, "move", "pod", other.name, "Failed")
    s.expect("a requested migration", (status["blockers"], await forced()), (blockers, [False] * 6))
    status = await pods.checkpoint(s, "save", "pod", "Failed")
    s.expect("a requested checkpoint", (status["blockers"], await forced()), (blockers, [False] * 6))
    s.expect("the pod stays", uid_of(await s.get("Pod", "pod")), uid_of(before))
    await _running(s, "periodic", node, {"annotations": {NAMES.ann_checkpoint_interval: "1h"}})
    await s.event("periodic", "CheckpointFailed")
    s.expect("a periodic checkpoint", (await forced())[:6], [False] * 5 + [True])
    await s.call("DELETE", s.path("Pod", "periodic") + "?gracePeriodSeconds=0")
    node.received.clear()
    await s.call("POST", s.path("Pod", "pod", "eviction"), {"metadata": {"name": "pod"}})
    s.expect("a drain", (await forced())[:6], [False] * 5 + [True])


@with_kubelets("a", "b")
async def failed_evictions(s: Session, node: ScriptedKubelet, other: ScriptedKubelet) -> None:
    """A pod whose state cannot be taken is deleted, unless the user can remove the cause or its node is leaving."""

    async def evict(name: str, code: int = 201, query: str = "") -> None:
        await s.compare(
            f"evict {name}",
            code,
            "POST",
            s.path("Pod", name, "eviction") + query,
            {"metadata": {"name": name}},
        )

    files = [{"name": "v", "configMap": {"name": "settings", "items": [{"key": "absent", "path": "a"}]}}]
    inputs = {
        "envFrom": [{"secretRef": {"name": "absent"}}],
        "volumeMounts": [{"name": "v", "mountPath": "/v"}],
    }
    await s.create("ConfigMap", "settings")
    await _running(s, "inputs", node, container=inputs, volumes=files)
    node.replies["footprint"] = (200, {"configBytes": 0})
    await evict("inputs", 429)
    await pods.move(s, "inputs", "inputs", other.name, "Failed")

    for name, answer in {
        "large": (409, {"blockers": ["too many files"], "cause": text.causes.state_too_large()}),
    }.items():
        await _running(s, name, node)
        node.replies["checkpoint"] = answer
        await evict(name)
        await pods.observe_event(s, name, "EvictionBlocked")
        s.expect(f"pod {name} is deleted", is_deleting(await s.get("Pod", name)), False)
    await _running(s, "silent", node)
    node.replies["checkpoint"] = (500, {})
    node.received.clear()
    await evict("silent")
    await evict("silent")
    await pods.observe_event(s, "silent", "StateLost")
    await s.wait("Pod", "silent", "to be deleted", is_deleting)
    s.expect("number of attempts", len(node.requests("checkpoint")), 3)

    await _running(s, "never", node, {"annotations": {NAMES.ann_migration: "Never"}})
    await _running(s, "hardware", node, container={"resources": {"limits": {"esp32.io/gpio-1": "1"}}})
    await evict("hardware", query="?dryRun=All")
    await s.patch("Node", other.name, spec={"unschedulable": True})
    await pods.move(s, "to-cordoned", "large", other.name, "Failed")
    warned = await s.send(
        "POST", s.path("Pod", "large", "eviction") + "?dryRun=All", {"metadata": {"name": "large"}}
    )
    s.expect("an eviction without a free node warns", (warned.code, len(warned.warnings)), (201, 1))
    await s.patch("Node", node.name, metadata={"annotations": {NAMES.ann_left: "true"}})
    await evict("never", 409)
    before = await stand_ins.create_pod(s, "waiting", nodeName=node.name)
    await evict("waiting")
    after = await s.get("Pod", "waiting")
    s.expect(
        "a pod that has not started is unbound",
        (uid_of(after) != uid_of(before), after["spec"].get("nodeName")),
        (True, None),
    )
    s.observe("unbound", without(after["status"], "conditions"))
