"""A pod that is held for a migration, or has periodic checkpoints, while its node restarts.

A Checkpoint that waits for an upload stands for a migration that is under way.
"""

import asyncio
from functools import partial

from kube32.conformance import containers, pods, workers
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.contract import NAMES
from kube32.formats import k32s
from kube32.model.footprint import ANY_NODE
from kube32.model.objects import Obj, is_true, uid_of


async def _hold(s: Session, pod: str, node: str) -> str:
    """Returns the path of the request that has frozen the pod."""
    await pods.import_snapshot(s, pod)
    # A node may read only the Checkpoints whose source it is.
    uid = uid_of(await s.call("PATCH", s.path("Checkpoint", pod, "status"), {"status": {"nodeName": node}}))
    path = f"{pods.kubelet_path(s, 'checkpoint', pod, node)}?leave=frozen&checkpoint={pod}&uid={uid}"
    await s.call("POST", path)
    return path


@scenario(on_node=True, pods=1)
async def until_the_checkpoint_ends(s: Session) -> None:
    """Nothing else thaws the pod, and it is neither probed nor restarted meanwhile."""
    alive = {
        "httpGet": {"path": "/state", "port": 80},
        "periodSeconds": 1,
        "timeoutSeconds": 60,
        "failureThreshold": 1,
    }
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news"}, container={"livenessProbe": alive})
    await pods.probe(s, "probe")
    thaw, checkpoint = (pods.kubelet_path(s, endpoint, "probe") for endpoint in ("thaw", "checkpoint"))
    await _hold(s, "probe", s.nodes[0])
    await s.call("POST", s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/news"), b"x", OCTETS)
    for step, path in (
        ("thaw", thaw),
        ("snapshot", checkpoint),
        ("hold for another Checkpoint", f"{checkpoint}?leave=frozen&checkpoint=other&uid=1"),
    ):
        s.expect(step, (await s.compare(step, 409, "POST", path))["checkpoint"], "probe")
    await asyncio.sleep(1.2)  # for a probe that wrongly runs
    await s.delete("Checkpoint", "probe")
    await s.send("POST", thaw)  # the node may have noticed by itself
    status = containers.first(await pods.ready(s, "probe"))
    state = await pods.probe(s, "probe")
    s.expect(
        "requests, events and restarts", (state.counter, state.events, status["restartCount"]), (2, 1, 0)
    )


@scenario(disruptive=True, may_skip=True)
async def over_a_restart(s: Session) -> None:
    """The node still offers the same state, and resumes the pod only when the Checkpoint is over."""
    worker = await workers.join(s)
    holds = {}
    for name in ("stays", "deleted"):
        await pods.run_pod(s, name, nodeName=worker.name)
        await pods.probe(s, name)
        holds[name] = await _hold(s, name, worker.name)
    await worker.shut_down(at_once=True)
    await s.call("DELETE", f"{s.path('Pod', 'deleted')}?gracePeriodSeconds=0")
    await worker.start()
    for name, path in holds.items():
        response = await s.until("the held pod", partial(s.send, "POST", path), lambda got: got.code == 200)
        s.expect(
            f"request count in the snapshot of {name}",
            pods.state_in(k32s.decode(response.data, limits=ANY_NODE)).counter,
            1,
        )
    thaw = {name: pods.kubelet_path(s, "thaw", name, worker.name) for name in holds}
    await s.compare("thaw during the Checkpoint", 409, "POST", thaw["stays"])
    for name in holds:
        await s.delete("Checkpoint", name)
        await s.send("POST", thaw[name])
    s.expect("request count", await workers.count(s, "stays"), 2)
    blockers = pods.kubelet_path(s, "blockers", "deleted", worker.name)
    await s.until(
        "the node to drop the deleted pod", lambda: s.send("GET", blockers), lambda got: got.code == 404
    )


def _replaces(old: Obj, pod: Obj) -> bool:
    return uid_of(pod) != uid_of(old) and is_true(pod, "Ready")


@scenario("PodDisruptionBudget", pods=1, disruptive=True, may_skip=True)
async def periodic_checkpoints(s: Session) -> None:
    """After a short power cut the pod resumes from its checkpoint. A node that stops hands in a last one."""
    worker = await workers.join(s)
    for name, expected in (("cut", 2), ("stopped", 3)):
        before = await pods.run_pod(s, name, nodeName=worker.name)
        await pods.probe(s, name)
        await s.patch("Pod", name, metadata={"annotations": {NAMES.ann_checkpoint_interval: "1h"}})
        await s.until(
            "a Checkpoint",
            partial(s.items, "Checkpoint", f"?fieldSelector=status.phase=Saved,spec.podName={name}"),
        )
        await pods.probe(s, name)
        if name == "cut":
            await worker.cut_power()
            await worker.start()
        else:  # a budget keeps the pod from migrating
            await s.create("PodDisruptionBudget", "all", spec={"selector": {}, "minAvailable": 1})
            await s.wait(
                "PodDisruptionBudget", "all", "to count it", lambda obj: obj["status"]["currentHealthy"]
            )
            await worker.shut_down(at_once=True)
        await s.wait(
            "Pod",
            name,
            "to be restored",
            partial(_replaces, before),
        )
        s.expect(f"request count of pod {name}", await workers.count(s, name), expected)
        await s.delete("Pod", name)
