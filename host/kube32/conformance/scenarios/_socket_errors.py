"""Sockets that are not ready, that break, or that the node cannot provide. The peers are those of `_sockets`."""

import asyncio

from kube32.conformance import _peers, agent, outside
from kube32.conformance.agent import MEMORY, Errors, Out
from kube32.conformance.broker import _free_port, self_signed
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._sockets import (
    _ACCEPT,
    _CLOSE,
    _CONNECT,
    _READABLE,
    _RECV,
    _SEND,
    _STATUS,
    _TLS,
    _VERIFY,
    _WRITABLE,
    _becomes,
    _client,
    _connected,
    _container,
    _read,
    _with_peers,
)
from kube32.conformance.scenarios.egress import _needs_this_computer, _node_that_may_reach
from kube32.conformance.session import Session
from kube32.contract import NAMES

_NAME = "peer.example"


def _needs_tls(s: Session) -> None:
    if not s.side.schedulable[0].limits.node_tls_sessions:
        raise Skipped("needs a node with TLS for sockets")


@_with_peers
async def unfinished_handshake(s: Session) -> None:
    """The pod's data waits for the handshake, so none of it is sent as plaintext."""
    _needs_tls(s)
    pod, _ = await _client(s, 1)
    reader, writer = await _connected(pod, 1, await _peers.tcp(s))
    await pod.expect(
        "while the peer is silent",
        ((_TLS, 1, "", "", 0), 0),
        ((_STATUS, 1, 0), 0),
        ((_SEND, 1, "secret"), Errors.AGAIN),
        ((_RECV, 1, Out(1)), Errors.AGAIN),
    )
    s.expect("a handshake record arrives first", await _read(s, reader, 2), b"\x16\x03")
    writer.write(b"This is no TLS record.")
    await _becomes(pod, 1, Errors.TLS)


@scenario(pods=1, may_skip=True)
async def node_without_tls(s: Session) -> None:
    _needs_this_computer(s)
    nodes = [node.name for node in s.side.schedulable if not node.limits.node_tls_sessions]
    if not nodes:
        raise Skipped("needs a node without PSRAM")
    address, port = outside.own_address(s), _free_port()
    rows = [{"containerPort": 21, "hostPort": port}]
    pod = await agent.start(s, "server", _container(2, ports=rows), nodeName=nodes[0])
    _, writer = await asyncio.open_connection(address, port)
    s.cleanup.callback(writer.transport.abort)
    await _becomes(pod, 0, _READABLE, 21)
    await pod.expect("TLS", ((_ACCEPT, 1, 21, 0, 0, 0), 0), ((_TLS, 1, "", "", 0), Errors.NOTSUP))


@_with_peers
async def no_roots(s: Session) -> None:
    """Without configured roots, neither a socket nor an HTTP call accepts an unknown server."""
    _needs_tls(s)
    _needs_this_computer(s)
    address = outside.own_address(s)
    server = await outside.serve(s, self_signed(address))
    container = _container(1, 1, securityContext={"capabilities": {"add": ["SOCKETS", "SERVICE_CALL"]}})
    node = await _node_that_may_reach(s, "")
    pod = await agent.start(s, "client", container, {NAMES.ann_connect: f"{address}:*"}, nodeName=node)
    await pod.expect("start", ((_CONNECT, 1, address, server.port, 0), 0), ((_TLS, 1, _NAME, "", _VERIFY), 0))
    await _becomes(pod, 1, Errors.CERT)
    s.expect("HTTP call", (await pod.ask(f"{server.url}/secret")).result, Errors.CERT)
    s.expect("requests that arrived", server.requests, [])


@_with_peers
async def slow_tls_peer(s: Session) -> None:
    """The node takes only what it can buffer, and delivers that. A reset then fails the socket."""
    _needs_tls(s)
    pod, address = await _client(s, 1)
    peer = await _peers.tcp(s, self_signed(_NAME))
    await pod.expect("start", ((_CONNECT, 1, address, peer.port, 0), 0), ((_TLS, 1, "", "", 0), 0))
    await _becomes(pod, 1, _WRITABLE)
    reader, writer = await peer.accept()
    await pod.expect("nothing to send", ((_SEND, 1, ""), 0))
    results: list[int] = []
    while min(results, default=1) > 0:
        results += [one.result for one in await pod.run(*[(_SEND, 1, 0, MEMORY)] * 20)]
    s.expect("errors of the writes", {one for one in results if one <= 0}, {Errors.AGAIN})
    taken = sum(count for count in results if count > 0)
    s.expect("the first bytes that arrive", (await _read(s, reader, taken))[32:39], b"started")
    await _becomes(pod, 1, _WRITABLE)
    _peers.reset(writer)
    await s.until(
        "the reset to fail a write",
        lambda: pod.result(_SEND, 1, "a"),
        lambda result: result == Errors.CONNRESET,
    )
    await pod.expect("the failed socket", ((_STATUS, 1, 0), Errors.CONNRESET), ((_CLOSE, 1), 0))
