"""What the control plane concludes from a node's offer of storage, devices, runtimes and memory."""

import time
from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.node_requests import _running
from kube32.conformance.scenarios.placement import _CLAIM, _create, _place
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import Session
from kube32.contract import CONSTANTS, NAMES
from kube32.model.objects import Obj, annotation, name_of, node_of
from kube32.model.releases import node_version, release_of

_PVC = "PersistentVolumeClaim"


def _using(claim: str) -> Obj:
    return {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}]}


async def _annotate(s: Session, node: stand_ins.StandIn, annotations: Obj) -> None:
    await s.patch("Node", node.name, metadata={"annotations": annotations})


@scenario(_PVC, disruptive=True)
async def flash_storage(s: Session) -> None:
    """Flash is the last choice for a claim, and limits the capacity that the claim shows."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    flash = {NAMES.ann_storage: "true", NAMES.ann_flash_storage: str(CONSTANTS.flash_storage_bytes)}
    await _annotate(s, a, flash)
    await s.create(_PVC, "data", spec=_CLAIM)
    await _place(s, "without a claim", a)
    await _place(s, "with a claim", b, **_using("data"))
    await pods.observe_event(s, "data", "ProvisioningSucceeded")

    async def shows(size: str) -> None:
        await s.wait(
            _PVC, "data", f"to show {size}", lambda got: got["status"]["capacity"]["storage"] == size
        )

    await _annotate(s, b, flash)
    await shows("184Ki")
    await _annotate(s, b, {NAMES.ann_flash_storage: None})
    await shows("1Mi")


@scenario(_PVC, disruptive=True)
async def missing_claim(s: Session) -> None:
    """A pod gets no warning about a claim that is about to be created for it."""
    await stand_ins.stand_ins(s, "a")
    began = time.monotonic()
    await _create(s, "pod", volumes=[{"name": "v", "ephemeral": {"volumeClaimTemplate": {"spec": _CLAIM}}}])
    await s.wait("Pod", "pod", "to be bound", node_of)
    await pods.observe_event(s, "pod", "Scheduled")
    if 1000 * (time.monotonic() - began) < 2 * s.side.limits.claim_wait_ms:  # after that a warning is right
        s.expect("warnings", await s.items("Event", "?fieldSelector=reason=FailedScheduling"), [])


@scenario(disruptive=True)
async def version_window(s: Session) -> None:
    """A node outside the window gets no pods. One inside it gets those whose imports it has."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    major, minor = release_of(node_version(s.side.nodes[0].obj)) or (0, 0)

    async def run(node: stand_ins.StandIn, version: str) -> None:
        await s.call(
            "PATCH",
            s.path("Node", node.name, "status"),
            {"status": {"nodeInfo": {"kubeletVersion": version}}},
        )

    on_a: Obj = {"nodeSelector": {"zone": "a"}}
    outside = "more than one minor release"
    for step, version, expected in (
        ("one release ahead", f"v{major}.{minor + 1}.0", a),
        ("two releases ahead", f"v{major}.{minor + 2}.0", outside),
        ("another major release", f"v{major + 1}.{minor}.0", outside),
        ("a fleet's node", f"v1.33.0+kube32.{major}.{minor}.0", a),
        ("one release behind", f"v{major}.{minor - 1}.9", a),
    ):
        await run(a, version)
        await _place(s, step, expected, **on_a)
    recent: Obj = {"metadata": {"annotations": {NAMES.ann_min_release: f"{major}.{minor}"}}}
    await _place(s, "new imports", "needed an update", **on_a, **recent)
    await run(b, f"v{major}.{minor}.0")
    await _place(s, "new imports on an updated node", b, **recent)

    await run(a, f"v{major}.{minor - 2}.0")
    await _place(s, "two releases behind", outside, "waiting", **on_a)
    await run(a, f"v{major}.{minor}.0")
    await s.wait("Pod", "waiting", "to be bound after the update", node_of)


