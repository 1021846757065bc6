"""Writes a backup of a running cluster, with the values that each node stores."""

import asyncio
import shutil
from collections.abc import AsyncIterator
from contextlib import AbstractContextManager, AsyncExitStack, asynccontextmanager, nullcontext
from dataclasses import dataclass
from datetime import UTC, datetime
from http import HTTPStatus
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32.backup import archive, carrying, download
from kube32.backup.model import Backup
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import BACKUP_PATH
from kube32.operations import node_values
from kube32.operations.sinks import is_stdout, opened
from kube32.system.disk import atomic_file


@dataclass(frozen=True, slots=True)
class Saved:
    """`backup` lacks the content of its modules and files. `unread` tells why each node was not read completely.

    If workers have `rejoined`, the replaced backup is kept as `earlier_file`.
    """

    backup: Backup
    unread: dict[str, str]
    rejoined: list[str]
    earlier_file: Path | None


async def save(cluster: Cluster, file: str) -> Saved:
    """Writes the backup to `file`, which may be "-". Raises BackupError, UserError or ApiError."""
    rejoined: list[str] = []
    earlier_file = None
    async with AsyncExitStack() as stream, AsyncExitStack() as sink:
        # The earlier file is closed before the sink, because Windows does not replace a file that is open.
        with _replaced_backup(file) as earlier, TemporaryDirectory(prefix="kube32-backup-") as spool:
            chunks = await stream.enter_async_context(_stream(cluster))
            with archive.writing(await sink.enter_async_context(opened(file))) as writer:
                backup = await download.read(chunks, cluster.server, writer)
                await stream.aclose()  # a board has few connections
                if earlier:
                    carrying.check_same_cluster(backup, earlier, file)
                unread = await node_values.read_all(cluster, backup, Path(spool))
                if earlier:
                    carrying.carry_over(backup, earlier, unread)
                    for digest in carrying.lost_modules(backup, earlier):
                        writer.add_module(digest, earlier.read_module(digest))
                    rejoined = carrying.rejoined_nodes(backup, earlier)
                    earlier_file = _keep_copy(Path(file), earlier) if rejoined else None
                node_values.note_unused(backup, unread)
                writer.finish(backup)
    return Saved(backup, unread, rejoined, earlier_file)


def _keep_copy(file: Path, earlier: Backup) -> Path:
    """Copies the backup in `file` to a name with its time. Raises OSError."""
    created = datetime.fromtimestamp(earlier.source.created, UTC)
    copy = file.with_name(f"{file.name}.{created:%Y%m%dT%H%M%SZ}")
    with file.open("rb") as source, atomic_file(copy) as target:
        shutil.copyfileobj(source, target)
    return copy


def _replaced_backup(file: str) -> AbstractContextManager[Backup | None]:
    """Opens the backup that `file` holds now, if any. Entering raises BackupError if it cannot be read."""
    if is_stdout(file) or not archive.may_be_backup(Path(file)):
        return nullcontext()
    return archive.opened(file, "it may hold values that a new backup lacks, so move it away first")


@asynccontextmanager
async def _stream(cluster: Cluster) -> AsyncIterator[AsyncIterator[bytes]]:
    async with asyncio.timeout(download.SILENCE_S):
        response = await cluster.client.raw("POST", BACKUP_PATH, timeout_s=None)
    async with response:
        if response.status == HTTPStatus.NOT_FOUND:
            raise UserError("this control plane is too old to make backups: update it", 1)
        await cluster.client.check(response)
        yield response.chunks()
