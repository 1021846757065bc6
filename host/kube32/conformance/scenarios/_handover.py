"""How the control plane copies saved state between nodes and returns programs. The scenario plays the kubelets."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.placement import _create
from kube32.conformance.scenarios.recovery import _waiting
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import Session, manifest
from kube32.contract import NAMES
from kube32.model import state_records
from kube32.model.objects import annotation, is_deleting, name_of, node_of, uid_of
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload


async def _store(
    s: Session, node: ScriptedKubelet, workload: Workload, generation: int, value: bytes
) -> None:
    """The node lists this record, and sends it between those of other workloads."""
    other = StateRecord(Workload(f"{workload.path}-other", "-"), 99, bytes(200))
    record = StateRecord(workload, generation, value)
    node.replies["savedStates"] = (200, state_records.join([other, record, other]))
    status = {"volumesInUse": [f"{NAMES.saved_state_prefix}{workload.path}/{generation}"]}
    await s.call("PATCH", s.path("Node", node.name, "status"), {"status": status})


def _take_writes(node: ScriptedKubelet) -> list[tuple[int, bytes]]:
    """The first generation and value since the last call, if any. A stalled control plane copies again."""
    bodies = [one.body for one in node.requests("savedStates") if one.method == "PUT"]
    node.received.clear()
    return [(one.generation, one.value) for one in map(state_records.parse, bodies[:1]) if one]


async def _schedule(s: Session, name: str, node: ScriptedKubelet) -> tuple[Any, ...]:
    """Returns what the node got before the pod, and which node has newer state."""
    await s.send("DELETE", f"{s.path('Pod', name)}?gracePeriodSeconds=0")
    await _create(s, name, nodeSelector={"kubernetes.io/hostname": node.name})
    pod = await s.wait("Pod", name, "to be bound", node_of)
    return _take_writes(node), annotation(pod, NAMES.ann_newer_state_on)


async def _set_ready(s: Session, node: str, status: str) -> None:
    patch = {"status": {"conditions": [{"type": "Ready", "status": status}]}}
    await s.call("PATCH", s.path("Node", node, "status"), patch)


async def _deploy(s: Session, name: str, home: str, replicas: int = 1) -> Any:
    template = stand_ins.template(name, nodeName=home, tolerations=stand_ins.tolerations(s))
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    s.delete_afterwards("Deployment", name)
    return await s.create("Deployment", name, metadata={"labels": {NAMES.label_project: name}}, spec=spec)


@with_kubelets("a", "b")
async def newest_copy(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """The highest generation wins, unless the workload has run on another node since."""
    workload = Workload(f"{s.namespace}/pods/pod", "-")
    await _store(s, a, workload, 5, b"of a")
    await _store(s, b, workload, 2, b"of b")
    s.expect("on the node with the newest copy", await _schedule(s, "pod", a), ([], None))
    s.expect("on another node", await _schedule(s, "pod", b), ([(6, b"of a")], None))
    await s.call("DELETE", f"{s.path('Pod', 'pod')}?gracePeriodSeconds=0")
    await _store(s, b, workload, 6, b"of b")
    await stand_ins.create_pod(s, "pod", nodeName=a.name)
    s.expect("a pod with a nodeName is warned", b.name in await pods.observe_event(s, "pod", "StaleState"))
    await stand_ins.set_ready(s, "pod")
    s.expect("after it has run there", await _schedule(s, "pod", a), ([(7, b"of a")], None))
    a.replies["savedStates"] = (200, b"")
    s.expect("after that node has lost its copy", await _schedule(s, "pod", a), ([(7, b"of b")], None))


@with_kubelets("a", "b")
async def missed_copy(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """A copy that could not be read is delivered later, unless the workload has saved another value since."""
    for name, value, expected in (("idle", b"old", b"newest"), ("saving", b"changed", b"changed")):
        workload = Workload(f"{s.namespace}/pods/{name}", "-")
        await _store(s, a, workload, 5, b"newest")
        await _store(s, b, workload, 2, b"old")
        a.replies["savedStates"] = (404, {})
        s.expect(f"{name}: without the copy", await _schedule(s, name, b), ([], a.name))
        await pods.observe_event(s, name, "StaleState")
        await _store(s, a, workload, 5, b"newest")
        await _store(s, b, workload, 2, value)
        s.expect(f"{name}: the next pod", await _schedule(s, name, b), ([(6, expected)], None))


@with_kubelets("a", "b")
async def rollout(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """A program's old pod stops before its state is copied, and the new pod waits for its node and the copy."""
    workload = Workload(f"{s.namespace}/deployments/app", uid_of(await _deploy(s, "app", a.name)))
    (old,) = await stand_ins.active_pods(s, "app", 1)
    await stand_ins.set_ready(s, old)
    await _store(s, a, workload, 0, b"early")
    await _store(s, b, workload, 3, b"stale")
    await _set_ready(s, b.name, "False")
    await s.patch("Deployment", "app", spec={"template": {"spec": {"nodeName": b.name}}})
    await pods.observe_event(s, "app", "WaitsForState")
    s.expect("the old pod runs meanwhile", list(map(is_deleting, await s.items("Pod"))), [False])
    await _set_ready(s, b.name, "True")
    await s.wait("Pod", name_of(old), "to be deleted", is_deleting)
    s.expect("pods while it stops", len(await s.items("Pod")), 1)
    a.replies["savedStates"] = (500, {})
    await s.call("DELETE", f"{s.path('Pod', name_of(old))}?gracePeriodSeconds=0")

    async def reads() -> int:
        return len(a.requests("savedStates"))

    await s.until("a read that fails", reads)
    await _store(s, a, workload, 0, b"last")
    (new,) = await stand_ins.active_pods(s, "app", 1)
    s.expect("the new pod's node and state", (node_of(new), _take_writes(b)), (b.name, [(4, b"last")]))


