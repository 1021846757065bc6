"""Live migration on request: what carries over, targets and rollback."""

import asyncio
import re
from datetime import datetime
from typing import Any

from kube32.conformance import nodes, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import DATA, OCTETS, Session
from kube32.conformance.side import Side
from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    annotation,
    is_deleting,
    labels_of,
    name_of,
    node_of,
    uid_of,
    version_of,
)

_LARGE_BYTES = 256 * 1024  # of data/large.wat


async def _arrived(s: Session, name: str) -> Any:
    await s.wait(
        "Pod",
        name,
        "to have no restore-from annotation",
        lambda pod: not annotation(pod, NAMES.ann_restore_from),
    )
    return await pods.ready(s, name)


@scenario(nodes=2, on_node=True)
async def keeps_state(s: Session) -> None:
    """Through every node and back."""
    pod = await pods.run_pod(s, "probe")
    before = await pods.probe(s, "probe")
    for moves, node in enumerate([*s.nodes[1:], s.nodes[0]], 1):
        left = await pods.snapshot(s, "probe", node_of(pod))
        status = await pods.move(s, f"move-{moves}", "probe", node)
        old, pod = pod, await _arrived(s, "probe")
        s.expect(
            "nodeName, targetNode and newPodName of the Checkpoint",
            [status.get(key) for key in ("nodeName", "targetNode", "newPodName")],
            [node_of(old), node, "probe"],
        )
        arrived = await pods.snapshot(s, "probe", node)
        s.expect(
            "globals, tables and channels after the migration",
            (arrived.globals, arrived.tables, arrived.channels),
            (left.globals, left.tables, left.channels),
        )
        s.expect("the migrated pod has a new UID", uid_of(pod) != uid_of(old))
        s.expect(
            "spec and labels of the migrated pod",
            (pod["spec"], labels_of(pod)),
            (old["spec"] | {"nodeName": node}, labels_of(old)),
        )
        s.observe("replacement", without(pod["metadata"], "managedFields"))
        state = await pods.probe(s, "probe", "state")
        s.expect(
            "state of the migrated pod",
            state,
            before._replace(restores=moves, ticks=state.ticks, time_ms=state.time_ms),
        )
        s.expect("the pod's clock does not go back", state.time_ms >= before.time_ms)
        before = await pods.probe(s, "probe")
        s.expect(
            "request count, global counter and channel send result",
            (before.counter, before.global_counter, before.sent),
            (moves + 1, moves + 1, state.sent),
        )
        if moves == 1:
            await pods.observe_event(s, "probe", "Moving")
            moved = await pods.observe_event(s, "probe", "Moved")
            s.expect("the Event reports the downtime", bool(re.search(r"\d+ ms from the freeze", moved)))
    await s.compare("log", 200, "GET", s.path("Pod", "probe", "log"))


@scenario(nodes=2, on_node=True)
async def without_request_handler(s: Session) -> None:
    """Modules with only k32_tick or only k32_event migrate too. They are embedded in their pods."""
    source = (DATA / "probe.wat").read_text(encoding="utf-8")
    for name, other in (("tick", "event"), ("event", "tick")):
        await pods.run_pod(s, name, **pods.inline(re.sub(rf'\(export "k32_(handle|{other})"\)', "", source)))
        await pods.move(s, name, name, s.nodes[1])
        await _arrived(s, name)
        state = pods.state_in(await pods.snapshot(s, name, s.nodes[1]))
        s.expect(f"{name}: init count and restore count", (state.inits, state.restores), (1, 1))
        await s.delete("Pod", name)


