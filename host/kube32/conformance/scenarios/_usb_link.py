"""The USB link of a temporary k32node. The simulator has no counterpart, so only expectations count."""

import asyncio
import signal
import struct
import time
from dataclasses import replace
from urllib.parse import urlsplit

from kube32.conformance import _cable, agent, pods, workers
from kube32.conformance._link_peer import LinkPeer, hello, u16
from kube32.conformance.broker import _free_port
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.firmware import _tested_only
from kube32.conformance.session import Session
from kube32.conformance.simulator import NodeProcess
from kube32.formats.link_frames import DEFAULT_PORTS, LINK_LIMITS, NAMES, TYPE, VERSION, Frame
from kube32.model.objects import annotation, is_true
from kube32.net import local_kubelets
from kube32.net.hosts import is_loopback

_API, _INGRESS = DEFAULT_PORTS["api"], DEFAULT_PORTS["ingress"]
_REQUEST = b"GET / HTTP/1.1\r\nHost: a\r\nX-Padding: so that a few requests earn credit\r\n\r\n"
_LAST_REQUEST = b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
_NOT_FOUND = b"HTTP/1.1 404"


async def _control_plane(s: Session) -> tuple[NodeProcess, LinkPeer]:
    """Starts a cluster of its own, whose ports exist only on the link. It has no session yet."""
    node = NodeProcess("plane", s.folder, s.side.worker_program)
    s.cleanup.push_async_callback(node.stop)
    await _cable.boot(s, node, role="control-plane", link=NAMES.kind)
    reader, writer = await _cable.open_console(s)
    s.cleanup.callback(writer.close)
    return node, LinkPeer(s, reader, writer)


