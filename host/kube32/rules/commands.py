"""The syntax of a command to a Device, for rules, `devices set` and test.yaml (docs/reference/rules.md)."""

import json
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from kube32.console.errors import UserError
from kube32.formats.spelling import nearest, quoted, unknown

_AMOUNT = re.compile(r"[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)%?")
_JSON_SCALAR = re.compile(r"true|false|null|-?(0|[1-9][0-9]{0,17})(\.[0-9]+)?")
_TIMES = ("for", "over")
QUOTED = r"""(?:"[^"]*"|'[^']*')"""
"""The pattern of a value in quotes."""
_WORD = re.compile(rf"[^\s=]+={QUOTED}(?!\S)|[-+]\s+(?=[0-9.])\S+|\S+")
_PERCENT = re.compile(r"([0-9]{1,9})%")


@dataclass(frozen=True, slots=True)
class Command:
    """[VERB] [AMOUNT] [KEY=VALUE]... [for DURATION] [over FADE], as they were written. The default verb is `set`."""

    verb: str
    amount: str
    members: tuple[tuple[str, str], ...]
    duration: str
    fade: str = ""

    @property
    def percent(self) -> int | None:
        """The level in a command such as `40%`. Raises UserError."""
        found = _PERCENT.fullmatch(self.amount)
        if not found or self.verb != "set":
            return None
        if int(found[1]) > 100:
            raise UserError(f"{self.amount}: the brightness must be from 0% to 100%")
        return int(found[1])


def split(text: str) -> list[str]:
    """The words of a command that no shell has split. A member's value keeps its quotes. Raises UserError."""
    words: list[str] = _WORD.findall(text)
    for word in words:
        value = word.partition("=")[2]
        if value.startswith('"') and not re.fullmatch(QUOTED, value):
            raise UserError(f"{quoted(word)}: the value must end with its closing quote")
    return ["for" if word == "--for" else word if "=" in word else "".join(word.split()) for word in words]


def value_of(text: str, kind: object) -> object:
    """The value in KEY=VALUE. `kind` is the member's type in the description, or None. Quotes make it a text."""
    if re.fullmatch(QUOTED, text):
        return text[1:-1]
    if kind == "bool" and text in ("on", "off"):
        return text == "on"
    return json.loads(text) if kind != "string" and _JSON_SCALAR.fullmatch(text) else text


def parse(words: Sequence[str], actions: Collection[str] = ()) -> Command:
    """`words` follow the Device's name. A driver's `actions` may look like an amount. Raises UserError."""
    rest = list(words)
    lacks_verb = rest[0] not in actions and ("=" in rest[0] or _AMOUNT.fullmatch(rest[0]))
    verb = "set" if lacks_verb else rest.pop(0)
    has_amount = verb in ("set", "add") and rest and "=" not in rest[0] and rest[0] not in _TIMES
    amount = rest.pop(0) if has_amount else ""
    members, times = [], dict.fromkeys(_TIMES, "")
    while rest:
        word = rest.pop(0)
        key, equals, value = word.partition("=")
        if key and equals:
            members.append((key, value))
        elif word not in times:
            raise _surplus(word)
        elif times[word]:
            raise UserError(f"'{word}' is given twice")
        elif not rest or not rest[0]:
            raise UserError(f"expected a duration such as 5m after '{word}'")
        else:
            times[word] = rest.pop(0)
    return Command(verb, amount, tuple(members), times["for"], times["over"])


def _surplus(word: str) -> UserError:
    if nearest(word, _TIMES):
        return unknown("word", word, _TIMES)
    return UserError(f"unexpected {quoted(word)}; write a member as KEY=VALUE, or a time limit as 'for 5m'")
