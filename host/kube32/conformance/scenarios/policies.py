"""What the control plane does unasked: the Auto policy, periodic checkpoints and recovery from node loss."""

from typing import Any

from kube32.conformance import nodes, pods
from kube32.conformance.normalize import without
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import STRATEGIC, Session
from kube32.contract import NAMES
from kube32.formats.objects import condition, is_true, name_of, node_of

_AUTO = {NAMES.ann_migration: "Auto"}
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
            f"a Checkpoint for {cause} beside the one that restore-from names",
            lambda: s.items("Checkpoint", "?fieldSelector=status.phase=Saved"),
            lambda items: len(items) == 2 and not seen.issuperset(map(name_of, items)),
        )
        seen.update(map(name_of, found))
    await s.get("Checkpoint", name_of(first))
    await s.delete("Pod", name_of(waiting))
    await s.gone("Checkpoint", name_of(first))
    await pods.triggered(s, "periodic", "Saved")
    s.expect("restores", (await pods.probe(s, "probe")).restores, 0)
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
    fastest = {**_AUTO, NAMES.ann_placement: "fastest"}
    s.cleanup.push_async_callback(s.send, "DELETE", s.path("Pod"))
    await pods.run_pod(s, "swift", fastest)
    s.expect("restores below twice the speed", (await pods.probe(s, "swift")).restores, 0)
    await nodes.set_speed(s, second, 20)
    s.observe("spec", (await pods.triggered(s, "placement", "Completed"))["spec"])
    s.expect(
        "node and count",
        (node_of(await s.get("Pod", "swift")), (await pods.probe(s, "swift")).counter),
        (second, 2),
    )

    # The second pod's migration shows that the controller has seen the new speed.
    await pods.run_pod(s, "witness", fastest, nodeName=second)
    await nodes.set_speed(s, first, 40)
    await s.wait("Pod", "witness", "to migrate", lambda pod: node_of(pod) == first and is_true(pod, "Ready"))
    s.expect("node during the cooldown", node_of(await s.get("Pod", "swift")), second)
    status = await pods.checkpoint(s, "untargeted", "swift", "Completed", action="Move")
    s.expect("target of a migration without one", status["targetNode"], first)


@scenario(nodes=2, disruptive=True)
async def memory_pressure(s: Session) -> None:
    node = s.nodes[0]
    await pods.run_pod(s, "large", _AUTO, memory="8Ki")
    await pods.run_pod(s, "small", _AUTO, memory="4Ki")
    await pods.run_pod(s, "largest-on-drain", memory="12Ki")

    async def report(status: str) -> Any:
        patch = {"status": {"conditions": [{"type": "MemoryPressure", "status": status}]}}
        await s.call("PATCH", s.path("Node", node, "status"), patch, STRATEGIC)
        return await s.items("Checkpoint")

    s.cleanup.push_async_callback(nodes.untainted, s, node)
    s.cleanup.push_async_callback(report, "False")
    await s.until("a migration", lambda: report("True"))  # repeated, because the kubelet corrects it
    await report("False")  # or the next pod would leave a minute later
    s.observe("pod", (await pods.triggered(s, "memory-pressure", "Completed"))["spec"]["podName"])
    s.expect(
        "pods that left", [name_of(pod) for pod in await s.items("Pod") if node_of(pod) != node], ["large"]
    )


@scenario(disruptive=True)
async def node_loss(s: Session) -> None:
    worker = await nodes.temporary_worker(s)
    await pods.run_pod(s, "probe", nodeName=worker.name)
    await pods.probe(s, "probe")
    await s.patch("Pod", "probe", metadata={"annotations": _HOURLY})
    saved = await pods.triggered(s, "periodic", "Saved")
    await worker.stop()
    await s.wait(
        "Pod", "probe", "to be restored", lambda pod: node_of(pod) in s.nodes and is_true(pod, "Ready")
    )
    state = await pods.probe(s, "probe")
    s.expect("count and restores", (state.counter, state.restores), (2, 1))
    s.expect(
        "the Event names the Checkpoint", name_of(saved) in (await s.event("probe", "Restored"))["message"]
    )
    node = await s.wait("Node", worker.name, "to be tainted", lambda obj: len(obj["spec"]["taints"]) > 1)
    s.observe("lost node", [without(condition(node, "Ready"), "lastHeartbeatTime"), node["spec"]])
    await pods.move(s, "to-lost", "probe", worker.name, "Failed")
