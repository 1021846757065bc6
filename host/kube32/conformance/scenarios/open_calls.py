"""k32_http_open: calls that do not block, whose response has its head, and whose bodies are streamed."""

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from kube32.conformance import agent, outside, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.agent import MEMORY, Agent, Call, Errors, Out, Script
from kube32.conformance.broker import self_signed
from kube32.conformance.helpers import migrate
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.calls import _callee, _knows
from kube32.conformance.scenarios.egress import (
    _RELAYED,
    _caller_that_may_reach,
    _needs_this_computer,
    _relayed_nodes,
)
from kube32.conformance.session import Session
from kube32.model.objects import name_of

_STREAM, _MAY_WAIT, _UNVERIFIED, _OUTSIDE, _AWAIT = 1, 2, 4, 8, 16
_WAIT_MS = 5000
_DIRECT = Needs("a node with PSRAM", lambda side: side.schedulable[0].limits.node_tls_sessions > 0)


class _Response(NamedTuple):
    """`result` is 0 after a whole body, or the error."""

    result: int
    status_line: str
    headers: dict[str, str]
    body: bytes


def _open(
    url: str,
    method: str = "GET",
    headers: str = "",
    *,
    roots: str = "",
    body_bytes: int = 0,
    timeout_ms: int = 0,
    flags: int = 0,
    id_: int = 1,
) -> Call:
    return "k32_http_open", id_, method, url, headers, roots, body_bytes, timeout_ms, flags


async def _send(pod: Agent, data: bytes) -> None:
    """It stops at an error, which the response then has."""
    while True:
        _, sent = await pod.run(("k32_http_wait", 1, _WAIT_MS), ("k32_http_send", 1, data))
        data = data[max(sent.result, 0) :]
        if sent.result != Errors.AGAIN and (sent.result < 0 or not data):
            return


async def _receive(pod: Agent) -> _Response:
    data = b""
    while True:
        _, (count, (part,)) = await pod.run(
            ("k32_http_wait", 1, _WAIT_MS), ("k32_http_recv", 1, Out(4096), 0)
        )
        if count <= 0 and count != Errors.AGAIN:
            break
        data += part
    await pod.run(("k32_http_close", 1))
    head, _, body = data.partition(b"\r\n\r\n")
    first, *lines = head.decode().split("\r\n")
    rows = (line.partition(": ") for line in lines)
    return _Response(count, first, {name.lower(): value for name, _, value in rows}, body)


async def _exchange(pod: Agent, start: Call, parts: Sequence[bytes] = ()) -> _Response:
    pod.s.expect(f"{start!r:.100}", await pod.result(*start), 0)
    for part in parts:
        await _send(pod, part)
    return await _receive(pod)


@scenario("Service", on_node=True, pods=2)
async def arguments(s: Session) -> None:
    denied = await agent.start(s, "denied")
    await denied.expect(
        "without the capability",
        (_open("http://absent/"), Errors.PERM),
        (("k32_pod_serial", "a"), Errors.PERM),
    )
    pod = await agent.start(s, "agent", grants=["SERVICE_CALL"])
    s.expect("the announcement", await pod.variable("K32_HTTP_OPEN"), "1")
    url = "http://absent/"
    await pod.expect(
        "arguments",
        (_open("ftp://web/"), Errors.INVAL),
        (_open(url, ""), Errors.INVAL),
        (_open(url, "G" * 17), Errors.NAMETOOLONG),
        (("k32_http_open", 1, "GET", url, 0, MEMORY, "", 0, 0, 0), Errors.NAMETOOLONG),
        (("k32_http_open", 1, "GET", url, "", 0, 4097, 0, 0, 0), Errors.NAMETOOLONG),
        (("k32_http_open", 1, "GET", url, MEMORY, 1, "", 0, 0, 0), Errors.FAULT),
        (_open(url, body_bytes=-2), Errors.INVAL),
        (_open(url, flags=16), Errors.INVAL),
        (("k32_pod_serial", MEMORY, 1), Errors.FAULT),
        (("k32_http_send", 1, MEMORY, 1), Errors.FAULT),
        (("k32_http_send", 1, "a"), Errors.CONNRESET),
        (("k32_http_recv", 1, Out(4), 0), Errors.CONNRESET),
        (("k32_http_wait", 1, 60_000), 0),
        *((_open("http://kubernetes.default/", "POST", body_bytes=2, id_=n), 0) for n in range(1, 7)),
        (_open(url), Errors.EXIST),
        (_open(url, id_=7), Errors.MFILE),
        (("k32_http_send", 1, "abc"), Errors.INVAL),
        (("k32_http_recv", 1, Out(4), 0), Errors.INVAL),
        (("k32_http_recv", 1, Out(4), 2), Errors.INVAL),
        (("k32_http_recv", 1, MEMORY, 1, 0), Errors.FAULT),
        *((("k32_http_close", n), 0) for n in range(1, 8)),
    )
    s.expect("an unknown Service", await _exchange(pod, _open(url)), (Errors.NOENT, "", {}, b""))


