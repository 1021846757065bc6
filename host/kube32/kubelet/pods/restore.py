"""Restores a container: a Checkpoint's data streams from the API server into the new instance's memory."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from http import HTTPStatus
from typing import Protocol
from urllib.parse import quote

from kube32.client.api import ApiClient, ApiError
from kube32.client.transport import ClientResponse
from kube32.contract import Limits, resource_of, text
from kube32.formats.k32s import Snapshot, SnapshotRefused
from kube32.model.objects import Obj, spec_of
from kube32.wasm import Instance


class RestoreFailed(Exception):
    """The snapshot is missing or refused; str() is the cause. The container is not started again.

    `cause_name` is as in SnapshotRefused.
    """

    def __init__(self, cause: str = "", cause_name: str = "") -> None:
        super().__init__(cause)
        self.cause_name = cause_name


class DataDelayed(Exception):
    """The control plane does not have the data now, or does not answer: ask again after `retry_after_s`."""

    def __init__(self, cause: str, retry_after_s: float) -> None:
        super().__init__(cause)
        self.retry_after_s = retry_after_s


class StateSource(Protocol):
    """Where the state of a new instance comes from."""

    async def fill(self, instance: Instance) -> Snapshot:
        """Writes it into the instance; returns the rest. Raises RestoreFailed, DataDelayed, OSError."""
        ...


class SnapshotFetch:
    """The GET of a Checkpoint's data. It runs while the module is made ready."""

    def __init__(self, client: ApiClient, namespace: str, checkpoint: str, limits: Limits) -> None:
        path = resource_of("Checkpoint").object_path(namespace, quote(checkpoint, safe=""), "data")
        self._checkpoint = checkpoint
        self._stall_s = limits.snapshot_read_stall_ms / 1000
        self._client = client
        self._answer: asyncio.Task[ClientResponse] = asyncio.create_task(
            client.raw("GET", path, timeout_s=None)
        )

    async def fill(self, instance: Instance) -> Snapshot:
        """See StateSource."""
        async with asyncio.timeout(self._stall_s):
            response = await self._answer
        if response.status == HTTPStatus.NOT_FOUND:
            raise RestoreFailed(text.refusals.no_data(name=self._checkpoint))
        try:
            await self._client.check(response)
        except ApiError as error:
            raise DataDelayed(error.message, error.retry_after_s) from None
        reader = instance.restorer()
        try:
            chunks = response.chunks()
            while (chunk := await self._next(chunks)) is not None:
                reader.feed(chunk)
            snapshot = reader.finish()
            instance.apply(snapshot)
        except SnapshotRefused as refused:
            raise RestoreFailed(str(refused), refused.cause_name) from None
        return snapshot

    async def _next(self, chunks: AsyncIterator[bytes]) -> bytes | None:
        async with asyncio.timeout(self._stall_s):
            return await anext(chunks, None)

    async def close(self) -> None:
        """Ends the GET, wherever it is."""
        if not self._answer.done():
            self._answer.cancel()
        try:
            response = await self._answer
        except asyncio.CancelledError, Exception:
            return
        await response.close()


@asynccontextmanager
async def fetching(
    client: ApiClient, namespace: str, checkpoint: str, limits: Limits
) -> AsyncIterator[SnapshotFetch]:
    """A SnapshotFetch that is closed at the end."""
    fetch = SnapshotFetch(client, namespace, checkpoint, limits)
    try:
        yield fetch
    finally:
        await fetch.close()


async def restores_container(
    client: ApiClient, pod: Obj, container: str, namespace: str, checkpoint: str
) -> bool:
    """Whether the Checkpoint is this container's; a pod's only container needs no look-up."""
    if len(spec_of(pod).get("containers") or []) == 1:
        return True
    try:
        found = await client.get("Checkpoint", checkpoint, namespace)
    except ApiError as error:
        if not error.is_not_found:
            raise
        raise RestoreFailed(error.message) from None
    return str(spec_of(found).get("containerName", "")) == container
