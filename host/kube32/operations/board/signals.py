"""Strips and SPI traffic in a simulated board's state: the conditions of `wait`, and the rows of `show`."""

import re
from collections.abc import Iterator

from kube32.console.errors import UserError
from kube32.model.objects import Obj

CONDITIONS = {
    "strip": (r"#?[0-9a-f]{6}([0-9a-f]{2})?", "the colors of the first pixels, such as 4=ff0000 0000ff"),
    "spi": (r"([0-9a-f]{2})+", "bytes sent with that clock pin, such as 12=2c f8 00"),
}
_SHOWN = 8


def parse(kind: str, value: str) -> tuple[str, list[str]]:
    """The pin and the words of a condition. Raises UserError."""
    pattern, meaning = CONDITIONS[kind]
    pin, _, rest = value.lower().partition("=")
    words = rest.split()
    if not re.fullmatch("[0-9]{1,2}", pin) or not words or not all(re.fullmatch(pattern, w) for w in words):
        raise UserError(f"{value!r} is not a GPIO number, = and {meaning}")
    return str(int(pin)), [word.removeprefix("#") for word in words]


def _pixels(strip: Obj) -> list[str]:
    return re.findall("." * 2 * strip["pixelBytes"], strip["colors"])


def holds(state: Obj, kind: str, value: str) -> bool:
    """Whether a condition is met. Raises UserError."""
    pin, words = parse(kind, value)
    if not state["simulated"]:
        raise UserError(f"wait {kind} needs a simulated board", 1)
    if kind == "spi":
        sent = state.get("spi", {}).get(pin, {}).get("sent", "")
        return bytes.fromhex("".join(words)) in bytes.fromhex(sent)
    strip = state.get("strips", {}).get(pin)
    shown = _pixels(strip)[: len(words)] if strip else []
    return [color.ljust(8, "0") for color in shown] == [color.ljust(8, "0") for color in words]


def rows(state: Obj) -> Iterator[tuple[str, str, list[str]]]:
    """The name, value and owners of each strip and bus."""
    for pin, strip in state.get("strips", {}).items():
        pixels = _pixels(strip)
        more = " ..." * (len(pixels) > _SHOWN)
        yield f"Strip {pin}", f"{len(pixels)} pixels: {' '.join(pixels[:_SHOWN])}{more}", []
    for pin, bus in state.get("spi", {}).items():
        last = bytes.fromhex(bus["sent"])[-2 * _SHOWN :].hex(" ")
        yield f"SPI {pin}", f"{bus['bytes']} bytes at {bus['hz']} Hz, ending with {last}", []
