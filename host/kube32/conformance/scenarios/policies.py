"""What the control plane does unasked: the Auto policy, periodic checkpoints and recovery from node loss."""

import signal
from datetime import datetime
from typing import Any

from kube32.conformance import nodes, pods
from kube32.conformance.normalize import without
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import annotation, condition, is_true, labels_of, name_of, node_of

_AUTO = {NAMES.ann_migration: "Auto"}
_FASTEST = {**_AUTO, NAMES.ann_placement: "fastest"}
# The first Checkpoint is taken at once, and no second one replaces it while a scenario uses it.
_HOURLY = {NAMES.ann_checkpoint_interval: "1h"}


@scenario()
async def annotations(s: Session) -> None:
    async def admit(code: int | None, key: str, value: str) -> Any:
        pod = sample(s, "Pod")
        pod["metadata"]["annotations"] = {key: value}
        return await s.compare(f"{key}={value}", code, "POST", f"{s.path('Pod')}?dryRun=All", pod)

    message = (await admit(422, NAMES.ann_checkpoint_interval, "9s"))["message"]
    s.expect(
        "the message names the minimum",
        NAMES.ann_checkpoint_interval in message and "must be 10s or more" in message,
    )
    await admit(201, NAMES.ann_checkpoint_interval, "1m30s")
    for policy in NAMES.migration_policies:
        await admit(201, NAMES.ann_migration, policy)
    for key in (
        NAMES.ann_checkpoint_interval,
        NAMES.ann_migration,
        NAMES.ann_placement,
        NAMES.ann_tick_interval,
    ):
        await admit(422, key, "sometimes")
    for key in (
        NAMES.ann_topics,
        NAMES.ann_wasm_sha256,
        NAMES.ann_wasm_base64,
        "kube32.io/core",
        "kube32.io/migraton",
    ):
        await admit(None, key, "Not valid!")


@scenario()
async def periodic_checkpoints(s: Session) -> None:
    await pods.run_pod(s, "probe", _HOURLY)
    first = await pods.triggered(s, "periodic", "Saved")
    s.observe("Checkpoint", [first["spec"], first["metadata"]["labels"]])
    waiting = sample(s, "Pod")
    waiting["metadata"]["annotations"] = {NAMES.ann_restore_from: name_of(first)}
    await s.call("POST", s.path("Pod"), waiting)
    await s.patch("Pod", "probe", metadata={"annotations": {NAMES.ann_checkpoint_interval: "10s"}})
    seen = {name_of(first)}
    for cause in ("the new interval", "the timer"):
        found = await s.until(
            f"a Checkpoint triggered by {cause}, in addition to the one named by restore-from",
            lambda: s.items("Checkpoint", "?fieldSelector=status.phase=Saved"),
            lambda items: len(items) == 2 and not seen.issuperset(map(name_of, items)),
        )
        seen.update(map(name_of, found))
    await s.get("Checkpoint", name_of(first))
    await s.delete("Pod", name_of(waiting))
    await s.gone("Checkpoint", name_of(first))
    await pods.triggered(s, "periodic", "Saved")
    s.expect("restore count", (await pods.probe(s, "probe")).restores, 0)
    await s.delete("Pod", "probe")
    await s.until(
        "the removal of the pod's Checkpoints", lambda: s.items("Checkpoint"), lambda items: not items
    )


@scenario(nodes=2, disruptive=True)
async def faster_node(s: Session) -> None:
    first, second = s.nodes[:2]
    for name in s.nodes:
        await nodes.restore_afterwards(s, name)
        await nodes.set_speed(s, name, 19 if name == second else 10)
    s.undo_with("DELETE", s.path("Pod"))
    await pods.run_pod(s, "swift", _FASTEST)
    s.expect("restore count while no node is twice as fast", (await pods.probe(s, "swift")).restores, 0)
    await nodes.set_speed(s, second, 20)
    s.observe("spec", (await pods.triggered(s, "placement", "Completed"))["spec"])
    s.expect(
        "node and request count",
        (node_of(await s.get("Pod", "swift")), (await pods.probe(s, "swift")).counter),
        (second, 2),
    )

    # The second pod's migration shows that the controller has seen the new speed.
    await pods.run_pod(s, "witness", _FASTEST, nodeName=second)
    await nodes.set_speed(s, first, 40)
    await s.wait("Pod", "witness", "to migrate", lambda pod: node_of(pod) == first and is_true(pod, "Ready"))
    s.expect("the pod's node during the migration cooldown", node_of(await s.get("Pod", "swift")), second)
    status = await pods.checkpoint(s, "untargeted", "swift", "Completed", action="Move")
    s.expect("node chosen for a migration without a target", status["targetNode"], first)


