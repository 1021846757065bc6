"""The ticks that an idle pod skips, and what ends its idleness, as in firmware/src/kubelet/run_idle.cpp."""

import time
from collections.abc import Callable

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware.followed_inputs import FollowedInputs
from kube32.kubelet.calls.queues import Ticks
from kube32.wasm import HostServices

_NS_PER_MS = 1_000_000


def now_ms() -> int:
    """The clock of the ticks."""
    return time.monotonic_ns() // _NS_PER_MS


class Idling:
    """One container's. Hold its thread's lock. `on_change` is called on any thread, and must lead to `wake`."""

    def __init__(self, ticks: Ticks, services: HostServices, on_change: Callable[[], None]) -> None:
        self._ticks = ticks
        self._services = services
        self._idleness = services.idleness
        board, claim = services.board, services.claim
        self._inputs = FollowedInputs(board, claim, on_change) if board and claim else None
        self._has_keyboard = claim is not None and "keyboard" in claim.devices
        self._are_inputs_settled = True
        # It is idle, and has read each change of its debounced inputs.
        self._is_resting = False
        services.channels.on_claim = on_change

    @property
    def has_hint(self) -> bool:
        """Whether the present or last call has declared until when the pod is idle."""
        return self._idleness.until_ms is not None

    def close(self) -> None:
        """The container has exited."""
        if self._inputs:
            self._inputs.close()

    def wake(self) -> None:
        """Something has changed that an idle pod would notice in its next tick."""
        self._catch_up_inputs()
        self._ticks.wake(now_ms())

    def begin_call(self, *, is_tick: bool = False) -> None:
        """Each call ends the idleness. `Backlog.pop_tick` does that for a tick."""
        self._catch_up_inputs()
        self._idleness.until_ms = None
        if not is_tick:
            self._ticks.begin_call(now_ms())

    def end_call(self, *, is_get: bool) -> None:
        """Takes the time until which the call has declared the pod idle."""
        until_ms = self._idleness.until_ms
        if until_ms is None or not is_get:
            self._idleness.advance_serial()
        # Channels and the keyboard wake nobody, and an app that reads no keys counts as unresponsive.
        if until_ms is not None and not self._has_keyboard and not self._services.channels.is_any_open:
            self._ticks.idle_until_ms = (1000 * until_ms - self._services.clock.offset_us()) // 1000

    def follow_inputs(self) -> None:
        """A pod stays awake while an input changes."""
        has_hint = self.has_hint
        if self._inputs and (has_hint or self._services.edges.watches):
            self._are_inputs_settled = self._inputs.are_settled()
            if not self._are_inputs_settled:
                self.wake()
            self._is_resting = has_hint and not self._ticks.is_woken

    def wait_s(self) -> float | None:
        """How long the pod may sleep, or None without ticks."""
        if (due_ms := self._ticks.due_ms) is None:
            return None
        if self._services.edges.watches and not self._are_inputs_settled:
            due_ms = min(due_ms, now_ms() + HARDWARE_LIMITS.edge_poll_ms)
        return max(0, due_ms * _NS_PER_MS - time.monotonic_ns()) / 1e9

    def _catch_up_inputs(self) -> None:
        """The time for which an idle pod has not read its debounced inputs does not count as a lag."""
        if self._is_resting and self._inputs:
            self._inputs.catch_up()
        self._is_resting = False
