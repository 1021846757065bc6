"""The step `signal`, which sends timed edges to a pin."""

from pathlib import Path

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.steps.on_board import TIMED, OnBoard, put

_NEC_UNIT_US, _NEC_PERIOD_US = 562, 108_000


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    """A signal with a trigger is wiring, and takes no time."""
    given = fields.mapping(node, "signal", ("pin", "durations", "nec", "level", "repeat", "trigger"))
    if "pin" not in given or ("durations" in given) == ("nec" in given):
        raise error_at(
            node, "signal needs a pin and either durations or nec, such as {pin: 4, nec: [0, 0x45]}"
        )
    pin = read_gpio(given["pin"], "pin")
    trigger = read_gpio(given["trigger"], "trigger") if "trigger" in given else "-"
    level = fields.choice(given["level"], "level", ("low", "high")) if "level" in given else "low"
    repeat = fields.whole(given["repeat"], "repeat", 1, 100) if "repeat" in given else 1
    durations = _nec(given["nec"]) if "nec" in given else _durations(given["durations"])
    if repeat > 1 and len(durations) % 2:
        raise error_at(given["durations"], "a signal that repeats must end with a pause: add one duration")
    body = " ".join(map(str, (level, repeat, trigger, *durations)))
    if len(body) > HARDWARE_LIMITS.input_bytes:
        raise error_at(node, f"the durations exceed {HARDWARE_LIMITS.input_bytes} characters: use two steps")
    edges = put("signals", pin, body.encode(), is_wiring="trigger" in given)
    seconds = 0 if "trigger" in given else repeat * sum(durations) / 1e6
    return f"on pin {pin}", OnBoard(edges, seconds=seconds, not_on_cable=TIMED)


def read_gpio(node: yaml.Node, what: str) -> int:
    return fields.whole(node, what, 0, HARDWARE_LIMITS.pin_count - 1)


def read_numbers(node: yaml.Node, what: str) -> list[yaml.Node]:
    if not isinstance(node, yaml.SequenceNode) or not node.value:
        raise error_at(node, f"{what} must be a list of numbers")
    return list(node.value)


def _durations(node: yaml.Node) -> list[int]:
    items = read_numbers(node, "durations")
    return [fields.whole(item, "each duration in microseconds", 1, 999_999) for item in items]


def _nec(node: yaml.Node) -> list[int]:
    """A frame of the NEC protocol, with its pause. An address above 255 is sent without its complement."""
    try:
        address, command = (int(fields.text(item, "nec"), 0) for item in read_numbers(node, "nec"))
    except ValueError:
        address = command = -1
    if not (0 <= address <= 0xFFFF and 0 <= command <= 0xFF):
        raise error_at(
            node, "nec must be an address up to 0xffff and a command up to 0xff, such as [0, 0x45]"
        )
    if address <= 0xFF:
        address |= (address ^ 0xFF) << 8
    bits = address | command << 16 | (command ^ 0xFF) << 24
    durations = [9000, 4500, _NEC_UNIT_US]
    for index in range(32):
        durations += [_NEC_UNIT_US * (3 if bits >> index & 1 else 1), _NEC_UNIT_US]
    return [*durations, _NEC_PERIOD_US - sum(durations)]
