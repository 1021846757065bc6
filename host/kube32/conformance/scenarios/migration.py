"""Live migration on request: what carries over, targets, blockers and rollback."""

import asyncio
from datetime import datetime
from typing import Any

from kube32.conformance import pods
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Side
from kube32.contract import NAMES
from kube32.formats.objects import annotation, is_deleting, labels_of, name_of, node_of, uid_of

_LARGE_BYTES = 256 * 1024  # of data/large.wat


async def _arrived(s: Session, name: str) -> Any:
    await s.wait("Pod", name, "to lose restore-from", lambda pod: not annotation(pod, NAMES.ann_restore_from))
    return await pods.ready(s, name)


@scenario(nodes=2, on_node=True)
async def keeps_state(s: Session) -> None:
    """Through every node and back."""
    pod = await pods.run_pod(s, "probe")
    before = await pods.probe(s, "probe")
    for moves, node in enumerate([*s.nodes[1:], s.nodes[0]], 1):
        await pods.move(s, f"move-{moves}", "probe", node)
        old, pod = pod, await _arrived(s, "probe")
        s.expect("a new UID", uid_of(pod) != uid_of(old))
        s.expect(
            "spec and labels",
            (pod["spec"], labels_of(pod)),
            (old["spec"] | {"nodeName": node}, labels_of(old)),
        )
        s.observe("replacement", without(pod["metadata"], "managedFields"))
        state = await pods.probe(s, "probe", "state")
        s.expect("state", state, before._replace(restores=moves, ticks=state.ticks, time_ms=state.time_ms))
        s.expect("the clock continues", state.time_ms >= before.time_ms)
        before = await pods.probe(s, "probe")
        s.expect(
            "count, global and channel",
            (before.counter, before.global_counter, before.sent),
            (moves + 1, moves + 1, state.sent),
        )
        if moves == 1:
            await pods.observe_event(s, "probe", "Moving")
            await pods.observe_event(s, "probe", "Moved")
    await s.compare("log", 200, "GET", s.path("Pod", "probe", "log"))


@scenario(nodes=2, on_node=True)
async def restart_starts_afresh(s: Session) -> None:
    await pods.run_pod(s, "probe", nodeName=s.nodes[1])
    await pods.probe(s, "probe")
    await pods.move(s, "move", "probe", s.nodes[0])
    await _arrived(s, "probe")
    await s.send("GET", s.path("Pod", "probe", "proxy/trap"))
    await s.wait(
        "Pod", "probe", "to restart", lambda pod: pod["status"]["containerStatuses"][0]["restartCount"]
    )
    await pods.ready(s, "probe")
    state = await pods.probe(s, "probe")
    s.expect("count and restores", (state.counter, state.restores), (1, 0))


@scenario(nodes=2, on_node=True)
async def followed_log(s: Session) -> None:
    """It continues on each new node, without repeating the lines that the pod brought along."""
    await pods.run_pod(s, "probe")
    path = f"{s.path('Pod', 'probe', 'log')}?follow=true"
    async with await s.side.client.raw("GET", path, timeout_s=s.settings.timeout_s) as stream:
        chunks, log = stream.chunks(), b""
        for moves, node in enumerate((s.nodes[1], s.nodes[0]), 1):
            await pods.move(s, f"move-{moves}", "probe", node)
            await pods.probe(s, "probe", "log")
            while log.count(b"request\n") < moves:
                log += await anext(chunks)
    s.expect("log", log, b"started\nrequest\nrequest\n")


