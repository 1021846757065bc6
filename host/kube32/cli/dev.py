"""The command `kube32-cli dev`."""

import asyncio
import signal
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import click

from kube32.cli.options import HERE, PATH
from kube32.cli.pod_options import env_changes, pod_options
from kube32.cli.reported_runs import until_signal
from kube32.cli.ui import ONE_BROWSER, served
from kube32.client.cluster import Cluster, Target, connected, run_in_cluster
from kube32.client.kubeconfig import KubeconfigError, NoCurrentContext, load_kubeconfig
from kube32.console.errors import UserError
from kube32.operations.names import plain_name
from kube32.system import loop, shell

if TYPE_CHECKING:
    from kube32.project.manifests import PodFlags  # slow to import


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=HERE)
@click.option(
    "--simulate",
    is_flag=True,
    help="Use a temporary cluster of simulated boards, although a cluster is configured.",
)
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
    simulate: bool = False,
) -> None:
    """Run a project, and reload it on every change.

    Follows the pod's log, and shows traps with their source lines. DIR defaults to the current directory. Each
    new build restarts the pod and discards its in-memory state; PVC data is kept. A Python program or driver
    restarts inside its running pod. Ctrl-C exits, and leaves the project running in your cluster.

    If the kubeconfig has no current context, a temporary cluster simulates each board that the project names,
    and the web UI's address is printed. That cluster is removed at the end, with its data.
    """
    from kube32.project.manifests import PodFlags

    variables, removed = env_changes(env)
    flags = PodFlags(
        variables, port, hardware, topics, tick, memory, plain_name("Node", node), embed, removed
    )
    name = plain_name("Pod", name)
    target: Target = context.obj
    if target.kubeconfig or target.context:
        if simulate:
            raise UserError("--simulate creates its own cluster: omit --kubeconfig and --context")
    elif simulate or not _is_configured():
        if not simulate:
            print("No cluster is configured, so a temporary one is started.", flush=True)
        asyncio.run(until_signal(_simulated(target, folder, name, flags)))
        return
    _in_cluster(target, folder, name, flags)


def _is_configured() -> bool:
    """A cluster that is stopped or out of reach counts, and so does a faulty kubeconfig."""
    try:
        load_kubeconfig()
    except KubeconfigError as error:
        return not isinstance(error, NoCurrentContext)
    return True


def _in_cluster(target: Target, folder: Path, name: str, flags: "PodFlags") -> None:
    from kube32.deploy import dev as developing

    is_connected = False

    async def verb(cluster: Cluster) -> int:
        nonlocal is_connected
        is_connected = True
        stop = asyncio.Event()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.on_signal(number, stop.set)
        await developing.dev(cluster, folder, stop, name, flags)
        return 0

    try:
        run_in_cluster(target, verb)
    except UserError as error:
        if is_connected or target.kubeconfig or target.context:
            raise
        raise UserError(f"{error}. To use simulated boards instead, add --simulate", error.code) from None


async def _simulated(options: Target, folder: Path, name: str, flags: "PodFlags") -> None:
    from kube32.deploy import dev as developing
    from kube32.testing.dev_cluster import DevCluster, described

    nodes = DevCluster(folder, name, flags, options.findings)

    async def verb(cluster: Cluster) -> None:
        cluster = await cluster.checked()
        assert target.kubeconfig
        print(f"Simulating {described(nodes.boards)}.")
        print(
            f"For other commands, in another terminal: {shell.set_variable('KUBECONFIG', target.kubeconfig)}"
        )
        async with served(cluster, target) as address:
            print(f"Web UI: {address}\n{ONE_BROWSER}", flush=True)
            await developing.dev(cluster, folder, asyncio.Event(), name, flags, nodes.prepare)

    has_started = False
    try:
        async with nodes:
            await nodes.start()
            has_started = True
            target = replace(options, kubeconfig=nodes.target.kubeconfig)
            await connected(target, verb)
    finally:
        if has_started and nodes.is_removed:
            with suppress(OSError):  # the terminal may be gone
                print("The temporary cluster is removed.", flush=True)
