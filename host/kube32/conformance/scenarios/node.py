"""A node's kubelet: the pod lifecycle, logs, and the checkpoint and thaw endpoints."""

import asyncio
import base64
import hashlib

from kube32.conformance import pods
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.tables import observe_table
from kube32.contract import K32S, NAMES
from kube32.formats import k32s
from kube32.formats.footprint import ANY_NODE
from kube32.formats.objects import annotation, is_true


@scenario(on_node=True)
async def status(s: Session) -> None:
    node = await s.get("Node", s.nodes[0])
    conditions = {row["type"]: row for row in node["status"]["conditions"]}
    s.observe("conditions", [conditions[name] for name in ("Ready", "MemoryPressure")])
    s.expect("interpreter speed", float(annotation(node, NAMES.ann_interp_mops) or 0) > 0)
    await s.compare("health", 200, "GET", s.path("Node", s.nodes[0], "proxy/healthz"))
    await s.compare("unknown endpoint", 404, "GET", s.path("Node", s.nodes[0], "proxy/nothing"))


@scenario(on_node=True)
async def request_pod(s: Session) -> None:
    s.observe("pod", without(await pods.run_pod(s, "probe"), "managedFields"))
    await observe_table(s, "Pod", "probe")
    s.expect("counts", [(await pods.probe(s, "probe")).counter for _ in range(3)], [1, 2, 3])
    await s.until("a tick", lambda: pods.probe(s, "probe", "state"), lambda state: state.ticks)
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
    s.observe("response to a trap", (await s.send("GET", s.path("Pod", "trap", "proxy/trap"))).code)
    s.observe("trap", without((await pods.in_phase(s, "Pod", "trap", "Failed"))["status"], "message"))


@scenario(on_node=True)
async def modules(s: Session) -> None:
    wasm, name = pods.module_bytes("job"), s.namespace
    await s.create("Module", name)
    path = s.path("Module", name, "data")
    await s.compare("without data", 404, "GET", path)
    await s.compare("not a module", 422, "PUT", path, b"not a module", OCTETS)
    await s.compare("wrong type", 415, "PUT", path, wasm)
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
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news"})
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
    s.expect("memory below one page", (snapshot.memory_bytes, snapshot.memory_pages), (4096, 1))
    s.observe("sections", [repr(part) for part in (snapshot.globals, snapshot.tables, snapshot.channels)])
    await s.wait("Pod", "probe", "to be not Ready", lambda pod: not is_true(pod, "Ready"))
    refused = await s.send("GET", s.path("Node", s.nodes[0], f"proxy/proxy/{s.namespace}/probe/count"))
    s.observe_response("request while frozen", 503, refused)
    s.expect("Retry-After", refused.headers.get("Retry-After"), "1")
    held = s.side.limits.pod_held_events
    for _ in range(held + 2):
        await s.call("POST", s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/news"), b"event", OCTETS)
    s.expect(
        "the same snapshot again", (await s.send("POST", f"{checkpoint}?leave=frozen")).data == frozen.data
    )

    await s.compare("thaw", 200, "POST", thaw)
    await pods.ready(s, "probe")
    after = await pods.probe(s, "probe")
    s.expect("count, held events and restores", (after.counter, after.events, after.restores), (2, held, 0))
    s.expect("clock", before.time_ms <= snapshot.pod_time_ms <= after.time_ms)


@scenario(on_node=True)
async def checkpoint_refusals(s: Session) -> None:
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    await pods.run_pod(s, "probe", container=mount, volumes=[{"name": "data", "emptyDir": {}}])
    path = pods.kubelet_path(s, "checkpoint", "probe")
    await s.compare("unknown pod", 404, "POST", pods.kubelet_path(s, "checkpoint", "absent"))
    await s.compare("unknown container", 404, "POST", f"{path}-other")
    for query in ("leave=other", "timeoutMs=0", "timeoutMs=60001"):
        await s.compare(query, 400, "POST", f"{path}?{query}")
    await pods.probe(s, "probe", "open")
    await s.compare("open file", 409, "POST", path)
    await pods.checkpoint(s, "blocked", "probe", "Failed")
    await pods.observe_event(s, "probe", "CheckpointFailed")
    await pods.probe(s, "probe", "release")
    await pods.checkpoint(s, "released", "probe", "Saved")
    await pods.run_pod(s, "endless", module="endless")
    await s.compare("entry point", 409, "POST", pods.kubelet_path(s, "checkpoint", "endless"))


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
                "a timeout", lambda: s.send("POST", path), lambda r: b"k32_handle" in r.data
            )
            s.observe_response("during a long call", 504, response)
        finally:
            done.set()

    await asyncio.gather(keep_busy(), freeze())
    s.expect("count", (await pods.probe(s, "probe")).counter, 1)
