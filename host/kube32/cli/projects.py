"""The command `kube32-cli projects`."""

import click

from kube32.cli.options import output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.shared_help import optional_list


@click.command()
@optional_list
@output_option
@click.pass_context
def projects(context: click.Context, output: str) -> None:
    """List the projects, with their status and exceptions."""
    from kube32.deploy import listing

    async def verb(cluster: Cluster) -> int:
        await listing.show(cluster, as_json=wants_json(output))
        return 0

    run_in_cluster(context.obj, verb)
