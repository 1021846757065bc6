"""The steps `advance` and `stays`, which make a test run in virtual time."""

import re
from dataclasses import dataclass
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing import device_steps
from kube32.testing.device_steps import Expect

_DAY_MS = 86_400_000
_MOST_DAYS = 366
_DAYS = re.compile(r"([0-9]{1,4})d(.*)")


@dataclass(frozen=True, slots=True)
class Advance:
    """Lets time pass. With a `condition`, that must hold at every moment."""

    ms: int
    condition: Expect | PinCondition | None = None


def length_ms(node: yaml.Node, what: str) -> int:
    """Reads a duration, which may have days. Raises TextError."""
    written = fields.text(node, what)
    days, rest = found.groups() if (found := _DAYS.fullmatch(written)) else ("0", written)
    rest_ms = duration_ms(rest or "0")
    total_ms = 0 if rest_ms is None else int(days) * _DAY_MS + rest_ms
    if not 0 < total_ms <= _MOST_DAYS * _DAY_MS:
        raise error_at(node, f"{what} must be a duration from 1ms to {_MOST_DAYS}d, such as 90s, 1h30m or 2d")
    return total_ms


def read_pin(node: yaml.Node) -> PinCondition:
    """Raises TextError."""
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, "write the pin's condition as 15=low")
    written = fields.text(node, "pin")
    try:
        return PinCondition.parse(written)
    except UserError as error:
        raise error_at(node, str(error)) from None


def read_advance(node: yaml.Node, _: Path) -> tuple[str, Advance]:
    """The step's summary and action. Raises TextError."""
    return fields.text(node, "advance"), Advance(length_ms(node, "advance"))


def read_stays(node: yaml.Node, _: Path) -> tuple[str, Advance]:
    """The step's summary and action. Raises UserError."""
    given = fields.mapping(node, "stays", ("reading", "pin", "for"))
    kinds = [kind for kind in given if kind != "for"]
    if len(kinds) != 1 or "for" not in given:
        raise error_at(
            node, "stays needs one condition and a duration, such as {reading: pump.on == false, for: 6h}"
        )
    condition = read_pin(given["pin"]) if "pin" in given else device_steps.read_expect(given["reading"])
    written = given[kinds[0]].value
    summary = f"{'pin ' * ('pin' in given)}{written} for {fields.text(given['for'], 'for')}"
    return summary, Advance(length_ms(given["for"], "for"), condition)
