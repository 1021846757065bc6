"""The step `clock`, which sets the pods' wall clock."""

import re
from dataclasses import dataclass
from datetime import date, time, tzinfo
from pathlib import Path
from typing import TYPE_CHECKING, override

import yaml

from kube32.console.errors import UserError
from kube32.contract import CONSTANTS
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.action import Action
from kube32.testing.world import Clock

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig

CORRECTION_MINUTES = 5
"""MAX_STEP_MINUTES of firmware/modules/rules/clock.h."""
_MOST_SHIFT_MS = 366 * 86_400_000
_MOMENT = re.compile(r"(?:(\d{4}-\d\d-\d\d)[ T])?(\d\d:\d\d(?::\d\d)?(?:Z|[-+]\d\d:\d\d)?)", re.ASCII)


@dataclass(frozen=True, slots=True)
class SetClock(Action):
    clock: Clock
    suits_setup = True

    @override
    async def run(self, rig: Rig) -> None:
        if rig.rules_use_clock and rig.has_deployed:
            check(self.clock, rig.nodes.date_s(), rig.zone)
        rig.nodes.set_clock(self.clock, rig.zone)


def read(node: yaml.Node, _: Path) -> tuple[str, SetClock]:
    written = fields.text(node, "clock")
    return written, SetClock(_clock_of(written, node))


def _clock_of(written: str, node: yaml.Node) -> Clock:
    if written == "unset":
        return Clock(None, None)
    problem = error_at(
        node,
        "clock must be a time such as 05:59:58 or 2026-03-29 01:59:58, a shift such as -2m or +1h, or unset",
    )
    if written[0] in "+-":
        if not 0 < (length_ms := duration_ms(written[1:]) or 0) <= _MOST_SHIFT_MS:
            raise problem
        return Clock(None, None, -length_ms if written[0] == "-" else length_ms)
    if not (found := _MOMENT.fullmatch(written)):
        raise problem
    try:
        clock = Clock(date.fromisoformat(found[1]) if found[1] else None, time.fromisoformat(found[2]))
    except ValueError:
        raise problem from None
    first = date.fromtimestamp(CONSTANTS.wall_clock_min_s).year + 1
    if clock.day and not first <= clock.day.year < 2100:
        raise error_at(node, f"the year must be from {first} to 2099")
    return clock


def check(clock: Clock, now_s: float, zone: tzinfo) -> None:
    """Refuses a step that would silence the schedules by mistake. `now_s` is the pods' clock, or 0 if it is unset."""
    minutes = int(now_s // 60 - clock.unix_s(now_s, zone) // 60)
    if not clock.shift_ms and 0 < minutes <= CORRECTION_MINUTES:
        raise UserError(
            f"this sets the clock back by {minutes} min. The rules take up to {CORRECTION_MINUTES} min for a "
            "correction, and do not repeat those times of day.\n"
            f"choose another day or an earlier time; to test a correction, write clock: -{minutes}m",
            1,
        )
