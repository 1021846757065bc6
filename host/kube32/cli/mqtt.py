"""The command `kube32-cli mqtt`."""

from pathlib import Path

import click

from kube32.cli.options import PATH, InOrder, output_option, wants_json
from kube32.client.cluster import run_in_cluster
from kube32.contract.mqtt import BOUNDS, WORDS


@click.group(cls=InOrder)
def mqtt() -> None:
    """Connect the cluster to an MQTT broker and Home Assistant."""


@mqtt.command()
@click.argument("url", metavar="mqtt[s]://HOST[:PORT]")
@click.option("-u", "--username", default="", help="User name at the broker. Prompts for its password.")
@click.option(
    "--password-stdin", is_flag=True, help="Read the password from standard input instead of prompting."
)
@click.option(
    "--ca",
    type=PATH,
    metavar="FILE",
    help="PEM certificate of the broker's CA (default: the common public roots).",
)
@click.option(
    "--cluster",
    "name",
    default="",
    metavar="NAME",
    help="The cluster's name in topics (default: the previous setting, or the control plane's node name "
    "with a suffix that is unique to the cluster).",
)
@click.option(
    "--discovery-prefix",
    default="",
    metavar="PREFIX",
    help=f"Home Assistant's discovery prefix (default: the previous setting, or {WORDS['default_discovery_prefix']}).",
)
@click.option(
    "--keepalive",
    type=click.IntRange(1, BOUNDS["keepalive_max_s"]),
    default=BOUNDS["keepalive_s"],
    metavar="SECONDS",
    help=f"Time between pings, which detect a dead connection (default: {BOUNDS['keepalive_s']}).",
)
@click.option("--no-wait", is_flag=True, help="Store the settings without waiting for the connection.")
@click.pass_context
def connect(
    context: click.Context,
    url: str,
    username: str,
    password_stdin: bool,
    ca: Path | None,
    name: str,
    discovery_prefix: str,
    keepalive: int,
    no_wait: bool,
) -> None:
    """Set the broker, and wait for the connection.

    The settings replace the previous ones, in the Secret kube-system/kube32-mqtt. If the connection fails, the
    command exits with 1. The control plane then returns to the previous settings if it was connected, and
    otherwise keeps trying.
    """
    from kube32.operations.mqtt import ConnectFlags, set_broker

    flags = ConnectFlags(url, username, password_stdin, ca, name, discovery_prefix, keepalive, not no_wait)
    run_in_cluster(context.obj, lambda cluster: set_broker(cluster, flags))


@mqtt.command()
@output_option
@click.pass_context
def status(context: click.Context, output: str) -> None:
    """Show the connection's state, last error and last warning.

    Exits with 1 unless the control plane is connected.
    """
    from kube32.operations.mqtt import show

    run_in_cluster(context.obj, lambda cluster: show(cluster, as_json=wants_json(output)))


@mqtt.command()
@click.pass_context
def disconnect(context: click.Context) -> None:
    """Remove the Devices from Home Assistant, and forget the broker."""
    from kube32.operations.mqtt import remove_broker

    run_in_cluster(context.obj, remove_broker)
