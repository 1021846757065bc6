"""Splits a condition or an action into words, and reads the numbers, durations and names among them."""

import re
from collections.abc import Mapping
from decimal import Decimal

from kube32.console.errors import UserError
from kube32.formats.duration import duration_ms
from kube32.formats.spelling import nearest, quoted, unknown
from kube32.model import outputs
from kube32.rules import format as fmt
from kube32.rules.catalog import Known

# A hyphen inside a word belongs to it, as in `back-door`, so a minus sign needs a space before it.
_WORD = re.compile(
    r"""(?:"[^"]*"|[\w.:%][\w.:%-]*)(?:=(?:"[^"]*"|'[^']*'|[^\s,="]+)(?=[\s,]|$))?|'[^']*'|[<>=!]=|\S"""
)
_NUMBER = re.compile(r"[0-9]+(\.[0-9]+)?|\.[0-9]+")
_OUTPUT = re.compile(rf"[A-Za-z0-9_-]{{1,{fmt.MAX_OUTPUT_NAME}}}")
_LARGEST = 2_000_000
WEEK_MS = 7 * 86_400_000


class Words:
    """A cursor over the words of a text. Its methods raise UserError."""

    def __init__(self, text: str, devices: Mapping[str, Known]) -> None:
        self._text = text
        self._words = list(_WORD.finditer(text))[::-1]
        self._last = ""
        self.devices = devices
        self.has_changes = False
        """Whether a condition with `changes` was read."""

    @property
    def next(self) -> str:
        """The next word, or "" at the end."""
        return self._words[-1][0] if self._words else ""

    def take(self, what: str) -> str:
        """The next word, which `what` describes."""
        if not self._words:
            raise UserError(f"expected {what}" + (f" after {quoted(self._last)}" if self._last else ""))
        self._last = self._words.pop()[0]
        return self._last

    def phrase(self, what: str) -> str:
        """The text from the next word up to a comma, `and`, a qualifier or the end, as it was written."""
        start = self._words[-1].start() if self._words else 0
        self.take(what)
        while self.next not in ("", ",", "and", "unless", "without"):
            self.take("")
        return self._text[start : self._words[-1].start() if self._words else None]

    def accept(self, *choices: str) -> str:
        """Takes the next word if it is one of these. Otherwise returns ""."""
        return self.take("") if self.next in choices else ""

    def end(self, *alternatives: str) -> None:
        """Checks that no word is left. `alternatives` could have come here."""
        if self.next:
            raise unknown("word", self.next, alternatives) if alternatives else self.surplus()

    def surplus(self) -> UserError:
        """The error for a word that cannot come here."""
        return UserError(f"unexpected {quoted(self.next)} after {quoted(self._last)}")

    def device(self, name: str, *keywords: str) -> Known:
        """The Device with this name. `keywords` could have come here instead."""
        if name not in self.devices:
            if not self.devices:
                raise UserError(f"unknown Device {quoted(name)}; there are no Devices: apply them first")
            words = [*self.devices, *keywords]
            raise unknown("Device", name, self.devices if nearest(name, words) is None else words)
        return self.devices[name]

    def _outputs(self, word: str) -> list[Known]:
        """The outputs for DEVICE, DEVICE.OUTPUT or DEVICE.all. An unknown driver is assumed to have any."""
        name, dot, output = word.partition(".")
        device = self.device(name)
        names = [*[outputs.MAIN] * device.takes("set", "on"), *filter(_OUTPUT.fullmatch, device.outputs)]
        if not dot and not (output := device._main_output):
            example = f"; name an output, as in {name}.{names[0]} or {name}.all" if names else ""
            raise UserError(f"{name} is not a switch or light{example}")
        if output in names or (device.actions is None and _OUTPUT.fullmatch(output)):
            return [device._output(output)]
        if output == outputs.ALL and names:
            return [device._output(each) for each in names]
        if output in outputs.further(device.entities) and not device.is_built_in:
            raise UserError(
                f"the driver of {name} does not make {output} an output; {device.upgrade_advice}, "
                "and in C list it in OUTPUT_ENTITIES"
            )
        raise unknown("output", output, names, name)

    def number(self) -> int:
        """A signed number, in thousandths."""
        sign = -1 if self.accept("-", "+") == "-" else 1
        return sign * thousandths(self.take("a number"))

    def duration(self) -> int:
        """Milliseconds."""
        return duration(self.take("a duration such as 5m"))


def is_number(word: str) -> bool:
    """Whether a word is a number without a sign."""
    return bool(_NUMBER.fullmatch(word))


def thousandths(word: str) -> int:
    """Reads a number without a sign. Raises UserError."""
    if not is_number(word):
        raise UserError(f"{quoted(word)} is not a number such as 21.5")
    if len(word.partition(".")[2].rstrip("0")) > 3:
        raise UserError(f"{quoted(word)} has more than three decimals")
    return in_range(int(min(Decimal(word), Decimal(_LARGEST + 1)) * 1000))


def in_range(value: int) -> int:
    """Returns thousandths that the compiled form can hold. Raises UserError."""
    if abs(value) > _LARGEST * 1000:
        raise UserError(f"a number must be from -{_LARGEST} to {_LARGEST}")
    return value


def duration(word: str) -> int:
    """Reads a duration, in milliseconds. Raises UserError."""
    milliseconds = duration_ms(word)
    if not milliseconds or milliseconds > WEEK_MS:
        raise UserError(f"{quoted(word)} is not a duration from 1ms to 168h, such as 500ms, 5m or 1h30m")
    return milliseconds
