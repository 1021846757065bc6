"""The command `kube32-cli devices`."""

from collections.abc import Callable
from typing import Any

import click

from kube32.cli.options import InOrder, output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.messages import CLI
from kube32.console.output import print_json
from kube32.operations.names import plain_name

_all_option = click.option("-A", "--all-namespaces", is_flag=True, help="Show the Devices of all namespaces.")
_selector_option = click.option("-l", "--selector", default="", help="Label selector, such as room=kitchen.")
_watch_option = click.option("-w", "--watch", is_flag=True, help="Keep printing the Devices that change.")
_interval_option = click.option(
    "--interval",
    type=click.FloatRange(0.1, 86400),
    metavar="SECONDS",
    help="Time between polls; implies --watch (default: 2).",
)


def _reading_options(command: Callable[..., None]) -> Callable[..., None]:
    return output_option(_watch_option(_interval_option(command)))


def _show(context: click.Context, output: str, watch: bool, interval: float | None, **query: Any) -> None:
    from kube32.operations import devices as readings

    async def verb(cluster: Cluster) -> int:
        selection = readings.Selection(**query)
        if watch or interval:
            return await readings.watch(cluster, selection, interval or 2, as_json=wants_json(output))
        return await readings.show(cluster, selection, as_json=wants_json(output))

    run_in_cluster(context.obj, verb)


@click.group(cls=InOrder, invoke_without_command=True)
@_all_option
@_selector_option
@_reading_options
@click.pass_context
def devices(context: click.Context, /, **options: Any) -> None:
    """Print the readings of sensors, and operate switches.

    The default command is list. With --watch, -o json prints one object per line.
    """
    if context.invoked_subcommand is None:
        _show(context, **options)
    elif any(options.values()):
        raise click.UsageError(f'put the options after the subcommand "{context.invoked_subcommand}"')


@devices.command("list")
@_all_option
@_selector_option
@_reading_options
@click.pass_context
def list_devices(context: click.Context, /, **options: Any) -> None:
    """Print each Device with its health and current readings."""
    _show(context, **options)


@devices.command("get")
@click.argument("names", nargs=-1, required=True, metavar="NAME...")
@_reading_options
@click.pass_context
def get(context: click.Context, /, **options: Any) -> None:
    """Print the readings of the named Devices.

    Exits with 1 if one of them has no reading.
    """
    _show(context, **options)


@devices.command("describe")
@click.argument("name")
@output_option
@click.pass_context
def describe(context: click.Context, name: str, output: str) -> None:
    """List a Device's readings, actions, and outputs' reasons."""
    from kube32.client.api import ApiError
    from kube32.operations.device_actions import decider_of, description_of, reading_lines, usage_of

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        description = await description_of(cluster, plain_name("Device", name))
        is_output = "on" in description["actions"].get("set", {})
        decider = await decider_of(cluster, plain_name("Device", name)) if is_output else ""
        named = {}
        for each in description.get("outputs", ()):
            try:
                named[each] = await decider_of(cluster, f"{plain_name('Device', name)}.{each}")
            except ApiError as error:  # as for a user who may only read
                named[each] = f"unknown: {error.message}"
        if as_json:
            description |= {"outputsDecidedBy": named} if named else {}
            print_json(description | ({"decidedBy": decider} if decider else {}))
        else:
            readings = reading_lines(description)
            for title, lines in (("Readings:", readings), ("Actions:", usage_of(description["actions"]))):
                print(title, *(lines or ["none"]), sep="\n  ")
            if decider:
                print("Reason:", decider, sep="\n  ")
            if named:
                lines = [f"{each}: {text}" if text else each for each, text in named.items()]
                print("Outputs:", *lines, sep="\n  ")
        return 0

    run_in_cluster(context.obj, verb)


# Unknown options pass, because click takes a negative number for one.
@devices.command("set", context_settings={"ignore_unknown_options": True})
@click.argument("name")
@click.argument("action", metavar="on|off|toggle|PERCENT%|NUMBER|KEY=VALUE|ACTION")
@click.argument("members", nargs=-1, metavar="[KEY=VALUE]...")
@click.option(
    "--for", "duration", metavar="DURATION", help="Turn off again after this time, such as 500ms or 5m."
)
@output_option
@click.pass_context
def set_device(
    context: click.Context,
    name: str,
    action: str,
    members: tuple[str, ...],
    output: str,
    duration: str | None = None,
) -> None:
    """Operate a switch or a light, set a number, or send another action.

    A percentage such as 40% turns a light on at that brightness, and KEY=VALUE sets an entity, as in `mode=dry`.
    `50% over 10m` and `off over 2s` fade a light.
    `describe` lists the other actions, such as `led r=0 g=32 b=0` for the LED of a weighing scale.
    NAME can be one output of a Device, as in `garden.lawn on`, and `garden.all off` turns each off.
    Prints the new readings.
    """
    from kube32.model.devices import problem_of
    from kube32.model.entities import state_of
    from kube32.operations.device_actions import NUMBER, operate
    from kube32.operations.devices import readings_text

    for word in (name, action, *members):
        if word.startswith("-") and not NUMBER.fullmatch(word.removesuffix("%")):
            raise click.NoSuchOption(word.partition("=")[0], ctx=context)

    async def verb(cluster: Cluster) -> int:
        as_json, device = wants_json(output), plain_name("Device", name)
        report = await operate(cluster, device, action, members, duration)
        if as_json:
            print_json(report)
        else:
            print(f"device/{device} {readings_text(state_of(report))}")
        if not report["ok"]:
            CLI.warn(f"device {device} has no readings: {problem_of(report)}")
        return 0

    run_in_cluster(context.obj, verb)
