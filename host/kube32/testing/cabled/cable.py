"""What a test needs of a board on a serial port. kube32_build/conformance/bench.py implements it."""

from collections.abc import Callable, Collection
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol


class Cable(Protocol):
    """The methods raise UserError if the board does not do its part."""

    node: str
    """The board's name in the temporary cluster."""

    async def flash(self, pins: Collection[int], *, needs_reset: bool) -> None:
        """Installs the firmware, unless the board is in use. Its pods will get no other pins than these."""

    def linked(self, home: Path, server: str, token: str) -> AbstractAsyncContextManager[None]:
        """Meanwhile the board is a worker of `server`, or without one a control plane, and holds the test's lease.

        `home` is the cluster's KUBE32_HOME, where a control plane's `kubeconfig` is written.
        At the end, all outputs are turned off and the board leaves the cluster.
        """

    def set_clock(self, unix_s: float) -> None:
        """Sets the wall clock of the board's pods, also after restarts. With 0, they have none."""

    async def restart(self, *, power_cut: bool) -> None:
        """Returns when the board responds again."""

    async def problems(self) -> list[str]:
        """What has happened to the board unexpectedly since the last call, such as a crash of its firmware."""

    def console(self, title: str) -> str:
        """The console's output since the last call, which is kept in a file under `title`."""


@dataclass(frozen=True, slots=True)
class Cabling:
    """What the user has chosen. `cable_for` takes the board's type, and the folder for its console log."""

    cable_for: Callable[[str, Path], Cable]
    allowed_pins: frozenset[int]
