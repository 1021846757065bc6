"""The network sockets of pods. Their only peers are servers and clients that the scenario starts."""

import asyncio
import socket
import ssl
from contextlib import suppress
from typing import Any

from kube32.conformance import _peers, agent, containers, outside, pods, workers
from kube32.conformance.agent import MEMORY, Agent, Errors, Out
from kube32.conformance.broker import _free_port, self_signed
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.egress import _needs_this_computer, _node_that_may_reach
from kube32.conformance.session import Session
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import ABI, NAMES
from kube32.model.objects import Obj

_CONNECT, _ACCEPT, _STATUS, _TLS = "k32_net_connect", "k32_net_accept", "k32_net_status", "k32_net_tls"
_SEND, _RECV, _CLOSE = "k32_net_send", "k32_net_recv", "k32_net_close"
_READABLE, _WRITABLE, _BOTH, _UDP, _VERIFY = 1, 4, 5, 0x10000, 1
_STREAM = 0x20000
_PIECE = bytes(range(1, 129)) * 8
_REMEMBERED = 4  # destinations; deliberately not read from the contract
_with_peers = scenario(on_node=True, pods=1, disruptive=True, may_skip=True)


def _container(sockets: int, sessions: int = 0, **fields: Any) -> Obj:
    counts = {NAMES.resource_sockets: sockets, NAMES.resource_tls_sessions: sessions, "memory": MEMORY}
    return {
        "resources": {"limits": {name: str(count) for name, count in counts.items() if count}},
        "securityContext": {"capabilities": {"add": ["SOCKETS"]}},
        **fields,
    }


async def _client(s: Session, sessions: int = 0, root: str = "") -> tuple[Agent, str]:
    """A pod with two sockets that may reach this computer, and the computer's address."""
    _needs_this_computer(s)
    address = outside.own_address(s)
    node = await _node_that_may_reach(s, root or self_signed(address)[0])
    annotations = {NAMES.ann_connect: f"{address}:*, {address}:*/udp", NAMES.ann_tick_interval: "3600s"}
    return await agent.start(s, "client", _container(2, sessions), annotations, nodeName=node), address


async def _becomes(pod: Agent, id_: int, status: int, port: int = 0) -> None:
    found = await pod.s.until(
        f"the status {status} of socket {id_}",
        lambda: pod.result(_STATUS, id_, port),
        lambda found: found == status or found < 0,
    )
    pod.s.expect(f"status of socket {id_}", found, status)


async def _connected(pod: Agent, id_: int, peer: _peers.TcpPeer) -> _peers.Link:
    await pod.expect("connect", ((_CONNECT, id_, outside.own_address(pod.s), peer.port, 0), 0))
    await _becomes(pod, id_, _WRITABLE)
    return await peer.accept()


async def _read(s: Session, reader: asyncio.StreamReader, count: int | None = None) -> bytes:
    """Without a count, it reads to the end."""
    async with asyncio.timeout(s.settings.timeout_s):
        return await (reader.read() if count is None else reader.readexactly(count))


async def _received(pod: Agent, id_: int, count: int) -> bytes:
    data = b""
    while len(data) < count:
        await _becomes(pod, id_, _BOTH)
        data += (await pod.run((_RECV, id_, Out(4096))))[0].buffers[0]
    return data


