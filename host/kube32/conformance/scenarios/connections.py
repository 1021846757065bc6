"""The connection limits of a control plane on a board, which are accepted differences."""

from contextlib import AsyncExitStack

from kube32.conformance import pods
from kube32.conformance._conditions import CLUSTER_LIMITS, Needs
from kube32.conformance.raw import open_request
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.side import Side


def _workers(side: Side) -> list[str]:
    """Those that stream more logs at a time than the control plane does."""
    relayed = side.limits.cluster_kubelet_connections // 2
    return [
        node.name
        for node in side.schedulable
        if not node.is_control_plane and node.limits.node_followed_logs > relayed
    ]


async def _hold(s: Session, count: int, request_line: str, headers: str, admitted: int) -> int:
    """Keeps `count` requests open. Returns the status of a further one, with `admitted` as 200."""
    async with AsyncExitStack() as stack:

        async def send() -> int:
            return await stack.enter_async_context(open_request(s, request_line, headers))

        for number in range(count):  # those of an earlier scenario may still be closing
            await s.until(f"request {number + 1} to be admitted", send, lambda code: code == admitted)
        status = await send()
    await s.until(
        "the API server to accept requests again",
        lambda: s.send("GET", "/api"),
        lambda reply: reply.code == 200,
    )
    return 200 if status == admitted else status


@scenario(disruptive=True, only_if=CLUSTER_LIMITS)
async def users(s: Session) -> None:
    line, headers = f"POST {s.path('ConfigMap')} HTTP/1.1", "Content-Length: 9\r\nExpect: 100-continue\r\n"
    s.observe(
        "HTTP status of a connection above the limit",
        await _hold(s, s.side.limits.cluster_user_connections, line, headers, 100),
    )


@scenario(
    disruptive=True,
    only_if=Needs(
        "a board as control plane, and a worker that streams more logs than it",
        lambda side: side.psram_bytes > 0 and bool(_workers(side)),
    ),
)
async def followed_logs(s: Session) -> None:
    await pods.run_pod(s, "probe", nodeName=_workers(s.side)[0])
    line = f"GET {s.path('Pod', 'probe', 'log')}?follow=true HTTP/1.1"
    s.observe(
        "HTTP status of a followed log above the limit",
        await _hold(s, s.side.limits.cluster_kubelet_connections // 2, line, "", 200),
    )
