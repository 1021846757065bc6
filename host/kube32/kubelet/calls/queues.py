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

    def has_topic(self, topic: str) -> bool:
        """Whether an event on this topic waits."""
        return any(event.topic == topic for event in self._events)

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
    """When the next tick is due. firmware/src/kubelet/ticks.hpp gives the same results.

    Times are whole milliseconds of one clock. Without an interval there are no ticks. An idle pod skips whole ticks,
    so those that remain come at the same times as without skipping.
    """

    def __init__(self, interval_ms: int | None) -> None:
        self._interval_ms = self._step_ms = interval_ms or 0
        self._next_ms = 0
        self.idle_until_ms = 0
        self.is_woken = False
        """It cannot become idle before its next tick."""

    def start(self, now_ms: int, *, at_once: bool = False) -> None:
        """After a start, a thaw or a restore: the first tick comes one interval later, or at once."""
        self.wake(now_ms)
        self._step_ms = self._interval_ms
        self._next_ms = now_ms if at_once else now_ms + self._interval_ms

    @property
    def due_ms(self) -> int | None:
        """The time of the next tick, or None without ticks."""
        return self._first_due_ms() if self._interval_ms else None

    def is_due(self, now_ms: int) -> bool:
        """Whether a tick is due."""
        return self._interval_ms != 0 and now_ms >= self._first_due_ms()

    def is_idle(self, now_ms: int) -> bool:
        """Whether the pod has declared that it has nothing to do now."""
        return not self.is_woken and now_ms < self.idle_until_ms

    def wake(self, now_ms: int) -> None:
        """Ends the idleness, and prevents another until the pod has had a tick."""
        self.begin_call(now_ms)
        self.is_woken = True

    def begin_call(self, now_ms: int) -> None:
        """A request or an event ends the idleness, but its handler may begin another."""
        self._next_ms = min(self._first_due_ms(), self._first_from(now_ms + 1))
        self.idle_until_ms = 0

    def begin_tick(self, now_ms: int) -> None:
        """The due tick also stands for those that were missed."""
        self._next_ms, self._step_ms = self._first_due_ms(), self._interval_ms
        self._next_ms = self._first_from(now_ms + 1)
        self.idle_until_ms, self.is_woken = 0, False

    def again(self, now_ms: int, step_ms: int) -> None:
        """The tick that has just ended wants the next one after this time."""
        self._next_ms, self._step_ms = now_ms + step_ms, step_ms

    def _first_due_ms(self) -> int:
        return self._next_ms if self.is_woken else self._first_from(self.idle_until_ms)

    def _first_from(self, at_ms: int) -> int:
        """The first tick that is not before this time."""
        if at_ms <= self._next_ms or not self._step_ms:
            return self._next_ms
        return at_ms + (self._next_ms - at_ms) % self._step_ms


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

    def pick(self, now_ms: int) -> Waits | None:
        """The call to make next, None if there is nothing to do."""
        while self._requests and self._requests[0].done.cancelled():
            self._requests.popleft()
        if self.events.come_first:
            return "event"
        if self.ticks.is_due(now_ms) and not (self._has_just_ticked and (self._requests or self.events)):
            return "tick"
        if self._requests and not (self.events and self._events_turn):
            return "request"
        self._has_just_ticked = False
        return "event" if self.events else None

    def pop_tick(self, now_ms: int) -> None:
        """Begins the tick that was picked."""
        self._has_just_ticked = True
        self.ticks.begin_tick(now_ms)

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
