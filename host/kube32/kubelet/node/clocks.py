"""The node's clocks: wall time for pods, and one that counts suspended time for fencing."""

import asyncio
import os
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from kube32.contract import Limits
from kube32.system import virtual_time
from kube32.system.files import read_shared

_SHIFT_POLL_S = 0.05


class WallClock:
    """Unix time in ms for pods, 0 while the clock is unset. `kube32-cli test` shifts it through a file."""

    def __init__(self, limits: Limits) -> None:
        self._least_ms = limits.wall_clock_min_s * 1000
        self._offset_file = os.environ.get("KUBE32_POD_CLOCK")

    def __call__(self) -> int:
        now_ms = time.time_ns() // 1_000_000
        if virtual_time.current:
            now_ms = virtual_time.current.pod_unix_ms
        elif self._offset_file:
            with suppress(OSError, ValueError):
                now_ms += int(read_shared(Path(self._offset_file)))
        return now_ms if now_ms >= self._least_ms else 0

    async def follow_shifts(self, on_shift: Callable[[], None]) -> None:
        """Calls the function whenever a test has shifted the clock."""
        if virtual_time.current:
            virtual_time.current.after_shifts.append(on_shift)
            return
        known = b""
        while self._offset_file:
            await asyncio.sleep(_SHIFT_POLL_S)
            with suppress(OSError):
                if (offset := read_shared(Path(self._offset_file))) != known:
                    known = offset
                    on_shift()
