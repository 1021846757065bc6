"""A node's limit of pods also holds for pods that name the node, and so bypass the scheduler."""

from kube32.conformance import pods
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.model.objects import Obj, is_finished, is_true, node_of, status_of

_MOST_PODS = 8


def _waiting(pod: Obj) -> Obj:
    return dict(pod["status"]["containerStatuses"][0]["state"].get("waiting", {}))


@scenario(disruptive=True, may_skip=True)
async def a_full_node_makes_pods_wait(s: Session) -> None:
    limit, node = min(
        (int(status_of(node.obj)["allocatable"]["pods"]), node.name) for node in s.side.schedulable
    )
    if limit > _MOST_PODS:
        raise Skipped(f"no node has a limit of at most {_MOST_PODS} pods")
    everywhere = (await s.call("GET", "/api/v1/pods"))["items"]
    free = limit - sum(node_of(pod) == node and not is_finished(pod) for pod in everywhere)
    if free < 1:
        raise Skipped(f"node {node} is already full")
    for number in range(free):
        await pods.run_pod(s, f"filler-{number}", nodeName=node)
    for name in ("deleted", "extra"):
        await pods.create_pod(s, name, nodeName=node)
        pod = await s.wait("Pod", name, "to wait", lambda obj: _waiting(obj)["reason"] == "OutOfpods")
    s.expect("phase", pod["status"]["phase"], "Pending")
    s.expect("message", _waiting(pod)["message"] == f"node {node} runs at most {limit} pods")
    s.expect(
        "the Event repeats it", (await s.event("extra", "Failed"))["message"] == _waiting(pod)["message"]
    )
    await s.delete("Pod", "deleted")
    await s.gone("Pod", "deleted")
    s.expect("it starts without a slot", is_true(await s.get("Pod", "extra"), "Ready"), False)
    await s.delete("Pod", "filler-0")
    await pods.ready(s, "extra")
    s.expect("its first response", (await pods.probe(s, "extra")).inits, 1)
