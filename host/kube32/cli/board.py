"""`kube32-cli board NODE`: shows a board's hardware, and operates a simulated one."""

import asyncio
import functools
import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import aclosing
from pathlib import Path
from typing import Any

import click

from kube32.cli.options import PATH, InOrder, output_option, pairs, wants_json
from kube32.client.board import RemoteBoard, part_screens
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.formats.duration import duration_us
from kube32.operations.board import actions
from kube32.operations.board.state import summary
from kube32.operations.names import plain_name
from kube32.system.disk import write_atomic


@click.group(cls=InOrder)
@click.argument("node")
@click.pass_context
def board(context: click.Context, node: str) -> None:
    """Inspect a board, or operate a simulated one.

    A physical board supports only these subcommands: show, type, press, wait pin and wait led.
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
    await remote.type(actions.codes_of(text))


@board.command()
@click.argument("names", nargs=-1, required=True, metavar="BUTTON|KEY...")
@click.pass_context
def press(context: click.Context, names: Sequence[str]) -> None:
    """Press and release buttons and keys.

    BUTTON is the name of a button Device on a simulated board. It takes precedence over a key of the same name.
    KEY is a character, Enter, Backspace, Tab, Space, Esc, Up, Down, Left, Right, or G0 for the button on GPIO 0.
    To hold modifiers, put Shift+, Fn+, Ctrl+, Opt+ or Alt+ before it, as in Ctrl+s.
    """
    from kube32.operations.board.buttons import press_all

    async def verb(cluster: Cluster) -> int:
        await press_all(cluster, plain_name("Node", context.meta["node"]), names)
        return 0

    run_in_cluster(context.obj, verb)


@board.command()
@click.argument("number", type=click.IntRange(0))
@click.argument("level", type=click.Choice([*actions.LEVELS, "open"]), metavar="low|high|open")
@_on_board
async def pin(remote: RemoteBoard, number: int, level: str) -> None:
    """Drive a GPIO low or high from outside, or leave it open."""
    await actions.drive_pin(remote, number, level)


def _seconds(_context: click.Context, _option: click.Parameter, value: str) -> float:
    if not (microseconds := duration_us(value)):
        raise click.BadParameter(f"{value!r} is not a duration, such as 250us, 5ms or 2s")
    return microseconds / 1e6


@board.command()
@click.argument("number", type=click.IntRange(0))
@click.option(
    "--count", type=int, default=1, show_default=True, metavar="N", help="Number of pulses; 0 stops a train."
)
@click.option(
    "--width",
    default="5ms",
    show_default=True,
    metavar="DURATION",
    callback=_seconds,
    help="Length of each pulse.",
)
@click.option(
    "--every",
    default="100ms",
    show_default=True,
    metavar="DURATION",
    callback=_seconds,
    help="Time from the start of one pulse to the next.",
)
@click.option(
    "--level",
    type=click.Choice(["low", "high"]),
    default="low",
    show_default=True,
    help="Level during a pulse.",
)
@click.option("--no-wait", is_flag=True, help="Return at once, while the pulses continue.")
@_on_board
async def pulse(
    remote: RemoteBoard, number: int, *, count: int, width: float, every: float, level: str, no_wait: bool
) -> None:
    """Send a train of pulses to a GPIO, as a meter does.

    Between pulses, the pin is unconnected or has the level that the subcommand pin has set.
    """
    await actions.send_pulses(
        remote, number, count=count, width_s=width, period_s=every, level=level, wait=not no_wait
    )


@board.command("set")
@click.argument("target", metavar="DEVICE|PART|adc|uart|chip")
@click.argument("values", nargs=-1, required=True, metavar="NAME=VALUE...")
@click.pass_context
def set_values(context: click.Context, target: str, values: Sequence[str]) -> None:
    """Set what a sensor measures.

    For a Device, give its reading: "air temperature_c=30", "soil moisture_pct=20" or "door open=true".
    Other examples: "bme688 temperature_c=30", "bme688 state=stuck" (ok, absent, slow or stuck), "adc 0=2048",
    "rfid tag=04a1b2c3" (or none), "chip temperature_c=55", and "uart 1=hello", which sends text to the pod.
    "adc 0='2048 500 50'" is a sine wave: its mean, amplitude and frequency.
    """
    from kube32.operations.board.simulation import measure

    _on_target(context, target, functools.partial(measure, values=pairs(values, "set")))


def _on_target(context: click.Context, target: str, action: Callable[..., Awaitable[None]]) -> None:
    """The action gets the Device of this name in `devices`, if the board has one."""
    from kube32.operations.board.simulation import device_named

    async def verb(cluster: Cluster) -> int:
        node = plain_name("Node", context.meta["node"])
        await action(
            cluster,
            RemoteBoard(cluster.client, node),
            target,
            devices=await device_named(cluster, node, target),
        )
        return 0

    run_in_cluster(context.obj, verb)


@board.command()
@click.argument("part", metavar="DEVICE|PART|FILE.yaml")
@click.pass_context
def plug(context: click.Context, part: str) -> None:
    """Connect a part to I2C bus 0 or to a pin.

    PART is the name of an unplugged part, or a new part in the syntax of kube32-sim --sim-i2c, such as
    bme688:0x76@2, or ds18b20:4 for GPIO 4. FILE.yaml defines a custom part and its registers.
    """
    from kube32.operations.board.simulation import connect

    _on_target(context, part, functools.partial(connect, is_plugged=True))


@board.command()
@click.argument("part", metavar="DEVICE|PART")
@click.pass_context
def unplug(context: click.Context, part: str) -> None:
    """Disconnect a part until it is plugged in again."""
    from kube32.operations.board.simulation import connect

    _on_target(context, part, functools.partial(connect, is_plugged=False))


@board.command("script")
@click.argument("file", type=PATH, default="test.yaml")
@_on_board
async def _script(remote: RemoteBoard, file: Path) -> None:
    """Connect the parts in the setup of a test.yaml.

    If a part sends repeatedly, the command runs until you interrupt it.
    """
    from kube32.testing import plan
    from kube32.testing.rig.streams import Streams
    from kube32.testing.steps.on_board import OnBoard

    if not (setup := plan.read(file).setup):
        raise UserError(f"{file} has no setup")
    streams = Streams(remote)
    try:
        for step in setup:
            if not isinstance(step.action, OnBoard):
                print(f"{step.title}: skipped, because it is not a part")
                continue
            if not await streams.take(step.action.input):
                await step.action.input.apply(remote)
            print(step.title, flush=True)
        await asyncio.gather(*streams.tasks.values())
    finally:
        await streams.close()


class _WaitCommand(click.Command):
    """Takes a text such as "-3.5 °C" or "-- °C" for the value, and not for an option."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if len(args) > 1 and args[0] == "text" and re.match(r"-[0-9.]|--? ", args[1]):
            args = [*args[2:], "--", *args[:2]]
        return super().parse_args(ctx, args)


