"""Reads the saved state that `restore` is given: a file, stdin, or a Checkpoint's data."""

import sys
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import limits_for, resource_of
from kube32.formats.k32s import Header, Reader, SnapshotRefused
from kube32.formats.k32s.records import SnapshotTruncated
from kube32.model.migrations import for_stored_snapshots
from kube32.model.objects import status_of
from kube32.model.saved_pod import SavedPod, read
from kube32.operations.names import names_of

# A snapshot may come from any node, so the widest limits count.
WIDEST_LIMITS = limits_for("laptop")


@dataclass(frozen=True, slots=True)
class SavedState:
    """A whole snapshot. `checkpoint` is the name of the one that has it, "" if it came from outside.

    `pod` is None for snapshots that do not say which pod they are of: those of other Kube32s.
    """

    shown: str
    data: bytes
    header: Header
    pod: SavedPod | None
    checkpoint: str = ""

    @property
    def image(self) -> str:
        """The module's SHA-256 in hex."""
        return self.header.image_sha256.hex()


async def load(cluster: Cluster, source: str) -> SavedState:
    """Reads all of it. Raises UserError if it is gone, damaged or something else."""
    kind, slash, name = source.partition("/")
    if slash and kind in names_of("Checkpoint"):
        return await _of_checkpoint(cluster, name)
    path = Path(source)
    is_there = path.exists() and not path.is_dir()
    if source == "-" or is_there or slash or path.suffix == ".k32s":
        return parse(source, _of_file(source))
    return await _of_checkpoint(cluster, source)


def parse(shown: str, data: bytes, checkpoint: str = "") -> SavedState:
    """Raises UserError, with the cause, if `data` is not a whole snapshot."""
    if not data:
        raise UserError(f"{shown} is empty")
    reader = Reader(limits=for_stored_snapshots(WIDEST_LIMITS), keep_memory=False)
    try:
        reader.feed(data)
        reader.finish()
    except SnapshotRefused as refusal:
        cut = isinstance(refusal, SnapshotTruncated)
        advice = f": the snapshot is truncated after {len(data)} bytes; copy it again" if cut else ""
        raise UserError(f"{shown}: {refusal.cause}{advice}") from None
    assert reader.header is not None
    return SavedState(shown, data, reader.header, read(data, reader.sections), checkpoint)


def _of_file(source: str) -> bytes:
    most = WIDEST_LIMITS.snapshot_pool_bytes
    try:
        if source == "-":
            data = sys.stdin.buffer.read(most + 1)
        else:
            with Path(source).open("rb") as file:
                data = file.read(most + 1)
    except OSError as error:
        raise UserError(f"{source}: {error.strerror}") from None
    if len(data) > most:
        raise UserError(f"{source}: larger than the snapshot size limit of {most} bytes")
    return data


async def _of_checkpoint(cluster: Cluster, name: str) -> SavedState:
    try:
        checkpoint = await cluster.client.get("Checkpoint", name, cluster.namespace)
    except ApiError as error:
        if error.is_not_found:
            raise UserError(
                f"{name} is neither a file nor a Checkpoint in namespace {cluster.namespace}", 1
            ) from None
        raise
    path = resource_of("Checkpoint").object_path(cluster.namespace, name, "data")
    async with await cluster.client.raw("GET", path, timeout_s=None) as response:
        if response.status == HTTPStatus.NOT_FOUND:
            status = status_of(checkpoint)
            cause = status.get("dataGone") or status.get("message") or f"its phase is {status.get('phase')}"
            raise UserError(f"checkpoint {name} has no data: {cause}", 1)
        await cluster.client.check(response)
        data = await response.read()
    return parse(f"checkpoint {name}", data, name)
