"""What waits for a container's thread: requests, events (also held ones), ticks. PodThread guards it with its lock."""

import asyncio
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Literal

from kube32.contract import Limits
from kube32.formats.k32s import HeldEvent
from kube32.wasm import HttpCall

Waits = Literal["request", "event", "tick"]
"""The calls that come from outside, as `wasm.Call` names them."""


@dataclass(slots=True, eq=False)
class Waiting:
    """A request in the queue and the future that its server waits for. `on_over` is called when that is done."""

    call: HttpCall
    done: "asyncio.Future[HttpCall]"
    on_over: Callable[[], None] | None = None

    def settle(self, outcome: HttpCall | Exception) -> None:
        """Tells the server how it ended. On the server's loop."""
        if self.done.done():
            return
        if isinstance(outcome, Exception):
            self.done.set_exception(outcome)
        else:
            self.done.set_result(outcome)
        if self.on_over is not None:
            self.on_over()


class EventQueue:
    """Events in the order of their arrival.

    While the container is frozen at most 8 are held, later ones are dropped and counted. The snapshot's
    list is sealed when it is first taken; what comes after it is late.
    """

    def __init__(self, held: Iterable[HeldEvent], limits: Limits) -> None:
        self.dropped = 0
        self._limits = limits
        self._events: deque[HeldEvent] = deque(held)
        self._first = len(self._events)
        self._sealed: int | None = None

    def __len__(self) -> int:
        return len(self._events)

    @property
    def come_first(self) -> bool:
        """Whether a held event waits. It goes before any other call."""
        return self._first > 0 and bool(self._events)

    def add(self, event: HeldEvent, held: bool) -> bool:
        """Takes an event; if there is no room, counts it as dropped and returns False."""
        limit = self._limits.pod_held_events if held else self._limits.pod_event_queue
        if len(self._events) >= limit:
            self.dropped += 1
            return False
        self._events.append(event)
        return True

    def pop(self) -> HeldEvent:
        """Takes out the next event."""
        self._first = max(0, self._first - 1)
        return self._events.popleft()

    def unseal(self) -> None:
        """A freeze begins: its list is open until the first snapshot."""
        self._sealed = None

    def seal(self) -> list[HeldEvent]:
        """The snapshot's list; the same for every snapshot of one freeze."""
        if self._sealed is None:
            self._sealed = min(len(self._events), self._limits.pod_held_events)
        return list(self._events)[: self._sealed]

    def late(self) -> list[HeldEvent]:
        """The events that the snapshot does not carry."""
        return list(self._events)[self._sealed or 0 :]

    def thaw(self) -> None:
        """The freeze ends: what was held goes first."""
        self._sealed = None
        self._first = len(self._events)


class Ticks:
    """When the next tick is due. Times are seconds of one clock. Without an interval there are no ticks."""

    def __init__(self, interval_ms: int | None) -> None:
        self._interval_s = (interval_ms or 0) / 1000
        self._next: float | None = None

    def start(self, now: float, *, at_once: bool = False) -> None:
        """After a start, a thaw or a restore: the first tick comes one interval later, or at once."""
        if self._interval_s:
            self._next = now if at_once else now + self._interval_s

    def due(self, now: float) -> bool:
        """Whether a tick is due."""
        return self._next is not None and now >= self._next

    def wait_s(self, now: float) -> float | None:
        """Seconds until the next tick, None without ticks."""
        return None if self._next is None else max(0.0, self._next - now)

    def ticked(self, now: float, again_ms: int | None = None) -> None:
        """A tick is done. Missed ticks become one: the next is the first that is still to come.

        `again_ms`: the pod wants the next one after this time instead.
        """
        if again_ms is not None:
            self._next = now + again_ms / 1000
        elif self._next is not None:
            behind = max(0.0, now - self._next)
            self._next += self._interval_s * (1 + int(behind / self._interval_s))


class Backlog:
    """All that waits, and which call is next: held events first, then ticks, then requests and events in turn.

    One of those goes between two ticks, so that a tick which is always due cannot starve them.
    """

    def __init__(self, held: Iterable[HeldEvent], tick_ms: int | None, limits: Limits) -> None:
        self.events = EventQueue(held, limits)
        self.ticks = Ticks(tick_ms)
        self._limits = limits
        self._requests: deque[Waiting] = deque()
        self._events_turn = False
        self._has_just_ticked = False

    @property
    def full(self) -> bool:
        """Whether no further request may wait."""
        return len(self._requests) >= self._limits.pod_request_queue

    def add_request(self, request: Waiting) -> None:
        """Puts a request behind the others."""
        self._requests.append(request)

    def pick(self, now: float) -> Waits | None:
        """The call to make next, None if there is nothing to do."""
        while self._requests and self._requests[0].done.cancelled():
            self._requests.popleft()
        if self.events.come_first:
            return "event"
        if self.ticks.due(now) and not (self._has_just_ticked and (self._requests or self.events)):
            return "tick"
        if self._requests and not (self.events and self._events_turn):
            return "request"
        return "event" if self.events else None

    def ticked(self, now: float, again_ms: int | None = None) -> None:
        """The tick that was picked is done. See `Ticks.ticked`."""
        self._has_just_ticked = True
        self.ticks.ticked(now, again_ms)

    def pop_event(self) -> HeldEvent:
        """Takes out the event that was picked. A request goes before the next one."""
        self._events_turn = self._has_just_ticked = False
        return self.events.pop()

    def pop_request(self) -> Waiting | None:
        """Takes out the request that was picked. An event goes before the next one."""
        self._events_turn, self._has_just_ticked = True, False
        return self._requests.popleft() if self._requests else None

    def pop_requests(self) -> "deque[Waiting]":
        """Takes out all requests, to be refused."""
        waiting, self._requests = self._requests, deque()
        return waiting
