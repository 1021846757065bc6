"""The command `kube32-cli dev`."""

import asyncio
import signal
from collections.abc import Sequence
from pathlib import Path

import click

from kube32.cli.options import HERE, PATH
from kube32.cli.pod_options import env_changes, pod_options
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.operations.names import plain_name
from kube32.system import loop


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=HERE)
@pod_options
@click.pass_context
def dev(
    context: click.Context,
    folder: Path,
    name: str = "",
    env: Sequence[str] = (),
    port: int | None = None,
    hardware: str | None = None,
    topics: str | None = None,
    tick: str | None = None,
    memory: str | None = None,
    node: str = "",
    embed: bool = False,
) -> None:
    """Rebuild and redeploy a project on every change.

    Follows the pod's log, and shows traps with their source lines. DIR defaults to the current directory. Each
    new build restarts the pod and discards its in-memory state; PVC data is kept. Ctrl-C exits and leaves the
    pod running. The options are those of deploy. A Python program or driver restarts inside its running pod.
    """
    from kube32.deploy import dev as developing
    from kube32.project.manifests import PodFlags

    async def verb(cluster: Cluster) -> int:
        variables, removed = env_changes(env)
        flags = PodFlags(
            variables, port, hardware, topics, tick, memory, plain_name("Node", node), embed, removed
        )
        stop = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.on_signal(number, stop.set)
        await developing.dev(cluster, folder, stop, plain_name("Pod", name), flags)
        return 0

    run_in_cluster(context.obj, verb)
