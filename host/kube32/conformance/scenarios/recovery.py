"""What the control plane does when a node cannot start a pod. That node has no kubelet: the scenario reports for it."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance._conditions import Needs
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import StandIn
from kube32.contract import NAMES, text
from kube32.model.objects import Obj, annotation, is_true, name_of, node_of, uid_of


def _waiting(reason: str, message: str = "a message", cause: str = "") -> Obj:
    return {
        "containerStatuses": [{"name": "main", "state": {"waiting": {"reason": reason, "message": message}}}],
        **_cause(cause),
    }


def _restore_error(message: str, cause: str = "") -> Obj:
    state = {"terminated": {"exitCode": 128, "reason": "RestoreError", "message": message}}
    return {"phase": "Failed", "containerStatuses": [{"name": "main", "state": state}], **_cause(cause)}


def _cause(reason: str) -> Obj:
    return (
        {"conditions": [{"type": "PodReadyToStartContainers", "status": "False", "reason": reason}]}
        if reason
        else {}
    )


async def _in_transit(s: Session, name: str, target: StandIn) -> None:
    await s.create(
        "Checkpoint", name, spec={"podName": "probe", "action": "Move", "target": {"nodeName": target.name}}
    )
    await pods.in_phase(s, "Checkpoint", name, "Moving")


async def _replaced(s: Session, pod: Obj, status: Obj) -> Any:
    """Reports a status for a pod, and returns its replacement."""
    await stand_ins.set_status(s, pod, **status)
    return await s.wait("Pod", name_of(pod), "to be replaced", lambda found: uid_of(found) != uid_of(pod))


@scenario(disruptive=True, pods=1)
async def rollbacks(s: Session) -> None:
    """Whatever stops the target, the pod returns with its state. Meanwhile nobody can end the migration."""
    (target,) = await stand_ins.stand_ins(s, "a")
    await pods.run_pod(s, "probe", tolerations=stand_ins.tolerations(s))
    troubles: dict[str, tuple[str, Obj]] = {
        "failed": ("Pod", {"phase": "Failed", "reason": "Refused"}),
        "no-memory": ("Pod", _waiting("OutOfmemory")),
        "no-input": ("Pod", _waiting("CreateContainerConfigError", cause=text.causes.input_missing())),
        "not-ready": ("Node", {"conditions": [{"type": "Ready", "status": "False"}]}),
    }
    for count, (name, (kind, status)) in enumerate(troubles.items(), 1):
        await _in_transit(s, name, target)
        if count == 1:
            path = s.path("Checkpoint", name, "status")
            for phase in ("Saving", "Failed"):
                await s.compare(f"set the phase {phase}", 409, "PATCH", path, {"status": {"phase": phase}})
            kept = await s.send(
                "PATCH", s.path("Pod", "probe"), {"metadata": {"annotations": {NAMES.ann_restore_from: None}}}
            )
            s.expect(
                "restore-from is kept",
                (annotation(kept.body, NAMES.ann_restore_from), len(kept.warnings)),
                (name, 1),
            )
            await s.compare(
                "evict", 201, "POST", s.path("Pod", "probe", "eviction"), {"metadata": {"name": "probe"}}
            )
        await s.call(
            "PATCH", s.path(kind, "probe" if kind == "Pod" else target.name, "status"), {"status": status}
        )
        s.observe(
            name, (await pods.in_phase(s, "Checkpoint", name, "Failed", "Completed"))["status"]["message"]
        )
        pod = await s.wait(
            "Pod",
            "probe",
            "to return",
            lambda pod: is_true(pod, "Ready") and not annotation(pod, NAMES.ann_restore_from),
        )
        s.expect(
            f"node and request count after {name}",
            (node_of(pod), (await pods.probe(s, "probe")).counter),
            (s.nodes[0], count),
        )
    await pods.move(s, "to-not-ready", "probe", target.name, "Failed")
    await s.compare(
        "cancel too late", 422, "PATCH", s.path("Checkpoint", "failed"), {"spec": {"cancel": True}}
    )
    over = {"annotations": {NAMES.ann_restore_from: "failed"}}
    await s.compare(
        "replace from a failed Checkpoint", 409, "POST", s.path("Pod", "probe", "replacement"), over
    )


@scenario(disruptive=True, pods=1)
async def deleted_in_transit(s: Session) -> None:
    (target,) = await stand_ins.stand_ins(s, "a")
    await pods.run_pod(s, "probe", tolerations=stand_ins.tolerations(s))
    await _in_transit(s, "move", target)
    await s.create("Checkpoint", "queued", spec={"podName": "probe"})
    await s.call("DELETE", s.path("Pod", "probe"))
    for name in ("move", "queued"):
        s.observe(
            name, (await pods.in_phase(s, "Checkpoint", name, "Failed", "Completed"))["status"]["message"]
        )


@scenario(disruptive=True, pods=1)
async def restores(s: Session) -> None:
    """A pod keeps its snapshot if another node may restore it, and starts without one that is unusable."""
    node, _ = await stand_ins.stand_ins(s, "a", "b")
    await pods.run_pod(s, "probe")
    await pods.checkpoint(s, "saved", "probe", "Saved")
    owner = await s.create("ConfigMap", "owner")
    reference = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "owner",
        "uid": uid_of(owner),
        "controller": True,
    }
    metadata = {"annotations": {NAMES.ann_restore_from: "saved"}, "ownerReferences": [reference]}
    place: Obj = {
        "nodeName": node.name,
        "nodeSelector": {"conformance": s.namespace},
        "tolerations": stand_ins.tolerations(s),
    }
    for name, (status, keeps) in {
        "limit": (_restore_error("a limit", text.causes.node_limit()), True),
        "trap": (_restore_error("a trap", text.causes.restore_trapped()), True),
        "no-memory": (_waiting("OutOfmemory"), True),
        "damaged": (_restore_error("damaged", text.causes.invalid_snapshot()), False),
    }.items():
        new = await _replaced(s, await stand_ins.create_pod(s, name, metadata, **place), status)
        expected = ("", "saved") if keeps else (node.name, None)
        s.expect(
            f"node and Checkpoint of {name}",
            (node_of(new), annotation(new, NAMES.ann_restore_from)),
            expected,
        )
        await pods.observe_event(s, name, "MoveFailed")
    await s.call("DELETE", s.path("Checkpoint", "saved"))
    s.expect(
        "a deleted Checkpoint stays for the pods that await it",
        bool((await s.get("Checkpoint", "saved"))["metadata"]["finalizers"]),
    )
    await s.call("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
    await s.gone("Checkpoint", "saved")


@scenario(disruptive=True, pods=1)
async def lost_runs(s: Session) -> None:
    """A pod whose node has lost its run resumes from its periodic checkpoint, or restarts if it has none."""
    (node,) = await stand_ins.stand_ins(s, "a")
    hourly = {NAMES.ann_checkpoint_interval: "1h"}
    await pods.run_pod(s, "probe", hourly)
    saved = name_of(await pods.triggered(s, "periodic", "Saved"))
    moved = await s.call("POST", s.path("Pod", "probe", "replacement"), {"nodeName": node.name})
    new = await _replaced(s, moved, _waiting("Restoring"))
    s.expect(
        "node and Checkpoint", (node_of(new), annotation(new, NAMES.ann_restore_from)), (node.name, saved)
    )
    await s.patch("Pod", "probe", metadata={"annotations": {NAMES.ann_restore_from: None}})
    early = await s.items("Event", "?fieldSelector=reason=CheckpointDeleted")
    s.expect("warnings while the checkpoint exists", early, [])
    await s.compare("delete the only periodic checkpoint", 200, "DELETE", s.path("Checkpoint", saved))
    await pods.observe_event(s, "probe", "CheckpointDeleted")
    new = await _replaced(s, new, _waiting("Restoring"))
    s.expect(
        "node and Checkpoint", (node_of(new), annotation(new, NAMES.ann_restore_from)), (node.name, None)
    )
    await pods.observe_event(s, "probe", "StateLost")


@scenario("Deployment", disruptive=True)
async def full_nodes(s: Session) -> None:
    """A replica that its node has no memory for is bound to another, unless its template names the node."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    found = {}
    for app, place in (
        ("pinned", {"nodeName": a.name}),
        ("free", {"nodeSelector": {"conformance": s.namespace}}),
    ):
        template = stand_ins.template(app, schedulerName=None, tolerations=stand_ins.tolerations(s), **place)
        await s.create(
            "Deployment", app, spec={"selector": {"matchLabels": {"app": app}}, "template": template}
        )
        (found[app],) = await stand_ins.active_pods(s, app, 1, lambda pods: node_of(pods[0]))
    await stand_ins.set_status(s, found["pinned"], **_waiting("OutOfmemory"))
    new = await _replaced(s, found["free"], _waiting("OutOfmemory"))
    s.expect("nodes of the replica", [node_of(found["free"]), node_of(new)], [b.name, a.name])
    s.expect(
        "UID of the pinned pod", uid_of(await s.get("Pod", name_of(found["pinned"]))), uid_of(found["pinned"])
    )
    for app in found:
        await s.delete("Deployment", app)


@scenario(
    disruptive=True,
    only_if=Needs(
        "a control plane that keeps at most 32 finished migrations",
        lambda side: side.limits.finished_moves <= 32,
    ),
)
async def retention(s: Session) -> None:
    """The oldest finished Checkpoint is deleted when there are too many, unless it is kept."""
    spec = {"podName": "absent", "action": "Check"}
    await s.create("Checkpoint", "kept", metadata={"annotations": {NAMES.ann_keep: "true"}}, spec=spec)
    for number in range(s.side.limits.finished_moves + 1):
        await s.create("Checkpoint", f"check-{number}", spec=spec)
        await pods.in_phase(s, "Checkpoint", f"check-{number}", "Failed")
    await s.gone("Checkpoint", "check-0")
    s.expect("remaining Checkpoints", len(await s.items("Checkpoint")), s.side.limits.finished_moves + 1)
