"""A worker that leaves, restarts, loses power or is cut off, and what only its own computer reaches.

The worker is a process on this computer: the firmware if KUBE32_K32NODE names a k32node, else the simulator.
"""

import asyncio
import hashlib
from functools import partial
from typing import Any

from kube32.conformance import agent, containers, outside, pods, workers
from kube32.conformance.agent import Errors, Script, http_call
from kube32.conformance.listeners import Listener
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Response, Session
from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, is_true, node_of, uid_of

_STAYS = {NAMES.ann_migration: "Never"}
_SETTINGS = {"envFrom": [{"secretRef": {"name": "settings"}}]}


async def _departure_marks(s: Session, name: str) -> list[Any]:
    node = await s.get("Node", name)
    marks = (annotation(node, mark) or None for mark in (NAMES.ann_left, NAMES.ann_left_cordoned))
    return [node["spec"].get("unschedulable"), *marks]


@scenario(pods=1, disruptive=True, may_skip=True)
async def restart(s: Session) -> None:
    """Pods that can migrate leave. The others resume from their saved state, or report its loss."""
    worker = await workers.join(s, "--hardware", "devkit")
    here: Obj = {"nodeName": worker.name}
    await s.create("ConfigMap", "settings", data={"SETTING": "old."})
    data = {
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        "envFrom": [{"configMapRef": {"name": "settings"}}],
    }
    volumes = [{"name": "data", "emptyDir": {}}]
    await pods.create_pod(s, "job", module="job", restartPolicy="Never", **here)
    await pods.run_pod(s, "leaves", **here)
    await agent.start(s, "led", grants=["LED"], **here)
    await pods.run_pod(s, "terminating", _STAYS, **here)
    await pods.run_pod(s, "endless", module="endless", **here)
    await pods.run_pod(s, "once", _STAYS, restartPolicy="Never", **here)
    for name, annotations in (("kept", {}), ("open", _STAYS), ("deleted", _STAYS)):
        await pods.run_pod(
            s, name, annotations, container=data, volumes=volumes, **workers.only_on(worker.name)
        )
        await pods.probe(s, name, "open")
        if name != "open":
            await pods.probe(s, name, "release")
    for name in ("leaves", "kept", "open", "once"):
        await pods.probe(s, name)

    await worker.shut_down()
    s.expect("marks of the departure", await _departure_marks(s, worker.name), [True, "true", None])
    s.expect(
        "the pod that left",
        (node_of(await pods.ready(s, "leaves")) in s.nodes, await workers.count(s, "leaves")),
        (True, 2),
    )
    s.expect("the log names the pod that was not saved", f"cannot save pod {s.namespace}/open" in worker.log)
    if (await s.get("Node", worker.name))["status"]["nodeInfo"]["operatingSystem"] != "windows":
        private = [
            file for name in ("credentials.json", "*.k32s") for file in worker.process.folder.rglob(name)
        ]
        s.expect(
            "permissions of others on credentials and state",
            {file.stat().st_mode & 0o77 for file in private},
            {0},
        )
    await s.patch("ConfigMap", "settings", data={"SETTING": "new."})
    await s.call("DELETE", s.path("Pod", "terminating"))
    await s.call("DELETE", f"{s.path('Pod', 'deleted')}?gracePeriodSeconds=0")

    await worker.start()
    s.expect("marks after the return", await _departure_marks(s, worker.name), [None, None, None])
    s.expect("request counts", [await workers.count(s, name) for name in ("kept", "once", "open")], [2, 2, 1])
    settings = [(await pods.probe(s, name, "environment")).setting for name in ("kept", "open")]
    s.expect("variables of a resumed and of a restarted pod", settings, [b"old.", b"new."])
    s.expect("its file is kept", b"file" in (await pods.snapshot(s, "kept", worker.name)).own["FILES"])
    await containers.event(s, "kept", "Restored", f"from the state saved when node {worker.name} stopped")
    await containers.event(s, "open", "StateLost", "open file /data/file")
    await containers.event(s, "endless", "StateLost", "entry point")
    await containers.event(s, "led", "StateLost", "hardware")
    await s.gone("Pod", "terminating")
    s.expect("restarts of the resumed pod", containers.first(await pods.ready(s, "kept"))["restartCount"], 0)
    s.expect(
        "the log names the discarded state",
        f"discarding the saved state of pod {s.namespace}/deleted" in worker.log,
    )
    s.expect("phase of the finished pod", (await s.get("Pod", "job"))["status"]["phase"], "Succeeded")
    for name in ("endless", "open", "led"):
        await s.delete("Pod", name)

    # A snapshot is used once, so a power cut cannot bring back an older state.
    await worker.cut_power()
    await worker.start()
    await containers.event(s, "kept", "StateLost", "stopped without saving its state")
    status = await containers.restarted(s, "kept")
    containers.expect_end(
        s, "end by the power cut", status["lastState"]["terminated"], 137, "Error", "the node restarted"
    )
    s.expect("request count after the power cut", await workers.count(s, "kept"), 1)
    await pods.in_phase(s, "Pod", "once", "Failed")
    await containers.event(s, "once", "StateLost", "its restartPolicy is Never")

    await s.patch("Node", worker.name, spec={"unschedulable": True})
    await worker.shut_down()
    s.expect("marks of a cordoned node", await _departure_marks(s, worker.name), [True, "true", "true"])
    await worker.start()
    s.expect("a user's cordon stays", await _departure_marks(s, worker.name), [True, None, None])


