"""Follows an object or a log by streaming, and by polling when the server has no stream left (429).

Small profiles allow few watch and log streams, and one dashboard can use them all.
"""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager
from http import HTTPStatus
from urllib.parse import quote

from kube32.client.api import ApiClient, ApiError
from kube32.contract import resource_of
from kube32.formats.times import unix_ns
from kube32.model.objects import Obj, status_of, version_of

POLL_S = 0.5
_OBJECT_POLL_S = 0.1


async def states_of(client: ApiClient, kind: str, name: str, namespace: str) -> AsyncGenerator[Obj, None]:
    """Yields an object now and after changes, until it is deleted. Polling may skip short-lived states."""
    selector = f"metadata.name={name}"
    try:
        while True:
            async with aclosing(
                client.watch(kind, namespace, field_selector=selector, resource_version="0")
            ) as events:
                async for event, obj in events:
                    if event == "DELETED":
                        return
                    if event in ("ADDED", "MODIFIED"):
                        yield obj
    except ApiError as error:
        if error.code != HTTPStatus.TOO_MANY_REQUESTS:
            raise
    version = None
    while (found := await _get(client, kind, name, namespace)) is not None:
        if version_of(found) != version:
            version = version_of(found)
            yield found
        await asyncio.sleep(_OBJECT_POLL_S)


async def _get(client: ApiClient, kind: str, name: str, namespace: str) -> Obj | None:
    while True:
        try:
            return await client.get(kind, name, namespace)
        except ApiError as error:
            if error.code == HTTPStatus.NOT_FOUND:
                return None
            if error.code != HTTPStatus.TOO_MANY_REQUESTS:
                raise
            await asyncio.sleep(max(error.retry_after_s, POLL_S))


@asynccontextmanager
async def followed_log(
    client: ApiClient, pod: str, namespace: str, query: dict[str, str]
) -> AsyncIterator[AsyncIterator[bytes]]:
    """Opens a container's log, which ends with the container. Raises ApiError if there is none.

    `query` may have container, containerID, tailLines and timestamps.
    """
    path = resource_of("Pod").object_path(quote(namespace, safe=""), quote(pod, safe=""), "log")
    async with await client.raw("GET", path, query=query | {"follow": "true"}, timeout_s=None) as response:
        if response.status != HTTPStatus.TOO_MANY_REQUESTS:
            await client.check(response)
            yield response.chunks()
            return
    log = _PolledLog(client, pod, namespace, path, query)
    async with aclosing(log.chunks(await log.poll())) as chunks:
        yield chunks


class _PolledLog:
    """Reads the lines after the last one seen. Several lines can have the same timestamp."""

    def __init__(self, client: ApiClient, pod: str, namespace: str, path: str, query: dict[str, str]) -> None:
        self._client, self._pod, self._namespace, self._path = client, pod, namespace, path
        self._query, self._keeps_stamps = query | {"timestamps": "true"}, "timestamps" in query
        self._tail = self._query.pop("tailLines", None)
        self._last_ns = self._last_count = 0
        self._running = True

    async def chunks(self, first: bytes) -> AsyncGenerator[bytes, None]:
        yield first
        while self._running:
            await asyncio.sleep(POLL_S)
            try:
                data = await self.poll()
            except ApiError as error:
                if error.code != HTTPStatus.TOO_MANY_REQUESTS:
                    return  # the pod or this run's log is gone
            else:
                yield data

    async def poll(self) -> bytes:
        running = await self._is_running()  # before the read, so that the last lines are not missed
        async with await self._client.raw("GET", self._path, query=self._query) as response:
            await self._client.check(response)
            lines = self._unseen(await response.read())
        self._running = running
        if self._tail is not None:
            lines, self._tail = lines[max(len(lines) - int(self._tail), 0) :], None
        return b"".join(lines)

    async def _is_running(self) -> bool:
        status = status_of(await self._client.get("Pod", self._pod, self._namespace))
        for container in (*status.get("containerStatuses", ()), *status.get("initContainerStatuses", ())):
            if self._query.get("container") in (None, container["name"]):
                run = container.get("containerID", "")
                return self._query.setdefault("containerID", run) == run and "running" in container["state"]
        return False

    def _unseen(self, data: bytes) -> list[bytes]:
        found, previous_ns, count = [], 0, 0
        for line in data.split(b"\n")[:-1]:
            stamp, _, text = line.partition(b" ")
            ns = unix_ns(stamp.decode("ascii", "replace"))
            if ns is None:  # the continuation of a line with a line break
                ns, text = previous_ns, line
            else:
                self._query["sinceTime"] = stamp[: len("2026-01-31T12:00:00")].decode() + "Z"
            previous_ns, count = ns, count + 1 if ns == previous_ns else 1
            if (ns, count) > (self._last_ns, self._last_count):
                self._last_ns, self._last_count = ns, count
                found.append((line if self._keeps_stamps else text) + b"\n")
        return found
