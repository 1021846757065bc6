"""Topics and channels between pods, and their limits."""

import asyncio

from kube32.conformance import agent, containers, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.agent import MEMORY, Errors, Out, Pointer
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.contract import NAMES

_OPEN, _SEND, _RECEIVE, _CLOSE = (f"kube32_channel_{verb}" for verb in ("open", "send", "recv", "close"))
_NEWS = Pointer(b"news\0")


@scenario(on_node=True, pods=1)
async def channels(s: Session) -> None:
    pod = await agent.start(s, "agent", grants=["IPC"])
    most = min(16, s.side.schedulable[0].limits.pod_channels)
    await pod.expect(
        "channels",
        ((_OPEN, _NEWS, 0), 1),
        ((_OPEN, _NEWS, 7), 2),
        ((_OPEN, Pointer(b"c" * 64 + b"\0"), 0), 3),
        *(((_OPEN, Pointer(name + b"\0"), 0), Errors.INVAL) for name in (b"", b"c" * 65, b"\xff")),
        ((_OPEN, MEMORY, 0), Errors.FAULT),
        (("store", MEMORY - 4, -1), 0),
        ((_OPEN, MEMORY - 4, 0), Errors.FAULT),
        ((_RECEIVE, 1, Out(9), 0), Errors.AGAIN),
        ((_RECEIVE, 1, Out(9), -1), Errors.AGAIN),
        ((_RECEIVE, 1, Out(9), 20), Errors.TIMEOUT),
        ((_SEND, 1, "a message"), 9),
        ((_SEND, 1, ""), 0),
        ((_SEND, 9, "x"), Errors.BADF),
        ((_SEND, 1, MEMORY - 1, 2), Errors.FAULT),
        ((_RECEIVE, 2, MEMORY - 1, 2, 0), Errors.FAULT),
        ((_RECEIVE, 3, Out(4), 0), Errors.AGAIN),
        ((_RECEIVE, 2, Out(4), 0), 4, b"a me"),
        ((_RECEIVE, 1, Out(4), 50), 0, b""),
        ((_RECEIVE, 9, Out(4), 5000), Errors.BADF),
        ((_CLOSE, 1), 0),
        ((_CLOSE, 1), Errors.BADF),
        ((_OPEN, _NEWS, 0), 1),
        *[((_SEND, 3, "x"), 1)] * 16,
        ((_SEND, 3, "x"), Errors.AGAIN),
        *(((_OPEN, _NEWS, 0), handle) for handle in range(4, most + 1)),
        ((_OPEN, _NEWS, 0), Errors.NOMEM),
    )
    topic = s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/news")
    await s.call("POST", f"{topic}?pod=other", b"for another pod", OCTETS)
    receiving = asyncio.ensure_future(pod.run(("k32_log", "waits"), (_RECEIVE, 1, Out(9), 600_000)))
    s.cleanup.callback(receiving.cancel)
    await containers.logged(s, "agent", "waits")
    await s.call("POST", topic, b"event", OCTETS)
    s.expect("an event wakes the reader of its channel", (await receiving)[1], (5, [b"event"]))
    await pod.expect("filling it", *[((_SEND, 1, "x"), 1)] * 16)
    await s.call("POST", topic, b"event", OCTETS)
    await containers.event(s, "agent", "EventDropped", "channel is full")