@scenario("Service", on_node=True, nodes=2, pods=3)
async def services(s: Session) -> None:
    """The response is the same from the caller's node and from another."""
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"])
    script = bytes(
        Script(
            ("k32_resp_header", "X-Room", "hall"),
            ("k32_resp_begin", 404, "text/plain"),
            ("k32_resp_write", "abc"),
        )
    )
    for name, node in (("near", s.nodes[0]), ("far", s.nodes[1])):
        await _callee(s, name, node)
        url = f"http://{name}/"
        await _knows(s, pod, url)
        found = await _exchange(pod, _open(url, "POST", body_bytes=-1), [script[:9], script[9:], b""])
        s.expect(
            f"response of {name}",
            (
                found.result,
                found.status_line,
                found.headers["x-room"],
                found.headers["content-type"],
                found.body,
            ),
            (0, "HTTP/1.1 404 Not Found", "hall", "text/plain", b"abc"),
        )
        s.expect(f"marks of nodes from {name}", [each for each in found.headers if "kube32" in each], [])
        target = "/?" + "k" * 800
        found = await _exchange(pod, _open(f"http://{name}{target}"))
        s.expect(f"long URL at {name}", found.body.split()[1].decode(), target)
        slow = bytes(Script(("esp32_delay_ms", 1500)))
        found = await _exchange(pod, _open(url, "POST", body_bytes=len(slow), timeout_ms=100), [slow])
        s.expect(f"timeout of {name}", found.result, Errors.TIMEOUT)
    found = await _exchange(pod, _open("http://near/", "POST", body_bytes=16385), [b"x"])
    s.expect("too large a request", found.result, Errors.TOOBIG)
    found = await _exchange(pod, _open("http://kubernetes.default/version"))
    s.expect("the API server", (found.status_line, b"gitVersion" in found.body), ("HTTP/1.1 200 OK", True))
    for host in ("near", f"near.{s.namespace}", "kubernetes.default"):
        found = await _exchange(pod, _open(f"http://{host}/", flags=_OUTSIDE))
        s.expect(f"a redirect to {host.replace(s.namespace, 'NAMESPACE')}", found.result, Errors.PERM)


@scenario("Service", "Checkpoint", on_node=True, nodes=2, pods=3)
async def migration(s: Session) -> None:
    """A freeze waits for an open call while the pod serves, but not for a stream, whose id is unknown afterwards."""
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"])
    url = "http://kubernetes.default/version"
    start, read = _open(url, flags=_MAY_WAIT), ("k32_http_recv", 1, Out(4), 0)
    await pod.expect("an open call", (start, 0))
    path = pods.kubelet_path(s, "checkpoint", pod.name)
    refusal = await s.compare("a freeze during a call", 504, "POST", f"{path}?leave=frozen&timeoutMs=300")
    s.expect("its blockers", refusal["blockers"], ["call k32_tick still running after 300 ms"])
    s.expect("a checkpoint waits too", await pods.is_held_by_call(s, pod.name, "running"))
    await pods.snapshot(s, pod.name, query="?timeoutMs=300&force=true")  # it leaves the call open
    move = asyncio.create_task(migrate(s, pod.name, s.nodes[1]))
    try:
        await asyncio.sleep(1.5)
        await pod.expect("another call while the migration waits", (_open(url, flags=_MAY_WAIT, id_=2), 0))
        s.expect("the migration waits", not move.done())
        await pod.run(("k32_http_close", 2))
        reads = await pod.run(*[("k32_http_recv", 1, Out(2048), 0)] * 2)
        s.expect("the response", (reads[0].buffers[0][:12], reads[1].result), (b"HTTP/1.1 200", 0))
        pod = Agent(s, name_of(await move))
    finally:
        move.cancel()
    await pod.expect("a stream", (read, Errors.CONNRESET), (start, 0), (("k32_http_recv", 1, "", _STREAM), 0))
    await pod.expect("its rest is awaited", (("k32_http_recv", 1, "", _AWAIT), 0))
    s.expect("a freeze waits for it", await pods.is_held_by_call(s, pod.name, node=s.nodes[1]))
    await pod.expect("a stream again", (("k32_http_recv", 1, "", _STREAM), 0))
    pod = Agent(s, name_of(await migrate(s, pod.name, s.nodes[0])))
    await pod.expect("after its migration", (read, Errors.CONNRESET), (start, 0))


