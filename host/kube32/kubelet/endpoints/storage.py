"""/storage/<path>: users list, read, write and delete the files of the node's storage."""

import asyncio
import errno
import os
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import IO
from urllib.parse import unquote

from aiohttp import web

from kube32.contract import ABI, Limits, text
from kube32.kubelet.endpoints.answers import Refusal, bad_request, json_answer, not_found
from kube32.kubelet.inputs.storage import NodeStorage, is_for_volumes
from kube32.system import files

_PIECE = 262144
_PATH_BYTES = ABI.limits["file_path_bytes"]


class StorageEndpoint:
    """`storage` is None if the node has none."""

    def __init__(self, storage: NodeStorage | None, node: str, limits: Limits) -> None:
        self._storage = storage
        self._node = node
        self._limits = limits

    async def answer(self, request: web.BaseRequest, rest: str) -> web.StreamResponse:
        """Answers a request. `rest` is the raw path after /storage/. Raises Refusal."""
        verbs: dict[str, Callable[[NodeStorage, web.BaseRequest, str, Path], Awaitable[web.StreamResponse]]]
        verbs = {"GET": self._get, "PUT": self._put, "DELETE": self._delete}
        verb = verbs.get(request.method)
        if verb is None:
            message = text.answers.method_unknown(path="/storage", allowed=", ".join(verbs))
            raise Refusal("MethodNotAllowed", message)
        if self._storage is None:
            message = text.storage.none(node=self._node)
            raise Refusal("ServiceUnavailable", message)
        path = unquote(rest)
        is_utf8 = unquote(rest, errors="surrogateescape") == path
        place = await asyncio.to_thread(self._storage.place, path) if is_utf8 else None
        if place is None and is_for_volumes(path):
            limit = ABI.limits["storage_path_bytes"]
            raise bad_request(text.storage.volume_path(path=(path if is_utf8 else rest)[:200], limit=limit))
        if place is None or (place == self._storage.root and verb != self._get):
            raise bad_request(text.storage.path(path=path[:200], limit=_PATH_BYTES))
        try:
            return await verb(self._storage, request, path.strip("/"), place)
        except FileNotFoundError, NotADirectoryError:
            raise not_found(text.storage.missing(path=path, node=self._node)) from None
        except IsADirectoryError, FileExistsError:
            raise _conflict(text.storage.folder(path=path)) from None
        except OSError as error:
            if (
                error.errno == errno.ENOTEMPTY
            ):  # a file is just arriving, or one has a name that no path can have
                raise _conflict(text.storage.not_empty(path=path)) from None
            # Most often the disk is full. For whoever writes, other failures are no different.
            message = text.storage.failed(node=self._node, cause=error.strerror or error)
            raise Refusal("InsufficientStorage", message) from None

    async def _get(
        self, storage: NodeStorage, request: web.BaseRequest, path: str, place: Path
    ) -> web.StreamResponse:
        """A file's bytes, or what is in a folder."""
        if await asyncio.to_thread(place.is_dir):
            entries = await asyncio.to_thread(storage.entries, place)
            omitted = await asyncio.to_thread(storage.omitted, place)
            return json_answer(
                {"path": path, "entries": entries, **({"omitted": omitted} if omitted else {})}
            )
        with await asyncio.to_thread(files.open_shared, place) as file:
            response = web.StreamResponse(headers={"Content-Type": "application/octet-stream"})
            response.content_length = left = os.fstat(file.fileno()).st_size
            stall_s = self._limits.stream_write_stall_ms / 1000
            try:
                await response.prepare(request)
                while left and (data := await asyncio.to_thread(file.read, min(_PIECE, left))):
                    left -= len(data)
                    async with asyncio.timeout(stall_s):
                        await response.write(data)
            except TimeoutError:
                left = -1
            if left and request.transport is not None:  # a reader that stalls, or a file that became shorter
                request.transport.abort()
        return response

    async def _put(
        self, storage: NodeStorage, request: web.BaseRequest, path: str, place: Path
    ) -> web.StreamResponse:
        """Writes a file. Others see the old one until the new one is complete."""
        begun = time.monotonic()
        limit = self._limits.storage_file_bytes
        if (request.content_length or 0) > limit:
            raise _too_large(request.content_length, limit)
        if storage.is_own(place) or await asyncio.to_thread(place.is_dir):
            raise IsADirectoryError
        incomplete = await asyncio.to_thread(storage.beside, place)
        try:
            with await asyncio.to_thread(incomplete.open, "xb") as file:
                size = await self._receive(request, file, limit)
                await asyncio.to_thread(_sync, file)
            new = await asyncio.to_thread(storage.settle, incomplete, place)
        finally:
            incomplete.unlink(missing_ok=True)
        facts = {"path": path, "bytes": size, "ms": round((time.monotonic() - begun) * 1000)}
        return json_answer(facts, HTTPStatus.CREATED if new else HTTPStatus.OK)

    async def _receive(self, request: web.BaseRequest, file: IO[bytes], limit: int) -> int:
        """Writes the body to the file; returns its size. Raises Refusal if it is too large, or not whole."""
        size = 0
        try:
            while True:
                async with asyncio.timeout(self._limits.api_read_stall_ms / 1000):
                    data = await request.content.readany()
                if not data:
                    break
                size += len(data)
                if size > limit:
                    raise _too_large(size, limit)
                await asyncio.to_thread(file.write, data)
        except TimeoutError:
            cause = f"the upload stalled for {self._limits.api_read_stall_ms / 1000:g} s"
            raise bad_request(text.answers.body_incomplete(cause=cause)) from None
        if request.content_length not in (None, size):
            raise bad_request(text.answers.body_length(found=size, expected=request.content_length))
        return size

    async def _delete(
        self, storage: NodeStorage, request: web.BaseRequest, path: str, place: Path
    ) -> web.StreamResponse:
        """Deletes a file, or a folder with nothing in it."""
        if await asyncio.to_thread(place.is_dir):
            if await asyncio.to_thread(storage.entries, place):
                raise _conflict(text.storage.not_empty(path=path))
            with suppress(FileNotFoundError):
                await asyncio.to_thread(place.rmdir)
        else:
            await asyncio.to_thread(files.remove, place, missing_ok=False)
        return json_answer({"path": path})


def _sync(file: IO[bytes]) -> None:
    file.flush()
    files.sync(file.fileno())


def _conflict(message: str) -> Refusal:
    return Refusal("Conflict", message)


def _too_large(found: int | None, limit: int) -> Refusal:
    message = text.storage.too_large(found=found, limit=limit)
    return Refusal("RequestEntityTooLarge", message)
