"""Ticks and held events as plain records: missed ticks become one, the snapshot's list is sealed once."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kube32.contract import LIMITS
from kube32.formats.k32s import HeldEvent
from kube32.kubelet.calls.queues import Backlog, EventQueue, Ticks


def event(number: int) -> HeldEvent:
    """An event that can be told from others."""
    return HeldEvent("t", bytes([number]))


@pytest.mark.tier("medium")
@given(st.integers(10, 5000), st.integers(0, 1_000_000))
def test_missed_ticks_become_one_and_keep_the_beat(interval_ms: int, late_ms: int) -> None:
    ticks = Ticks(interval_ms)
    ticks.start(0)
    assert not ticks.is_due(interval_ms - 1) and ticks.is_due(interval_ms)
    now = interval_ms + late_ms
    ticks.begin_tick(now)
    assert now < ticks.due_ms <= now + interval_ms and ticks.due_ms % interval_ms == 0


def test_without_an_interval_nothing_is_due() -> None:
    ticks = Ticks(None)
    ticks.start(0)
    assert not ticks.is_due(10**9) and ticks.due_ms is None


def test_a_pod_that_asks_for_its_next_tick_gets_it_at_that_time() -> None:
    ticks = Ticks(1000)
    ticks.start(0)
    ticks.begin_tick(1000)
    ticks.again(1000, 10)
    assert ticks.due_ms == 1010
    ticks.begin_tick(1010)
    assert ticks.due_ms == 2010


def test_an_idle_pod_skips_whole_ticks_until_it_is_woken() -> None:
    ticks = Ticks(100)
    ticks.start(7)
    ticks.begin_tick(107)
    ticks.idle_until_ms = 5000
    assert ticks.due_ms == 5007
    ticks.begin_call(1007)
    assert ticks.due_ms == 1107
    ticks.wake(1010)
    ticks.idle_until_ms = 5000  # a handler cannot put off the tick that a change is waiting for
    assert ticks.due_ms == 1107
    ticks.begin_tick(1107)
    ticks.again(1107, 10)
    ticks.idle_until_ms = 1150
    assert ticks.due_ms == 1157


@pytest.mark.tier("medium")
@given(st.integers(0, 64), st.integers(0, 20), st.integers(0, 20))
def test_no_event_is_lost_or_told_twice(waiting: int, before_seal: int, after_seal: int) -> None:
    """What waited, what was taken while frozen, what the snapshot carries and what is late add up."""
    queue = EventQueue([], LIMITS)
    taken = [event(n) for n in range(waiting) if queue.add(event(n), held=False)]
    queue.unseal()
    for number in range(before_seal):
        if queue.add(event(100 + number), held=True):
            taken.append(event(100 + number))
    sealed = queue.seal()
    for number in range(after_seal):
        if queue.add(event(200 + number), held=True):
            taken.append(event(200 + number))
    assert queue.seal() == sealed and len(sealed) <= LIMITS.pod_held_events
    assert sealed + queue.late() == taken
    assert len(taken) <= max(waiting, LIMITS.pod_held_events)
    assert queue.dropped == waiting + before_seal + after_seal - len(taken)
    queue.thaw()
    assert [queue.pop() for _ in range(len(queue))] == taken and not queue.come_first


def test_a_tick_that_is_always_due_takes_turns_with_events() -> None:
    backlog, calls = Backlog([], 10, LIMITS), []
    backlog.ticks.start(0, at_once=True)
    for number in range(2):
        backlog.events.add(event(number), held=False)
    for now in range(6):
        calls.append(backlog.pick(now))
        if calls[-1] == "tick":
            backlog.pop_tick(now)
            backlog.ticks.again(now, 1)
        else:
            backlog.pop_event()
    assert calls == ["tick", "event", "tick", "event", "tick", "tick"]
