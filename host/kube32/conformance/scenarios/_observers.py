"""What the clients that only watch a cluster see: ages, long polls and quiet logs."""

import time
from datetime import UTC, datetime, timedelta

from kube32.conformance import pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.tables import observe_table
from kube32.formats.times import unix_seconds, was_set
from kube32.model.objects import Obj


def _days_ago(days: int, fraction: str = "") -> str:
    moment = datetime.now(UTC) - timedelta(days=days, hours=12)
    return f"{moment:%Y-%m-%dT%H:%M:%S}{fraction}Z"


@scenario("Event", may_skip=True)
async def event_ages(s: Session) -> None:
    """An Event was last seen at the time of its series, its last timestamp or its first, in that order."""
    created = (await s.get("Namespace", s.namespace))["metadata"]["creationTimestamp"]
    if not was_set(unix_seconds(created) or 0):
        raise Skipped("the control plane's clock is not set")
    first: Obj = {"firstTimestamp": _days_ago(30)}
    repeated = first | {"lastTimestamp": _days_ago(20)}
    series = repeated | {"series": {"count": 2, "lastObservedTime": _days_ago(10, ".000000")}}
    subject = {"kind": "Pod", "namespace": s.namespace, "name": "absent"}
    for name, times, age in (
        ("first", first, "30d"),
        ("repeated", repeated, "20d"),
        ("series", series, "10d"),
    ):
        await s.create("Event", name, involvedObject=subject, **times)
        cells = await observe_table(s, "Event", name)
        s.expect(f"ages of the Event {name}", (cells["First Seen"], cells["Last Seen"]), ("30d", age))


@on_each_board()
async def board_changes(b: Bench) -> None:
    """A request for the state after the current one waits for a change."""
    current = (await b.remote.state())["change"]
    began = time.monotonic()
    state = await b.remote.state(current)
    # A lower bound with a wide margin, so that load cannot break it.
    has_waited = time.monotonic() - began > 0.25
    b.s.expect(f"{b.node} waits, unless its state changes", has_waited or state["change"] != current)


@scenario("Pod/log", on_node=True)
async def quiet_log(s: Session) -> None:
    """A followed log sends its headers before it has a line."""
    await pods.run_pod(s, "probe")
    path = f"{s.path('Pod', 'probe', 'log')}?follow=true&tailLines=0"
    async with await s.side.client.raw("GET", path, timeout_s=s.settings.timeout_s) as stream:
        await pods.probe(s, "probe", "log")
        s.expect("the first line", await anext(stream.chunks()), b"request\n")
