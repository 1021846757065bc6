"""The command `kube32-cli restore`."""

import click

from kube32.cli.options import output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.output import print_json
from kube32.operations.names import plain_name


@click.command()
@click.argument("source", metavar="FILE|CHECKPOINT")
@click.option("--name", default="", metavar="NEW", help="Pod name (default: the original name).")
@click.option("--node", default="", help="Node to run on (default: chosen by the scheduler).")
@output_option
@click.pass_context
def restore(context: click.Context, source: str, name: str, node: str, output: str) -> None:
    """Create a pod from a checkpoint and wait until it is running.

    FILE is the output of `checkpoint POD -o FILE` (- reads stdin). CHECKPOINT names a Checkpoint in the
    cluster.
    """
    from kube32.operations.migration import restoring

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        pod = await restoring.restore(cluster, source, plain_name("Pod", name), plain_name("Node", node))
        if as_json:
            print_json(pod)
        else:
            print(f"pod/{pod['metadata']['name']} restored on node {pod['spec']['nodeName']} from {source}")
        return 0

    run_in_cluster(context.obj, verb)
