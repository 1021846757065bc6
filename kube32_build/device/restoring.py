"""Makes a board the control plane of a backup's cluster: checks, stores the settings, then writes the flash."""

import time
from dataclasses import dataclass

from kube32.backup import flash_files, images, plan, startup
from kube32.backup.model import Backup
from kube32.backup.options import Choices
from kube32.boards.components import CONTROL_PLANE
from kube32.boards.partition_table import Partition, storage_problem
from kube32.client.mdns import host_of
from kube32.console.errors import UserError
from kube32_build.device import identity, journals, provisioning
from kube32_build.device.errors import Exit
from kube32_build.device.flashing import check_unlocked
from kube32_build.device.loader import SECTOR, Loader, connected
from kube32_build.device.ports import Port, whereabouts
from kube32_build.device.screen import Terminal

_MODULES = (1, 0x41)
_API_PORT = 6443
_PORT_RETURNS_S = 15.0
_HAS_CLUSTER = "the board already has a cluster. Nothing was written; --replace restores over it"


@dataclass(frozen=True, slots=True)
class Prepared:
    """Everything that is known before the first write."""

    plan: plan.Plan
    images: images.Images
    journal: Partition
    modules: Partition
    mac: str
    storage: Partition | None


def check_running_board(port: Port, wanted: provisioning.Settings) -> None:
    """Raises UserError for what the console already tells, because a reset into the loader ends the board's pods."""
    _, status = identity.inspect(port, provisioning.ANSWER_S)
    if not wanted.change_role:  # an interrupted restore may have left it in its loader, with no status
        if status.get("role") == CONTROL_PLANE and status.get("state") == "ready":
            raise UserError(_HAS_CLUSTER, Exit.BOARD)
        if status.get("pods", "0") != "0":
            raise UserError(
                "the board is running pods. Nothing was written; add --replace to discard the pods",
                Exit.BOARD,
            )
    if status.get("networkState") == "unconfigured" and not wanted.network:
        raise UserError("the board has no Wi-Fi settings: add --wifi NETWORK")


def store_settings(port: Port, wanted: provisioning.Settings) -> None:
    """Waits for the port, which a chip's own USB withdraws during a reset. Raises UserError."""
    deadline = time.monotonic() + _PORT_RETURNS_S
    while True:
        try:
            with identity.Connection(port) as console:
                return provisioning.store(console, wanted)
        except UserError as error:
            if error.code != Exit.PORT or time.monotonic() > deadline:
                raise
        time.sleep(0.2)


def prepare(port: Port, backup: Backup, name: str, choices: Choices) -> Prepared:
    """Reads the board and checks that the backup fits. Writes nothing. Raises UserError or BackupError."""
    with connected(port) as loader:
        try:
            return _prepare(loader, backup, name, choices)
        finally:
            loader.start()


def _prepare(loader: Loader, backup: Backup, name: str, choices: Choices) -> Prepared:
    check_unlocked(loader.facts)
    layout = journals.layout(loader)
    journal = journals.journal_of(layout)
    modules = next((one for one in layout if (one.type, one.subtype) == _MODULES), None)
    if journal is None or modules is None:
        raise UserError("the board has no Kube32 firmware: run kube32-build flash BOARD first", Exit.BOARD)
    before = loader.read(journal.offset, journal.size)
    if images.has_cluster(before) and not choices.replace:
        raise UserError(_HAS_CLUSTER, Exit.BOARD)
    storage = next((one for one in layout if one.name == "storage" and not storage_problem(one)), None)
    has_files = any(backup.volumes.get(node) for node in backup.source.own_nodes)
    target = plan.Target(
        (name,),
        plan.board_limits(loader.facts.psram_bytes or 0),
        journals.revision(before),
        images.saved_states(before),
        images.credential_files(before),
        (images.saved_levels(before),),
        loader.read(storage.offset, flash_files.PARTITION_BYTES) if storage and has_files else b"",
    )
    # The board is in its loader now, so it does not count as a control plane that still runs.
    planned = plan.prepare(backup, target, choices)
    planned.notes.extend(_unreachable(backup, name))
    if planned.flash_storage is not None:
        planned.notes.append(
            "The files of PVCs are in the board's flash. A board with a card slot reads only its card: insert the old "
            "one, or use kube32-cli backup restore-state."
        )
    made = images.build(planned, journal.size, modules.size)
    return Prepared(planned, made, journal, modules, loader.facts.mac, storage)


def _unreachable(backup: Backup, name: str) -> list[str]:
    """Why the workers will not find this board."""
    source, causes = backup.source, []
    if startup.api_port(backup) != _API_PORT:
        causes.append(
            f"this board serves the API on port {_API_PORT}, but the old control plane was at {source.server}"
        )
    if source.mdns_name not in ("", host_of(name)):
        causes.append(
            f"this board's host name is {host_of(name)}, but the old control plane's was {source.mdns_name}"
        )
    advice = "workers that use the old address must be provisioned or joined again"
    return [f"warning: {cause}: {advice}" for cause in causes if backup.credentials["nodes"]]


def write(port: Port, prepared: Prepared, screen: Terminal) -> None:
    """Writes the partitions, and starts the board. Raises UserError.

    If it is interrupted, the board serves no part of either cluster with a CA that the workers trust.
    """
    journal, made = prepared.journal, prepared.images
    with connected(whereabouts(port)) as loader:
        try:
            if loader.facts.mac != prepared.mac:
                raise UserError(
                    f"another board ({loader.facts.mac}) is now connected at {port.path} instead of {prepared.mac}",
                    Exit.BOARD,
                )
            before = loader.read(journal.offset, journal.size)
            if images.has_cluster(before):
                screen.say(f"The replaced cluster's journal is in {journals.save(before, prepared.mac)}.")
            if prepared.storage and prepared.plan.flash_storage is not None:
                loader.write(prepared.storage.offset, prepared.plan.flash_storage)
            for offset in images.authority_sectors(before):
                loader.erase(journal.offset + offset, SECTOR)
            loader.erase(journal.offset, journal.size)
            with screen.progress("writing", len(made.modules) + len(made.journal)) as progress:
                last = images.authority_sectors(made.journal)[-1]
                loader.write(journal.offset, made.journal[:last], progress)
                loader.write(prepared.modules.offset, made.modules, progress)
                loader.write(journal.offset + last, made.journal[last:], progress)
        except UserError as error:
            raise UserError(f"{error}. The restore is incomplete: run it again", error.code) from None
        finally:
            loader.start()


def settings(
    backup: Backup, name: str, network: str, password: str, *, change_role: bool
) -> provisioning.Settings:
    """What the board must know to stand in for the old control plane."""
    return provisioning.Settings(
        network=network,
        password=password,
        name=name or backup.source.name,
        control_plane=True,
        plain=backup.source.plain_port,
        change_role=change_role,
    )
