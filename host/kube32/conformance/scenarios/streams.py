"""Server-Sent Events, which nodes serve for the annotation kube32.io/event-stream."""

import asyncio
from collections.abc import Awaitable

from kube32.conformance import agent, listeners, pods
from kube32.conformance.errors import Skipped
from kube32.conformance.listeners import Listener
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session, manifest
from kube32.conformance.viewers import Viewer
from kube32.contract import NAMES
from kube32.model.objects import Obj
from kube32.net.hosts import is_loopback

_BACKEND = {"service": {"name": "web", "port": {"number": 80}}}
_PORTS = [{"port": 80}]


def _streams(value: str | None) -> Obj:
    return {"annotations": {NAMES.ann_event_stream: value}}


def _rules(s: Session, path: str = "/") -> Obj:
    paths = [{"path": path, "pathType": "Prefix", "backend": _BACKEND}]
    return {"rules": [{"host": s.namespace, "http": {"paths": paths}}]}


async def _listener(s: Session) -> Listener:
    node = s.side.schedulable[0]
    if not node.limits.node_viewers:
        raise Skipped(f"node {node.name} of the {s.side.label} cluster serves no viewers")
    return await listeners.ingress(s)


async def _in_time[T](s: Session, reading: Awaitable[T]) -> T:
    async with asyncio.timeout(s.settings.timeout_s):
        return await reading


async def _view(at: Listener, path: str = "/events", *, status: int = 200, is_slow: bool = False) -> Viewer:
    """Connects until the node's routes give the path this status."""
    s = at.s

    async def connect() -> Viewer | None:
        try:
            viewer = await _in_time(s, Viewer.open(at.host, at.port, path, s.namespace, is_slow=is_slow))
        except ConnectionError:
            return None
        s.cleanup.callback(viewer.close)
        if viewer.status != status:
            viewer.close()
            return None
        return viewer

    found = await s.until(f"HTTP status {status} for {path}", connect)
    assert found is not None
    return found


async def _publish(s: Session, topic: str, payload: bytes) -> None:
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/{topic}", payload, OCTETS)


async def _next(s: Session, viewer: Viewer, count: int = 1) -> list[str | None]:
    events = [await _in_time(s, viewer.event()) for _ in range(count)]
    return [None if event is None else event.decode(errors="backslashreplace") for event in events]


@scenario("Ingress", "Service")
async def annotation(s: Session) -> None:
    """An invalid value is refused, and one that has no effect gets a warning."""
    values = {
        201: ("/a=b", " /a = b , c ; /d=e; ", "", "/a=b;/a=c", f"/a={'t' * 64}", "/a=kube32.cluster"),
        422: (
            "/a",
            "/a=",
            "a=b",
            "=b",
            "/a=b,",
            "/a=,b",
            "/a?b=c",
            "/a=mqtt.b",
            f"/a={'t' * 65}",
            "/a=b;" * 205,
        ),
    }
    for kind, spec in (("Ingress", _rules(s)), ("Service", {"ports": _PORTS})):
        for status, rows in values.items():
            for value in rows:
                body = manifest(kind, "web", metadata=_streams(value), spec=spec)
                response = await s.send("POST", s.path(kind) + "?dryRun=All", body)
                s.expect(f"HTTP status of {kind} with {value[:70]!r}", response.code, status)
                s.observe(f"message for {kind} with {value[:70]!r}", response.body.get("message"))
                s.expect("it has a warning", bool(response.warnings), "kube32.cluster" in value)
    body = manifest("ConfigMap", "web", metadata=_streams("/a=b"))
    s.expect("warnings for another kind", len((await s.send("POST", s.path("ConfigMap"), body)).warnings), 1)