@scenario(nodes=2)
async def targets(s: Session) -> None:
    await pods.run_pod(s, "probe")
    await pods.move(s, "same-node", "probe", s.nodes[0], "Failed")
    await pods.observe_event(s, "probe", "MoveFailed")
    await pods.move(s, "unknown-node", "probe", "conformance-absent", "Failed")
    await pods.move(s, "unknown-pod", "absent", s.nodes[1], "Failed")
    nowhere, second = {"example.com/nowhere": "true"}, {"kubernetes.io/hostname": s.nodes[1]}
    await pods.checkpoint(s, "no-match", "probe", "Failed", action="Move", target={"nodeSelector": nowhere})
    await pods.checkpoint(s, "check", "probe", "Completed", action="Check", target={"nodeName": s.nodes[1]})
    await pods.checkpoint(s, "selector", "probe", "Completed", action="Move", target={"nodeSelector": second})
    s.expect("node", node_of(await _arrived(s, "probe")), s.nodes[1])
    await s.create("Checkpoint", "anywhere", spec={"podName": "probe", "action": "Move"})
    await pods.in_phase(s, "Checkpoint", "anywhere", "Completed")
    s.expect("the scheduler picks another node", node_of(await s.get("Pod", "probe")) != s.nodes[1])


@scenario(nodes=2)
async def blockers(s: Session) -> None:
    grants = {
        "resources": {
            "limits": {
                "memory": "4Ki",
                "hardware.kube32.io/led": "1",
                "esp32.io/gpio": "1",
                NAMES.resource_i2c: "1",
            }
        },
        "securityContext": {"capabilities": {"add": ["DISPLAY", "KEYBOARD", "SPEAKER", "SD", "CHIP_TEMP"]}},
    }
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    unplaced = {"nodeName": None, "nodeSelector": {"example.com/nowhere": "true"}}
    await pods.create_pod(s, "grants", container=grants, volumes=volumes, **unplaced)
    await pods.run_pod(s, "never", {NAMES.ann_migration: "Never"})
    await pods.run_pod(s, "endless", module="endless")
    for name, count in (("grants", 9), ("never", 1), ("endless", 1)):
        uid = uid_of(await s.get("Pod", name))
        status = await pods.move(s, name, name, s.nodes[1], "Failed")
        s.expect(f"blockers of {name}", len(status["blockers"]), count)
        await pods.observe_event(s, name, "MoveFailed")
        s.expect(f"{name} stays", uid_of(await s.get("Pod", name)), uid)
    await pods.checkpoint(s, "save", "never", "Failed")


@scenario(nodes=2, on_node=True)
async def rollback(s: Session) -> None:
    await pods.run_pod(s, "probe")
    await pods.probe(s, "probe")
    await pods.probe(s, "probe", "fail-restores")
    await pods.move(s, "move", "probe", s.nodes[1], "Failed")
    s.expect("node", node_of(await _arrived(s, "probe")), s.nodes[0])
    s.expect("count", (await pods.probe(s, "probe")).counter, 2)
    await pods.observe_event(s, "probe", "MoveFailed")
    await s.event("probe", "Restored")


@scenario(nodes=2, on_node=True)
async def call_outlasts_the_freeze(s: Session) -> None:
    pod = await pods.run_pod(s, "probe", {NAMES.ann_execution_budget: "10m"})
    call = asyncio.create_task(s.send("GET", s.path("Pod", "probe", "proxy/block")))
    try:
        log = s.path("Pod", "probe", "log")
        await s.until("the call", lambda: s.call("GET", log), lambda text: "request" in text)
        status = await pods.move(s, "move", "probe", s.nodes[1], "Failed")
    finally:
        call.cancel()
        await asyncio.gather(call, return_exceptions=True)
    s.expect("blockers", status["blockers"], ["call k32_handle still running after 10000 ms"])
    s.expect("the pod stays", uid_of(await pods.ready(s, "probe")), uid_of(pod))


def _nodes_for_large_pod(side: Side) -> list[str]:
    return [
        node.name
        for node in side.schedulable
        if node.capacity["freeBytes"] - node.capacity.get("podOverheadBytes", 0) >= _LARGE_BYTES
    ]


@scenario(
    only_if=lambda side: (
        side.limits.snapshot_pool_bytes <= _LARGE_BYTES and len(_nodes_for_large_pod(side)) > 1
    )
)
async def larger_than_the_pool(s: Session) -> None:
    """The snapshot cannot be stored, so the pod continues on its node."""
    target, source = _nodes_for_large_pod(s.side)[:2]
    pod = await pods.run_pod(s, "large", module="large", memory=str(_LARGE_BYTES), nodeName=source)
    await pods.move(s, "move", "large", target, "Failed")
    path = s.path("Pod", "large", "proxy/")
    await s.until("a response", lambda: s.send("GET", path), lambda response: response.code == 200)
    s.expect("the pod stays", uid_of(await pods.ready(s, "large")), uid_of(pod))


