"""Runs a driver as a node does that lets it skip ticks, and records its ticks and the times of its events."""

import json
from itertools import pairwise

from kube32.wasm.interlocks import Interlocks
from tests.devices.rig import Board


class Idle(Board):
    """`timeline` has the time in ms and the payload of each event, including those that are too large."""

    def __init__(self, kind, *, env=(), node=None, **options):
        self.timeline, self.ticks, self.rest_end_ms, self.step_s = [], 0, None, 0
        self.node, self.is_woken = node or Interlocks(), False
        super().__init__(kind, env={"K32_IDLE_TICKS": "1", **dict(env)}, **options)

    @property
    def now_ms(self):
        return round(1000 * self.now)

    def host(self, name, signature):
        usual = super().host(name, signature)

        def publish(*arguments):
            self.timeline.append((self.now_ms, json.loads(self.read(*arguments[2:]))))
            return usual(*arguments)

        def interlock(pointer, length, operation):
            self.node.listeners[self] = self.wake
            return self.node.operate(self, "default", self.read(pointer, length), operation)

        return {
            "k32_publish": publish,
            "k32_interlock": interlock,
            "k32_idle_until": lambda at_ms: setattr(self, "rest_end_ms", at_ms),
            "k32_time_ms": lambda: self.now_ms,
            "esp32_delay_ms": lambda ms: self.sleep(ms / 1000),
        }.get(name, usual)

    def wake(self):
        self.is_woken = True

    def request(self, line, body=None):
        self.rest_end_ms = None
        return super().request(line, body)

    def run(self, seconds):
        end = self.now + seconds
        while self.next_tick <= end:
            self.now = max(self.now, self.next_tick)
            if self.is_woken or self.now_ms >= (self.rest_end_ms or 0):
                self.is_woken, self.rest_end_ms = False, None
                self.ticks += 1
                self.step_s = 0.01 if self.exports["k32_tick"](self.store, 0) else self.tick_s
            self.next_tick = self.now + self.step_s
        self.now = max(self.now, end)

    def mark(self):
        """Starts the timeline and the count of ticks again."""
        self.timeline, self.ticks, self.marked_ms = self.timeline[-1:], 0, self.now_ms

    def changes(self, name="on"):
        """The time since `mark` and the new level, for each event that shows a change of an output."""
        shown = [(at_ms, event.get("readings") or event.get("output")) for at_ms, event in self.timeline]
        levels = [(at_ms - self.marked_ms, each[name]) for at_ms, each in shown if name in (each or ())]
        return [new for old, new in pairwise(levels) if new[1] != old[1]]


def settled(kind, **options):
    device = Idle(kind, **options)
    device.run(1.5)
    device.mark()
    return device
