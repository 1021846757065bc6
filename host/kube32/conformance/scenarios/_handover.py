"""How the control plane copies saved state between nodes and returns programs. The scenario plays the kubelets."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.placement import _create
from kube32.conformance.scenarios.recovery import _waiting
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import Session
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
