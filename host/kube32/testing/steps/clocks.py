"""Refuses a `clock` step that would leave a project's schedules silent without the test's author meaning it."""

from datetime import tzinfo

from kube32.console.errors import UserError
from kube32.testing.world import Clock

CORRECTION_MINUTES = 5
"""MAX_STEP_MINUTES of firmware/modules/rules/clock.h."""


def check(clock: Clock, now_s: float, zone: tzinfo) -> None:
    """`now_s` is the pods' wall clock, or 0 if that is unset. Raises UserError."""
    minutes = int(now_s // 60 - clock.unix_s(now_s, zone) // 60)
    if not clock.shift_ms and 0 < minutes <= CORRECTION_MINUTES:
        raise UserError(
            f"this sets the clock back by {minutes} min. The rules take up to {CORRECTION_MINUTES} min for a "
            "correction, and do not repeat those times of day.\n"
            f"choose another day or an earlier time; to test a correction, write clock: -{minutes}m",
            1,
        )