@scenario("Ingress", on_node=True, may_skip=True)
async def events(s: Session) -> None:
    """A viewer gets each message of its topics and its namespace. A changed or deleted Ingress ends its stream."""
    node = await _listener(s)
    other = Session(s.side, s.settings, f"{s.namespace}-other")
    await s.create("Namespace", other.namespace)
    await s.create("Ingress", "web", metadata=_streams("/events=a, b;/more=c"), spec=_rules(s, "/app"))
    viewer, second = await _view(node, "/events?x=1"), await _view(node, "/more")
    for header in ("Content-Type: text/event-stream", "Cache-Control: no-cache"):
        s.expect(header, f"\r\n{header}\r\n" in viewer.head)
    for method, target, host in (("GET", "/events/a", s.namespace), ("GET", "/events", other.namespace)):
        s.expect(f"HTTP status of {host}{target}", (await node.ask(target, host, method)).code, 404)
    await _publish(other, "a", b"of another namespace")
    await _publish(s, "a%2Cb", b"of another topic")
    await _publish(s, "c", b"of another path")
    names = {
        '{"type":"visit","t":"x"}': "visit",
        '{"t":"\\u00e4"}': "ä",
        '{"type":7,"t":"second"}': "second",
        f'{{"type":"{"n" * 32}"}}': "n" * 32,
        f'{{"type":"{"n" * 33}"}}': "",
        '{"type":"a\\ndata: forged"}': "",
        '{"inner":{"type":"a"}}': "",
        '{"type":"cut': "",
        "": "",
    }
    expected = {
        payload: f"event: {name}\n" * bool(name) + f"data: {payload}" for payload, name in names.items()
    }
    expected["a\nb\r\nc\r\revent: d\n"] = "data: a\ndata: b\ndata: c\ndata: \ndata: event: d\ndata: "
    for index, payload in enumerate(expected):
        await _publish(s, "ab"[index % 2], payload.encode())
    s.expect("events", await _next(s, viewer, len(expected)), list(expected.values()))

    await s.patch("Ingress", "web", metadata=_streams("/events=a, b;/more=d"))
    s.expect("a changed stream ends", await _next(s, second, 2), ["data: of another path", None])
    second = await _view(node, "/more")
    await _publish(s, "d", b"new topic")
    await _publish(s, "a", b"old topic")
    s.expect(
        "after the change",
        await _next(s, second) + await _next(s, viewer),
        ["data: new topic", "data: old topic"],
    )
    await s.delete("Ingress", "web")
    s.expect("after the deletion", await _next(s, viewer) + await _next(s, second), [None, None])


@scenario("Ingress", "Service", "Checkpoint", on_node=True, nodes=2, pods=1, may_skip=True)
async def migration(s: Session) -> None:
    """Viewers of a Service get each event of a pod once and in order, while it migrates away and back."""
    node = await _listener(s)
    pod = await agent.start(s, "web", None, agent.topics("news"), grants=["IPC"], nodeName=s.nodes[0])
    spec = {"type": "NodePort", "selector": {"app": "web"}, "ports": _PORTS}
    service = await s.create("Service", "web", metadata=_streams("/events=news"), spec=spec)
    await s.create("Ingress", "web", spec=_rules(s))
    node_port = Listener(s, node.host, service["spec"]["ports"][0]["nodePort"])
    viewers = [await _view(node)]
    # Nodes on one computer race for a NodePort, and the winner may be one that serves no viewers.
    if not is_loopback(node.host) or all(each.limits.node_viewers for each in s.side.nodes):
        viewers.append(await _view(node_port))
    for step, target in enumerate((s.nodes[1], s.nodes[0], "")):
        payloads = [f"{step}.{index}" for index in range(3)]
        await pod.run(*(("k32_publish", "news", payload) for payload in payloads))
        if target:
            await pods.move(s, f"move-{step}", "web", target)
        for viewer in viewers:
            s.expect(
                f"events of step {step}", await _next(s, viewer, 3), [f"data: {each}" for each in payloads]
            )
    await s.patch("Service", "web", metadata=_streams(None))
    rests = [await _in_time(s, viewer.rest()) for viewer in viewers]
    s.expect("without the annotation", rests, [[]] * len(viewers))


