"""A node's kubelet: the pod lifecycle, logs, and the checkpoint and thaw endpoints."""

import asyncio
import base64
import hashlib
import time

from kube32.conformance import pods
from kube32.conformance._conditions import Needs
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Node, Side
from kube32.conformance.tables import observe_table
from kube32.contract import K32S, NAMES
from kube32.formats import k32s
from kube32.model.footprint import ANY_NODE
from kube32.model.objects import annotation, condition, is_true, spec_of

_MARGIN_BYTES = 2048
_TICK_MS = 100


@scenario(on_node=True)
async def status(s: Session) -> None:
    node = await s.get("Node", s.nodes[0])
    conditions = {row["type"]: row for row in node["status"]["conditions"]}
    s.observe("conditions", [conditions[name] for name in ("Ready", "MemoryPressure")])
    s.expect(
        "the node reports its interpreter speed", float(annotation(node, NAMES.ann_interp_mops) or 0) > 0
    )
    await s.compare("health", 200, "GET", s.path("Node", s.nodes[0], "proxy/healthz"))
    await s.compare("unknown endpoint", 404, "GET", s.path("Node", s.nodes[0], "proxy/nothing"))


def _small_nodes(side: Side) -> list[Node]:
    """Those with a fixed pool that a pod of one page or less can fill up to the pressure threshold."""
    return [
        node
        for node in side.schedulable
        if not node.limits.node_memory_virtual
        and 2 * _MARGIN_BYTES <= _bytes_before_pressure(node) <= K32S.page_bytes
        and side.subject in ("", node.name)
    ]


def _bytes_before_pressure(node: Node) -> int:
    free = node.capacity["freeBytes"] - node.capacity["podOverheadBytes"]
    return int(free - node.limits.node_memory_pressure_bytes)


@scenario(
    on_node=True,
    disruptive=True,
    only_if=Needs(
        "a node that one small pod puts under memory pressure", lambda side: bool(_small_nodes(side))
    ),
)
async def memory_pressure(s: Session) -> None:
    node = _small_nodes(s.side)[0]
    s.undo_with("DELETE", s.path("Pod"))

    async def reports(pressure: bool) -> None:
        found = await s.wait(
            "Node",
            node.name,
            f"to report MemoryPressure={pressure} and update its taints",
            lambda obj: is_true(obj, "MemoryPressure") == bool(spec_of(obj).get("taints")) == pressure,
        )
        s.observe("condition and taints", [condition(found, "MemoryPressure"), spec_of(found).get("taints")])

    for name, excess in (("too-large", _MARGIN_BYTES), ("fits", -_MARGIN_BYTES)):
        await pods.run_pod(s, name, memory=str(_bytes_before_pressure(node) + excess), nodeName=node.name)
        if excess < 0:
            await pods.run_pod(s, "another", nodeName=node.name)
        await reports(True)
        await s.delete("Pod", "another" if excess < 0 else name)
        await reports(False)


@scenario(on_node=True)
async def request_pod(s: Session) -> None:
    created_at = time.monotonic()
    s.observe("pod", without(await pods.run_pod(s, "probe"), "managedFields"))
    clock_ms = (await pods.probe(s, "probe", "state")).time_ms
    s.expect("the clock starts with the pod", 0 < clock_ms <= (time.monotonic() - created_at) * 1000 + 1)
    await observe_table(s, "Pod", "probe")
    s.expect("request counts", [(await pods.probe(s, "probe")).counter for _ in range(3)], [1, 2, 3])
    await s.until(
        "the pod to run k32_tick", lambda: pods.probe(s, "probe", "state"), lambda state: state.ticks
    )
    await pods.observe_event(s, "probe", "Started")
    log = s.path("Pod", "probe", "log")
    for query in ("", "tailLines=0", "limitBytes=3", "timestamps=true"):
        await s.compare(f"log?{query}", 200, "GET", f"{log}?{query}")
    for query in ("previous=true", "container=other", "tailLines=many"):
        await s.compare(f"log?{query}", 400, "GET", f"{log}?{query}")
    async with await s.side.client.raw("GET", f"{log}?follow=true", timeout_s=s.settings.timeout_s) as stream:
        await s.delete("Pod", "probe")
        s.expect("followed log", await stream.read(), b"started\n")


