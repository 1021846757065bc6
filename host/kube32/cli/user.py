"""The command `kube32-cli user`."""

import copy
from collections.abc import Sequence

import click

from kube32.cli.options import output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json, print_table


@click.group()
def user() -> None:
    """Manage users and their credentials."""


@user.command("add")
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
            raise UserError("--namespace requires --role")
        for line in await users.add(cluster, flags):
            print(line)
        return 0

    run_in_cluster(context.obj, verb)


@user.command("list")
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
        print_table(table)
        return 0

    run_in_cluster(context.obj, verb)


@user.command("remove")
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


# kube32-sim has these short forms too.
for _alias, _command in (("ls", user_list), ("rm", user_remove)):
    _same = copy.copy(_command)
    _same.hidden = True
    user.add_command(_same, _alias)