@scenario(nodes=2, disruptive=True)
async def faster_node_joins_and_leaves(s: Session) -> None:
    """When it stops, the pod goes to the fastest of the nodes that it may run on, despite the cooldown."""
    speeds = dict.fromkeys(s.nodes, 10**6) | {s.nodes[0]: 2, s.nodes[1]: 3}
    for name, mops in speeds.items():
        await nodes.restore_afterwards(s, name)
        await nodes.set_speed(s, name, mops)
    s.undo_with("DELETE", s.path("Pod"))
    allowed = pods.on_nodes(*s.nodes[:2], s.namespace)  # the worker's name
    await pods.run_pod(s, "swift", _FASTEST, affinity=allowed, tolerations=nodes.tolerations(s))
    await pods.probe(s, "swift")
    worker = await nodes.temporary_worker(s)
    await nodes.set_speed(s, worker.name, 100)
    joined = await pods.triggered(s, "placement", "Completed")
    await worker.stop(signal.SIGTERM)
    left = await pods.triggered(s, "eviction", "Completed")
    s.expect(
        "target nodes", [one["status"]["targetNode"] for one in (joined, left)], [worker.name, s.nodes[1]]
    )
    state = await pods.probe(s, "swift")
    s.expect("request count and restore count", (state.counter, state.restores), (2, 2))


@scenario(nodes=2, disruptive=True)
async def memory_pressure(s: Session) -> None:
    """The Auto pod with the largest request leaves, and the next one a minute later."""
    node = s.nodes[0]
    await pods.run_pod(s, "smaller", _AUTO, memory="4Ki")
    await pods.run_pod(s, "very-large", _AUTO, memory="8Ki")
    await pods.run_pod(s, "on-drain", memory="12Ki")

    async def report() -> Any:  # repeated, because the kubelet corrects it
        await nodes.set_condition(s, node, "MemoryPressure", "True")
        return sorted(await s.items("Checkpoint"), key=lambda one: one["metadata"]["creationTimestamp"])

    s.cleanup.push_async_callback(nodes.untainted, s, node)
    s.cleanup.push_async_callback(nodes.set_condition, s, node, "MemoryPressure", "False")
    await s.until("a migration", report)
    found = await s.until(
        "a second migration to complete", report, lambda items: items[1]["status"]["phase"] == "Completed"
    )
    s.expect(
        "order of the migrated pods", [one["spec"]["podName"] for one in found], ["very-large", "smaller"]
    )
    s.expect("triggers", {labels_of(one)[NAMES.label_trigger] for one in found}, {"memory-pressure"})
    first, second = (datetime.fromisoformat(one["metadata"]["creationTimestamp"]) for one in found)
    # Timestamps have whole seconds.
    s.expect(
        "the migrations are at least a minute apart",
        (second - first).total_seconds() >= s.side.limits.pressure_move_ms / 1000 - 1,
    )
    s.expect(
        "pods that remain on the node",
        [name_of(pod) for pod in await s.items("Pod") if node_of(pod) == node],
        ["on-drain"],
    )


@scenario("Deployment", disruptive=True)
async def node_loss(s: Session) -> None:
    """Pods with and without an owner resume from their periodic checkpoints. One whose restore fails restarts."""
    worker = await nodes.temporary_worker(s)
    await pods.run_deployment(s, "web", 1, nodeName=worker.name)
    (owned,) = map(name_of, await s.items("Pod"))
    for name in ("bare", "failing"):
        await pods.run_pod(s, name, nodeName=worker.name)
    await pods.probe(s, "failing", "fail-restores")
    expected = {"bare": (2, 1), owned: (2, 1), "failing": (1, 0)}
    for name in expected:
        await pods.probe(s, name)
        await s.patch("Pod", name, metadata={"annotations": _HOURLY})
    saved = await s.until(
        "a Checkpoint of each pod",
        lambda: s.items("Checkpoint", "?fieldSelector=status.phase=Saved"),
        lambda items: len(items) == len(expected),
    )
    await pods.probe(s, "bare")  # this count is repeated after the restore
    await worker.stop()
    for name, counts in expected.items():
        await s.wait(
            "Pod",
            name,
            "to run on another node",
            lambda pod: (
                node_of(pod) in s.nodes
                and is_true(pod, "Ready")
                and not annotation(pod, NAMES.ann_restore_from)
            ),
        )
        state = await pods.probe(s, name)
        s.expect(f"request count and restore count of pod {name}", (state.counter, state.restores), counts)
    (used,) = (name_of(one) for one in saved if one["spec"]["podName"] == "bare")
    message = (await s.event("bare", "Restored"))["message"]
    s.expect("the Event reports the Checkpoint and its age", used in message and message.endswith(" old"))
    s.expect("type of the MoveFailed Event", (await s.event("failing", "MoveFailed"))["type"], "Warning")
    node = await s.wait(
        "Node", worker.name, "to have at least two taints", lambda obj: len(obj["spec"]["taints"]) > 1
    )
    s.observe("lost node", [without(condition(node, "Ready"), "lastHeartbeatTime"), node["spec"]])
    await pods.move(s, "to-lost", "bare", worker.name, "Failed")