@scenario(disruptive=True)
async def shared_devices(s: Session) -> None:
    """A node offers only the devices that it lists."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    await _annotate(s, a, {NAMES.ann_capabilities: "KEYBOARD"})
    await _annotate(s, b, {NAMES.ann_capabilities: "DISPLAY"})
    for name, node in (("KEYBOARD", a), ("DISPLAY", b)):
        await _place(s, name, node, container={"securityContext": {"capabilities": {"add": [name]}}})
    for cause, resource in (("speaker", "hardware.kube32.io/speaker"), ("esp32.io/spi", "esp32.io/spi")):
        await _place(s, resource, cause, container={"resources": {"limits": {resource: "1"}}})


@with_kubelets("a", "b")
async def arriving_pods(s: Session, source: ScriptedKubelet, target: ScriptedKubelet) -> None:
    """A pod that awaits its snapshot counts against its own node's memory, until that node reports it."""
    await pods.run_pod(s, "probe")
    size = (await pods.checkpoint(s, "saved", "probe", "Saved"))["footprint"]["memoryBytes"]
    await _running(s, "pod", source)
    source.replies |= {"blockers": (200, {"blockers": []}), "footprint": (200, {"memoryBytes": size})}
    capacity: Obj = {"limits": {}, "pods": {}, "freeBytes": 2 * size - 1}
    target.replies["capacity"] = (200, capacity)

    async def run_check() -> Any:
        await s.delete("Checkpoint", "check")
        spec = {"podName": "pod", "action": "Check", "target": {"nodeName": target.name}}
        await s.create("Checkpoint", "check", spec=spec)
        return (await pods.in_phase(s, "Checkpoint", "check", "Completed", "Failed"))["status"]

    async def check(step: str, phase: str) -> None:
        """It is repeated, because the control plane does not wait for a slow node."""
        await s.until(f"a {phase} check ({step})", run_check, lambda status: status["phase"] == phase)

    for name, node, phase in (("elsewhere", source, "Completed"), ("arriving", target, "Failed")):
        await stand_ins.create_pod(
            s, name, {"annotations": {NAMES.ann_restore_from: "saved"}}, nodeName=node.name
        )
        await check(name, phase)
    capacity["pods"][f"{s.namespace}/arriving"] = size
    await check("reported", "Completed")


async def _with_snapshot(s: Session, node: ScriptedKubelet, scheduler: str | None = None) -> None:
    """The node gets a pod, for which it sends the snapshot of a real probe."""
    probe = await pods.run_pod(s, "probe")
    snapshot = await s.send("POST", pods.kubelet_path(s, "checkpoint", "probe"))
    node.replies |= {"checkpoint": (200, snapshot.data), "footprint": (200, {"memoryBytes": 1})}
    metadata = {"annotations": probe["metadata"]["annotations"]}
    await _running(
        s, "pod", node, metadata, container={"image": await pods.image(s)}, schedulerName=scheduler
    )


@with_kubelets("a")
async def no_target(s: Session, node: ScriptedKubelet) -> None:
    """An evicted pod that fits nowhere waits with its state, and cannot be migrated meanwhile."""
    await _with_snapshot(s, node)
    await s.patch("Node", node.name, spec={"unschedulable": True})
    await s.call("POST", s.path("Pod", "pod", "eviction"), {"metadata": {"name": "pod"}})
    event = await s.event("pod", "WaitsForNode")
    (eviction,) = await s.items("Checkpoint")
    # The migration ends only if the snapshot would survive a restart of the control plane.
    await pods.triggered(s, "eviction", "Saved" if eviction["status"].get("dataLasts") else "Moving")
    s.observe("Event", event["message"])
    await stand_ins.has_condition(s, "Pod", "pod", "PodScheduled", "Unschedulable")
    await pods.move(s, "meanwhile", "pod", node.name, "Failed")
    await s.patch("Node", node.name, spec={"unschedulable": None})
    pod = await s.wait("Pod", "pod", "to be bound", node_of)
    s.expect("its Checkpoint", annotation(pod, NAMES.ann_restore_from), name_of(eviction))


async def _set_ready(s: Session, node: ScriptedKubelet, *, is_ready: bool) -> None:
    status = {"conditions": [{"type": "Ready", "status": str(is_ready)}]}
    await s.call("PATCH", s.path("Node", node.name, "status"), {"status": status})


@with_kubelets("a", "b")
async def source_returns(s: Session, source: ScriptedKubelet, target: ScriptedKubelet) -> None:
    """A pod that has lost both nodes of its migration goes back when its source does, without a scheduler."""
    await _with_snapshot(s, source, scheduler="example")
    await s.create(
        "Checkpoint", "move", spec={"podName": "pod", "action": "Move", "target": {"nodeName": target.name}}
    )
    await pods.in_phase(s, "Checkpoint", "move", "Moving")
    await s.wait("Pod", "pod", "to be bound to the target", lambda pod: node_of(pod) == target.name)
    await _set_ready(s, source, is_ready=False)
    await stand_ins.set_status(s, "pod", phase="Failed", reason="Refused")
    await s.wait("Pod", "pod", "to be unbound", lambda pod: not node_of(pod))
    await _set_ready(s, source, is_ready=True)
    await s.wait("Pod", "pod", "to be bound to the source", lambda pod: node_of(pod) == source.name)
    s.observe("message", (await s.get("Checkpoint", "move"))["status"]["message"])
