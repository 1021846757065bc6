"""The steps that address a Device by its name: `click`, `device` and `wait: {reading: ...}`."""

import operator
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from kube32.console.errors import UserError
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model.objects import Obj
from kube32.rules import commands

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


@dataclass(frozen=True, slots=True)
class Click:
    """Presses and releases a button: the Device `device`, or else the GPIO `pin`."""

    device: str
    pin: int = 0


@dataclass(frozen=True, slots=True)
class Operate:
    """An action in the words of `kube32-cli devices set`."""

    device: str
    word: str
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Expect:
    """Waits until a reading compares with a value as written."""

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


def read_click(node: yaml.Node, _: Path) -> tuple[str, Click]:
    """The step's summary and action. Raises TextError."""
    target = fields.text(node, "click")
    return target, Click("", int(target)) if re.fullmatch("[0-9]{1,2}", target) else Click(target)


def _is_command(words: list[str]) -> bool:
    try:
        command = commands.parse(words)
    except UserError:
        return False
    return all(duration_ms(each) for each in (command.duration, command.fade) if each)


def read_operate(node: yaml.Node, _: Path) -> tuple[str, Operate]:
    """The step's summary and action. Raises TextError."""
    written = fields.text(node, "device")
    try:
        words = commands.split(written)
    except UserError as error:
        raise error_at(node, str(error)) from None
    if len(words) < 2 or not _is_command(words[1:]):
        raise error_at(node, 'device takes a name and an action, such as "valve on for 5s" or "setpoint 21"')
    return written, Operate(words[0], words[1], tuple(words[2:]))


def read_expect(node: yaml.Node) -> Expect:
    """Raises TextError."""
    if not (found := _CONDITION.fullmatch(fields.text(node, "reading"))):
        raise error_at(node, "reading must be a comparison, such as air.temperature_c > 28 or fan.on == true")
    expect = Expect(*found.groups())
    if expect.comparison[0] in "<>" and not _NUMBER.fullmatch(expect.value):
        raise error_at(node, f"{expect.comparison} needs a number, such as 21.5")
    return expect
