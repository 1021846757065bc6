"""What a node's proxy does when an endpoint on another node does not answer. The scenario plays that kubelet."""

from kube32.conformance import agent, listeners
from kube32.conformance.scenarios.ingress import _expose
from kube32.conformance.scenarios.node_requests import _running
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import Session
from kube32.contract import NAMES


@with_kubelets("a")
async def undelivered_requests(s: Session, far: ScriptedKubelet) -> None:
    """A request goes to the next pod only if the first has certainly not received it."""
    node, host = await listeners.ingress(s), f"web.{s.namespace}"
    await agent.start(s, "web")
    await _running(s, "far", far, {"labels": {"app": "web"}})
    far.replies["proxy"] = (500, b"the pod's own error")
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
    await _expose(s, "web")

    async def statuses() -> list[int]:
        return sorted([(await node.ask("/", host)).code for _ in range(4)])

    await s.until("the pods to take turns", statuses, lambda found: found == [200, 200, 500, 500])
    far.replies["proxy"], far.headers = (502, {}), {NAMES.header_not_delivered: "true"}
    far.received.clear()
    s.expect("responses while one pod is out of reach", await statuses(), [200] * 4)
    s.expect("that pod was tried", bool(far.requests("proxy")))
    await s.delete("Pod", "web")
    refusal = await s.until("a refusal", lambda: node.ask("/", host), lambda got: b"no endpoints" in got.data)
    s.observe_response("without another pod", 503, refusal)
