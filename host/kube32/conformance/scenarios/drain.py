"""Evictions and `kubectl drain`: pods that can migrate do, with their state. Only the scenario's pods are evicted."""

import asyncio
import signal
import time

from kube32.conformance import nodes, pods
from kube32.conformance.errors import Unmet
from kube32.conformance.kubectl import kubectl, started, timeout_flag
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, is_deleting, name_of, node_of
from kube32.system import processes

_NEVER = {NAMES.ann_migration: "Never"}


async def _drain_command(s: Session) -> list[str]:
    await nodes.restore_afterwards(s, s.nodes[0])
    return ["drain", s.nodes[0], f"--pod-selector=conformance={s.namespace}", timeout_flag(s)]


def _eviction(name: str) -> Obj:
    return {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}


async def _evict(s: Session, name: str, code: int = 201) -> None:
    await s.compare(f"evict {name}", code, "POST", s.path("Pod", name, "eviction"), _eviction(name))


async def _places(s: Session) -> dict[str, str]:
    return {name_of(pod): node_of(pod) for pod in await s.items("Pod")}


async def _protect(s: Session, app: str) -> None:
    """Creates a budget that allows no disruption of an app's only pod."""
    await s.create(
        "PodDisruptionBudget", app, spec={"selector": {"matchLabels": {"app": app}}, "minAvailable": 1}
    )
    budget = await s.wait(
        "PodDisruptionBudget", app, "to count a healthy pod", lambda obj: obj["status"]["currentHealthy"]
    )
    s.observe("budget", budget["status"])


@scenario(nodes=2)
async def evictions(s: Session) -> None:
    await _evict(s, "absent", 404)
    await pods.run_pod(s, "never", _NEVER)
    await _evict(s, "never")
    await s.gone("Pod", "never")
    await pods.run_pod(s, "probe")
    await pods.probe(s, "probe")
    await _evict(s, "probe")
    await pods.triggered(s, "eviction", "Completed")
    s.expect("request count", (await pods.probe(s, "probe")).counter, 2)


@scenario("Deployment")
async def owner_replaces(s: Session) -> None:
    """An evicted pod that cannot migrate is deleted, and its owner starts another."""
    await pods.run_deployment(s, "web", 1, module="endless")
    (evicted,) = await _places(s)
    await s.call("POST", s.path("Pod", evicted, "eviction"), _eviction(evicted))
    await s.gone("Pod", evicted)
    (replacement,) = await s.until("a new pod", lambda: _places(s))
    await pods.ready(s, replacement)


@scenario(nodes=2)
async def failed_migration_deletes(s: Session) -> None:
    mount = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    await pods.run_pod(s, "probe", container=mount, volumes=[{"name": "data", "emptyDir": {}}])
    await pods.probe(s, "probe", "open")
    await _evict(s, "probe")
    await s.gone("Pod", "probe")
    await pods.triggered(s, "eviction", "Failed")
    await pods.observe_event(s, "probe", "MoveFailed")


@scenario(nodes=2, kubectl=True, disruptive=True)
async def pods_without_owner(s: Session) -> None:
    drain, node = await _drain_command(s), s.nodes[0]
    await pods.run_pod(s, "moves")
    await pods.run_pod(s, "stays", _NEVER)
    await pods.probe(s, "moves")
    output = await kubectl(s, *drain, code=1)
    s.expect("kubectl requires --force", "cannot delete" in output and "--force" in output)
    s.expect(
        "the dry run reports an eviction",
        "evicting pod" in await kubectl(s, *drain, "--force", "--dry-run=server"),
    )
    s.expect("node of each pod after the dry run", await _places(s), {"moves": node, "stays": node})
    output = await kubectl(s, *drain, "--force", "--grace-period=1")
    s.expect(
        "kubectl reports both pods as evicted",
        "pod/moves evicted" in output and "pod/stays evicted" in output,
    )
    await pods.triggered(s, "eviction", "Completed")
    s.expect(
        "whether each remaining pod left the drained node",
        {name: at != node for name, at in (await _places(s)).items()},
        {"moves": True},
    )
    state = await pods.probe(s, "moves")
    s.expect("request count and restore count", (state.counter, state.restores), (2, 1))
    await pods.move(s, "to-cordoned", "moves", node, "Failed")


@scenario("Deployment", nodes=2, kubectl=True, disruptive=True)
async def deployment(s: Session) -> None:
    here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": s.nodes[:1]}]}
    preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": here}]}
    await pods.run_deployment(s, "web", 2, affinity={"nodeAffinity": preferred})
    before = await _places(s)
    s.expect("a pod is on the node before the drain", s.nodes[0] in before.values())
    for name in before:
        await pods.probe(s, name)
    await kubectl(s, *await _drain_command(s))
    s.expect("pod names", list(await _places(s)), list(before))
    for name in before:
        s.expect("the pod has left the drained node", node_of(await pods.ready(s, name)) != s.nodes[0])
        s.expect("request count", (await pods.probe(s, name)).counter, 2)


