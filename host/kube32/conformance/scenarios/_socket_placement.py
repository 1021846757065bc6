"""Where pods with sockets are bound and may migrate. The nodes run no pods, so no port is opened."""

from typing import Any

from kube32.conformance import pods, stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.node_requests import _running
from kube32.conformance.scenarios.placement import _place
from kube32.conformance.scripted_kubelet import ScriptedKubelet, with_kubelets
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import StandIn
from kube32.contract import K32S, NAMES, limits_for, text
from kube32.model.objects import Obj, node_of

_SOCKETS, _SESSIONS = NAMES.resource_sockets, NAMES.resource_tls_sessions
_SMALL, _LARGE = limits_for("board"), limits_for("board-psram")
_PORT_TAKEN = "didn't have free ports"
_NO_MEMORY = "Insufficient memory"
_ON_A: Obj = {"nodeSelector": {"zone": "a"}}
_ON_B: Obj = {"nodeSelector": {"zone": "b"}}


def _container(sockets: int = 0, sessions: int = 0, memory: int = 0, **fields: Any) -> Obj:
    counts = {_SOCKETS: sockets, _SESSIONS: sessions, "memory": memory}
    return {
        "resources": {"limits": {name: str(count) for name, count in counts.items() if count}},
        "securityContext": {"capabilities": {"add": ["SOCKETS"]}},
        **fields,
    }


def _without_grant(port: int) -> Obj:
    return {"ports": [{"containerPort": 21, "hostPort": port}]}


def _listening(port: int, protocol: str = "TCP", **fields: Any) -> Obj:
    return _container(2, ports=[{"containerPort": 21, "hostPort": port, "protocol": protocol}], **fields)


async def _set_status(s: Session, node: StandIn, **status: Any) -> None:
    await s.call("PATCH", s.path("Node", node.name, "status"), {"status": status})


async def _offer(s: Session, node: StandIn, sockets: int = 8, sessions: int = 1) -> None:
    offered = {_SOCKETS: str(sockets), _SESSIONS: str(sessions)}
    await _set_status(s, node, allocatable=offered)


async def _remove(s: Session, pod: str) -> None:
    await s.call("DELETE", f"{s.path('Pod', pod)}?gracePeriodSeconds=0")


@scenario(disruptive=True)
async def host_ports(s: Session) -> None:
    a, b = await stand_ins.stand_ins(s, "a", "b")
    for node in (a, b):
        await _offer(s, node)
    await _place(s, "a port without effect", a, "idle", container=_without_grant(21), **_ON_A)
    await _place(s, "the first", a, "first", container=_listening(21), **_ON_A)
    for step, container in (
        ("another port", _listening(22)),
        ("another protocol", _listening(21, "UDP")),
        ("without the capability", _without_grant(21)),
    ):
        await _place(s, step, a, container=container, **_ON_A)
    await _place(s, "the second", b, "second", container=_listening(21))
    await _place(s, "the third", _PORT_TAKEN, "third", container=_listening(21))
    await _remove(s, "first")
    await s.wait("Pod", "third", "to get the free port", lambda pod: node_of(pod) == a.name)


