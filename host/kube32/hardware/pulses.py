"""Pulses on a simulated pin: the train that a user sends, the counter of k32_pulse_count, and the debounce.

Times are microseconds. The counter gives the same results as firmware/include/kube32/hardware/pulse_counter.hpp.
"""

import math
from dataclasses import dataclass

from kube32.contract.hardware import HARDWARE_LIMITS


@dataclass(slots=True)
class PulseTrain:
    """`edges` counts those that the pin has seen, so it is odd during a pulse."""

    level: bool = False
    count: int = 0
    width_us: int = 0
    period_us: int = 0
    start_us: int = 0
    edges: int = 0
    offsets_us: tuple[int, ...] = ()
    """The edges within a period, if it has other pulses than one of `width_us`."""
    trigger: int | None = None
    """An output that restarts the train each time it falls."""

    @property
    def next_us(self) -> float:
        """The time of the next edge, or infinity."""
        if self.edges >= 2 * self.count:
            return math.inf
        offsets = self.offsets_us or (0, self.width_us)
        period, index = divmod(self.edges, len(offsets))
        return self.start_us + period * self.period_us + offsets[index]

    def take_edge(self, now_us: int) -> int | None:
        """Passes the next edge and returns its time, if it is due."""
        if (at_us := self.next_us) > now_us:
            return None
        self.edges += 1
        return int(at_us)


class PulseCounter:
    """A level is accepted once it has lasted `min_us`, and each accepted change to `active` is a pulse."""

    def __init__(self, active: bool, min_us: int, level: bool) -> None:
        self.active, self.min_us = active, min_us
        self.count = self.latest_us = self.previous_us = 0
        self._level = self._accepted = level
        self._edge_us = self._window_us = self._window_edges = 0

    def see(self, level: bool, now_us: int) -> None:
        """Takes the pin's level after an edge."""
        if self._is_flooded:
            return
        if now_us - self._window_us >= HARDWARE_LIMITS.pulse_flood_us:
            self._window_us, self._window_edges = now_us, 0
        self._window_edges += 1
        self._settle(level, now_us)

    def _settle(self, level: bool, now_us: int) -> None:
        if self._level != self._accepted and now_us - self._edge_us >= self.min_us:
            self._accepted = self._level
            if self._accepted == self.active:
                self.count += 1
                self.previous_us, self.latest_us = self.latest_us, self._edge_us
        if level != self._level:
            self._level, self._edge_us = level, now_us

    @property
    def _is_flooded(self) -> bool:
        return bool(self._window_edges > HARDWARE_LIMITS.pulse_flood_edges)

    def poll(self, level: bool, now_us: int) -> bool:
        """Brings the count up to date. False if a flood of edges had stopped the counter, which now resumes."""
        if not self._is_flooded:
            self._settle(level, now_us)
            return True
        self._level, self._edge_us = level, now_us
        self._window_edges = 0
        return False


class DebouncedInput(PulseCounter):
    """Returns the accepted changes one by one, as Gpio::read does in firmware/src/hardware/gpio.cpp."""

    def __init__(self, min_us: int, level: bool, now_us: int) -> None:
        super().__init__(True, min_us, level)
        self._returned, self._caught_up_us = self._changes, now_us

    @property
    def _changes(self) -> int:
        """Rises by one with each accepted change, and is odd while the level is high."""
        return 2 * self.count - self._accepted

    def is_settled(self, level: bool, now_us: int) -> bool:
        """Whether only a further edge can change what `read` returns."""
        return self.poll(level, now_us) and self._level == self._accepted and self._changes == self._returned

    def catch_up(self, now_us: int) -> None:
        """Counts the input as read at this time."""
        self._caught_up_us = now_us

    def read(self, level: bool, now_us: int) -> bool:
        """The level after the next change. During a flood of edges no level lasts, so the previous one stands."""
        if self.poll(level, now_us):
            is_recent = now_us - self._caught_up_us <= HARDWARE_LIMITS.debounce_backlog_us
            if self._changes - self._returned > 1 and is_recent:
                self._returned += 1
            else:
                self._returned, self._caught_up_us = self._changes, now_us
        return self._returned % 2 == 1
