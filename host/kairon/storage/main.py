"""The command kairon-storage: snapshots of claims whose disks are files of one folder.

For clusters without CSI storage, and to try Kairon out. Several copies may run: one works.
"""

import asyncio
import logging
import os
import signal
import socket
from pathlib import Path

import click

from kairon.kinds.tables import NAMES
from kairon.storage.snapshots import Storage
from kube32.client.connect import connect
from kube32.client.kubeconfig import KubeconfigError
from kube32.client.leader import Leader

_PATH = click.Path(path_type=Path)


@click.command()
@click.option(
    "--kubeconfig",
    type=_PATH,
    help="Path to the kubeconfig.  [default: as for kubectl, or the in-cluster configuration]",
)
@click.option(
    "--claims", type=_PATH, required=True, help="PVC disk directory, as given to kairon-node --claims."
)
def main(kubeconfig: Path | None, claims: Path) -> None:
    """Provide VolumeSnapshots for PVCs stored in a directory."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    try:
        asyncio.run(_run(kubeconfig, claims))
    except (KubeconfigError, OSError) as error:
        raise click.ClickException(str(error)) from None


async def _run(kubeconfig: Path | None, claims: Path) -> None:
    client, _ = connect(kubeconfig)
    identity = f"{socket.gethostname()}_{os.getpid()}"
    leader = Leader(client, NAMES.lease_storage, NAMES.system_namespace, identity)
    working = asyncio.create_task(leader.run(Storage(client, claims).run))
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, working.cancel)
    try:
        await working
    except asyncio.CancelledError:
        pass
    finally:
        await client.transport.close()
