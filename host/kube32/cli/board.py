"""`kube32-cli board NODE`: shows a board's hardware, and operates a simulated one."""

import asyncio
import functools
import math
import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import aclosing
from pathlib import Path
from typing import Any

import click
import orjson

from kube32.cli.board_state import summary
from kube32.cli.cluster import Cluster, run_in_cluster
from kube32.cli.errors import CliError
from kube32.cli.output import PATH, InOrder, output_option, pairs, print_json, wants_json
from kube32.cli.words import plain_name
from kube32.client.board import RemoteBoard
from kube32.contract.hardware import KEY_CODES, KEYBOARD, PARTS
from kube32.formats.disk import write_atomic
from kube32.formats.hardware.parts import from_option, normalized
from kube32.formats.objects import Obj

_LEVELS = {"0": "low", "1": "high", "low": "low", "high": "high"}
_PART_FILE_BYTES = 1 << 16


@click.group(cls=InOrder)
@click.argument("node")
@click.pass_context
def board(context: click.Context, node: str) -> None:
    """Inspect a board, or operate a simulated one.

    A physical board supports show, type, press, and wait for a pin or the LED.
    """
    context.meta["node"] = node


def _on_board(action: Callable[..., Awaitable[None]]) -> Callable[..., None]:
    @functools.wraps(action)
    def run(**arguments: Any) -> None:
        context = click.get_current_context()

        async def verb(cluster: Cluster) -> int:
            await action(RemoteBoard(cluster.client, plain_name("Node", context.meta["node"])), **arguments)
            return 0

        run_in_cluster(context.obj, verb)

    return run


@board.command()
@output_option
@_on_board
async def show(remote: RemoteBoard, output: str) -> None:
    """Print pins, devices and the pods that hold them."""
    if wants_json(output):
        print_json(await remote.state())
    else:
        print("\n".join(summary(await remote.state())))


@board.command("type")
@click.argument("text")
@_on_board
async def type_text(remote: RemoteBoard, text: str) -> None:
    """Type text on the keyboard."""
    for character in text:
        if ord(character) not in KEY_CODES:
            raise CliError(f"the keyboard has no key for {character!r}")
    await remote.type(text.encode())


@board.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@_on_board
async def press(remote: RemoteBoard, keys: Sequence[str]) -> None:
    """Press and release keys.

    KEY is a character, Enter, Backspace, Tab, Space, Esc, Up, Down, Left, Right, or G0 for the button on GPIO 0.
    """
    named = {name.lower(): code for name, code in KEYBOARD.named.items()} | {"g0": "G0"}
    codes = [named.get(key.lower(), key) for key in keys]
    for code in codes:
        if code != "G0" and (len(code) != 1 or ord(code) not in KEY_CODES):
            raise CliError(f"{code!r} is not a key; give one character, {', '.join(KEYBOARD.named)} or G0")
    for code in codes:
        if code != "G0":
            await remote.type(code.encode())
            continue
        for level in (b"low", b"open"):
            await remote.request("PUT", "pins", "0", body=level)
            await asyncio.sleep(0.1)  # as long as a finger takes: pods debounce


@board.command()
@click.argument("number", type=click.IntRange(0))
@click.argument("level", type=click.Choice([*_LEVELS, "open"]), metavar="low|high|open")
@_on_board
async def pin(remote: RemoteBoard, number: int, level: str) -> None:
    """Drive a GPIO from outside, or disconnect it."""
    await remote.request("PUT", "pins", str(number), body=_LEVELS.get(level, level).encode())


@board.command("set")
@click.argument("target", metavar="PART|adc|uart|chip")
@click.argument("values", nargs=-1, required=True, metavar="NAME=VALUE...")
@_on_board
async def set_values(remote: RemoteBoard, target: str, values: Sequence[str]) -> None:
    """Set what a sensor measures.

    Examples: "bme688 temperature_c=30", "bme688 state=stuck" (ok, absent, slow or stuck), "adc 0=2048",
    "rfid tag=04a1b2c3" (or none), "chip temperature_c=55", and "uart 1=hello", which sends text to the pod.
    """
    given = pairs(values, "set")
    if target in ("adc", "uart"):
        for name, value in given.items():
            await remote.request("PUT", target, name, body=value.encode(errors="surrogateescape"))
    elif target == "chip":
        if list(given) != ["temperature_c"] or not -40 <= (degrees := _number(*given.popitem())) <= 125:
            raise CliError("set chip takes temperature_c, from -40 to 125")
        await remote.request("PUT", "temperature", body=b"%d" % round(1000 * degrees))
    else:
        is_reader = "tag" in given and "tag" in (await remote.state()).get("parts", {}).get(target, {})
        texts = ("state", "tag") if is_reader else ("state",)
        changes = {name: value if name in texts else _number(name, value) for name, value in given.items()}
        await remote.request("PUT", "parts", target, body=orjson.dumps(changes))