@scenario(on_node=True, pods=2)
async def arguments(s: Session) -> None:
    """No call of this scenario reaches the network."""
    unknown = [(_SEND, 9, "a"), (_RECV, 9, Out(4)), (_STATUS, 9, 0), (_TLS, 9, "", "", 0), (_CLOSE, 9)]
    denied = [*unknown, (_CONNECT, 1, "a.invalid", 1, 0), (_ACCEPT, 1, 80, 0, 0, 0)]
    plain = await agent.start(s, "plain")
    await plain.expect("without the capability", *((call, Errors.PERM) for call in denied))
    pod = await agent.start(s, "granted", _container(0))
    outside_memory = [
        (_CONNECT, 0, MEMORY, 1, 1, 0),
        (_ACCEPT, 0, 80, 0, MEMORY - 5, 6),
        (_SEND, 9, MEMORY, 1),
        (_RECV, 9, 1, -1),
        (_TLS, 9, MEMORY, 1, "", 0),
        (_TLS, 9, "", MEMORY, 1, 0),
    ]
    invalid = [
        *((_CONNECT, 1, host, 1, 0) for host in ("", "a b", "a&port=1", "a\0", "a" * 254)),
        *(
            (_CONNECT, id_, "a.invalid", port, flags)
            for id_, port, flags in ((0, 1, 0), (1, 0, 0), (1, 65536, 0), (1, 1, 1))
        ),
        *((_ACCEPT, id_, port, flags, 0, 0) for id_, port, flags in ((0, 1, 0), (1, 0, 0), (1, 1, 1))),
        (_ACCEPT, 1, 80, 0, Out(5)),
        *((_TLS, 9, name, "", flags) for name, flags in (("a", 2), ("a b", 0), ("", _VERIFY))),
    ]
    await pod.expect("unknown ids", *((call, Errors.CONNRESET) for call in unknown))
    await pod.expect("pointers", *((call, Errors.FAULT) for call in outside_memory))
    await pod.expect("invalid arguments", *((call, Errors.INVAL) for call in invalid))
    await pod.expect(
        "what the spec does not grant",
        ((_TLS, 9, "a", 0, 4097, 0), Errors.TOOBIG),
        ((_CONNECT, 1, "a.invalid", 1, 0), Errors.MFILE),
        ((_ACCEPT, 1, 80, 0, Out(6)), Errors.PERM, b""),
        ((_STATUS, 0, 80), Errors.PERM),
        ((_STATUS, 0, 53 + _UDP), Errors.PERM),
    )
    s.observe("log", await containers.log(s, "granted"))


@scenario(on_node=True, pods=3, disruptive=True, may_skip=True)
async def reservation(s: Session) -> None:
    """A container reserves its sockets and their memory when it starts, and frees them when it ends."""
    node = s.side.schedulable[0]
    count = int(node.obj["status"]["allocatable"].get(NAMES.resource_sockets, 0))
    if not count:
        raise Skipped(f"node {node.name} has no network sockets")
    await agent.start(s, "none", _container(0))
    await agent.start(s, "all", _container(count))
    capacity = await s.call("GET", s.path("Node", node.name, "proxy/capacity"))
    charge = capacity["pods"][f"{s.namespace}/all"] - capacity["pods"][f"{s.namespace}/none"]
    s.expect("charge of the sockets", charge, count * capacity.get("socketBytes", 0))
    await agent.create(s, "one", _container(1))
    waiting = await containers.until(s, "one", "wait for a socket", lambda found: "has 0 left" in str(found))
    s.observe("why it waits", waiting["state"]["waiting"])
    await s.delete("Pod", "all")
    await pods.ready(s, "one")


@_with_peers
async def offline(s: Session) -> None:
    """Without the control plane, only the last destinations that this run has used work."""
    _needs_this_computer(s)
    address = outside.own_address(s)
    if s.side.nodes[0].is_firmware:
        await _node_that_may_reach(s, self_signed(address)[0])
    is_simulator = s.side.worker_program == SIMULATOR
    options = ("--ephemeral", "--egress-allow", f"{address}/32") if is_simulator else ()
    if not (is_simulator or s.side.nodes[0].is_firmware):
        raise Skipped("needs a control plane that lets its boards reach this computer")
    worker = await workers.join(s, *options, relayed=True)
    annotations = {NAMES.ann_connect: f"{address}:*"}
    pod = await agent.start(s, "client", _container(3), annotations, nodeName=worker.name)
    forgotten, used, *later, new = [await _peers.tcp(s) for _ in range(_REMEMBERED + 2)]
    for peer in (forgotten, used, *later):
        await _connected(pod, 1, peer)
        await pod.expect("close", ((_CLOSE, 1), 0))
    worker.link.up.clear()
    await _connected(pod, 1, used)
    for id_, name, peer in ((2, "a new destination", new), (3, "the oldest destination", forgotten)):
        await pod.expect(name, ((_CONNECT, id_, address, peer.port, 0), 0))
        await _becomes(pod, id_, Errors.HOSTUNREACH)
        s.expect(f"no connection was made to {name}", peer.links.empty())


