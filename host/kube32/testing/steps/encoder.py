"""The step `encoder`, which turns a rotary encoder."""

from pathlib import Path

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.steps.on_board import TIMED, OnBoard, put
from kube32.testing.steps.signal import read_gpio, read_numbers

_LONGEST_US = 9_999_999


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    given = fields.mapping(node, "encoder", ("pins", "steps", "every"))
    if not given.keys() >= {"pins", "steps"}:
        raise error_at(node, "encoder needs pins and steps, such as {pins: [4, 5], steps: -3}")
    pins = [read_gpio(item, "each pin") for item in read_numbers(given["pins"], "pins")]
    if len(pins) != 2 or pins[0] == pins[1]:
        raise error_at(given["pins"], "pins must be two different GPIO numbers")
    steps = fields.whole(given["steps"], "steps", -HARDWARE_LIMITS.train_pulses, HARDWARE_LIMITS.train_pulses)
    period_s = fields.seconds(given["every"], "every") if "every" in given else 0.02
    if 1e6 * period_s > _LONGEST_US:
        raise error_at(given["every"], '"every" must be shorter than 10s')
    body = f"{pins[1]} {steps} {round(1e6 * period_s)}"
    turn = put("encoders", pins[0], body.encode(), is_wiring=False)
    return f"{steps} steps", OnBoard(turn, seconds=abs(steps) * period_s, not_on_cable=TIMED)