@with_kubelets("a", "b")
async def scheduled_rollout(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """Outside a project too, the old pod stops first if the scheduler chooses another node for the new one."""
    selectors = [{"kubernetes.io/hostname": node.name} for node in (a, b)]
    template = stand_ins.template(
        "app", schedulerName=None, nodeSelector=selectors[0], tolerations=stand_ins.tolerations(s)
    )
    spec = {"selector": {"matchLabels": {"app": "app"}}, "template": template}
    s.delete_afterwards("Deployment", "app")
    workload = Workload(
        f"{s.namespace}/deployments/app", uid_of(await s.create("Deployment", "app", spec=spec))
    )
    (old,) = await stand_ins.active_pods(s, "app", 1, lambda found: node_of(found[0]) == a.name)
    await stand_ins.set_ready(s, old)
    await _store(s, a, workload, 0, b"early")
    await s.patch("Deployment", "app", spec={"template": {"spec": {"nodeSelector": selectors[1]}}})
    await s.wait("Pod", name_of(old), "to be deleted", is_deleting)
    await _store(s, a, workload, 0, b"last")
    await s.call("DELETE", f"{s.path('Pod', name_of(old))}?gracePeriodSeconds=0")
    await stand_ins.active_pods(s, "app", 1, lambda found: node_of(found[0]) == b.name)
    s.expect("the new pod's state", _take_writes(b), [(1, b"last")])


@with_kubelets("a", "b")
async def moved_deployment_waits(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """A Deployment that a user moves away from a node that is down gets no pod until that node is back."""
    workload = Workload(f"{s.namespace}/deployments/app", "deleted")
    await _store(s, a, workload, 0, b"only")
    b.replies["savedStates"] = (200, b"")
    await _set_ready(s, a.name, "False")
    await _deploy(s, "app", b.name)
    await pods.observe_event(s, "app", "FailedScheduling")
    s.expect("pods meanwhile", await s.items("Pod"), [])
    await _set_ready(s, a.name, "True")
    await stand_ins.active_pods(s, "app", 1)
    (write, *_) = (one.body for one in b.requests("savedStates") if one.method == "PUT")
    s.expect("the copy keeps the uid that saved it", write.partition(b" ")[2], b"deleted 1\nonly")


@with_kubelets("a", "b")
async def moved_device_waits(s: Session, a: ScriptedKubelet, b: ScriptedKubelet) -> None:
    """A Device does not start without its value, unless an annotation gives that up."""
    await _store(s, a, Workload(f"{s.namespace}/devices/meter", "deleted"), 0, b"only")
    await _set_ready(s, a.name, "False")
    await s.create("Device", "meter", spec={"driver": "number", "nodeName": b.name})
    pod = await s.wait("Pod", "meter-driver", "to exist", uid_of)
    await s.patch(
        "Pod", "meter-driver", spec={"tolerations": pod["spec"]["tolerations"] + stand_ins.tolerations(s)}
    )
    advice = f"{NAMES.ann_newer_state_on}={a.name}"
    await s.wait(
        "Device", "meter", "to name the remedy", lambda device: advice in device["status"]["message"]
    )
    s.expect("node meanwhile", node_of(await s.get("Pod", "meter-driver")), "")
    await s.patch("Device", "meter", metadata={"annotations": {NAMES.ann_newer_state_on: a.name}})
    pod = await s.wait("Pod", "meter-driver", "to be bound", node_of)
    s.expect("the node with newer state", annotation(pod, NAMES.ann_newer_state_on), a.name)


_FILES = [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}]


async def _create_claim(s: Session, node: str) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Ki"}}}
    s.undo_with("PATCH", s.path("PersistentVolumeClaim", "files"), {"metadata": {"finalizers": None}})
    await s.create(
        "PersistentVolumeClaim", "files", metadata={"annotations": {NAMES.ann_selected_node: node}}, spec=spec
    )


@scenario("PersistentVolumeClaim", disruptive=True)
async def files_on_another_node(s: Session) -> None:
    """A pod that names its node does not start without the files of its PVC, unless the PVC allows that."""
    holder, other = await stand_ins.stand_ins(s, "a", "b")
    await _create_claim(s, holder.name)
    path = s.path("Pod") + "?dryRun=All"

    def pod_on(node: str) -> Any:
        return manifest("Pod", "pod", spec=stand_ins.template("pod", nodeName=node, volumes=_FILES)["spec"])

    await s.compare("on another node", 403, "POST", path, pod_on(other.name))
    s.expect("on the PVC's node", (await s.send("POST", path, pod_on(holder.name))).code, 201)
    allowed = {"annotations": {NAMES.ann_without_files_on: other.name}}
    await s.patch("PersistentVolumeClaim", "files", metadata=allowed)
    s.expect("on a node that the PVC names", (await s.send("POST", path, pod_on(other.name))).code, 201)


@scenario("Deployment", "PersistentVolumeClaim", disruptive=True)
async def stays_with_a_stopping_worker(s: Session) -> None:
    """A pod that cannot migrate is not evicted from a stopping worker if its replacement could run only there."""
    node, _ = await stand_ins.stand_ins(s, "a", "b")
    await _create_claim(s, node.name)
    await s.patch("Node", node.name, metadata={"annotations": {NAMES.ann_left: "true"}})
    for app, code, options in (
        ("files", 409, {"volumes": _FILES}),
        ("selected", 409, {"nodeSelector": {"kubernetes.io/hostname": node.name}}),
        ("free", 201, {"nodeSelector": {"conformance": s.namespace}}),
    ):
        template = stand_ins.template(app, **options)
        template["metadata"]["annotations"] = {NAMES.ann_migration: "Never"}
        s.delete_afterwards("Deployment", app)
        await s.create(
            "Deployment", app, spec={"selector": {"matchLabels": {"app": app}}, "template": template}
        )
        (name,) = map(name_of, await stand_ins.active_pods(s, app, 1))
        request = {"metadata": {"name": name}}
        await s.call("POST", s.path("Pod", name, "binding"), request | {"target": {"name": node.name}})
        await stand_ins.set_ready(s, name)
        response = await s.send("POST", s.path("Pod", name, "eviction") + "?dryRun=All", request)
        s.expect(f"eviction of {app}", response.code, code)


@scenario("Deployment", disruptive=True)
async def blocked_return(s: Session) -> None:
    """A displaced program reports why it cannot return. If it crashes where it is, it restarts at home."""
    home, other = await stand_ins.stand_ins(s, "a", "b")
    await _deploy(s, "app", home.name)
    name = name_of((await stand_ins.active_pods(s, "app", 1))[0])
    s.normalize.generated(name, "app")
    await home.set_taint({"key": "busy", "effect": "NoSchedule"})
    await s.call("POST", s.path("Pod", name, "replacement"), {"nodeName": other.name})
    await stand_ins.set_ready(s, name)
    s.observe("blocked", (await s.event(name, "ReturnBlocked"))["message"])
    await stand_ins.set_status(s, name, **_waiting("CrashLoopBackOff"))
    await home.set_taint(None)
    s.observe("restart", (await s.event(name, "RestartingAtHome"))["message"])
    await stand_ins.active_pods(s, "app", 1, lambda found: node_of(found[0]) == home.name)
