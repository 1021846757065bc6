"""What a pod has told its node with k32_idle_until."""

import itertools
import os
from dataclasses import dataclass, field

_SERIALS = itertools.count()
_LAST_SERIAL = 2**31 - 1


@dataclass(slots=True)
class Idleness:
    """One container's. `until_ms` is on the pod's clock, and None unless its present or last call has set it."""

    is_enabled: bool = field(default_factory=lambda: os.environ.get("KUBE32_EVERY_TICK") != "1")
    until_ms: int | None = None
    serial: int = 0
    """For k32_pod_serial."""
    watches_reports: bool = False
    """The pod has passed a Device to k32_pod_serial."""

    def note(self, low_bits: int, now_ms: int) -> None:
        """k32_idle_until."""
        if self.is_enabled:
            self.until_ms = now_ms + (low_bits - now_ms + 2**31) % 2**32 - 2**31

    def advance_serial(self) -> None:
        """The numbers are those of the whole node, so a pod that has restarted has another."""
        self.serial = next(_SERIALS) % _LAST_SERIAL + 1
