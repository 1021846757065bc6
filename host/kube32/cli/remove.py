"""The command `kube32-cli remove`."""

import sys

import click

from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.formats.user_files import read_once


@click.command()
@click.argument("project", metavar="DIR|NAME")
@click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--plan", is_flag=True, help="Print what would be deleted, and change nothing.")
@click.option("--force", is_flag=True, help="Also delete what other rules, drivers or programs use.")
@click.pass_context
def remove(context: click.Context, project: str, yes: bool, plan: bool, force: bool) -> None:
    """Turn a project's outputs off, and delete it from the cluster.

    Its setpoints, totals and saved state are lost. The folder is not changed.
    """
    from kube32.deploy import lock, lookup, removal

    async def verb(cluster: Cluster) -> int:
        cluster, name, _ = lookup.project_for(cluster, project)
        if plan or not yes:
            found = await removal.find(cluster, project, force=force)
            actions = await removal.actions_for(cluster, found)
            cluster.findings.extend(actions.findings)
            for action in actions.changes:
                print(action.describe(is_done=False), flush=True)
            if plan:
                return 0
            if not sys.stdin.isatty():
                raise UserError(
                    f"nothing was removed; to remove project {found.project} without a terminal, add --yes"
                )
            if not click.confirm(f"Remove project {found.project}?"):
                return 1
        async with lock.held(cluster, f"project {name}"):
            await removal.carry_out(cluster, await removal.find(cluster, project, force=force))
        return 0

    with read_once():
        run_in_cluster(context.obj, verb)