@scenario(nodes=2, disruptive=True)
async def rollback_after_timeout(s: Session) -> None:
    """Occupies the target node for a minute."""
    await pods.run_pod(s, "probe", {NAMES.ann_execution_budget: "10m"})
    await pods.probe(s, "probe")
    await pods.probe(s, "probe", "hang-restores")
    await pods.move(s, "move", "probe", s.nodes[1], "Failed")
    s.expect("node", node_of(await _arrived(s, "probe")), s.nodes[0])
    s.expect("count", (await pods.probe(s, "probe")).counter, 2)


@scenario(nodes=2, on_node=True)
async def held_events(s: Session) -> None:
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news"})
    await s.call("POST", f"{pods.kubelet_path(s, 'checkpoint', 'probe')}?leave=frozen")
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/news", b"event", OCTETS)
    await pods.move(s, "move", "probe", s.nodes[1])
    await s.until("the event", lambda: pods.probe(s, "probe", "state"), lambda state: state.events == 1)


@scenario(nodes=2)
async def phases_and_retention(s: Session) -> None:
    await pods.run_pod(s, "probe")
    phases: dict[str, None] = {}
    async with s.watch(f"{s.path('Checkpoint')}?watch=1") as events:
        await s.create("Checkpoint", "move", spec={"podName": "probe", "action": "Move"})
        while not phases.keys() & {"Completed", "Failed"}:
            phases[(await anext(events))["object"]["status"]["phase"]] = None
    s.expect("phases", list(phases), ["Pending", "Saving", "Moving", "Completed"])
    await pods.checkpoint(s, "save", "probe", "Saved")
    saved = await s.wait("Checkpoint", "save", "to have an expiry", lambda obj: obj["status"]["expiresAt"])
    s.expect("labels of a user's Checkpoint", labels_of(saved), {})
    start, end = map(
        datetime.fromisoformat, (saved["metadata"]["creationTimestamp"], saved["status"]["expiresAt"])
    )
    s.expect("hours until the expiry", round((end - start).total_seconds() / 3600), 1)


@scenario(nodes=2)
async def concurrent(s: Session) -> None:
    """Snapshots wait for each other."""
    for name, node in zip("ab", s.nodes, strict=False):
        await pods.run_pod(s, name, nodeName=node)
        await pods.probe(s, name)
    await asyncio.gather(pods.move(s, "a", "a", s.nodes[1]), pods.move(s, "b", "b", s.nodes[0]))
    s.expect("counts", [(await pods.probe(s, name)).counter for name in "ab"], [2, 2])


@scenario("Deployment", "Service", nodes=2)
async def of_a_deployment(s: Session) -> None:
    """The Deployment has one pod at every step, and its Service loses no request."""
    await pods.run_deployment(s, "web", 1)
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
    (pod,) = await s.items("Pod")
    counts = [(await pods.probe(s, "web", kind="Service")).counter]

    async def count_and_read() -> Any:
        counts.append((await pods.probe(s, "web", kind="Service")).counter)
        return (await s.get("Checkpoint", "move"))["status"]

    async with s.watch(f"{s.path('Pod')}?watch=1") as events:
        await s.create("Checkpoint", "move", spec={"podName": name_of(pod), "action": "Move"})
        await s.until("the migration", count_and_read, lambda status: status["phase"] == "Completed")
        await s.patch("Pod", name_of(pod), metadata={"labels": {"last": "event"}})
        while "last" not in labels_of(seen := (await anext(events))["object"]):
            s.expect("pod and its termination", (name_of(seen), is_deleting(seen)), (name_of(pod), False))
    await count_and_read()
    s.expect("counts", counts, list(range(1, len(counts) + 1)))
    s.expect("owners", seen["metadata"]["ownerReferences"], pod["metadata"]["ownerReferences"])