@_with_peers
async def tcp(s: Session) -> None:
    pod, address = await _client(s)
    peer = await _peers.tcp(s)
    reader, writer = await _connected(pod, 7, peer)
    await pod.expect(
        "an idle connection",
        ((_CONNECT, 7, address, peer.port, 0), Errors.EXIST),
        ((_RECV, 7, Out(8)), Errors.AGAIN),
        ((_RECV, 7, Out(0)), 0),
        ((_SEND, 7, ""), 0),
        ((_SEND, 7, "ping"), 4),
    )
    s.expect("what the peer reads", await _read(s, reader, 4), b"ping")
    ticks = await pod.result("load", agent.TICKS)
    writer.write(_PIECE * 40)
    await s.until("an early tick", lambda: pod.result("load", agent.TICKS), lambda count: count > ticks)
    s.expect("more than a buffer arrives whole", await _received(pod, 7, 40 * len(_PIECE)) == _PIECE * 40)
    writer.write_eof()
    await _becomes(pod, 7, _BOTH)
    await pod.expect("after the peer's end", ((_RECV, 7, Out(8)), 0), ((_SEND, 7, "last"), 4))

    _, second = await _connected(pod, 8, peer)
    _peers.reset(second)
    await _becomes(pod, 8, Errors.CONNRESET)
    await pod.expect(
        "a failed socket keeps its slot",
        ((_SEND, 8, "a"), Errors.CONNRESET),
        ((_CONNECT, 9, address, peer.port, 0), Errors.MFILE),
        *(((_CLOSE, id_), 0) for id_ in (7, 8)),
    )
    s.expect("what the peer reads last", await _read(s, reader), b"last")

    with socket.socket() as closed:
        closed.bind((address, 0))
        port = closed.getsockname()[1]
        await pod.expect("a closed port", ((_CONNECT, 1, address, port, 0), 0))
        await _becomes(pod, 1, Errors.CONNREFUSED)
    await pod.expect("its error stays", ((_RECV, 1, Out(1)), Errors.CONNREFUSED), ((_CLOSE, 1), 0))
    line = f"[kube32] the connection to {address}:{port} failed with error -111: the connection was refused"
    await containers.logged(s, "client", line)


@_with_peers
async def slow_peer(s: Session) -> None:
    """Neither side reads. What the node took still arrives after the close."""
    pod, _ = await _client(s)
    reader, writer = await _connected(pod, 1, await _peers.tcp(s))
    writer.write(_PIECE * 20)
    taken: list[int] = []
    while Errors.AGAIN not in taken:
        taken += [one.result for one in await pod.run(*[(_SEND, 1, 0, MEMORY)] * 20)]
        s.expect("the writes are partial", all(0 < count <= 4096 or count == Errors.AGAIN for count in taken))
        s.expect("the node's buffer is limited", sum(taken) < 1 << 20)
    await pod.expect("close", ((_CLOSE, 1), 0))
    s.expect("bytes that arrive", len(await _read(s, reader)), sum(count for count in taken if count > 0))


@_with_peers
async def udp(s: Session) -> None:
    pod, address = await _client(s)
    peer, stranger = await _peers.udp(s), await _peers.udp(s)
    await pod.expect("connect", ((_CONNECT, 1, address, peer.port, _UDP), 0))
    await _becomes(pod, 1, _WRITABLE)
    await pod.expect("send", ((_SEND, 1, _PIECE + b"!"), Errors.TOOBIG), ((_SEND, 1, _PIECE), 1024))
    data, sender = await peer.receive()
    s.expect("the datagram is whole", data == _PIECE)
    stranger.send(b"from another port", sender)
    for data in (_PIECE + b"!", b"truncated", b"second"):
        peer.send(data, sender)
    for expected in (b"trunca", b"second"):
        await _becomes(pod, 1, _BOTH)
        await pod.expect("receive", ((_RECV, 1, Out(6)), 6, expected))
    await pod.expect("nothing is left", ((_RECV, 1, Out(6)), Errors.AGAIN), ((_CLOSE, 1), 0))


