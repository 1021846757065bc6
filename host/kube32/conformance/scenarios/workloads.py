"""The settled results of the scheduler, the workload controllers, garbage collection and Services."""

from typing import Any

from kube32.conformance import pods
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.tables import observe_table
from kube32.contract import NAMES
from kube32.model.objects import Obj, condition, is_true, name_of, node_of, uid_of


def _settled(obj: Obj) -> Any:
    """An object whose conditions are independent of the order in which they arose."""
    conditions = {row["type"]: row for row in obj["status"].get("conditions", [])}
    return without({**obj, "status": {**obj["status"], "conditions": conditions}}, "managedFields")


async def _pods(s: Session, count: int) -> Any:
    return await s.until(f"{count} pods", lambda: s.items("Pod"), lambda items: len(items) == count)


def _observe_owned(s: Session, pod: Obj) -> None:
    s.observe(
        "pod",
        without(
            {"metadata": pod["metadata"], "spec": pod["spec"]}, "nodeName", "managedFields", "finalizers"
        ),
    )


@scenario()
async def scheduling(s: Session) -> None:
    await pods.run_pod(s, "placed", nodeName=None, nodeSelector={"kubernetes.io/hostname": s.nodes[-1]})
    await pods.observe_event(s, "placed", "Scheduled")
    await pods.create_pod(s, "selective", nodeName=None, nodeSelector={"example.com/nowhere": "true"})
    await pods.create_pod(s, "greedy", nodeName=None, container={"resources": {"requests": {"cpu": "1000"}}})
    for name in ("selective", "greedy"):
        pod = await s.wait("Pod", name, "to be unschedulable", lambda obj: condition(obj, "PodScheduled"))
        s.observe(name, pod["status"])
        await pods.observe_event(s, name, "FailedScheduling")
    await pods.create_pod(s, "manual", nodeName=None, schedulerName="example")
    binding = {"metadata": {"name": "manual"}, "target": {"kind": "Node", "name": s.nodes[0]}}
    await s.compare("bind", 201, "POST", s.path("Pod", "manual", "binding"), binding)
    await s.compare("bind again", 409, "POST", s.path("Pod", "manual", "binding"), binding)
    await pods.ready(s, "manual")


@scenario("Deployment", "ReplicaSet")
async def deployment(s: Session) -> None:
    s.observe("created", _settled(await pods.run_deployment(s, "web", 1)))
    (first,) = await _pods(s, 1)
    _observe_owned(s, first)
    await s.compare("scale", 200, "PATCH", s.path("Deployment", "web", "scale"), {"spec": {"replicas": 2}})
    await pods.rolled_out(s, "web")
    # A deletion does not change the generation, so the status cannot be compared until the next rollout.
    await s.delete("Pod", name_of(first))
    for pod in await _pods(s, 2):
        await pods.ready(s, name_of(pod))
    await pods.rolled_out(s, "web")
    for step, strategy in (("rolling", {}), ("recreated", {"type": "Recreate", "rollingUpdate": None})):
        template = {"metadata": {"labels": {"step": step}}}
        await s.patch("Deployment", "web", spec={"strategy": strategy, "template": template})
        await pods.rolled_out(s, "web")
        s.expect("labels", [pod["metadata"]["labels"].get("step") for pod in await _pods(s, 2)], [step] * 2)
        s.observe(step, _settled(await pods.rolled_out(s, "web")))
    s.observe("ReplicaSets", await s.items("ReplicaSet"))
    await observe_table(s, "Deployment", "web")
    await s.delete("Deployment", "web")
    await _pods(s, 0)