@scenario(disruptive=True)
async def resources(s: Session) -> None:
    """A board charges sockets to its pod budget, and a computer does not."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    await _offer(s, a, _SMALL.node_sockets, 0)
    await _offer(s, b, _LARGE.node_sockets, 1)
    whole = 1 << 20
    await _place(s, "too many", f"Insufficient {_SOCKETS}", container=_container(4), **_ON_A)
    await _place(s, "TLS", b, "secure", container=_container(1, 1))
    await _place(s, "no session is left", f"Insufficient {_SESSIONS}", container=_container(1, 1))
    await _remove(s, "secure")
    await _place(s, "a computer", a, container=_container(3, memory=whole), **_ON_A)

    await _set_status(s, a, nodeInfo={"kernelVersion": "k32node"})
    await _set_status(s, b, capacity={"memory": str(whole + _LARGE.pod_pool_overhead_bytes)})
    for node, place, sessions, charge in (
        (a, _ON_A, 0, 2 * _SMALL.pod_socket_bytes),
        (b, _ON_B, 1, 2 * _LARGE.pod_socket_bytes + _LARGE.pod_tls_session_bytes),
    ):
        rest = whole - charge
        await _place(s, "a byte too many", _NO_MEMORY, container=_container(2, sessions, rest + 1), **place)
        await _place(s, "it just fits", node, container=_container(2, sessions, rest), **place)
        await _place(s, "only sockets", node, "holder", container=_container(2, sessions), **place)
        await _place(s, "beside them", _NO_MEMORY, container=_container(memory=rest + 1), **place)
        await _place(s, "the rest", node, "filler", container=_container(memory=rest), **place)
        await _place(s, "a socket without memory", _NO_MEMORY, container=_container(1), **place)
        for name in ("holder", "filler"):
            await _remove(s, name)


@scenario(disruptive=True)
async def memory_floor(s: Session) -> None:
    """Sockets count when a pod would borrow memory from a control plane."""
    a, b = await stand_ins.stand_ins(s, "a", "b")
    for node in (a, b):
        await _offer(s, node)
    floor = K32S.page_bytes + _LARGE.pod_pool_overhead_bytes + 7 * _LARGE.pod_socket_bytes
    await s.patch("Node", a.name, metadata={"annotations": {NAMES.ann_memory_floor: str(floor)}})
    await _place(s, "within the floor", a, container=_container(7))
    await _place(s, "above it", b, container=_container(8))


async def _check(s: Session, pod: str, target: StandIn, message: str) -> None:
    """Expects a failure that contains `message`, or success if that is empty.

    The check is repeated, because the control plane does not wait for a slow node.
    """

    async def run() -> Any:
        await s.delete("Checkpoint", "check")
        spec = {"podName": pod, "action": "Check", "target": {"nodeName": target.name}}
        await s.create("Checkpoint", "check", spec=spec)
        return (await pods.in_phase(s, "Checkpoint", "check", "Completed", "Failed"))["status"]

    def is_expected(status: Obj) -> bool:
        return message in status["message"] if message else status["phase"] == "Completed"

    await s.until(f"the result {message or 'Completed'!r} for {pod}", run, is_expected)


@with_kubelets("a", "b")
async def migration(s: Session, source: ScriptedKubelet, target: ScriptedKubelet) -> None:
    """Only a host port is a blocker. The target needs free sockets and their memory."""
    size, overhead, socket_bytes, session_bytes = K32S.page_bytes, 100, 1000, 10000
    source.replies |= {"blockers": (200, {"blockers": []}), "footprint": (200, {"memoryBytes": size})}
    needed = size + overhead + 2 * socket_bytes + session_bytes
    capacity: Obj = {"limits": {}, "pods": {}, "freeBytes": needed, "largestBytes": size}
    capacity |= {"podOverheadBytes": overhead, "socketBytes": socket_bytes, "tlsSessionBytes": session_bytes}
    target.replies["capacity"] = (200, capacity)
    await _running(s, "client", source, container=_container(2, 1))
    await _check(s, "client", target, _SOCKETS)
    await _offer(s, target, 1)
    await _check(s, "client", target, _SOCKETS)
    await _offer(s, target)
    await _check(s, "client", target, "")
    capacity["freeBytes"] = needed - 1
    await _check(s, "client", target, text.fit.free_memory(needed=needed, free=needed - 1))

    capacity["freeBytes"] = needed
    for name, container, blocker in (
        ("tcp", _listening(21), text.blockers.host_port(port=21)),
        ("udp", _listening(53, "UDP"), text.blockers.host_port(port="53/udp")),
        ("idle", _without_grant(22), ""),
    ):
        await _running(s, name, source, container=container)
        await _check(s, name, target, blocker)
        s.observe(f"blockers of {name}", (await s.get("Checkpoint", "check"))["status"].get("blockers"))
