"""An action on a simulated board."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from kube32.client.board import RemoteBoard


@dataclass(frozen=True, slots=True)
class Input:
    """One that `is_wiring` is repeated after a restart, which resets the simulated parts."""

    apply: Callable[[RemoteBoard], Awaitable[None]]
    is_wiring: bool = True
    connects: bool = False
    """Whether it connects a part."""
    port: int = 0
    """The serial port whose part it scripts or `disconnects`. With `every_s`, it is repeated."""
    disconnects: bool = False
    every_s: float = 0