def _pod_port(s: Session, worker: workers.Worker) -> Listener:
    return Listener(s, "127.0.0.1", worker.facts["podPort"])


async def _ask(port: Listener, pod: str, target: str = "/state", body: bytes = b"") -> Response:
    named = f"{NAMES.header_pod}: {port.s.namespace}/{pod}\r\n"
    return await port.ask(target, "", "POST" if body else "GET", named, body)


@scenario("NetworkPolicy", "Service", pods=1, disruptive=True, may_skip=True)
async def cut_off(s: Session) -> None:
    """Without its control plane a node fences the pods that may be restored elsewhere, and runs the others."""
    worker = await workers.join(s, "--pod-port", "0", relayed=True)
    here: Obj = {"nodeName": worker.name}
    port = _pod_port(s, worker)
    await s.create("Service", "free", spec={"selector": {"app": "free"}, "ports": [{"port": 80}]})
    policy = {
        "podSelector": {"matchLabels": {"app": "restricted"}},
        "egress": [{}],
        "policyTypes": ["Egress"],
    }
    await s.create("NetworkPolicy", "policy", spec=policy)
    await s.create("Secret", "settings", stringData={"SETTING": "kept"})
    await pods.run_pod(s, "free", {NAMES.ann_topics: "news"}, container=_SETTINGS, **here)
    for name in ("caller", "restricted"):
        pod = await agent.start(s, name, grants=["SERVICE_CALL", "IPC"], **here)
    await s.until("the routes", lambda: pod.ask("http://free/state"), lambda reply: reply.result == 200)
    for name in ("guarded", "rescued"):
        await pods.run_pod(s, name, **here)
        await pods.probe(s, name)
    await pods.snapshot(s, "guarded", worker.name, "?periodic=true")
    await s.patch("Pod", "rescued", metadata={"annotations": {NAMES.ann_checkpoint_interval: "1h"}})
    await s.until("a Checkpoint", lambda: s.items("Checkpoint", "?fieldSelector=status.phase=Saved"))

    worker.link.up.clear()
    s.cleanup.callback(worker.link.up.set)
    for name in ("guarded", "rescued"):
        path = s.path("Node", worker.name, f"proxy/proxy/{s.namespace}/{name}/state")
        await s.until(f"pod {name} to be fenced", partial(s.send, "GET", path), lambda got: got.code != 200)
    for name, expected in (("caller", 200), ("restricted", Errors.TIMEOUT)):
        call = http_call("http://free/state", timeout_ms=60_000 if expected == 200 else 300)
        script = Script(call, ("k32_publish", "news", "x")).reporting()
        found = [one.result for one in script.returned((await _ask(port, name, "/", bytes(script))).data)]
        s.expect(f"call and event of pod {name}", [max(found[0], Errors.TIMEOUT), found[1]], [expected, 1])
    await s.until("both events to arrive", lambda: _ask(port, "free"), lambda got: got.data[20] == 2)
    await s.wait(
        "Pod",
        "rescued",
        "to run on another node",
        lambda pod: node_of(pod) in s.nodes and is_true(pod, "Ready"),
    )
    s.expect("request count of the rescued pod", await workers.count(s, "rescued"), 2)
    old_copy = await s.send("GET", path)
    s.expect(f"its old copy is frozen: {old_copy}", (old_copy.code, b"frozen" in old_copy.data), (503, True))

    worker.link.up.set()
    s.expect("request count of the pod that was only fenced", await workers.count(s, "guarded"), 2)
    await s.until(
        "the node to drop its copy of the rescued pod",
        lambda: s.call("GET", s.path("Node", worker.name, "proxy/stats")),
        lambda stats: "rescued" not in [pod["name"] for pod in stats["pods"]],
    )
    s.expect("request count of the rescued pod afterwards", await workers.count(s, "rescued"), 3)

    # Now connections are refused, so calls fail at once, and a container restarts with the values that it had.
    await worker.link.close()
    server = await outside.serve(s)
    for name, url, expected in (
        ("caller", "http://kubernetes.default/version", Errors.CONNREFUSED),
        ("caller", server.url, Errors.HOSTUNREACH),
        ("restricted", "http://free/", Errors.HOSTUNREACH),
    ):
        script = Script(http_call(url), http_call(url)).reporting()  # the first may find a closed connection
        found = [one.result for one in script.returned((await _ask(port, name, "/", bytes(script))).data)]
        s.expect(f"call of pod {name} to {url}", found[1], expected)
    await _ask(port, "free", "/trap")
    state = await s.until(
        "a restart",
        lambda: _ask(port, "free", "/environment"),
        lambda got: got.code == 200 and got.data[20] == 0,
    )
    s.expect("variable after a restart without the control plane", state.data[52:56], b"kept")


