"""Downloads a backup of a running cluster."""

import asyncio
from http import HTTPStatus

from kube32.backup import download
from kube32.backup.model import Backup, BackupError
from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import BACKUP_PATH
from kube32.model.state_records import StateRecord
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
