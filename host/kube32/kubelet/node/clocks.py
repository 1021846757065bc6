"""The node's clocks: wall time for pods, and one that counts suspended time for fencing."""

import os
import time
from contextlib import suppress
from pathlib import Path

from kube32.contract import Limits
from kube32.system import virtual_time
from kube32.system.files import read_shared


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
