"""The command `kube32-cli firmware`."""

from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path

import click

from kube32.cli.options import PATH, output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json, print_table
from kube32.operations.names import plain_name

_SHOWN_DIGITS = 12
_nodes = click.argument("nodes", nargs=-1, metavar="[NODE ...]")
_selector = click.option("-l", "--selector", default="", metavar="LABELS", help="Label selector for nodes.")


@click.group("firmware")
def firmware() -> None:
    """Show firmware versions and roll out OTA updates."""


@firmware.command("status")
@_nodes
@_selector
@output_option
@click.pass_context
def status(context: click.Context, nodes: Sequence[str], selector: str, output: str) -> None:
    """Show each node's firmware version, OTA slot and update state."""
    from kube32.operations.firmware import standings

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        found = await standings(cluster, [plain_name("Node", name) for name in nodes], selector)
        if as_json:
            print_json([asdict(one) for one in found])
            return 0
        rows = [("NODE", "VERSION", "KIND", "SLOT", "IMAGE", "STATE")]
        rows += [
            (one.node, one.version, one.kind, one.slot, one.sha256[:_SHOWN_DIGITS], one.message)
            if one.kind
            else (one.node, one.version, "-", "-", "-", "simulator node (no firmware)")
            for one in found
        ]
        print_table(rows)
        return 0

    run_in_cluster(context.obj, verb, any_release=True)


@firmware.command("rollout")
@_nodes
@click.option(
    "--to",
    "images",
    type=PATH,
    multiple=True,
    required=True,
    metavar="IMAGE",
    help="Firmware image (kube32.bin or k32node); repeat for each node type.",
)
@_selector
@click.option("--older", is_flag=True, help="Allow a downgrade.")
@click.option(
    "--restart",
    multiple=True,
    metavar="POD",
    help="Restart this pod without its state instead of saving it in flash; NAME or NAMESPACE/NAME, repeatable.",
)
@click.option("--dry-run", is_flag=True, help="Print the plan without changing anything.")
@click.pass_context
def rollout(
    context: click.Context,
    nodes: Sequence[str],
    images: Sequence[Path],
    selector: str,
    older: bool,
    dry_run: bool,
    restart: Sequence[str] = (),
) -> None:
    """Roll out an OTA update, one node at a time.

    Updates the named or selected nodes, or all of them, and the control plane last. A control plane that is
    more than one minor release behind its image goes first. Each must be Ready with the new firmware for 30 s
    before the next starts, and a rollback stops the rollout. Before a node reboots, its pods migrate or are
    saved on the node.
    """
    from kube32.operations.firmware import image_of, plan, pods_to_restart, roll_out, standings

    async def verb(cluster: Cluster) -> int:
        found = [image_of(path) for path in images]
        names = [plain_name("Node", name) for name in nodes]
        steps = plan(await standings(cluster, names, selector), found, older=older)
        if not steps:
            raise UserError("found no matching node that supports OTA updates", 1)
        restarted = await pods_to_restart(cluster, restart, [step.node.node for step in steps])
        for step in steps:
            if step.image is None:
                print(f"{step.node.node}: skipped (running {step.node.version}): {step.why}")
            elif dry_run:
                print(f"{step.node.node}: would update from {step.node.version} to {step.image.version}")
        if not dry_run:
            count = await roll_out(cluster, steps, lambda line: print(line, flush=True), restarted)
            print(f"{count} of {len(steps)} nodes updated")
        return 0

    run_in_cluster(context.obj, verb, any_release=True)