async def _status_line(peer: LinkPeer, stream: int) -> bytes:
    """Of the response to a request that ends its stream."""
    await peer.first(stream, TYPE.end)
    return peer.received(stream)[: len(_NOT_FOUND)]


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def sessions(s: Session) -> None:
    """Only a greeting begins a session. It ends with another greeting, or when either side leaves."""
    node, peer = await _control_plane(s)

    async def state() -> list[str]:
        facts = await peer.facts("NET")
        return [facts["linkState"], facts["linkSessions"]]

    await peer.line(NAMES.beacon)
    peer.send(TYPE.hello, payload=hello()[:-1])
    s.expect("after a greeting that is too short", await state(), ["down", "0"])
    welcome = await peer.greet()
    s.expect("version and baud rate", struct.unpack("<BI", welcome.payload), (VERSION, 0))
    s.expect("open ports", await peer.ports_with(_INGRESS), {_API, _INGRESS})
    peer.send(TYPE.time, payload=struct.pack("<I", int(time.time())))
    peer.write(Frame(TYPE.bye, peer.session + 1).encode())
    peer.write(Frame(TYPE.hello, peer.session, payload=hello()).encode())
    s.expect("after another session's end and a repeated greeting", await state(), ["up", "1"])
    s.expect("a connection", await peer.connect(1, _INGRESS))

    await peer.greet()
    s.expect("after a new greeting", await state(), ["up", "2"])
    s.expect("the number of an earlier stream is free", await peer.connect(1, _INGRESS))
    peer.send(TYPE.bye)
    await peer.line(NAMES.beacon)
    s.expect("after the computer has left", await state(), ["down", "2"])

    await peer.greet()
    stopping = asyncio.ensure_future(node.stop(signal.SIGTERM))
    s.cleanup.callback(stopping.cancel)
    await peer.first(0, TYPE.bye)
    await stopping


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def lost_frames(s: Session) -> None:
    """Each side reports a gap, and the other repeats its frames from there. No damaged frame has an effect."""
    _, peer = await _control_plane(s)
    await peer.greet()
    await peer.ports_with(_INGRESS)
    too_long = b"x" * (LINK_LIMITS.payload_bytes + 1)
    for stream, name in (
        (1, "a changed byte"),
        (3, "a lost start"),
        (5, "a lost end"),
        (7, "an excess byte"),
    ):
        await peer.connect(stream, _INGRESS)
        frame = peer.next_frame(TYPE.data, stream, _LAST_REQUEST)
        intact = frame.encode()
        damaged = {
            "a changed byte": intact.replace(b"GET", b"GE "),
            "a lost start": intact[1:],
            "a lost end": intact[:-1] + b"\n",
            "an excess byte": replace(frame, payload=too_long).encode(),
        }
        peer.write(damaged[name])
        peer.send(TYPE.poll)
        gap = await peer.frame(f"the report of {name}", lambda one: one.type == TYPE.again)
        s.expect(f"the frame that is missing after {name}", gap.ack, frame.sequence)
        peer.write(intact)
        s.expect(f"the response after {name}", await _status_line(peer, stream), _NOT_FOUND)

    peer.acknowledges = False
    await peer.connect(9, _INGRESS)
    accept = await peer.first(9, TYPE.accept)
    await peer.frame("a request for the acknowledgment", lambda one: one.type == TYPE.poll)
    peer.acknowledges = True
    for _ in range(2):  # the second report is of a round that is over
        peer.send(TYPE.again, accept.round)
    repeated = await peer.frame("the repetition", lambda one: one.type == TYPE.accept)
    s.expect("the repeated frame", (repeated.sequence, repeated.round), (accept.sequence, accept.round + 1))
    s.expect("repetitions", (await peer.facts("NET"))["linkRepeats"], "1")


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def streams(s: Session) -> None:
    """A stream needs a listener and credit. One that has no credit delays no other, and must not exceed its own."""
    _, peer = await _control_plane(s)
    await peer.greet()
    await peer.ports_with(_INGRESS)
    peer.send(TYPE.open, 2, u16(_INGRESS))
    s.expect("a port without a listener", await peer.connect(1, _INGRESS + 1), False)
    peer.send(TYPE.data, 1, _REQUEST)

    await peer.connect(3, _INGRESS)
    peer.send(TYPE.end, 3)
    await peer.first(3, TYPE.end)
    await peer.connect(5, _INGRESS)
    peer.send(TYPE.reset, 5)

    # The responses to these requests need more credit than a stream has.
    await peer.connect(7, _INGRESS)
    sent_bytes = 0
    while len(peer.received(7)) < LINK_LIMITS.computer_credit_bytes:
        peer.send(TYPE.data, 7, _REQUEST)
        sent_bytes += len(_REQUEST)
        await peer.frame("a response", lambda one: (one.stream, one.type) == (7, TYPE.data))
    await peer.connect(9, _INGRESS)
    peer.send(TYPE.data, 9, _LAST_REQUEST)
    s.expect("a response beside a stalled stream", await _status_line(peer, 9), _NOT_FOUND)
    s.expect("bytes of the stalled stream", len(peer.received(7)), LINK_LIMITS.computer_credit_bytes)
    credit = sum(count for (count,) in struct.iter_unpack("<H", peer.received(7, TYPE.credit)))
    s.expect(
        f"a credit of {credit} for {sent_bytes} bytes", LINK_LIMITS.payload_bytes <= credit <= sent_bytes
    )
    peer.send(TYPE.credit, 7, u16(1))
    more = await peer.frame("a byte for its credit", lambda one: (one.stream, one.type) == (7, TYPE.data))
    s.expect("bytes after a credit of one", len(more.payload), 1)
    for _ in range(LINK_LIMITS.board_credit_bytes // LINK_LIMITS.payload_bytes + 1):
        peer.send(TYPE.data, 7, bytes(LINK_LIMITS.payload_bytes))
    await peer.first(7, TYPE.reset)

    def types_of(stream: int) -> list[int]:
        return [one.type for one in peer.frames if one.is_sequenced and one.stream == stream]

    s.expect("frames of a stream with a number of the board", types_of(2), [])
    s.expect("frames of the refused stream", types_of(1), [TYPE.reset])
    s.expect("frames of the stream that the computer reset", types_of(5), [TYPE.accept])


async def _linked_worker(s: Session, cable: _cable.Cable) -> workers.Worker:
    """As `workers.join`. Raises Skipped."""
    server = s.side.access.server
    if not is_loopback(urlsplit(server).hostname or ""):
        raise Skipped(f"needs a control plane on this computer, not at {server}")
    worker = workers.Worker(s, s.side.worker_program)
    await workers._invite(s, worker)
    kubelet = _free_port()
    link = f"{NAMES.kind}:{kubelet}:{_API}:{_INGRESS}"
    s.cleanup.enter_context(local_kubelets.registered(server, kubelet))
    await cable.start_link(server)
    options = ("--profile", s.side.limits.profile)
    await _cable.boot(s, worker.process, *options, link=link, api=server, token=worker.token)
    await s.wait("Node", worker.name, "to be Ready", lambda node: is_true(node, "Ready"))
    await workers._taint(s, worker)
    return worker


@scenario(disruptive=True, may_skip=True, pods=1)
@_tested_only
async def worker(s: Session) -> None:
    """A pod migrates to a linked worker and back, although the cable damages bytes and is unplugged."""
    cable = _cable.Cable(s)
    linked = await _linked_worker(s, cable)
    s.expect("its link", annotation(await s.get("Node", linked.name), NAMES.annotation), NAMES.kind)
    tolerations = [{"key": s.settings.run, "operator": "Exists"}]
    await pods.run_pod(s, "probe", tolerations=tolerations)
    s.expect("requests before the migration", await workers.count(s, "probe"), 1)

    cable.to_board.bytes_per_fault = cable.to_computer.bytes_per_fault = 3000
    await pods.move(s, "there", "probe", linked.name)
    s.expect("requests on the linked worker", await workers.count(s, "probe"), 2)
    echo = await agent.start(s, "echo", nodeName=linked.name)
    body = bytes(range(256)) * 20
    response = await s.send("POST", s.path("Pod", echo.name, "proxy/"), body)
    s.expect("a body with every byte value returns intact", response.data.endswith(body))
    s.expect("both directions were damaged", min(cable.to_board.faults, cable.to_computer.faults) > 0)
    cable.to_board.bytes_per_fault = cable.to_computer.bytes_per_fault = 0

    cable.unplug()
    s.expect("requests after the cable was unplugged", await workers.count(s, "probe"), 3)
    await pods.move(s, "back", "probe", s.nodes[0])
    s.expect("requests after its return", await workers.count(s, "probe"), 4)
