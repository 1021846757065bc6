"""Reads the conditions on readings and pins, and the lengths of time, that several steps and `never` share."""

import operator
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import yaml

from kube32.console.errors import UserError
from kube32.formats.duration import duration_ms
from kube32.formats.spelling import unknown
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model.objects import Obj
from kube32.operations.board.pin_conditions import PinCondition
from kube32.rules.catalog import known

_OPERATORS: dict[str, Callable[[Any, Any], bool]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<=": operator.le,
    ">=": operator.ge,
    "=": operator.eq,
    "<": operator.lt,
    ">": operator.gt,
}
_CONDITION = re.compile(rf"([a-z0-9-]+)\.([\w-]+) *({'|'.join(_OPERATORS)}) *([^ =<>].*)", re.ASCII)
_NUMBER = re.compile(r"-?[0-9]{1,15}(?:\.([0-9]{1,9}))?")
_WORDS = {"true": True, "on": True, "false": False, "off": False, "null": None}
_DAY_MS = 86_400_000
_MOST_DAYS = 366
_DAYS = re.compile(r"([0-9]{1,4})d(.*)")


@dataclass(frozen=True, slots=True)
class Expect:
    """A comparison of a reading with a value as it is written."""

    device: str
    reading: str
    comparison: str
    value: str

    def fits(self, found: object) -> bool:
        """Whether the expected value has the type of a reading's value, so that the two can compare."""
        if isinstance(found, str) or self.value == "null":
            return True
        if isinstance(found, bool):
            return self.value in _WORDS
        return found is not None and _NUMBER.fullmatch(self.value) is not None

    def holds(self, readings: Obj) -> bool:
        """For equality, a number is rounded to the decimals of the expected value."""
        if self.reading not in readings:
            return False
        found, compare = readings[self.reading], _OPERATORS[self.comparison]
        is_equality = compare in (operator.eq, operator.ne)
        if (number := _NUMBER.fullmatch(self.value)) and type(found) in (int, float):
            return compare(round(found, len(number[1] or "")) if is_equality else found, float(self.value))
        wanted = self.value.strip('"') if isinstance(found, str) else _WORDS.get(self.value, self.value)
        return is_equality and type(found) is type(wanted) and compare(found, wanted)

    def problem_with(self, device: Obj) -> str:
        """Returns why it can never hold for its Device, or "". Only a built-in driver's readings are known."""
        readings = known(device).readings
        if readings is None:
            return ""
        if self.reading in readings:
            is_mistyped = readings[self.reading] == "bool" and not self.fits(True)
            return f"{self.reading} is true or false, and never {self.value}" if is_mistyped else ""
        return str(unknown("reading", self.reading, readings, self.device))


def read_expect(node: yaml.Node) -> Expect:
    """Raises TextError."""
    if not (found := _CONDITION.fullmatch(fields.text(node, "reading"))):
        raise error_at(node, "reading must be a comparison, such as air.temperature_c > 28 or fan.on == true")
    expect = Expect(*found.groups())
    if expect.comparison[0] in "<>" and not _NUMBER.fullmatch(expect.value):
        raise error_at(node, f"{expect.comparison} needs a number, such as 21.5")
    return expect


def read_pin(node: yaml.Node) -> PinCondition:
    """Raises TextError."""
    if not isinstance(node, yaml.ScalarNode):
        raise error_at(node, "write the pin's condition as 15=low")
    written = fields.text(node, "pin")
    try:
        return PinCondition.parse(written)
    except UserError as error:
        raise error_at(node, str(error)) from None


def length_ms(node: yaml.Node, what: str) -> int:
    """Reads a duration, which may have days. Raises TextError."""
    written = fields.text(node, what)
    days, rest = found.groups() if (found := _DAYS.fullmatch(written)) else ("0", written)
    rest_ms = duration_ms(rest or "0")
    total_ms = 0 if rest_ms is None else int(days) * _DAY_MS + rest_ms
    if not 0 < total_ms <= _MOST_DAYS * _DAY_MS:
        raise error_at(node, f"{what} must be a duration from 1ms to {_MOST_DAYS}d, such as 90s, 1h30m or 2d")
    return total_ms