@scenario(on_node=True)
async def exit_codes(s: Session) -> None:
    for module, phase in (("job", "Succeeded"), ("failing", "Failed")):
        await pods.create_pod(s, module, module=module, restartPolicy="Never")
        s.observe(module, (await pods.in_phase(s, "Pod", module, phase))["status"])
        await observe_table(s, "Pod", module)
    await pods.run_pod(s, "trap", restartPolicy="Never")
    s.observe(
        "HTTP status of a request that traps", (await s.send("GET", s.path("Pod", "trap", "proxy/trap"))).code
    )
    s.observe("trap", without((await pods.in_phase(s, "Pod", "trap", "Failed"))["status"], "message"))


@scenario(on_node=True)
async def modules(s: Session) -> None:
    wasm, name = pods.module_bytes("job"), s.namespace
    await s.create("Module", name)
    path = s.path("Module", name, "data")
    await s.compare("download of a Module without data", 404, "GET", path)
    await s.compare("upload of invalid WebAssembly", 422, "PUT", path, b"not a module", OCTETS)
    await s.compare("wrong content type", 415, "PUT", path, wasm)
    await s.compare("upload", 200, "PUT", path, wasm, OCTETS)
    s.expect("download", (await s.send("GET", path)).data, wasm)
    await observe_table(s, "Module", name)
    inline = {NAMES.ann_wasm_base64: base64.b64encode(wasm).decode()}
    container = {"image": f"{NAMES.image_inline}job"}
    s.observe(
        "inline", await pods.create_pod(s, "inline", inline, container=container, restartPolicy="Never")
    )
    await pods.in_phase(s, "Pod", "inline", "Succeeded")


@scenario(on_node=True)
async def freeze_and_thaw(s: Session) -> None:
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news", NAMES.ann_tick_interval: f"{_TICK_MS}ms"})
    before = await pods.probe(s, "probe")
    checkpoint, thaw = (pods.kubelet_path(s, endpoint, "probe") for endpoint in ("checkpoint", "thaw"))
    await s.call("POST", checkpoint)
    await s.compare("thaw after leave=running", 404, "POST", thaw)

    frozen = await s.send("POST", f"{checkpoint}?leave=frozen")
    snapshot = k32s.decode(frozen.data, limits=ANY_NODE)
    for header, expected in (
        ("Content-Type", K32S.content_type),
        ("Content-Length", len(frozen.data)),
        (K32S.headers["image_sha256"], hashlib.sha256(pods.module_bytes("probe")).hexdigest()),
        (K32S.headers["snapshot_sha256"], frozen.data[-K32S.trailer_bytes :].hex()),
        (K32S.headers["pod_time_ms"], snapshot.pod_time_ms),
    ):
        s.expect(header, frozen.headers.get(header), str(expected))
    s.expect(
        "bytes and pages of a memory smaller than one page",
        (snapshot.memory_bytes, snapshot.memory_pages),
        (4096, 1),
    )
    s.observe("sections", [repr(part) for part in (snapshot.globals, snapshot.tables, snapshot.channels)])
    await s.wait("Pod", "probe", "to be not Ready", lambda pod: not is_true(pod, "Ready"))
    refused = await s.send("GET", s.path("Node", s.nodes[0], f"proxy/proxy/{s.namespace}/probe/count"))
    s.observe_response("request while frozen", 503, refused)
    s.expect("Retry-After", refused.headers.get("Retry-After"), "1")
    held = s.side.limits.pod_held_events
    topic = s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/news")
    for number in range(1, held + 3):
        s.observe(f"event {number}", await s.call("POST", topic, bytes([number]), OCTETS))
    await pods.observe_event(s, "probe", "EventDropped")
    await s.call("POST", f"{checkpoint}?leave=running")  # must not end a freeze that it did not begin
    await asyncio.sleep(10 * _TICK_MS / 1000)  # for a clock or ticks that wrongly continue
    s.expect(
        "a second snapshot of the frozen pod is identical",
        (await s.send("POST", f"{checkpoint}?leave=frozen")).data == frozen.data,
    )

    thawed_at = time.monotonic()
    s.expect("thaw", await s.compare("thaw", 200, "POST", thaw), {"thawed": True})
    await pods.ready(s, "probe")
    after = await pods.probe(s, "probe")
    most_ms = (time.monotonic() - thawed_at) * 1000 + _TICK_MS
    s.expect(
        "counts of requests, held events and restores",
        (after.counter, after.events, after.restores),
        (2, held, 0),
    )
    s.expect("number of the last delivered event", after.last_event, held)
    s.expect(
        "the snapshot's pod time is between the times before and after the freeze",
        before.time_ms <= snapshot.pod_time_ms <= after.time_ms,
    )
    s.expect("the clock stops during a freeze", after.time_ms - snapshot.pod_time_ms <= most_ms)
    s.expect(
        "ticks stop during a freeze", after.ticks - pods.state_in(snapshot).ticks <= most_ms / _TICK_MS + 1
    )


