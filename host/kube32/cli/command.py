"""The command kube32-cli: its options and verbs."""

import copy
import sys
from collections.abc import Sequence
from pathlib import Path

import click

from kube32 import __version__
from kube32.cli import backup_verbs, move, pod_verbs
from kube32.cli.backup import backup
from kube32.cli.board import board
from kube32.cli.bridge import bridge
from kube32.cli.conformance import conformance
from kube32.cli.devices import devices
from kube32.cli.find import find
from kube32.cli.firmware import firmware
from kube32.cli.install import install as _install
from kube32.cli.journal import journal_app
from kube32.cli.mqtt import mqtt
from kube32.cli.output import PATH, output_option, print_json, wants_json
from kube32.cli.project_verbs import logs, projects, remove
from kube32.cli.repl import repl
from kube32.cli.rules import rules
from kube32.cli.stubs import stubs as _stubs
from kube32.cli.test import run_test
from kube32.cli.ui import ui
from kube32.cli.words import in_front, of_another, plain_name
from kube32.client.cluster import Cluster, Target, run_in_cluster, run_verb
from kube32.console.errors import CliError
from kube32.console.help_sections import InSections


@click.group(
    cls=InSections,
    sections={
        "Everyday commands": (
            "new",
            "check",
            "test",
            "deploy",
            "devices",
            "rules",
            "ui",
            "projects",
            "logs",
            "remove",
            "mqtt",
        ),
        "Commands for your own code": ("dev", "repl", "install", "stubs", "build", "push", "board"),
        "Cluster commands": ("node", "user", "backup", "firmware", "find"),
        "Migration commands": ("move", "checkpoint", "restore", "inspect"),
    },
    help="Deploy and operate Devices, rules and WebAssembly pods. Uses the same kubeconfig as kubectl.",
)
@click.option(
    "--kubeconfig", type=PATH, help="Path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)."
)
@click.option(
    "--context", "cluster", default="", help="Kubeconfig context to use (default: the current context)."
)
@click.option("-n", "--namespace", default="", help="Namespace (default: from the context).")
@click.version_option(__version__, message="kube32-cli %(version)s")
@click.pass_context
def app(context: click.Context, kubeconfig: Path | None, cluster: str, namespace: str) -> None:
    """Keeps the global options for the verbs."""
    context.obj = Target(kubeconfig, cluster, namespace)


for _verb in (pod_verbs.new, pod_verbs.build, pod_verbs.check, pod_verbs.deploy, pod_verbs.dev, run_test):
    app.add_command(_verb)
app.add_command(repl)
app.add_command(_install)
app.add_command(_stubs)


@app.command()
@click.argument("file", type=PATH, metavar="FILE|DIR")
@click.option(
    "--name", default="", help="Module name (default: the file name). With --node, NAME:TAG is accepted."
)
@click.option(
    "--node",
    default="",
    help="Upload to this node's storage instead of creating a Module.",
)
@click.option(
    "--to",
    metavar="oci://REGISTRY/REPO:TAG",
    help="Publish the module to an OCI registry instead of creating a Module.",
)
@output_option
@click.pass_context
def push(
    context: click.Context, file: Path, name: str, node: str, output: str, to: str | None = None
) -> None:
    """Upload a module, static assets or a blob.

    FILE.wasm becomes a Module, available on all nodes as the image wasm://NAME.

    With --node the upload goes to that node's storage. A module becomes the image wasm://sd/NAME, a directory
    becomes the static assets of the image NAME (k32_resp_asset), and any other file becomes a blob
    (k32_blob_open).
    """
    from kube32.operations import storage
    from kube32.project import modules

    if to is not None:
        from kube32.operations.registry import publish

        if name or node:
            raise click.UsageError("--to cannot be combined with --name or --node")
        run_verb(lambda: publish(file, to, wants_json(output)))

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        if node:
            place, count, total = await storage.push(
                cluster, plain_name("Node", node), file, name or storage.name_of(file)
            )
            if as_json:
                print_json({"node": node, "path": place, "files": count, "bytes": total})
            else:
                print(f"{place} pushed to node {node}: {count} file{'s' * (count != 1)}, {total} bytes")
            return 0
        if file.is_dir():
            raise CliError(f"{file} is a directory, so --node NODE is required")
        modules.read_module(file)  # what is no module needs no name
        module = await modules.push(
            cluster, file, modules.check_name(plain_name("Module", name) or file.stem)
        )
        if as_json:
            print_json(module)
        else:
            status = module["status"]
            size = f"{status['sizeBytes']} bytes, SHA-256 {status['sha256']}"
            print(f"module/{module['metadata']['name']} pushed: {size}")
        return 0

    run_in_cluster(context.obj, verb)


