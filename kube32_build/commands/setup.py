"""The command line of kube32-build setup."""

import json
from pathlib import Path
from typing import Any

import click

from kube32.console.errors import UserError
from kube32.console.option_sections import OptionSections
from kube32_build.commands import chosen, signing
from kube32_build.commands.device import (
    control_plane_option,
    erase_option,
    json_option,
    psram_option,
    sha256_option,
    usb_option,
    with_port,
)

_PATH = click.Path(path_type=Path)


def _wifi_or_usb(context: click.Context, _: click.Parameter, wifi: str | None) -> str:
    """Checked before a port is chosen. --usb is eager, so it is known here."""
    if context.resilient_parsing:  # for shell completion
        return wifi or ""
    if wifi is None and not context.params.get("usb"):
        raise click.UsageError("Missing option '--wifi' or '--usb'.", context)
    if wifi is not None and context.params.get("usb"):
        raise click.UsageError("Give either '--wifi' or '--usb'.", context)
    return wifi or ""


@click.command(
    cls=OptionSections,
    sections={
        "Options for the cluster": ("--plain", "--address", "--kubeconfig", "--context"),
        "Options for the image": (
            "--from",
            "--release",
            "--sha256",
            "--signing-key",
            "--erase",
            "--ignore-psram",
        ),
    },
)
@click.argument("board", type=chosen.BoardName(), metavar="[BOARD]", required=False)
@click.option(
    "--wifi",
    metavar="SSID",
    callback=_wifi_or_usb,
    help="Wi-Fi SSID (2.4 GHz). Prompts for the password unless KUBE32_WIFI_PASSWORD is set.",
)
@usb_option
@click.option("--name", default="", metavar="NAME", help="Node name (default: the board's current name).")
@control_plane_option
@click.option(
    "--scan-i2c",
    is_flag=True,
    help="List the board's I2C parts as lines for devices.yaml. This drives its SDA and SCL pins.",
)
@click.option(
    "--yes",
    "-y",
    is_flag=True,
    help="Create, start or restart the local cluster and open it to the network if needed.",
)
@click.option(
    "--plain",
    is_flag=True,
    help="Enable the cluster's plaintext listener, so that a board without PSRAM can join without TLS.",
)
@click.option(
    "--address",
    default="",
    metavar="HOST",
    help="Address at which the board reaches the control plane (default: detected).",
)
@click.option(
    "--from",
    "source",
    type=click.Path(),
    metavar="IMAGE",
    help="Flash a release's image archive, as a file or URL, or an image directory, instead of building.",
)
@click.option(
    "--release/--no-release",
    default=None,
    help="Flash this version's released image, or build without looking for one (default: ask on a terminal).",
)
@sha256_option
@erase_option
@signing.option
@click.option(
    "--wait",
    "wait_s",
    type=click.FloatRange(0),
    default=90.0,
    show_default=True,
    metavar="SECONDS",
    help="Timeout for each step: booting, joining and becoming Ready.",
)
@click.option("--kubeconfig", type=_PATH, help="The kubeconfig (default: $KUBECONFIG, else ~/.kube/config).")
@click.option(
    "--context", default="", metavar="NAME", help="The kubeconfig context (default: the current one)."
)
@psram_option
@json_option
@with_port
def setup(
    port: Any,
    as_json: bool,
    kubeconfig: Path | None,
    context: str,
    address: str,
    control_plane: bool = False,
    scan_i2c: bool = False,
    **options: Any,
) -> None:
    """Turn a connected board into a Ready node.

    Builds and flashes the board's firmware, provisions it, and waits until it is Ready in the current cluster.
    It is safe to run again: a board that runs pods is never flashed. Without BOARD, it asks which board this is
    unless IMAGE or the chip identifies it.
    """
    from kube32.client.cluster import Target
    from kube32_build.device.kubeconfig import context_of, target_file
    from kube32_build.device.screen import Terminal
    from kube32_build.setup import parts
    from kube32_build.setup.board import Options
    from kube32_build.setup.cluster import CurrentCluster
    from kube32_build.setup.control_plane import ControlPlaneSetup
    from kube32_build.setup.workflow import Setup

    if control_plane and (context or address or options["yes"]):
        raise UserError("--context, --address and --yes apply to a worker, not to --control-plane")
    if options["usb"] and (address or options["plain"]):
        raise UserError("--address and --plain apply to Wi-Fi, not to --usb")
    if control_plane:
        kubeconfig = target_file(kubeconfig)
        status = ControlPlaneSetup(port, Options(**options), chosen.known(), Terminal()).run(kubeconfig)
        context = context_of(status["node"])
    else:
        cluster = CurrentCluster(kubeconfig, context, address, usb=options["usb"])
        status = Setup(port, Options(**options), cluster, chosen.known(), Terminal()).run()
    print(json.dumps(status) if as_json else f"Node {status['node']} is Ready.", flush=True)
    parts.name_parts(Target(kubeconfig, context, ""), status["node"], Terminal().say, scans=scan_i2c)
