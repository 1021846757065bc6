"""The command `kube32-cli logs`."""

import click

from kube32.client.cluster import Cluster, run_in_cluster


@click.command()
@click.argument("project", metavar="[DIR|NAME]", default=".")
@click.option(
    "-f", "--follow", is_flag=True, help="Keep printing new lines, also after a restart or migration."
)
@click.pass_context
def logs(context: click.Context, project: str, follow: bool) -> None:
    """Print the logs of a project's program, drivers and rules.

    The lines have the project's time zone, or else this computer's. A crash has its source lines if the module
    was built on this computer. DIR defaults to the current directory.
    """
    from kube32.deploy import logs as deploy_logs

    async def verb(cluster: Cluster) -> int:
        await deploy_logs.show(cluster, project, follows=follow)
        return 0

    run_in_cluster(context.obj, verb)
