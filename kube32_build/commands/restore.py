"""The command kube32-build restore."""

import time
from pathlib import Path
from typing import Any

import click

from kube32.backup.model import BackupError
from kube32.backup.options import Choices, restore_options
from kube32.console.errors import UserError
from kube32_build.commands.device import kubeconfig_option, with_port
from kube32_build.device.errors import Exit
from kube32_build.device.settings import wifi_password


@click.command()
@click.argument("source", metavar="FILE")
@click.option(
    "--wifi", "network", default="", metavar="NETWORK", help="Wi-Fi SSID. Prompts for the password."
)
@click.option("--name", default="", metavar="NAME", help="Node name (default: as in the backup).")
@restore_options
@click.option(
    "--wait",
    default=60.0,
    show_default=True,
    metavar="SECONDS",
    help="Time to wait for the node to become Ready.",
)
@kubeconfig_option
@with_port
def restore(
    source: str,
    network: str,
    name: str,
    replace: bool,
    revoke: tuple[str, ...],
    offline: bool,
    partial: bool,
    outputs_on: bool,
    wait: float,
    file: Path | None,
    port: Any,
) -> None:
    """Restore a cluster backup to a flashed board.

    FILE is from kube32-cli backup create. The board becomes the control plane, with the old one's name and
    plaintext port. kubectl switches to its context. --replace also discards the pods of a worker.
    """
    from kube32.backup import archive, refill, startup
    from kube32_build.device import kubeconfig as contexts
    from kube32_build.device import provisioning, restoring
    from kube32_build.device.ports import whereabouts
    from kube32_build.device.screen import Terminal

    target = contexts.target_file(file)
    try:
        with archive.opened(source) as backup:
            password = wifi_password(network) if network else ""
            settings = restoring.settings(backup, name, network, password, change_role=replace)
            provisioning.check(settings)
            restoring.check_running_board(port, settings)
            prepared = restoring.prepare(
                port, backup, settings.name, Choices(replace, revoke, offline, partial, outputs_on)
            )
            refill.run(prepared.plan)
    except BackupError as error:
        raise UserError(f"{error}. Nothing was written") from None
    # The role comes first: a worker would use the cluster's modules partition as its cache.
    restoring.store_settings(port, settings)
    began = time.monotonic()
    restoring.write(port, prepared, Terminal())
    startup.report(prepared.plan, None)
    facts = provisioning.await_result(port, began, time.monotonic() - began + wait, settings)
    if not provisioning.succeeded(settings, facts):
        raise UserError(
            f"the cluster is restored, but the board reports: {facts.get('state')}. "
            "Correct its settings with kube32-build provision --control-plane",
            Exit.NOT_SEEN,
        )
    print(contexts.summary(contexts.install(whereabouts(port), target), target))
