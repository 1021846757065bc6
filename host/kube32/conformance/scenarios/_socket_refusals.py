"""Real sockets obey the review. Their only destination is a server that the scenario starts."""

from kube32.conformance import _peers, agent, containers, outside, stand_ins
from kube32.conformance.agent import Agent, Errors
from kube32.conformance.nodes import require_node_slots
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import _sockets
from kube32.conformance.scenarios.egress import _needs_this_computer
from kube32.conformance.session import Session
from kube32.contract import NAMES, text

_CONNECT, _CLOSE = "k32_net_connect", "k32_net_close"


async def _refused(pod: Agent, peer: _peers.TcpPeer, cause: str) -> None:
    """`cause` is the start of the cause in the pod's log."""
    s = pod.s
    address = outside.own_address(s)
    await pod.expect("connect", ((_CONNECT, 1, address, peer.port, 0), 0))
    await _sockets._becomes(pod, 1, Errors.PERM)
    await pod.expect("close", ((_CLOSE, 1), 0))
    start = text.sockets.failed(target=f"{address}:{peer.port}", error=Errors.PERM, cause=cause)
    await s.until(
        f"the log line {start}",
        lambda: containers.log(s, pod.name),
        lambda lines: any(line.startswith(start) for line in lines),
    )
    s.expect("no connection was made", peer.links.empty())


@scenario(on_node=True, pods=1, may_skip=True)
async def defaults(s: Session) -> None:
    """A destination needs a grant, and loopback also needs the allow-list."""
    _needs_this_computer(s)
    granted, other = await _peers.tcp(s), await _peers.tcp(s)
    annotations = {NAMES.ann_connect: f"{outside.own_address(s)}:{granted.port}"}
    pod = await agent.start(s, "client", _sockets._container(1), annotations)
    await _refused(pod, other, text.sockets.not_granted())
    await _refused(pod, granted, "the address is loopback")


@scenario("NetworkPolicy", on_node=True, pods=1, disruptive=True, may_skip=True)
async def allow_list(s: Session) -> None:
    """It lifts neither NetworkPolicy nor the protection of a kubelet's port, and an earlier approval does not count."""
    require_node_slots(s, 2)
    pod, _ = await _sockets._client(s)
    peer = await _peers.tcp(s)
    await _sockets._connected(pod, 2, peer)
    await s.create("NetworkPolicy", "policy", spec={"policyTypes": ["Egress"]})
    await _refused(pod, peer, text.egress.policy())
    await s.delete("NetworkPolicy", "policy")
    await stand_ins.StandIn(s, "a").register(daemonEndpoints={"kubeletEndpoint": {"Port": peer.port}})
    await _refused(pod, peer, text.sockets.reserved())