@scenario(on_node=True, pods=3)
async def delivery(s: Session) -> None:
    """Each subscriber gets an event once and in order, on any node, and only in the publisher's namespace."""
    other = Session(s.side, s.settings, f"{s.namespace}-other")
    await s.create("Namespace", other.namespace)
    publisher = await agent.start(s, "publisher", None, agent.topics("newsletter", "end"), grants=["IPC"])
    subscribers = {"near": s.nodes[0], "far": s.nodes[:2][-1]}
    for name, node in subscribers.items():
        await agent.start(s, name, None, agent.topics("news", "end"), nodeName=node)
    stranger = await agent.start(other, "near", None, agent.topics("news", "end"), grants=["IPC"])
    await stranger.result(_OPEN, _NEWS, 0)
    await publisher.expect(
        "publishing",
        ((_OPEN, _NEWS, 0), 1),
        (("k32_event_emit", "news", "1"), 1),
        (("k32_publish", "news", "2" * 201), 201),
        (("k32_event_emit", "news", "3" * 200), 200),
        (("k32_event_emit", "news", bytes(201)), Errors.INVAL),
        (("k32_publish", "n" * 64, ""), 0),
        *((("k32_publish", name, "x"), Errors.INVAL) for name in ("n" * 65, "", b"\xff", ".", "..")),
        (("k32_publish", MEMORY - 1, 2, "x"), Errors.INVAL),
        (("k32_publish", "news", MEMORY - 1, 2), Errors.INVAL),
        (("k32_publish", "end", ""), 0),
        ((_RECEIVE, 1, Out(4), 60_000), 1, b"1"),
    )
    for name in subscribers:
        await containers.logged(s, name, "end")
    # It passes the control plane after any second copy of the others.
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/end", b"!", OCTETS)
    for name in subscribers:
        expected = ["started", "news1", "news" + "2" * 201, "news" + "3" * 200, "end", "end!"]
        s.expect(f"events of pod {name}", await containers.logged(s, name, "end!"), expected)
    s.expect(
        "events of other topics", await containers.logged(s, "publisher", "end!"), ["started", "end", "end!"]
    )
    s.expect("events in another namespace", await containers.log(other, "near"), ["started"])
    s.expect("channel in another namespace", await stranger.result(_RECEIVE, 1, Out(4), 0), Errors.AGAIN)

    topic = s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/end")
    here = 2 + (subscribers["far"] == s.nodes[0])
    for query, count in (("", here), ("?pod=near", 1), ("?pod=absent", 0)):
        s.expect(
            f"receivers of an event{query}",
            await s.call("POST", topic + query, b"", OCTETS),
            {"delivered": count},
        )


@scenario(
    on_node=True,
    pods=1,
    only_if=Needs(
        "a node with a board's rate limit for events",
        lambda side: side.schedulable[0].limits.pod_publish_burst < 50,
    ),
)
async def limits(s: Session) -> None:
    """A board bounds an event's size, a publisher's rate and a subscriber's queue."""
    limits = s.side.schedulable[0].limits
    pod = await agent.start(s, "agent", grants=["IPC"])
    await pod.run((_OPEN, Pointer(b"other\0"), 0), (_OPEN, _NEWS, 0))
    topic, size = s.path("Node", s.nodes[0], f"proxy/events/{s.namespace}/news"), limits.pod_payload_bytes
    await s.compare("too large event", 413, "POST", topic, bytes(size + 1), OCTETS)
    await containers.event(s, "agent", "EventDropped", str(size))
    await pod.expect(
        "size",
        (("k32_publish", "other", 0, size + 1), Errors.AGAIN),
        (("k32_publish", "other", 0, size), size),
    )
    results = [one.result for one in await pod.run(*[("k32_publish", "other", "x")] * 58)]
    s.expect(
        "start of a burst", results[: limits.pod_publish_burst - 1], [1] * (limits.pod_publish_burst - 1)
    )
    s.expect("the rest of a burst is refused", Errors.AGAIN in results)
    await s.until(
        "the rate limit to recover", lambda: pod.result("k32_publish", "other", "x"), lambda n: n == 1
    )
    await s.delete("Pod", "agent")

    await pods.run_pod(s, "busy", {NAMES.ann_topics: "news"})
    blocked = asyncio.ensure_future(s.send("GET", s.path("Pod", "busy", "proxy/block")))
    s.cleanup.callback(blocked.cancel)
    await containers.logged(s, "busy", "request")
    delivered = [
        (await s.call("POST", topic, b"x", OCTETS))["delivered"] for _ in range(limits.pod_event_queue + 1)
    ]
    s.expect("events that a busy pod takes", delivered, [1] * limits.pod_event_queue + [0])
    await containers.event(s, "busy", "EventDropped", "queue is full")


@scenario(on_node=True, pods=2)
async def interlock_claims(s: Session) -> None:
    """Claims are numbered in their order, and end with the container that has made them."""
    call, read, release, claim = "k32_interlock", 0, 1, 2
    owner = await agent.start(s, "owner", grants=["IPC"])
    denied = await agent.start(s, "denied")
    await denied.expect("without the capability", ((call, "a", read), Errors.PERM))
    first = await owner.result(call, "a", claim)
    s.expect("a claim has a number", first > 0)
    await owner.expect(
        "claims",
        ((call, agent.MEMORY, 1, read), Errors.FAULT),
        ((call, "b", read), Errors.NOENT),
        ((call, "b", claim), first + 1),
        ((call, "a", read), first),
        ((call, "a", release), 0),
        ((call, "a", read), 0),
    )
    await owner.send(("k32_exit", 1))
    await containers.restarted(s, "owner")
    await owner.expect("after a restart", ((call, "b", read), Errors.NOENT))