@scenario(nodes=2, on_node=True)
async def replacement(s: Session) -> None:
    """One write replaces the pod. It keeps its module although a newer one has the name, and the source stops it."""
    await s.create("Module", s.namespace)
    data, image = s.path("Module", s.namespace, "data"), f"{NAMES.image_prefix}{s.namespace}"
    await s.call("PUT", data, pods.module_bytes("probe"), OCTETS)
    old = await pods.run_pod(s, "probe", container={"image": image})
    await s.call("PUT", data, pods.module_bytes("job"), OCTETS)
    # Timestamps have whole seconds.
    await s.until(
        "the pod to run for one second",
        lambda: pods.probe(s, "probe", "state"),
        lambda state: state.time_ms > 1000,
    )
    path = f"{s.path('Pod')}?watch=1"
    async with (
        s.watch(path) as everywhere,
        s.watch(f"{path}&fieldSelector=spec.nodeName={s.nodes[0]}") as on_source,
        s.watch(f"{path}&fieldSelector=spec.nodeName={s.nodes[1]}") as on_target,
    ):
        await s.create(
            "Checkpoint",
            "move",
            spec={"podName": "probe", "action": "Move", "target": {"nodeName": s.nodes[1]}},
        )
        while uid_of((replaced := await anext(everywhere))["object"]) == uid_of(old):
            s.expect("the pod is replaced without a DELETED watch event", replaced["type"] != "DELETED")
        while (left := await anext(on_source))["type"] != "DELETED":
            pass
        events = (replaced, left, await anext(on_target))
    s.expect(
        "types of the watch events for the migrated pod",
        [event["type"] for event in events],
        ["MODIFIED", "DELETED", "ADDED"],
    )
    s.expect(
        "number of distinct resource versions in the events",
        len({version_of(event["object"]) for event in events}),
        1,
    )
    new = replaced["object"]
    s.observe("replacement", without(new, "managedFields"))
    s.expect("restore-from", annotation(new, NAMES.ann_restore_from), "move")
    s.expect(
        "the new pod has a later creationTimestamp",
        new["metadata"]["creationTimestamp"] > old["metadata"]["creationTimestamp"],
    )
    await pods.in_phase(s, "Checkpoint", "move", "Completed")
    s.expect("restore count", (await pods.probe(s, "probe")).restores, 1)
    await s.until(
        "the source to release the pod's memory",
        lambda: s.call("GET", s.path("Node", s.nodes[0], "proxy/capacity")),
        lambda capacity: f"{s.namespace}/probe" not in capacity["pods"],
    )