@scenario(on_node=True, pods=1, disruptive=True, may_skip=True)
async def forced_freeze(s: Session) -> None:
    """A drain's last attempt ends an open call and a blocking one, and the pod keeps its memory."""
    _needs_this_computer(s)
    server = await outside.serve(s)
    pod = await _caller_that_may_reach(s, "")
    node, url = (await s.get("Pod", pod.name))["spec"]["nodeName"], f"{server.url}/stalled"
    await pod.expect("an open call", (_open(url), 0))
    await s.until("its request", lambda: asyncio.sleep(0, server.requests), bool)
    await pods.force_freeze(s, pod.name, node)
    s.expect("its result", (await _receive(pod)).result, Errors.CONNRESET)
    blocking = asyncio.create_task(
        pod.result("k32_http_call", "GET", url, "", "", Out(8), Out(4, sized=False), 60_000)
    )
    try:
        await s.until("the next request", lambda: asyncio.sleep(0, server.requests[1:]), bool)
        s.expect("a freeze waits for a blocking call", await pods.is_held_by_call(s, pod.name, node=node))
        await pods.force_freeze(s, pod.name, node)
        s.expect("the blocking call's result", await blocking, Errors.IO)
    finally:
        blocking.cancel()


@scenario(on_node=True, pods=1, disruptive=True, may_skip=True)
async def outside_hosts(s: Session) -> None:
    await _call_outside_hosts(s, s.nodes[0])


@scenario(pods=1, disruptive=True, may_skip=True, only_if=_RELAYED)
async def through_the_control_plane(s: Session) -> None:
    """A call that the control plane makes for a board has the same results."""
    await _call_outside_hosts(s, _relayed_nodes(s.side)[0])


async def _call_outside_hosts(s: Session, board: str) -> None:
    _needs_this_computer(s)
    pairs = [self_signed(outside.own_address(s)) for _ in range(2)]
    plain = await outside.serve(s)
    secure, private = [await outside.serve(s, pair) for pair in pairs]
    pod = await _caller_that_may_reach(s, pairs[0][0], board)
    headers = {"x-room": "hall", "etag": "1", "content-length": "5", "x-kube32-omitted-headers": "1"}
    for server in (plain, secure):
        found = await _exchange(pod, _open(f"{server.url}/headers", flags=_OUTSIDE))
        s.expect("response", found, (0, "HTTP/1.1 201 So Fine", headers, b"hello"))
        found = await _exchange(pod, _open(f"{server.url}/huge"))
        s.expect("large response", (found.result, found.body.decode() == outside.HUGE), (0, True))
        target, parts = "/?" + "k" * 4000, [bytes([letter]) * 4000 for letter in b"abcde"]
        for length, framing in ((20000, "Content-Length: 20000"), (-1, "Transfer-Encoding: chunked")):
            start = _open(server.url + target, "PUT", "Host: other", body_bytes=length)
            found = await _exchange(pod, start, [*parts, b""])
            head, _, sent = server.requests.pop().partition(b"\r\n\r\n")
            first, *lines = head.decode().split("\r\n")
            s.expect(
                f"request with {framing}",
                (found.body, first == f"PUT {target} HTTP/1.1", set(lines), sent == b"".join(parts)),
                (b"hello", True, {"Host: other", framing}, True),
            )
    for path, (_, status) in outside.FORMS.items():
        found = await _exchange(pod, _open(plain.url + path))
        is_whole = found.result == 0 and found.body == b"hello"
        s.expect(f"response {path}", 200 if is_whole else found.result, status)
    found = await _exchange(pod, _open(f"{plain.url}/stalled", timeout_ms=1500))
    s.expect("stalled body", (found.result, found.body), (Errors.TIMEOUT, b"hell"))
    for step, start, result in (
        ("an unknown root", _open(private.url), Errors.CERT),
        ("the pod's root", _open(private.url, roots=pairs[1][0]), 0),
        ("only the pod's root", _open(secure.url, roots=pairs[1][0]), Errors.CERT),
        ("no usable root", _open(secure.url, roots="nothing"), Errors.CERT),
        ("no verification", _open(private.url, flags=_UNVERIFIED), 0),
    ):
        s.expect(step, (await _exchange(pod, start)).result, result)


@scenario(on_node=True, pods=1, disruptive=True, may_skip=True, only_if=_DIRECT)
async def streams(s: Session) -> None:
    """Streams leave a board one outside call for others. A call becomes one by its flag or by its response."""
    if s.side.schedulable[0].limits.board is None:
        return  # a computer has no such limit
    _needs_this_computer(s)
    server = await outside.serve(s)
    pod = await _caller_that_may_reach(s, "")
    for count, id_ in enumerate((2, 3), 1):
        s.expect("a stream", await pod.result(*_open(f"{server.url}/stalled", flags=_STREAM, id_=id_)), 0)
        await s.until("its request", lambda: asyncio.sleep(0, len(server.requests)), count.__eq__)
    for step, start, result in (
        ("a further stream", _open(server.url, flags=_STREAM), Errors.BUSY),
        ("a long response", _open(f"{server.url}/huge"), Errors.BUSY),
        ("a long response without a length", _open(f"{server.url}/unframed"), Errors.BUSY),
        ("a short response", _open(server.url), 0),
    ):
        s.expect(step, (await _exchange(pod, start)).result, result)
    await pod.run(("k32_http_close", 2))
    s.expect("a long response afterwards", (await _exchange(pod, _open(f"{server.url}/huge"))).result, 0)
