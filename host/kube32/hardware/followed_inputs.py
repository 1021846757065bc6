"""The inputs whose edges wake a pod. `Gpio::are_settled` in the firmware gives the same results."""

import math
from collections.abc import Callable

from kube32.hardware.board import Board, Claim
from kube32.hardware.pulses import DebouncedInput


class FollowedInputs:
    """The debounced and watched inputs of one claim. `on_edge` is called on any thread, and must not block."""

    def __init__(self, board: Board, claim: Claim, on_edge: Callable[[], None]) -> None:
        self._board = board
        numbers = {*claim.allocation.outputs, *claim.allocation.inputs} & board.pins.keys()
        self._pins = {number: board.pins[number] for number in numbers}
        self._on_edge = on_edge
        with board.lock:
            for pin in self._pins.values():
                pin.listeners.append(on_edge)

    def close(self) -> None:
        """Stops listening."""
        with self._board.lock:
            for pin in self._pins.values():
                pin.listeners.remove(self._on_edge)

    def are_settled(self) -> bool:
        """Whether only `on_edge` can bring a change that the pod has not read. A pulse train has no such calls."""
        with self._board.lock:
            for number, pin in self._pins.items():
                if isinstance(pin.counter, DebouncedInput):
                    pin.advance(now_us := self._board.now_us)
                    if not pin.counter.is_settled(bool(pin.level), now_us):
                        return False
                elif not any(number in queue.watches for queue in pin.queues):
                    continue
                if pin.train.next_us != math.inf:
                    return False
        return True

    def catch_up(self) -> None:
        """Counts the debounced inputs as read just now."""
        with self._board.lock:
            for pin in self._pins.values():
                if isinstance(pin.counter, DebouncedInput):
                    pin.counter.catch_up(self._board.now_us)
