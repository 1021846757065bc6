"""The step `pulse`, which sends pulses to a pin."""

from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import override

import yaml

from kube32.formats.duration import duration_us
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.operations.board import actions
from kube32.testing.action import Facts
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import TIMED, OnBoard


@dataclass(frozen=True, slots=True)
class Pulse(OnBoard):
    """Without `seconds`, the pulses continue during the next steps."""

    @override
    def problem(self, facts: Facts) -> str:
        if not self.seconds:
            facts.earlier.update((Pulse, pin) for pin in self.pins)
        return ""


def read(node: yaml.Node, _: Path) -> tuple[str, Pulse]:
    given = fields.mapping(node, "pulse", ("pin", "count", "width", "every", "level", "wait"))
    if "pin" not in given:
        raise error_at(node, "pulse needs a pin, such as {pin: 4, count: 10}")
    pin = fields.whole(given["pin"], "pin", 0, 99)
    count = fields.whole(given["count"], "count", 1, 100_000) if "count" in given else 1
    width_s = _seconds(given["width"], "width") if "width" in given else 0.005
    period_s = _seconds(given["every"], "every") if "every" in given else 0.1
    level = fields.choice(given["level"], "level", ("low", "high")) if "level" in given else "low"
    if width_s >= period_s:
        raise error_at(node, '"width" must be shorter than "every"')
    train = partial(
        actions.send_pulses,
        number=pin,
        count=count,
        width_s=width_s,
        period_s=period_s,
        level=level,
        wait=False,
    )
    waits = fields.flag(given.get("wait"), "wait", True)
    action = Pulse(Input(train, is_wiring=False), (pin,), waits * count * period_s, TIMED)
    return f"{count} on pin {pin}", action


def _seconds(node: yaml.Node, what: str) -> float:
    if not 0 < (microseconds := duration_us(fields.text(node, what)) or 0) <= 3600e6:
        raise error_at(node, f"{what} must be a duration from 1us to 1h, such as 250us or 5ms")
    return microseconds / 1e6
