"""What `kube32-cli board` and the steps of `kube32-cli test` do to a board. Invalid input raises UserError."""

import asyncio
import math
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

import orjson

from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract.hardware import ARROW_CODES, HARDWARE_LIMITS, KEY_CODES, KEYBOARD, MODIFIER_BITS, PARTS
from kube32.model.hardware.parts import PART_FIELDS, from_option, normalized
from kube32.model.objects import Obj
from kube32.operations.board import signals
from kube32.operations.board.pin_conditions import PinCondition

LEVELS = {"0": "low", "1": "high", "low": "low", "high": "high"}
PART_FILES = (".yaml", ".yml")
_PART_FILE_BYTES = 1 << 16
BUTTON = b"G0"


def codes_of(text: str) -> bytes:
    """The key codes that type a text."""
    for character in text:
        if ord(character) not in KEY_CODES:
            raise UserError(f"the keyboard has no key for {character!r}")
    return text.encode()


def stroke_of(key: str) -> bytes:
    """The argument of `press` for a key name such as a, Up or Ctrl+Shift+s."""
    if key.lower() == "g0":
        return BUTTON
    bits = {name.lower(): bit for name, bit in MODIFIER_BITS.items()}
    held, rest = 0, key
    while (parts := rest.partition("+"))[2] and parts[0].lower() in bits:
        held, rest = held | bits[parts[0].lower()], parts[2]
    named = {name.lower(): ARROW_CODES.get(code, ord(code)) for name, code in KEYBOARD.named.items()}
    if rest.lower() not in named and (len(rest) != 1 or ord(rest) not in KEY_CODES):
        raise UserError(
            f"{key!r} is not a key; give one character, {', '.join(KEYBOARD.named)} or G0. "
            f"Modifiers come first: {', '.join(f'{name}+' for name in MODIFIER_BITS)}"
        )
    code = named.get(rest.lower()) or ord(rest)
    return bytes([KEYBOARD.prefix | held, code] if held else [code])


async def press(remote: RemoteBoard, strokes: Sequence[bytes]) -> None:
    """Presses and releases keys."""
    for stroke in strokes:
        if stroke != BUTTON:
            await remote.press(stroke)
            continue
        for level in ("low", "open"):
            await drive_pin(remote, 0, level)
            await asyncio.sleep(0.1)  # as long as a finger takes: pods debounce


async def drive_pin(remote: RemoteBoard, number: int, level: str) -> None:
    """`level` is one of LEVELS, or "open"."""
    await remote.request("PUT", "pins", str(number), body=LEVELS.get(level, level).encode())


async def send_pulses(
    remote: RemoteBoard,
    number: int,
    *,
    count: int = 1,
    width_s: float = 0.005,
    period_s: float = 0.1,
    level: str = "low",
    wait: bool = True,
) -> None:
    """Starts a train of pulses of one of LEVELS on a pin. With `wait`, returns when its last period has ended."""
    width_us, period_us = round(1e6 * width_s), round(1e6 * period_s)
    if not 0 <= count <= HARDWARE_LIMITS.train_pulses:
        raise UserError(f"the number of pulses must be 0 to {HARDWARE_LIMITS.train_pulses}")
    if not 0 < width_us < period_us <= HARDWARE_LIMITS.train_period_us:
        raise UserError(
            f"the width of a pulse ({width_us / 1000:g}ms) must be above 0 and less than the period "
            f"({period_us / 1000:g}ms), which is at most {HARDWARE_LIMITS.train_period_us // 10**6}s"
        )
    train = f"{LEVELS.get(level, level)} {count} {width_us} {period_us}"
    await remote.request("PUT", "pulses", str(number), body=train.encode())
    if wait:
        await asyncio.sleep(count * period_s)


