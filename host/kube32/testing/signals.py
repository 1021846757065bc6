"""The steps `signal` and `encoder`, which send timed edges. Each reader raises TextError."""

import yaml

from kube32.client.board import RemoteBoard
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.peers import Exchange

_LONGEST_US = 9_999_999
_NEC_UNIT_US, _NEC_PERIOD_US = 562, 108_000


def read_signal(node: yaml.Node) -> tuple[Exchange, float]:
    """The step, and the seconds that its signal takes. One with a trigger is wiring."""
    given = fields.mapping(node, "signal", ("pin", "durations", "nec", "level", "repeat", "trigger"))
    if "pin" not in given or ("durations" in given) == ("nec" in given):
        raise error_at(
            node, "signal needs a pin and either durations or nec, such as {pin: 4, nec: [0, 0x45]}"
        )
    pin = _pin(given["pin"], "pin")
    trigger = _pin(given["trigger"], "trigger") if "trigger" in given else "-"
    level = fields.choice(given["level"], "level", ("low", "high")) if "level" in given else "low"
    repeat = fields.whole(given["repeat"], "repeat", 1, 100) if "repeat" in given else 1
    durations = _nec(given["nec"]) if "nec" in given else _durations(given["durations"])
    if repeat > 1 and len(durations) % 2:
        raise error_at(given["durations"], "a signal that repeats must end with a pause: add one duration")
    body = " ".join(map(str, (level, repeat, trigger, *durations)))
    if len(body) > HARDWARE_LIMITS.input_bytes:
        raise error_at(node, f"the durations exceed {HARDWARE_LIMITS.input_bytes} characters: use two steps")
    step = _put(f"on pin {pin}", "signals", pin, body, is_wiring="trigger" in given)
    return step, repeat * sum(durations) / 1e6


def read_encoder(node: yaml.Node) -> tuple[Exchange, float]:
    """The step, and the seconds that the turn takes."""
    given = fields.mapping(node, "encoder", ("pins", "steps", "every"))
    if not given.keys() >= {"pins", "steps"}:
        raise error_at(node, "encoder needs pins and steps, such as {pins: [4, 5], steps: -3}")
    pins = [_pin(item, "each pin") for item in _items(given["pins"], "pins")]
    if len(pins) != 2 or pins[0] == pins[1]:
        raise error_at(given["pins"], "pins must be two different GPIO numbers")
    steps = fields.whole(given["steps"], "steps", -HARDWARE_LIMITS.train_pulses, HARDWARE_LIMITS.train_pulses)
    period_s = fields.seconds(given["every"], "every") if "every" in given else 0.02
    if 1e6 * period_s > _LONGEST_US:
        raise error_at(given["every"], '"every" must be shorter than 10s')
    body = f"{pins[1]} {steps} {round(1e6 * period_s)}"
    return _put(f"{steps} steps", "encoders", pins[0], body, is_wiring=False), abs(steps) * period_s


def _put(summary: str, kind: str, pin: int, body: str, *, is_wiring: bool) -> Exchange:
    async def send(board: RemoteBoard) -> None:
        await board.request("PUT", kind, str(pin), body=body.encode())

    return Exchange(summary, send, is_wiring)


def _pin(node: yaml.Node, what: str) -> int:
    return fields.whole(node, what, 0, HARDWARE_LIMITS.pin_count - 1)


def _items(node: yaml.Node, what: str) -> list[yaml.Node]:
    if not isinstance(node, yaml.SequenceNode) or not node.value:
        raise error_at(node, f"{what} must be a list of numbers")
    return list(node.value)


def _durations(node: yaml.Node) -> list[int]:
    return [
        fields.whole(item, "each duration in microseconds", 1, 999_999) for item in _items(node, "durations")
    ]


def _nec(node: yaml.Node) -> list[int]:
    """A frame of the NEC protocol, with its pause. An address above 255 is sent without its complement."""
    try:
        address, command = (int(fields.text(item, "nec"), 0) for item in _items(node, "nec"))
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