def _number(name: str, value: str) -> float:
    try:
        if math.isfinite(number := float(value)):
            return number
    except ValueError:
        pass
    raise CliError(f"{name}: {value!r} is not a number")


@board.command()
@click.argument("part", metavar="PART|FILE.yaml")
@_on_board
async def plug(remote: RemoteBoard, part: str) -> None:
    """Connect a part to I2C bus 0.

    PART is the name of an unplugged part, or a new one as for --sim-i2c, such as bme688:0x76@2. A file defines a
    part by its registers.
    """
    parts: dict[str, Obj]
    if part.endswith((".yaml", ".yml")):
        parts = _read_part(Path(part))
    elif part in (await remote.state()).get("parts", {}):
        parts = {part: {"state": "ok"}}
    else:
        try:
            parts = from_option(part or "?")
        except ValueError as error:
            raise CliError(str(error)) from None
    for name, fields in parts.items():
        await remote.request("PUT", "parts", name, body=orjson.dumps(fields))


def _read_part(file: Path) -> dict[str, Obj]:
    from kube32.formats import yaml_io
    from kube32.formats.text_files import TextError, read_text

    try:
        fields = yaml_io.load(read_text(file, _PART_FILE_BYTES))
        built_in = [
            p for p in PARTS.values() if isinstance(fields, dict) and p["model"] == fields.get("model")
        ]
        return {file.stem: normalized(file.stem, built_in[0] | fields if built_in else fields)}
    except OSError as error:
        raise CliError(f"{file}: {error.strerror}") from None
    except (ValueError, TextError, yaml_io.YamlError) as error:
        raise CliError(f"{file}: {error}") from None


@board.command()
@click.argument("part")
@_on_board
async def unplug(remote: RemoteBoard, part: str) -> None:
    """Disconnect a part until it is plugged in again."""
    await remote.request("PUT", "parts", part, body=b'{"state":"absent"}')


@board.command()
@click.argument("kind", type=click.Choice(["text", "pin", "led"]), metavar="text|pin|led")
@click.argument("value")
@click.option(
    "--timeout",
    type=click.FloatRange(0, min_open=True),
    default=30,
    show_default=True,
    metavar="SECONDS",
    help="Exit with 1 after this time.",
)
@_on_board
async def wait(remote: RemoteBoard, kind: str, value: str, timeout: float) -> None:
    """Wait for text on the screen, a pin level or an LED color.

    Examples: "text Hello", "pin 2=1", "led ff0000". Text must be on one line, in the built-in font.
    """
    try:
        async with asyncio.timeout(timeout), aclosing(remote.states()) as states:
            async for state in states:
                if await _holds(remote, state, kind, value):
                    return
    except TimeoutError:
        raise CliError(f"timed out after {timeout:g} s waiting for {kind} {value!r}", 1) from None


async def _holds(remote: RemoteBoard, state: Obj, kind: str, value: str) -> bool:
    if kind == "text":
        if not value.strip() or not re.fullmatch("[ -~]+", value):
            raise CliError(f"the screen cannot show {value!r}: give printable ASCII")
        return (await remote.screen(state)).shows(value)
    if kind == "led":
        if not re.fullmatch("#?[0-9a-fA-F]{6}", value):
            raise CliError(f"{value!r} is not a color such as ff0000")
        if "led" not in state:
            raise CliError("the board has no LED", 1)
        return bool(state["led"]["color"][1:] == value[-6:].lower())
    number, _, level = value.partition("=")
    levels = {str(pin["pin"]): pin.get("level") for pin in state["pins"]}
    if number not in levels or level not in _LEVELS:
        raise CliError(f"{value!r} is not PIN=0 or PIN=1; the pins are {', '.join(levels)}")
    return bool(levels[number] == (_LEVELS[level] == "high"))


@board.command()
@click.argument("file", type=PATH, metavar="FILE.png")
@click.option("--scale", type=click.IntRange(1, 8), default=1, show_default=True, help="Enlargement factor.")
@_on_board
async def screenshot(remote: RemoteBoard, file: Path, scale: int) -> None:
    """Save the screen as a PNG."""
    screen = await remote.screen(await remote.state())
    try:
        write_atomic(file, screen.png(scale), mode=0o644)
    except OSError as error:
        raise CliError(f"{file}: {error.strerror}") from None
