"""Downloads a backup of a running cluster, and gives a node the saved state that a backup has."""

import asyncio
from collections.abc import Callable
from http import HTTPStatus

from kube32.backup import download
from kube32.backup.model import Backup, BackupError
from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import BACKUP_PATH
from kube32.model.objects import is_finished, node_of, uid_of
from kube32.model.state_records import StateRecord
from kube32.model.workloads import KINDS, NO_UID, Workload, workload_of
from kube32.operations.sinks import opened


async def save(cluster: Cluster, file: str) -> Backup:
    """Writes it to `file`, which may be "-". Raises BackupError, UserError or ApiError."""

    async def read_states(node: str) -> list[StateRecord] | None:
        try:
            return await saved_states.read(cluster.client, node)
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and error.is_not_found:  # outside the version window
                return None
            raise BackupError(f"the saved state of node {node} cannot be read: {error}") from None

    async with asyncio.timeout(download.SILENCE_S):
        response = await cluster.client.raw("POST", BACKUP_PATH, timeout_s=None)
    async with response:
        if response.status == HTTPStatus.NOT_FOUND:
            raise UserError("this control plane is too old to make backups: update it", 1)
        await cluster.client.check(response)
        async with opened(file) as output:
            return await download.save(response.chunks(), cluster.server, output, read_states)


async def restore_states(
    cluster: Cluster, backup: Backup, old: str, new: str, report: Callable[[str], None]
) -> None:
    """Writes the backup's saved state of node `old` to node `new`. Raises UserError or ApiError."""
    if old not in backup.states:
        known = f"; it has that of {', '.join(backup.states)}" if backup.states else ""
        raise UserError(f"the backup has no saved state of node {old}{known}", 1)
    await cluster.check_node(new)
    records = [record for record in backup.states[old] if await _exists(cluster, record.workload)]
    if not records:
        raise UserError(f"the backup's node {old} has no saved state of a workload of this cluster", 1)
    pods = (await cluster.client.list("Pod")).items
    running = {workload_of(pod) for pod in pods if node_of(pod) == new and not is_finished(pod)}
    if busy := [record.workload.path for record in records if record.workload in running]:
        raise UserError(
            f"nothing was restored, because {', '.join(busy)} would overwrite the values while running on node "
            f"{new}; restore to another node with --node, and then deploy there",
            1,
        )
    try:
        present = {record.workload: record for record in await saved_states.read(cluster.client, new)}
        for record in records:
            kept = present.get(record.workload)
            if kept and kept.generation >= record.generation:
                report(f"{record.workload.path} unchanged: node {new} has a copy that is at least as new")
            else:
                await saved_states.write(cluster.client, new, record)
                report(f"{record.workload.path} restored on node {new}")
    except OSError as error:
        raise UserError(f"node {new} is not responding ({error}); repeat the command", 1) from None


async def _exists(cluster: Cluster, workload: Workload) -> bool:
    """A new workload with the same name does not inherit saved state."""
    namespace, plural, name = workload.path.split("/")
    found = await cluster.client.find(KINDS[plural], name, namespace)
    return found is not None and workload.uid in (NO_UID, uid_of(found))