@_with_peers
async def tls(s: Session) -> None:
    if not s.side.schedulable[0].limits.node_tls_sessions:
        raise Skipped("needs a node with TLS for sockets")
    name = "peer.example"
    of_cluster, own = self_signed(name), self_signed(name)
    pod, address = await _client(s, 1, of_cluster[0])
    known, private, plain = await _peers.tcp(s, of_cluster), await _peers.tcp(s, own), await outside.serve(s)
    for peer, arguments in (
        (known, (name, "", _VERIFY)),
        (private, (name, own[0], _VERIFY)),
        (private, (name, ssl.PEM_cert_to_DER_cert(own[0]), _VERIFY)),
        (private, ("", "", 0)),
    ):
        await pod.expect("start", ((_CONNECT, 1, address, peer.port, 0), 0), ((_TLS, 1, *arguments), 0))
        await _becomes(pod, 1, _WRITABLE)
        reader, writer = await peer.accept()
        writer.write(_PIECE * 20)
        s.expect("full records arrive", await _received(pod, 1, 20 * len(_PIECE)) == _PIECE * 20)
        await pod.expect(
            "one session",
            ((_TLS, 1, *arguments), Errors.INVAL),
            ((_CONNECT, 2, address, plain.port, 0), 0),
            ((_TLS, 2, "", "", 0), Errors.MFILE),
            ((_SEND, 1, "secret"), 6),
            *(((_CLOSE, id_), 0) for id_ in (1, 2)),
        )
        s.expect("what the peer reads", await _read(s, reader, 6), b"secret")
    await pod.expect("start", ((_CONNECT, 1, address, private.port, 0), 0), ((_TLS, 1, "", "", 0), 0))
    await _becomes(pod, 1, _WRITABLE)
    reader, _ = await private.accept()
    await pod.expect("a close", ((_SEND, 1, "last"), 4), ((_CLOSE, 1), 0))
    # No further socket is opened, which would end the lingering.
    async with asyncio.timeout(ABI.limits["net_linger_ms"] / 1000 - 1):
        s.expect("the peer sees the end before the lingering is over", await reader.read(), b"last")
    for port, arguments, error in (
        (private.port, (name, "", _VERIFY), Errors.CERT),
        (known.port, (name, own[0], _VERIFY), Errors.CERT),
        (known.port, ("other.example", "", _VERIFY), Errors.CERT),
        (known.port, (name, "no certificate", _VERIFY), Errors.CERT),
        (plain.port, (name, "", 0), Errors.TLS),
    ):
        await pod.expect("connect", ((_CONNECT, 1, address, port, 0), 0))
        await _becomes(pod, 1, _WRITABLE)
        await pod.expect("start", ((_TLS, 1, *arguments), 0))
        await _becomes(pod, 1, error)
        await pod.expect("nothing is sent", ((_SEND, 1, "secret"), error), ((_CLOSE, 1), 0))


@scenario("Checkpoint", on_node=True, pods=2, may_skip=True)
async def host_ports(s: Session) -> None:
    _needs_this_computer(s)
    address, port = outside.own_address(s), _free_port()
    rows = [{"containerPort": 21, "hostPort": port, "protocol": protocol} for protocol in ("TCP", "UDP")]
    with socket.create_server((address, port)):
        pod = await agent.create(s, "server", _container(3, ports=rows))
        waiting = await containers.until(
            s, "server", "wait for its port", lambda found: "in use" in str(found)
        )
    s.observe("reason", waiting["state"]["waiting"]["reason"])
    await pods.ready(s, "server")
    await pod.expect("nobody waits", ((_STATUS, 0, 21), 0), ((_ACCEPT, 1, 21, 0, 0, 0), Errors.AGAIN))
    reader, writer = await asyncio.open_connection(address, port)
    s.cleanup.callback(writer.transport.abort)
    first, second = await _peers.udp(s), await _peers.udp(s)
    first.send(b"first", (address, port))
    second.send(b"second", (address, port))
    await _becomes(pod, 0, _READABLE, 21)
    await _becomes(pod, 0, _READABLE, 21 + _UDP)

    def written(number: int) -> bytes:
        return (socket.inet_aton(address) + number.to_bytes(2, "big")).rstrip(agent._FILL)

    await pod.expect(
        "TCP",
        ((_ACCEPT, 1, 21, 0, Out(6)), 0, written(writer.get_extra_info("sockname")[1])),
        ((_ACCEPT, 1, 21, _UDP, 0, 0), Errors.EXIST),
        ((_ACCEPT, 2, 21, _UDP, 0, 0), Errors.MFILE),
        ((_STATUS, 0, 21 + _UDP), 0),
        ((_SEND, 1, "220 hello"), 9),
    )
    _, waiting_client = await asyncio.open_connection(address, port)
    s.cleanup.callback(waiting_client.transport.abort)

    async def log_after_status() -> str:
        s.expect("status while no socket is free", await pod.result(_STATUS, 0, 21), 0)
        return str(await containers.log(s, "server"))

    await s.until("a log line about the waiting client", log_after_status, lambda log: "all 3 sockets" in log)
    await pod.expect("close", ((_CLOSE, 1), 0))
    s.expect("what the client reads", await _read(s, reader), b"220 hello")
    writer.close()
    for peer, data in ((first, b"first"), (second, b"second")):
        await _becomes(pod, 0, _READABLE, 21 + _UDP)
        await pod.expect(
            "UDP",
            ((_ACCEPT, 2, 21, _UDP, Out(6)), 0, written(peer.port)),
            ((_RECV, 2, Out(8)), len(data), data),
            ((_SEND, 2, "reply"), 5),
        )
        s.expect("the reply and its sender", await peer.receive(), (b"reply", (address, port)))
        peer.send(b"again", (address, port))
        s.expect("the next datagram", await _received(pod, 2, 5), b"again")
        await pod.expect("close", ((_CLOSE, 2), 0))
    await s.delete("Pod", "server")
    await s.gone("Pod", "server")
    await agent.start(s, "successor", _container(3, ports=rows))