async def _finish_offline(s: Session, worker: workers.Worker, agent_name: str) -> None:
    """Cuts the worker off, and lets an agent succeed. The control plane does not learn of that."""
    uid = uid_of(await s.get("Pod", agent_name))

    async def has_no_stored_spec() -> bool:
        return not any(worker.process.folder.rglob(f"{uid}/spec.json"))

    worker.link.up.clear()
    await _ask(_pod_port(s, worker), agent_name, "/", bytes(Script(("proc_exit", 0))))
    await s.until(f"the node to forget pod {agent_name}", has_no_stored_spec)


@scenario("Service", disruptive=True, may_skip=True)
async def offline_start(s: Session) -> None:
    """After a power cut, pods that nobody would replace start without the control plane, with their settings."""
    worker = await workers.join(s, "--pod-port", "0", relayed=True)
    await s.create("Secret", "settings", stringData={"SETTING": "kept"})
    await s.create("Service", "tied", spec={"selector": {"app": "tied"}, "ports": [{"port": 80}]})
    here: Obj = {"nodeName": worker.name}
    await pods.run_pod(s, "tied", _STAYS, container=_SETTINGS, **here)
    await pods.run_pod(s, "deleted", _STAYS, **here)
    await pods.run_pod(s, "once", _STAYS, restartPolicy="Never", **here)
    await pods.run_pod(s, "guarded", **workers.only_on(worker.name))
    await pods.snapshot(s, "guarded", worker.name, "?periodic=true")
    caller = await agent.start(s, "caller", None, _STAYS, grants=["SERVICE_CALL"], **here)
    await s.until("the routes", lambda: caller.ask("http://tied/count"), lambda reply: reply.result == 200)
    # The node stores its routes when it stops, and the pods' specs stay for the next power cut.
    await worker.shut_down()
    await worker.start()
    for name in ("tied", "deleted", "once", "guarded"):
        await workers.count(s, name)
    await pods.snapshot(s, "guarded", worker.name, "?periodic=true")
    await agent.start(s, "finished", None, _STAYS, restartPolicy="OnFailure", **here)
    port = _pod_port(s, worker)
    await _finish_offline(s, worker, "finished")
    await worker.cut_power()
    await s.call("DELETE", f"{s.path('Pod', 'deleted')}?gracePeriodSeconds=0")

    starting = asyncio.ensure_future(worker.start("--pod-port", str(port.port)))
    s.cleanup.callback(starting.cancel)
    for name in ("tied", "caller", "deleted"):
        await s.until(f"pod {name} to start offline", partial(_ask, port, name), lambda got: got.code == 200)
    script = Script(http_call("http://tied/environment")).reporting()
    (reply,) = script.returned((await _ask(port, "caller", "/", bytes(script))).data)
    s.expect(
        "call and variable without the control plane", (reply.result, reply.buffers[0][52:56]), (200, b"kept")
    )
    await _ask(port, "tied", "/count")
    s.expect(
        "pods that wait",
        [
            name
            for name in ("once", "guarded", "finished")
            if f"{s.namespace}/{name}" in str(await port.ask())
        ],
        [],
    )

    worker.link.up.set()
    await starting
    await containers.restarted(s, "tied")
    s.expect("request count after the join", await workers.count(s, "tied"), 2)
    await s.until("the deleted pod to stop", port.ask, lambda got: "/deleted" not in str(got))