@scenario(on_node=True)
async def checkpoint_refusals(s: Session) -> None:
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    await pods.run_pod(s, "probe", container=mount, volumes=[{"name": "data", "emptyDir": {}}])
    path = pods.kubelet_path(s, "checkpoint", "probe")
    for step, absent in (
        ("unknown pod", pods.kubelet_path(s, "checkpoint", "absent")),
        ("unknown container", f"{path}-other"),
        ("thaw of an unknown pod", pods.kubelet_path(s, "thaw", "absent")),
    ):
        s.expect(step, (await s.compare(step, 404, "POST", absent))["reason"], "NotFound")
    for query in ("leave=other", "timeoutMs=0", "timeoutMs=60001"):
        await s.compare(query, 400, "POST", f"{path}?{query}")
    await pods.probe(s, "probe", "open")
    refusal = await s.compare("checkpoint of a pod with an open file", 409, "POST", path)
    s.expect(
        "reason and blockers of the refusal",
        (refusal["reason"], refusal["blockers"]),
        ("NotMovable", ["open file /data/file (descriptor 0)"]),
    )
    await pods.checkpoint(s, "blocked", "probe", "Failed")
    await pods.observe_event(s, "probe", "CheckpointFailed")
    await pods.probe(s, "probe", "release")
    await pods.checkpoint(s, "released", "probe", "Saved")
    await pods.run_pod(s, "endless", module="endless")
    await s.compare(
        "checkpoint of a pod with a running entry point",
        409,
        "POST",
        pods.kubelet_path(s, "checkpoint", "endless"),
    )


@scenario(on_node=True)
async def opted_out(s: Session) -> None:
    """The node itself refuses every snapshot of a pod with kube32.io/migration: Never."""
    await pods.run_pod(s, "probe", {NAMES.ann_migration: "Never"})
    path, blockers = pods.kubelet_path(s, "checkpoint", "probe"), ["annotation kube32.io/migration: Never"]
    for query in ("leave=running", "leave=frozen&force=true", "leave=frozen&checkpoint=a&uid=b"):
        refusal = await s.compare(query, 409, "POST", f"{path}?{query}")
        s.expect(f"refusal of {query}", (refusal["reason"], refusal["blockers"]), ("NotMovable", blockers))
    s.expect(
        "blockers", (await s.call("GET", pods.kubelet_path(s, "blockers", "probe")))["blockers"], blockers
    )
    s.expect("request count", (await pods.probe(s, "probe")).counter, 1)


@scenario(on_node=True)
async def freeze_timeout(s: Session) -> None:
    await pods.run_pod(s, "probe")
    path = f"{pods.kubelet_path(s, 'checkpoint', 'probe')}?timeoutMs=1"
    done = asyncio.Event()

    async def keep_busy() -> None:
        while not done.is_set():
            await s.send("GET", s.path("Pod", "probe", "proxy/wait"))

    async def freeze() -> None:
        try:
            response = await s.until(
                "a freeze to time out", lambda: s.send("POST", path), lambda r: b"k32_handle" in r.data
            )
            s.observe_response("checkpoint during a long call", 504, response)
            s.expect(
                "reason and blockers of the refusal",
                (response.body["reason"], response.body["blockers"]),
                ("Timeout", ["call k32_handle still running after 1 ms"]),
            )
            patient = await pods.snapshot(s, "probe", query="?timeoutMs=60000")
            s.expect("in-call flag in a snapshot that waited for the call", pods.state_in(patient).in_call, 0)
        finally:
            done.set()

    await asyncio.gather(keep_busy(), freeze())
    s.expect("request count", (await pods.probe(s, "probe")).counter, 1)