@scenario("Ingress", "Service", on_node=True, pods=1, disruptive=True, may_skip=True)
async def limit(s: Session) -> None:
    """Viewers take no connection from requests. It is disruptive because a further viewer replaces the oldest."""
    node, most = await _listener(s), s.side.schedulable[0].limits.node_viewers
    await agent.start(s, "web")
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": _PORTS})
    streams = _streams(f"/events=news;/count={NAMES.presence_topic}")
    await s.create("Ingress", "web", metadata=streams, spec=_rules(s))
    await node.until(200, "/", s.namespace)
    oldest, *others = [await _view(node) for _ in range(most)]
    s.expect("a request beside the viewers", (await node.ask("/", s.namespace)).code, 200)
    await _publish(s, "news", b"1")
    counter = await _view(node, "/count")
    await _publish(s, "news", b"2")
    s.expect("the oldest viewer", await _next(s, oldest, 2), ["data: 1", None])
    s.expect("the others", all([await _next(s, each, 2) == ["data: 1", "data: 2"] for each in others]))
    for count in (most, most - 1):
        expected = f'event: presence\ndata: {{"t":"presence","viewers":{count}}}'
        s.expect("presence", await _next(s, counter) == [expected])
        others.pop().close()


@scenario("Ingress", on_node=True, may_skip=True)
async def slow_viewer(s: Session) -> None:
    """A viewer that does not read is dropped, and another one gets every event."""
    node = await _listener(s)
    await s.create(
        "Ingress", "web", metadata=_streams(f"/events=news,{NAMES.presence_topic}"), spec=_rules(s)
    )
    slow, quick = await _view(node, is_slow=True), await _view(node)
    s.expect("viewers", await _next(s, quick), ['event: presence\ndata: {"t":"presence","viewers":2}'])
    sent, is_dropped = 0, False
    async with asyncio.timeout(4 * s.settings.timeout_s):
        while not is_dropped:
            payload = f"{sent:04096}"
            await _publish(s, "news", payload.encode())
            sent += 1
            [event] = await _next(s, quick)
            if is_dropped := event == 'event: presence\ndata: {"t":"presence","viewers":1}':
                [event] = await _next(s, quick)
            if event != f"data: {payload}":
                break
    s.expect(
        "the other viewer got every event until the drop",
        (is_dropped, event == f"data: {payload}"),
        (True, True),
    )
    s.expect("the slow viewer's stream ends early", len(await _in_time(s, slow.rest())) < sent)


@scenario("Ingress", "Service", "NetworkPolicy", on_node=True, pods=1, may_skip=True)
async def policies(s: Session) -> None:
    """Ingress rules that keep a client from the Service's pods also keep it from the stream."""
    node = await _listener(s)
    await agent.start(s, "web")
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": _PORTS})
    await s.create("Ingress", "web", metadata=_streams("/events=news"), spec=_rules(s))
    await node.until(200, "/", s.namespace)
    viewer = await _view(node)

    def admitting(cidr: str) -> Obj:
        return {"podSelector": {}, "ingress": [{"from": [{"ipBlock": {"cidr": cidr}}]}]}

    await s.create("NetworkPolicy", "web", spec=admitting("192.0.2.0/24"))
    s.expect("a new policy ends the stream", await _next(s, viewer), [None])
    s.observe_response("a denied viewer", 403, await node.ask("/events", s.namespace))
    await s.patch("NetworkPolicy", "web", spec=admitting("0.0.0.0/0"))

    async def receive() -> list[str | None]:
        admitted = await _view(node)  # the node may get the changed policy later, and then ends the stream
        await _publish(s, "news", b"1")
        return await _next(s, admitted)

    s.expect("an admitted viewer", await s.until("an event", receive, all), ["data: 1"])