@board.command(cls=_WaitCommand)
@click.argument(
    "kind", type=click.Choice(["text", "pin", "led", "strip", "spi"]), metavar="text|pin|led|strip|spi"
)
@click.argument("value")
@click.option(
    "--timeout",
    type=click.FloatRange(0, min_open=True),
    default=30,
    show_default=True,
    metavar="SECONDS",
    help="Time to wait before exiting with status 1.",
)
@_on_board
async def wait(remote: RemoteBoard, kind: str, value: str, timeout: float) -> None:
    """Wait for screen text, a pin level, LED colors or SPI bytes.

    Examples: "text Hello", "pin 2=1", "pin 4=27%", "led ff0000". Text must be on one line of any display,
    in the built-in font at any size. "strip 4=ff0000" is the first pixel on GPIO 4,
    and "spi 12=2cf8" bytes sent with that clock pin.
    """
    remote.retry_limit_s = timeout
    try:
        async with asyncio.timeout(timeout), aclosing(remote.states()) as states:
            async for state in states:
                if await actions.holds(remote, state, kind, value):
                    return
    except TimeoutError:
        cause = f": {remote.retried_error}" if remote.retried_error else ""
        raise UserError(f"timed out after {timeout:g} s waiting for {kind} {value!r}{cause}", 1) from None


@board.command()
@click.argument("file", type=PATH, metavar="FILE.png")
@click.option(
    "--scale", type=click.IntRange(1, 8), default=1, show_default=True, help="Scale the image by this factor."
)
@click.option("--part", metavar="NAME", help="Save this attached display, if the board has several.")
@_on_board
async def screenshot(remote: RemoteBoard, file: Path, scale: int, part: str | None = None) -> None:
    """Save the screen as a PNG."""
    state = await remote.state()
    attached = part_screens(state)
    if part is not None and part not in attached:
        raise UserError(
            f"no display {part!r} is attached; the attached displays are: {', '.join(attached) or 'none'}"
        )
    screen = await remote.screen(state) if part is None else attached[part]
    try:
        write_atomic(file, screen.png(scale), mode=0o644)
    except OSError as error:
        raise UserError(str(error.strerror), file=file) from None