async def set_values(remote: RemoteBoard, target: str, values: Mapping[str, str]) -> None:
    """Sets what a part, the ADC, a UART or the chip's thermometer reports."""
    given = dict(values)
    if target in ("adc", "uart"):
        for name, value in given.items():
            await remote.request("PUT", target, name, body=value.encode(errors="surrogateescape"))
    elif target == "chip":
        if list(given) != ["temperature_c"] or not -40 <= (degrees := number_of(*given.popitem())) <= 125:
            raise UserError("set chip accepts only temperature_c=N, with N from -40 to 125")
        await remote.request("PUT", "temperature", body=b"%d" % round(1000 * degrees))
    else:
        is_reader = "tag" in given and "tag" in (await remote.state()).get("parts", {}).get(target, {})
        texts = ("state", "tag") if is_reader else ("state",)
        changes = {name: value if name in texts else number_of(name, value) for name, value in given.items()}
        try:
            await remote.request("PUT", "parts", target, body=orjson.dumps(changes))
        except ApiError as error:
            if not error.is_not_found or target in (parts := (await remote.state()).get("parts", {})):
                raise
            known = f"its parts are {', '.join(parts)}" if parts else "no part is plugged in"
            raise UserError(f"{error.message}; {known}", 1) from None


def number_of(name: str, value: str) -> float:
    """A sensor value."""
    try:
        if math.isfinite(number := float(value)):
            return number
    except ValueError:
        pass
    raise UserError(f"{name}: {value!r} is not a number")


async def plug(remote: RemoteBoard, part: str) -> None:
    """Connects an unplugged part, a built-in one, or the one that a file defines."""
    parts: dict[str, Obj]
    if part.endswith(PART_FILES):
        parts = read_part(Path(part))
    elif part in (await remote.state()).get("parts", {}):
        parts = {part: {"state": "ok"}}
    else:
        try:
            parts = from_option(part or "?")
        except ValueError as error:
            raise UserError(str(error)) from None
    for name, fields in parts.items():
        await remote.request("PUT", "parts", name, body=orjson.dumps(fields))


def read_part(file: Path) -> dict[str, Obj]:
    """The part that a file defines, by its name."""
    from kube32.formats.user_files import file_at
    from kube32.formats.yaml_io import fields

    if (root := fields.only(file_at(file).read_documents(_PART_FILE_BYTES))) is None:
        raise UserError("the file is empty; it needs a field named model", file=file, line=1)
    fields.mapping(root, file.name, PART_FIELDS)
    given = fields.value(root)
    built_in = next((part for part in PARTS.values() if part["model"] == given.get("model")), {})
    try:
        return {file.stem: normalized(file.stem, built_in | given)}
    except ValueError as error:
        raise UserError(str(error), file=file) from None


async def unplug(remote: RemoteBoard, part: str) -> None:
    """Disconnects a part. It takes the part's name, or what `plug` took."""
    parts, names = (await remote.state()).get("parts", {}), [part]
    if part.endswith(PART_FILES):
        names = [Path(part).stem]
    elif part not in parts:
        with suppress(ValueError):
            places = [_place(each) for each in from_option(part).values()]
            names = [name for name, each in parts.items() if _place(each) in places] or names
    for name in names:
        await remote.request("PUT", "parts", name, body=b'{"state":"absent"}')


def _place(part: Obj) -> list[object]:
    return [part.get(key) for key in (("pin",) if "pin" in part else ("address", "channel"))]


def check_condition(kind: str, value: str) -> None:
    """Checks the form of a condition."""
    if kind in signals.CONDITIONS:
        signals.parse(kind, value)
    if kind == "text" and not (value.strip() and re.fullmatch("[ -~\xa0-\xff]+", value)):
        raise UserError(f"the screen cannot show {value!r}: give printable Latin-1 text")
    if kind == "led" and not re.fullmatch("#?[0-9a-fA-F]{6}", value):
        raise UserError(f"{value!r} is not a color; give six hex digits, such as ff0000")
    if kind == "pin":
        PinCondition.parse(value)


async def holds(remote: RemoteBoard, state: Obj, kind: str, value: str) -> bool:
    """Whether a condition is met in this state of the board."""
    if kind in signals.CONDITIONS:
        return signals.holds(state, kind, value)
    if kind == "pin":
        return PinCondition.parse(value).holds_in(state)
    check_condition(kind, value)
    if kind == "text":
        return any(screen.shows(value) for screen in (await remote.screens(state)).values())
    if "led" not in state:
        raise UserError("the board has no LED", 1)
    return bool(state["led"]["color"][1:] == value[-6:].lower())