@scenario(nodes=2, on_node=True)
async def files_and_configuration(s: Session) -> None:
    """emptyDir files and the values from a ConfigMap travel with the pod."""
    await s.create("ConfigMap", "settings", data={"SETTING": "old."})
    container = {
        "envFrom": [{"configMapRef": {"name": "settings"}}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    await pods.run_pod(s, "probe", container=container, volumes=[{"name": "data", "emptyDir": {}}])
    for command in ("open", "release"):
        await pods.probe(s, "probe", command)
    await s.patch("ConfigMap", "settings", data={"SETTING": "new."})
    await pods.move(s, "move", "probe", s.nodes[1])
    s.expect(
        "environment variable after the migration",
        (await pods.probe(s, "probe", "environment")).setting,
        b"old.",
    )
    s.expect(
        "the snapshot contains the emptyDir file",
        b"file" in (await pods.snapshot(s, "probe", s.nodes[1])).own["FILES"],
    )


def _nodes_with_storage(side: Side) -> list[str]:
    return [node.name for node in side.schedulable if "assets" in node.capacity]


@scenario(only_if=Needs("two nodes with storage", lambda side: len(_nodes_with_storage(side)) > 1))
async def assets(s: Session) -> None:
    """They do not travel: the pod serves those of the node where it runs."""
    source, target = _nodes_with_storage(s.side)[-2:]
    image = (await pods.image(s, "site")).removeprefix(NAMES.image_prefix)
    for node, content in ((source, b"source"), (target, b"target")):
        folder = s.path("Node", node, f"proxy/storage/images/{image}")
        for path in (folder, f"{folder}/index.html"):
            s.undo_with("DELETE", path)
        await s.call("PUT", f"{folder}/index.html", content, OCTETS)
    await pods.run_pod(s, "site", module="site", nodeName=source)
    path = s.path("Pod", "site", "proxy/")
    s.expect(
        "asset served on the source node",
        await s.compare("asset served on the source node", 200, "GET", path),
        "source",
    )
    await s.create(
        "Checkpoint", "move", spec={"podName": "site", "action": "Move", "target": {"nodeName": target}}
    )
    await pods.in_phase(s, "Checkpoint", "move", "Completed")
    s.expect(
        "asset served on the target node",
        await s.compare("asset served on the target node", 200, "GET", path),
        "target",
    )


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
    s.expect("request count and restore count", (state.counter, state.restores), (1, 0))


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
    await pods.run_pod(s, "pinned", nodeSelector={"kubernetes.io/hostname": s.nodes[0]})
    await pods.checkpoint(
        s, "own-selector", "pinned", "Failed", action="Move", target={"nodeSelector": second}
    )
    await s.delete("Pod", "pinned")
    await pods.checkpoint(s, "check", "probe", "Completed", action="Check", target={"nodeName": s.nodes[1]})
    await pods.checkpoint(s, "selector", "probe", "Completed", action="Move", target={"nodeSelector": second})
    s.expect("node of the pod", node_of(await _arrived(s, "probe")), s.nodes[1])
    await s.create("Checkpoint", "anywhere", spec={"podName": "probe", "action": "Move"})
    await pods.in_phase(s, "Checkpoint", "anywhere", "Completed")
    s.expect("the scheduler picks another node", node_of(await s.get("Pod", "probe")) != s.nodes[1])


@scenario(nodes=2)
async def blockers(s: Session) -> None:
    """Those that the control plane finds in the pod's spec."""
    capabilities = ["DISPLAY", "KEYBOARD", "SPEAKER", "SD", "CHIP_TEMP"]
    resources = ["esp32.io/gpio", NAMES.resource_i2c, "hardware.kube32.io/led"]
    grants = {
        "resources": {"limits": {"memory": "4Ki", **dict.fromkeys(resources, "1")}},
        "securityContext": {"capabilities": {"add": capabilities}},
    }
    volumes = [
        {"name": "data", "persistentVolumeClaim": {"claimName": "claim"}},
        {"name": "card", "csi": {"driver": NAMES.volume_driver_sd}},
    ]
    unplaced: Obj = {"nodeName": None, "nodeSelector": {"example.com/nowhere": "true"}}
    await pods.create_pod(s, "grants", container=grants, volumes=volumes, **unplaced)
    await _expect_blocked(
        s,
        "grants",
        *(f"grant {name}" for name in resources),
        *(f"grant capability {name}" for name in capabilities),
        *(f"volume claim {name} on node storage" for name in ("claim", "card")),
    )
    await pods.create_pod(s, "i2c", {NAMES.ann_i2c_device: "addr=0x40"}, **unplaced)
    await _expect_blocked(s, "i2c", "grant kube32.io/i2c-device")
    await pods.create_pod(s, "endless", module="endless", **unplaced)
    await _expect_blocked(s, "endless", "entry point _start runs on its own thread")
    await pods.run_pod(s, "never", {NAMES.ann_migration: "Never"})
    await _expect_blocked(s, "never", "annotation kube32.io/migration: Never")
    await pods.checkpoint(s, "save", "never", "Failed")
    await pods.run_pod(s, "witness", {NAMES.ann_checkpoint_interval: "1h"})
    s.expect(
        "periodically saved pod", (await pods.triggered(s, "periodic", "Saved"))["spec"]["podName"], "witness"
    )


@scenario(nodes=2, on_node=True)
async def blockers_of_the_node(s: Session) -> None:
    """Those that only the kubelet knows."""
    endless = (DATA / "endless.wat").read_text(encoding="utf-8")
    for export in ("_start", "app_main", "main"):
        name = export.strip("_").replace("_", "-")
        await pods.run_pod(s, name, **pods.inline(endless.replace("_start", export)))
        await _expect_blocked(s, name, f"entry point {export} runs on its own thread")
        await s.delete("Pod", name)
    await pods.run_pod(s, "dropped", module="dropping")
    await _expect_blocked(s, "dropped", "dropped data segment 0", "dropped element segment 0")
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    await pods.run_pod(s, "files", container=mount, volumes=[{"name": "data", "emptyDir": {}}])
    for _ in range(2):
        await pods.probe(s, "files", "open")
    await _expect_blocked(s, "files", *(f"open file /data/file (descriptor {number})" for number in range(2)))
    s.expect("request count", (await pods.probe(s, "files")).counter, 1)


async def _expect_blocked(s: Session, name: str, *expected: str) -> None:
    uid = uid_of(await s.get("Pod", name))
    status = await pods.move(s, name, name, s.nodes[1], "Failed")
    s.expect(f"blockers of {name}", sorted(status["blockers"]), sorted(expected))
    message = await pods.observe_event(s, name, "MoveFailed")
    s.expect(f"blockers that the Event of {name} omits", [one for one in expected if one not in message], [])
    s.expect(f"UID of pod {name} after the blocked migration", uid_of(await s.get("Pod", name)), uid)


@scenario(nodes=2, on_node=True)
async def rollback(s: Session) -> None:
    await pods.run_pod(s, "probe")
    await pods.probe(s, "probe")
    await pods.probe(s, "probe", "fail-restores")
    await pods.move(s, "move", "probe", s.nodes[1], "Failed")
    s.expect("node of the pod", node_of(await _arrived(s, "probe")), s.nodes[0])
    s.expect("request count", (await pods.probe(s, "probe")).counter, 2)
    await pods.observe_event(s, "probe", "MoveFailed")
    restored = await pods.observe_event(s, "probe", "Restored")
    s.expect(
        "the Event reports the Checkpoint and its age",
        bool(re.search(r"checkpoint move, \d.* old", restored)),
    )


@scenario(nodes=2, on_node=True)
async def call_outlasts_the_freeze(s: Session) -> None:
    pod = await pods.run_pod(s, "probe", {NAMES.ann_execution_budget: "10m"})
    call = asyncio.create_task(s.send("GET", s.path("Pod", "probe", "proxy/block")))
    try:
        log = s.path("Pod", "probe", "log")
        await s.until(
            "the blocking call to start", lambda: s.call("GET", log), lambda text: "request" in text
        )
        status = await pods.move(s, "move", "probe", s.nodes[1], "Failed")
    finally:
        call.cancel()
        await asyncio.gather(call, return_exceptions=True)
    s.expect("blockers", status["blockers"], ["call k32_handle still running after 10000 ms"])
    s.expect("pod UID after the failed migration", uid_of(await pods.ready(s, "probe")), uid_of(pod))


def _nodes_for_large_pod(side: Side) -> list[str]:
    return [
        node.name
        for node in side.schedulable
        if node.capacity["freeBytes"] - node.capacity.get("podOverheadBytes", 0) >= _LARGE_BYTES
    ]


@scenario(
    only_if=Needs(
        "two nodes that fit a pod larger than the snapshot pool",
        lambda side: side.limits.snapshot_pool_bytes <= _LARGE_BYTES and len(_nodes_for_large_pod(side)) > 1,
    )
)
async def larger_than_the_pool(s: Session) -> None:
    """The snapshot cannot be stored, so the target streams it from the source."""
    target, source = _nodes_for_large_pod(s.side)[:2]
    await pods.run_pod(s, "large", module="large", memory=str(_LARGE_BYTES), nodeName=source)
    status = await pods.move(s, "move", "large", target)
    s.expect("the snapshot is not stored", "sizeBytes" not in status)
    path = s.path("Pod", "large", "proxy/")
    await s.until(
        "the migrated pod to respond", lambda: s.send("GET", path), lambda response: response.code == 200
    )
    s.expect(
        "node of the pod after the migration", (await pods.ready(s, "large"))["spec"]["nodeName"], target
    )


@scenario(
    only_if=Needs(
        "one node that fits a large pod and one that does not",
        lambda side: 0 < len(_nodes_for_large_pod(side)) < len(side.schedulable),
    )
)
async def target_without_capacity(s: Session) -> None:
    large = _nodes_for_large_pod(s.side)
    small = next(name for name in s.nodes if name not in large)
    pod = await pods.run_pod(s, "large", module="large", memory=str(_LARGE_BYTES), nodeName=large[0])
    status = await pods.move(s, "move", "large", small, "Failed")
    s.expect("the refusal names memory", "memory" in status["message"])
    s.expect("pod UID after the refused migration", uid_of(await pods.ready(s, "large")), uid_of(pod))


async def _stalled_migration(s: Session, name: str, source: str) -> None:
    """Starts the migration `name` of a new pod that has counted once, and whose restore hangs on the second node."""
    env = [
        {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
        {"name": f"HANG_{s.nodes[1]}", "value": "true"},
    ]
    await pods.run_pod(s, name, {NAMES.ann_execution_budget: "10m"}, container={"env": env}, nodeName=source)
    await pods.probe(s, name)
    await s.create(
        "Checkpoint", name, spec={"podName": name, "action": "Move", "target": {"nodeName": s.nodes[1]}}
    )
    await pods.in_phase(s, "Checkpoint", name, "Moving")


async def _rolled_back(s: Session, name: str) -> tuple[str, Obj]:
    """The message of a failed migration, and the pod, which must have kept its state."""
    status = (await pods.in_phase(s, "Checkpoint", name, "Failed"))["status"]
    pod = await _arrived(s, name)
    s.expect(f"request count of pod {name}", (await pods.probe(s, name)).counter, 2)
    s.observe(f"message of Checkpoint {name}", status["message"])
    return status["message"], pod


@scenario(nodes=2)
async def cancel(s: Session) -> None:
    await _stalled_migration(s, "probe", s.nodes[0])
    moving = await s.patch("Checkpoint", "probe", spec={"cancel": True})
    s.expect("number of finalizers of a migration in progress", len(moving["metadata"]["finalizers"]), 1)
    undone = await s.send("PATCH", s.path("Checkpoint", "probe"), {"spec": {"cancel": False}})
    s.observe_response("undo the cancellation", 422, undone)
    message, pod = await _rolled_back(s, "probe")
    s.expect(
        "whether the message reports the cancellation, and the pod's node",
        (message.startswith("cancelled"), node_of(pod)),
        (True, s.nodes[0]),
    )


@scenario(nodes=2, disruptive=True)
async def rollback_after_timeout(s: Session) -> None:
    """One pod returns to its source. The other's source is not Ready, so the scheduler binds it. Takes a minute."""
    worker = await nodes.temporary_worker(s)
    await nodes.restore_afterwards(s, s.nodes[1])
    await _stalled_migration(s, "returns", s.nodes[0])
    await _stalled_migration(s, "rescheduled", worker.name)
    await s.patch("Node", s.nodes[1], spec={"unschedulable": True})
    await worker.stop()
    await nodes.set_condition(s, worker.name, "Ready", "False")  # without waiting for its Lease to expire
    message, pod = await _rolled_back(s, "returns")
    s.expect(
        "whether the message reports the timeout, and the pod's node",
        ("60 s" in message, node_of(pod)),
        (True, s.nodes[0]),
    )
    message, pod = await _rolled_back(s, "rescheduled")
    s.expect(
        "the Checkpoint's message reports that the pod waits for the scheduler",
        message.endswith("the pod waits for the scheduler"),
    )
    s.expect("restore count", (await pods.probe(s, "rescheduled")).restores, 1)


@scenario(nodes=2, on_node=True)
async def held_events(s: Session) -> None:
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news"})
    await s.call("POST", f"{pods.kubelet_path(s, 'checkpoint', 'probe')}?leave=frozen")
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/news", b"event", OCTETS)
    await pods.move(s, "move", "probe", s.nodes[1])
    await s.until(
        "the pod to receive the held event",
        lambda: pods.probe(s, "probe", "state"),
        lambda state: state.events == 1,
    )


@scenario(nodes=2)
async def phases_and_retention(s: Session) -> None:
    await pods.run_pod(s, "probe")
    phases: dict[str, None] = {}
    async with s.watch(f"{s.path('Checkpoint')}?watch=1") as events:
        await s.create("Checkpoint", "move", spec={"podName": "probe", "action": "Move"})
        while not phases.keys() & {"Completed", "Failed"}:
            phases[(await anext(events))["object"]["status"]["phase"]] = None
    s.expect("phases of the Checkpoint", list(phases), ["Pending", "Saving", "Moving", "Completed"])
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
    s.expect("request counts", [(await pods.probe(s, name)).counter for name in "ab"], [2, 2])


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
        await s.until(
            "the migration to complete", count_and_read, lambda status: status["phase"] == "Completed"
        )
        await s.patch("Pod", name_of(pod), metadata={"labels": {"last": "event"}})
        while "last" not in labels_of(seen := (await anext(events))["object"]):
            s.expect(
                "pod name and whether it is terminating",
                (name_of(seen), is_deleting(seen)),
                (name_of(pod), False),
            )
    await count_and_read()
    s.expect("request counts", counts, list(range(1, len(counts) + 1)))
    s.expect(
        "ownerReferences of the migrated pod",
        seen["metadata"]["ownerReferences"],
        pod["metadata"]["ownerReferences"],
    )
