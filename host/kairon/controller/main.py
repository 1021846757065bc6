"""The command kairon-controller: places machines, carries their migrations through, empties nodes.

Any number of copies may run; one of them works.
"""

import asyncio
import logging
import os
import signal
import socket
from pathlib import Path

import click

from kairon.controller.controller import Controller
from kairon.controller.metrics import Metrics, gauges
from kairon.controller.view import Settings
from kairon.kinds.health import Health, Measured
from kairon.kinds.tables import NAMES
from kube32.client.connect import connect
from kube32.client.kubeconfig import KubeconfigError
from kube32.client.leader import Leader

_PATH = click.Path(path_type=Path)


@click.command(context_settings={"show_default": True})
@click.option(
    "--kubeconfig",
    type=_PATH,
    help="Path to the kubeconfig.  [default: as for kubectl, or the in-cluster configuration]",
)
@click.option(
    "--max-migrations", default=0, help="Maximum concurrent migrations in the cluster; 0 is unlimited."
)
@click.option(
    "--max-migrations-per-node",
    default=0,
    help="Maximum concurrent migrations to or from one node; 0 is unlimited.",
)
@click.option(
    "--pause-image",
    default=Settings().pause_image,
    help="Image of the placeholder pods that make kubectl drain wait.",
)
@click.option(
    "--cilium-policy-sync",
    is_flag=True,
    help="Mirror MachineNetworkPolicies with spec.cilium.sync into CiliumNetworkPolicies.",
)
@click.option("--health-host", default="127.0.0.1", help="Listen address for /healthz, /readyz and /metrics.")
@click.option(
    "--health-port",
    default=NAMES.controller_health_port,
    help="Port for /healthz, /readyz and /metrics; 0 disables them.",
)
@click.option(
    "--identity",
    default="",
    show_default=False,
    help="Name of this replica in leader election.  [default: hostname and process ID]",
)
def main(
    kubeconfig: Path | None,
    max_migrations: int,
    max_migrations_per_node: int,
    health_host: str,
    health_port: int,
    identity: str,
    cilium_policy_sync: bool = False,
    pause_image: str = Settings().pause_image,
) -> None:
    """Schedule Machines and coordinate their migrations."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    settings = Settings(max_migrations, max_migrations_per_node, cilium_policy_sync, pause_image)
    try:
        name = identity or f"{socket.gethostname()}_{os.getpid()}"
        asyncio.run(_run(kubeconfig, settings, name, health_host, health_port))
    except (KubeconfigError, OSError) as error:
        raise click.ClickException(str(error)) from None


async def _run(kubeconfig: Path | None, settings: Settings, identity: str, host: str, port: int) -> None:
    active: Controller | None = None

    async def ready() -> bool:
        # A copy that waits for its turn is ready too.
        return True

    async def work() -> None:
        nonlocal active
        active = Controller(client, settings, health, metrics)
        try:
            await active.run()
        finally:
            active = None

    health = Health(ready, lambda: () if active is None else gauges(active.view))
    metrics = Metrics(health)
    client, _ = connect(kubeconfig)
    client.transport = Measured(client.transport, health)
    leader = Leader(client, NAMES.lease_controller, NAMES.system_namespace, identity)
    if port:
        await health.serve(host, port)
    working = asyncio.create_task(leader.run(work))
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, working.cancel)
    try:
        await working
    except asyncio.CancelledError:
        pass
    finally:
        await health.close()
        await client.transport.close()