@scenario(kubectl=True, disruptive=True)
async def without_eviction(s: Session) -> None:
    await pods.run_pod(s, "gone")
    output = await kubectl(s, *await _drain_command(s), "--force", "--disable-eviction")
    s.expect("kubectl reports a deletion", "pod/gone deleted" in output)
    s.expect("node of each pod", await _places(s), {})


@scenario("PodDisruptionBudget", nodes=2, kubectl=True, disruptive=True)
async def disruption_budget(s: Session) -> None:
    """kubectl evicts by name. If the pod migrates while kubectl waits, it is not evicted from its new node."""
    await pods.run_pod(s, "calm", _NEVER)
    await _protect(s, "calm")
    async with started(s, *await _drain_command(s), "--force") as drain:
        assert drain.stdout is not None
        while "will retry" not in (line := (await drain.stdout.readline()).decode()):
            if not line:
                raise Unmet("the disruption budget did not block the drain")
        s.observe("refusal", line)
        s.expect(
            "the refusal names the disruption budget",
            "The disruption budget calm needs 1 healthy pods and has 1 currently" in line,
        )
        s.expect(
            "the refusal names the migration blocker",
            "cannot be migrated instead: annotation kube32.io/migration: Never" in line,
        )
        # Otherwise kubectl's next attempt could come between these steps, and start the migration itself.
        processes.signal_child(drain, processes.PAUSE)
        await s.patch("Pod", "calm", metadata={"annotations": {NAMES.ann_migration: None}})
        await pods.move(s, "move", "calm", s.nodes[1])
        processes.signal_child(drain, processes.RESUME)
        await drain.communicate()
        s.expect("exit code of kubectl drain", drain.returncode, 0)
    s.expect("node of each pod", await _places(s), {"calm": s.nodes[1]})
    s.expect("Checkpoints", [name_of(item) for item in await s.items("Checkpoint")], ["move"])


@scenario(disruptive=True)
async def stopped_worker(s: Session) -> None:
    worker = await nodes.temporary_worker(s)
    await pods.run_pod(s, "probe", nodeName=worker.name)
    await pods.probe(s, "probe")
    await worker.stop(signal.SIGTERM)
    node = await s.get("Node", worker.name)
    s.expect(
        "spec.unschedulable and the shutdown annotation",
        (node["spec"].get("unschedulable"), annotation(node, NAMES.ann_left)),
        (True, "true"),
    )
    await pods.triggered(s, "eviction", "Completed")
    s.expect("request count", (await pods.probe(s, "probe")).counter, 2)


@scenario("DaemonSet", "PodDisruptionBudget", disruptive=True)
async def stopped_worker_gives_up(s: Session) -> None:
    """After Ctrl-C it does not evict a DaemonSet's pod, and waits 20 s for a pod that a budget protects."""
    worker = await nodes.temporary_worker(s)
    # The namespace's deletion would otherwise wait for the stopped kubelet.
    s.undo_with("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
    for kind, name in (("DaemonSet", "agent"), ("Deployment", "calm")):
        s.delete_afterwards(kind, name)
    template = await pods.template(
        s, "agent", affinity=pods.on_nodes(worker.name), tolerations=nodes.tolerations(s)
    )
    await s.create(
        "DaemonSet", "agent", spec={"selector": {"matchLabels": {"app": "agent"}}, "template": template}
    )
    (agent,) = await s.until("the DaemonSet's pod", lambda: _places(s))
    await pods.ready(s, agent)
    # With a nodeName, the worker would keep the pod without asking the budget.
    placement = {"affinity": pods.on_nodes(worker.name), "tolerations": nodes.tolerations(s)}
    await pods.run_deployment(s, "calm", 1, module="endless", **placement)
    await _protect(s, "calm")
    before, started_at = await _places(s), time.monotonic()
    async with asyncio.timeout(s.settings.timeout_s):
        await worker.stop(signal.SIGINT)
    s.expect(
        "the worker waits for the shutdown timeout",
        time.monotonic() - started_at >= s.side.limits.node_leave_ms / 1000,
    )
    s.expect("shutdown annotation", annotation(await s.get("Node", worker.name), NAMES.ann_left), "true")
    kept = {name_of(pod): node_of(pod) for pod in await s.items("Pod") if not is_deleting(pod)}
    s.expect("node of each pod", kept, before)