@scenario("DaemonSet")
async def daemonset(s: Session) -> None:
    template = await pods.template(s, "agent", affinity=pods.on_nodes(*s.nodes))
    await s.create(
        "DaemonSet", "agent", spec={"selector": {"matchLabels": {"app": "agent"}}, "template": template}
    )

    def is_complete(obj: Obj) -> bool:
        status = obj["status"]
        is_current = status["observedGeneration"] == obj["metadata"]["generation"]
        return bool(
            is_current and status["updatedNumberScheduled"] == status["numberAvailable"] == len(s.nodes)
        )

    s.observe("created", (await s.wait("DaemonSet", "agent", "to be rolled out", is_complete))["status"])
    await s.patch("DaemonSet", "agent", spec={"template": {"metadata": {"labels": {"step": "two"}}}})
    s.observe("updated", (await s.wait("DaemonSet", "agent", "to be updated", is_complete))["status"])
    found = await _pods(s, len(s.nodes))
    s.expect("nodes", sorted(map(node_of, found)), sorted(s.nodes))
    s.observe("tolerations", found[0]["spec"]["tolerations"])
    await observe_table(s, "DaemonSet", "agent")


@scenario("Job")
async def jobs(s: Session) -> None:
    async def run(name: str, module: str, result: str, **spec: Any) -> None:
        template = await pods.template(s, name, module, restartPolicy="Never")
        await s.create("Job", name, spec={"template": template, **spec})
        s.observe(
            name, _settled(await s.wait("Job", name, f"to be {result}", lambda job: is_true(job, result)))
        )
        await observe_table(s, "Job", name)

    await run("once", "job", "Complete")
    _observe_owned(s, (await _pods(s, 1))[0])
    await pods.observe_event(s, "once", "Completed")
    await s.patch("Job", "once", spec={"ttlSecondsAfterFinished": 0})
    await s.gone("Job", "once")
    await _pods(s, 0)
    await run("indexed", "job", "Complete", completions=3, parallelism=2, completionMode="Indexed")
    await run("failing", "failing", "Failed", backoffLimit=0)


@scenario()
async def garbage_collection(s: Session) -> None:
    for policy in ("Background", "Foreground", "Orphan"):
        name = policy.lower()
        owner = await s.create("ConfigMap", name)
        reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid_of(owner)}
        await s.create(
            "Secret", name, metadata={"ownerReferences": [{**reference, "blockOwnerDeletion": True}]}
        )
        await s.compare(policy, 200, "DELETE", s.path("ConfigMap", name), {"propagationPolicy": policy})
        await s.gone("ConfigMap", name)
        if policy != "Orphan":
            await s.gone("Secret", name)
    await s.compare("orphan", 200, "GET", s.path("Secret", "orphan"))


@scenario("Service", "Endpoints", "EndpointSlice")
async def endpoints(s: Session) -> None:
    await s.create(
        "Service", "web", spec={"selector": {"app": "probe"}, "ports": [{"name": "http", "port": 80}]}
    )
    await s.compare("Endpoints without pods", 200, "GET", s.path("Endpoints", "web"))
    await s.compare("request without pods", 503, "GET", s.path("Service", "web:http", "proxy/"))
    async with s.watch(f"{s.path('Endpoints')}?watch=1") as events:
        await pods.run_pod(s, "probe")
        while not any("addresses" in subset for subset in (await anext(events))["object"].get("subsets", [])):
            pass
    await s.compare("Endpoints with a pod", 200, "GET", s.path("Endpoints", "web"))
    s.observe("slices", without(await s.items("EndpointSlice"), "generation"))
    await observe_table(s, "Endpoints", "web")
    s.expect("request count", (await pods.probe(s, "web:http", kind="Service")).counter, 1)
    await s.call("POST", f"{pods.kubelet_path(s, 'checkpoint', 'probe')}?leave=frozen")
    await s.wait(
        "Endpoints", "web", "to exclude a frozen pod", lambda obj: obj["subsets"][0]["notReadyAddresses"]
    )
    await s.delete("Service", "web")
    await s.gone("Endpoints", "web")


@scenario(on_node=True)
async def topics(s: Session) -> None:
    path = f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics"
    await pods.run_pod(s, "probe", {NAMES.ann_topics: "news"})
    for topic in ("other", "news", "x" * 65):
        await s.compare(f"publish to {topic}", None, "POST", f"{path}/{topic}", b"event", OCTETS)
    await s.until(
        "the pod to receive one event",
        lambda: pods.probe(s, "probe", "state"),
        lambda state: state.events == 1,
    )