for _verb in (backup_verbs.checkpoint, backup_verbs.restore, move.move, ui):
    app.add_command(_verb)


@app.command()
@click.argument("file", type=PATH, metavar="FILE.k32s")
@output_option
def inspect(file: Path, output: str) -> None:
    """Show the contents of a snapshot file.

    Prints its header, sections, globals and channels. Exits with 1 if it is corrupt.
    """
    from kube32.operations.migration import snapshots

    def verb() -> int:
        as_json = wants_json(output)
        facts = snapshots.read(file)
        if as_json:
            print_json(facts)
        else:
            snapshots.show(facts)
        return 1 if facts["problem"] else 0

    run_verb(verb)


@app.group("user")
def users_app() -> None:
    """Manage users and their credentials."""


app.add_command(journal_app)


@users_app.command("add")
@click.argument("name")
@click.option(
    "--role",
    default="",
    metavar="view|edit|admin|cluster-admin",
    help="ClusterRole to bind to the user (default: none).",
)
@click.option("--group", multiple=True, metavar="G", help="Group to add the user to; repeatable.")
@click.option("-n", "--namespace", default="", metavar="NS", help="Bind the role in this namespace only.")
@click.option(
    "-o",
    "--output",
    default="",
    metavar="FILE",
    help="Kubeconfig to write (default: NAME.kubeconfig; - for stdout).",
)
@click.option("--token", is_flag=True, help="Use a bearer token instead of a client certificate.")
@click.pass_context
def user_add(
    context: click.Context,
    name: str,
    role: str,
    group: Sequence[str],
    namespace: str,
    output: str,
    token: bool,
) -> None:
    """Add a user and write a kubeconfig.

    The file is readable only by its owner. An existing user gets a new credential and the old one no longer
    works; --role also replaces the role.
    """
    from kube32.operations import users

    async def verb(cluster: Cluster) -> int:
        space = namespace or context.obj.namespace
        flags = users.UserFlags(name, role, tuple(group), space, output, token)
        if namespace and not role:
            raise CliError("--namespace requires --role")
        for line in await users.add(cluster, flags):
            print(line)
        return 0

    run_in_cluster(context.obj, verb)


@users_app.command("list")
@output_option
@click.pass_context
def user_list(context: click.Context, output: str) -> None:
    """List users and their roles."""
    from kube32.operations import users

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        rows = await users.listed(cluster)
        if as_json:
            print_json(rows)
            return 0
        table = [("NAME", "ROLES", "GROUPS", "CREDENTIAL", "CREATED")]
        for row in rows:
            roles, groups = ", ".join(row["roles"]) or "<none>", ", ".join(row["groups"]) or "<none>"
            table.append((row["name"], roles, groups, row["credential"], row["created"] or "<unknown>"))
        widths = [max(len(line[at]) for line in table) for at in range(len(table[0]))]
        for line in table:
            print("   ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip())
        return 0

    run_in_cluster(context.obj, verb)


@users_app.command("remove")
@click.argument("name")
@click.pass_context
def user_remove(context: click.Context, name: str) -> None:
    """Revoke a user's credential and delete its role binding."""
    from kube32.operations import users

    async def verb(cluster: Cluster) -> int:
        await users.remove(cluster, name.removeprefix("user/"))
        print(f"user {name.removeprefix('user/')} removed: its credential no longer works")
        return 0

    run_in_cluster(context.obj, verb)


@app.group("node")
def nodes_app() -> None:
    """Create join tokens, read the logs of nodes, and remove nodes."""


@nodes_app.command("invite")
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


@nodes_app.command("add")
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


@nodes_app.command("logs")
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


@nodes_app.command("remove")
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


app.add_command(backup)
app.add_command(board)
app.add_command(projects)
app.add_command(logs)
app.add_command(remove)
app.add_command(devices)
app.add_command(rules)
app.add_command(mqtt)
app.add_command(find)
app.add_command(firmware)
app.add_command(bridge)
app.add_command(conformance)

# As kube32-sim says it.
for _alias, _verb in (("ls", user_list), ("rm", user_remove)):
    _same = copy.copy(_verb)
    _same.hidden = True
    users_app.add_command(_same, _alias)


def run() -> None:
    """Does what was typed."""
    words = in_front(sys.argv[1:])
    if instead := of_another(words):
        print(f"kube32-cli: {instead}", file=sys.stderr)
        raise SystemExit(2)
    app(args=words)