@scenario("Checkpoint", nodes=2, pods=1, disruptive=True, may_skip=True)
async def life_cycle(s: Session) -> None:
    """A checkpoint and a freeze that is undone keep a connection. A restart and a migration end it."""
    pod, _ = await _client(s)
    node = (await s.get("Pod", "client"))["spec"]["nodeName"]
    peer = await _peers.tcp(s)
    reader, writer = await _connected(pod, 1, peer)
    await pods.snapshot(s, "client", node)
    await pods.snapshot(s, "client", node, "?leave=frozen")
    writer.write(b"meanwhile")
    await s.call("POST", pods.kubelet_path(s, "thaw", "client", node))
    s.expect("what came during the freeze", await _received(pod, 1, 9), b"meanwhile")

    await pod.send(("trap",))
    await _ends(s, reader)
    await containers.restarted(s, "client")
    await pods.ready(s, "client")
    reader, _ = await _connected(pod, 1, peer)
    await s.create(
        "Checkpoint", "move", spec={"podName": "client", "action": "Move", "target": {"nodeName": s.nodes[1]}}
    )
    await pods.in_phase(s, "Checkpoint", "move", "Completed")
    await _ends(s, reader)
    await pod.expect(
        "after the migration", ((_SEND, 1, "a"), Errors.CONNRESET), ((_CLOSE, 1), Errors.CONNRESET)
    )


@_with_peers
async def awaited_replies(s: Session) -> None:
    """A freeze waits while the pod asks for the reply to what it has sent. It never waits for a stream."""
    pod, _ = await _client(s)
    node = (await s.get("Pod", "client"))["spec"]["nodeName"]
    peer = await _peers.tcp(s)

    async def check(step: str, waits: bool, *rows: agent.Row) -> None:
        await pod.expect(step, *rows)
        s.expect(f"a freeze waits: {step}", await pods.is_held_by_call(s, "client", node=node), waits)

    send, ask = ((_SEND, 1, "a"), 1), ((_RECV, 1, Out(4)), Errors.AGAIN)
    _, writer = await _connected(pod, 1, peer)
    await check("only sent", False, send)
    await check("asked for the reply", True, ask)
    await check("gave up", False, ((_STATUS, 1, 0), _WRITABLE))
    await check("polled for the reply", True, ((_STATUS, 1, _READABLE), _WRITABLE))
    writer.write(b"ok")
    s.expect("the reply", await _received(pod, 1, 2), b"ok")
    await check("read the reply", False)
    await check("asked for its rest", True, ask)
    await check("a second request", True, send, ask)
    await check("sent again while asking", False, send, ask)
    await pod.expect("close", ((_CLOSE, 1), 0))

    links = [await _connected(pod, id_, peer) for id_ in (1, 2)]  # a dropped link would be closed
    await check("a stream", False, ((_STATUS, 1, _STREAM), _WRITABLE), send, ask)
    await check("a request beside it", True, ((_SEND, 2, "a"), 1), ((_RECV, 2, Out(4)), Errors.AGAIN))
    await pods.force_freeze(s, "client", node)
    await pod.expect("after a forced freeze", ((_RECV, 2, Out(4)), Errors.CONNRESET), ask)
    s.expect("what the stream's peer has received", await _read(s, links[0][0], 1), b"a")


async def _ends(s: Session, reader: asyncio.StreamReader) -> None:
    with suppress(ConnectionResetError):
        s.expect("what the peer reads before the end", await _read(s, reader), b"")