@scenario("Service", pods=1, disruptive=True, may_skip=True)
async def local_ports(s: Session) -> None:
    """The pod port serves programs on the node's computer, but no web page. The kubelet serves only the API server."""
    worker = await workers.join(s, "--ephemeral", "--pod-port", "0")
    port = _pod_port(s, worker)
    s.observe_response("health", 200, await port.ask("/healthz"))
    s.observe_response("no pods", 503, await port.ask())
    s.observe_response("no pods, but a name", 503, await _ask(port, "absent"))
    await agent.start(s, "near", nodeName=worker.name)
    await pods.run_pod(s, "endless", module="endless", nodeName=worker.name)
    s.expect("the only pod", (await port.ask("/a")).data[:7], b"GET /a\n")
    await agent.start(s, "second.one", nodeName=worker.name)
    await agent.start(s, "far")
    # A node reaches only those pods of other nodes that a Service selects.
    await s.create("Service", "far", spec={"selector": {"app": "far"}, "ports": [{"port": 80}]})
    s.observe_response("several pods", 400, await port.ask())
    for name, code in (("near", 200), ("second.one", 200), ("far", 200), ("absent", 503), ("endless", 503)):
        response = await _ask(port, name)
        s.expect(f"HTTP status for pod {name}", response.code, code)
        s.observe(f"pod {name}", response.body if code != 200 else None)
    for name in ("", "A", "-a", "a-", "a-.b", "a..b", "a/b", "a" * 254):
        s.observe_response(f"invalid name {name}", 400, await _ask(port, name))
    s.observe_response(
        "default namespace", 503, await port.ask(headers=f"{NAMES.header_pod}: {s.namespace}\r\n")
    )
    for host, headers, code in (
        ("LOCALHOST:1", "Origin: http://localhost:1\r\nSec-Fetch-Site: Same-Origin\r\n", 200),
        ("[::1]", "", 200),
        ("other.example", "", 403),
        ("localhost", "Origin: http://other.example\r\n", 403),
        ("localhost", "Sec-Fetch-Site: cross-site\r\n", 403),
    ):
        s.observe_response(
            f"{host} with {headers!r}", code, await port.ask("/healthz", host, headers=headers)
        )

    await workers.expect_mutual_tls(s, worker)


@scenario(pods=1, disruptive=True, may_skip=True)
async def slow_control_plane(s: Session) -> None:
    """While the control plane pauses, local subscribers get every event. Others then get the newest reading, and
    every press in order.
    """
    worker = await workers.join(s, relayed=True)
    topics = agent.topics("device.a")
    sensor = await agent.start(s, "sensor", grants=["IPC"], nodeName=worker.name)
    await agent.start(s, "near", None, topics, nodeName=worker.name)
    await agent.start(s, "far", None, topics)
    reports = [f'{{"ok":true,"{name}":{number}}}' for name in ("lux", "presses") for number in range(3)]
    lines = [f"device.a{report}" for report in reports]
    worker.link.up.clear()
    await sensor.run(("k32_publish", "device.a", reports[0]))
    await asyncio.sleep(1.2 * s.side.limits.pod_publish_stall_ms / 1000)
    for report in reports[1:]:
        await sensor.run(("k32_publish", "device.a", report))
    s.expect("events on the node", await containers.logged(s, "near", lines[-1]), ["started", *lines])
    worker.link.up.set()
    # The first one was in flight, and is lost if its request has timed out.
    later = [line for line in await containers.logged(s, "far", lines[-1]) if line != lines[0]]
    s.expect("events on another node", later, ["started", *lines[2:]])


@scenario(disruptive=True, may_skip=True)
async def images(s: Session) -> None:
    """The Node lists each stored module by its digest and by the images that named it, the largest first."""
    worker = await workers.join(s, "--ephemeral")
    expected = []
    for module in ("probe", "saver"):
        await pods.run_pod(s, module, module=module, nodeName=worker.name)
        data = pods.module_bytes(module)
        names = [f"wasm-sha256:{hashlib.sha256(data).hexdigest()}", await pods.image(s, module)]
        expected.append({"names": names, "sizeBytes": len(data)})
    await s.call("POST", s.path("Pod", "saver", "proxy/"))  # new saved state makes the node report at once
    await s.wait(
        "Node", worker.name, f"to list {expected}", lambda node: node["status"]["images"] == expected
    )
