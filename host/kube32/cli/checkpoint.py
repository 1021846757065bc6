"""The command `kube32-cli checkpoint`."""

import sys

import click

from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json


@click.command()
@click.argument("pod")
@click.option(
    "-o",
    "output",
    default="",
    metavar="FILE.k32s|-|json",
    help="Write the snapshot to a file, a pipe or stdout (-), or print the Checkpoint as JSON.",
)
@click.pass_context
def checkpoint(context: click.Context, pod: str, output: str) -> None:
    """Save the state of a running pod.

    The pod keeps running. POD may be a Deployment with one pod. Unless it is written to a file, the
    Checkpoint stays in the cluster until you delete it. To create a pod from it, run kube32-cli restore.
    If the control plane keeps snapshots only in memory, the command also writes a file, and prints its path.
    """
    from kube32.operations.migration import checkpoints
    from kube32.operations.pods import find_pod
    from kube32.operations.sinks import check, is_stdout

    async def verb(cluster: Cluster) -> int:
        is_for_file = output not in ("", "json")
        if is_for_file:
            check(output)
        found = await find_pod(cluster, pod)
        obj = checkpoints.manifest(found, "Save", keep=not is_for_file)
        result = await checkpoints.run_checkpoint(cluster, obj, lambda _: None)
        name, status = result["metadata"]["name"], result.get("status", {})
        # The snapshot may take stdout for itself.
        told = sys.stderr if output and is_stdout(output) else sys.stdout
        if is_for_file and checkpoints.was_not_stored(status):
            print(f"checkpoint/{name}: {status['message']}; streaming it from the node", file=sys.stderr)
            size, digest = await checkpoints.stream(cluster, found, output)
            print(f"{output}: {size} bytes, SHA-256 {digest}", file=told)
            return 0
        if status.get("phase") != "Saved":
            if not is_for_file:  # it is kept, so it would never expire
                await cluster.client.delete("Checkpoint", name, cluster.namespace)
            message = checkpoints.failure(f"checkpoint/{name} failed", status)
            if checkpoints.was_not_stored(status):
                message += (
                    "; save the pod with -o FILE instead, or delete Checkpoints that you no longer need"
                )
            raise UserError(message, 1)
        if not is_for_file and status.get("dataLasts") is False:
            copy = await checkpoints.keep_copy(cluster, name)
            print(
                f"The control plane loses snapshots when it restarts, so a copy is in {copy}", file=sys.stderr
            )
        if output == "json":
            print_json(result)
            return 0
        print(
            f"checkpoint/{name} saved: {status['sizeBytes']} bytes from node {status['nodeName']}", file=told
        )
        if output:
            size, digest = await checkpoints.export(cluster, name, output)
            print(f"{output}: {size} bytes, SHA-256 {digest}", file=told)
        return 0

    run_in_cluster(context.obj, verb)
