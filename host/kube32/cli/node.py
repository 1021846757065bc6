"""The command `kube32-cli node`."""

import click

from kube32.cli.options import output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.output import print_json, print_table
from kube32.operations.names import plain_name


@click.group()
def node() -> None:
    """List and remove nodes, read their logs, and create join tokens."""


@node.command("list")
@output_option
@click.pass_context
def node_list(context: click.Context, output: str) -> None:
    """List the nodes with their status, role, board and version."""
    from kube32.operations.nodes.listing import COLUMNS, listed

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        rows = await listed(cluster)
        if as_json:
            print_json(rows)
        else:
            print_table([[*map(str.upper, COLUMNS)], *([*row.values()] for row in rows)])
        return 0

    run_in_cluster(context.obj, verb)


@node.command("invite")
@output_option
@click.pass_context
def node_invite(context: click.Context, output: str) -> None:
    """Print a join command with a token valid for 24 hours.

    To join a computer, run the printed command on it. To join a board, pipe the output to
    `kube32-build provision -`.
    """
    from kube32.operations.nodes import joining

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        invited = await joining.invite(cluster, "node")  # the token is not tied to this name
        if as_json:
            print_json(invited)
            return 0
        print(f"kube32-sim join {invited['server']} --token {invited['token']}")
        if (url := await joining.board_url(invited)) != invited["server"]:
            print(f"# Boards reach it at {url}")
        return 0

    run_in_cluster(context.obj, verb)


@node.command("add")
@click.argument("name")
@output_option
@click.pass_context
def node_add(context: click.Context, name: str, output: str) -> None:
    """Create a token for a board that joins in plaintext.

    Prints the join command and revokes the node's previous token. The control plane needs a plaintext HTTP
    listener (--plain HOST:PORT). Anyone on that network can read the board's traffic, including pod requests,
    snapshots and Secrets. Every board can join over TLS instead: see kube32-cli node invite.
    """
    from kube32.operations.nodes import joining

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        added = await joining.add(cluster, plain_name("Node", name))
        if as_json:
            print_json(added)
        else:
            print(f"join command for node {added['node']} (without TLS):")
            url = await joining.board_url(added)
            print(f"k32node --name {added['node']} --join {url} --token {added['token']}")
        return 0

    run_in_cluster(context.obj, verb)


@node.command("logs")
@click.argument("name")
@click.option("-f", "--follow", is_flag=True, help="Keep printing new lines, also after the node restarts.")
@click.pass_context
def node_logs(context: click.Context, name: str, follow: bool) -> None:
    """Print a node's own log and, for a board, its last reset reason.

    Each line starts with the seconds since the log began. A board keeps the last 2 KiB, until it restarts.
    """
    from kube32.operations.nodes.logs import show

    async def verb(cluster: Cluster) -> int:
        await show(cluster, plain_name("Node", name), follow=follow)
        return 0

    run_in_cluster(context.obj, verb)


@node.command("remove")
@click.argument("name")
@click.option("--no-drain", is_flag=True, help="Remove the node immediately, without migrating its pods.")
@click.option(
    "--timeout",
    type=click.FloatRange(0),
    default=120,
    metavar="SECONDS",
    help="Time to wait for the drain (default: 120).",
)
@click.option("--dry-run", is_flag=True, help="Print what would be evicted or lost, and change nothing.")
@click.pass_context
def node_remove(context: click.Context, name: str, no_drain: bool, timeout: float, dry_run: bool) -> None:
    """Drain a node, revoke its credentials and delete it.

    Warns about pods and volumes whose state is lost. A node that runs pods and does not respond needs --no-drain.
    If the drain times out, the node stays cordoned and keeps its credentials.
    """
    from kube32.operations.nodes.removal import remove

    async def verb(cluster: Cluster) -> int:
        await remove(
            cluster, plain_name("Node", name), drain=not no_drain, timeout_s=timeout, dry_run=dry_run
        )
        return 0

    run_in_cluster(context.obj, verb)
