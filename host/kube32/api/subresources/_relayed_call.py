"""A board's end of a call of k32_http_open that the control plane makes for it."""

import asyncio
from collections.abc import AsyncIterator, Coroutine
from typing import Any

from kube32.api.http import BodyCut, Request
from kube32.api.status import bad_request
from kube32.contract import text
from kube32.net.transfer import Transfer, TransferOptions

_STATUS = slice(len("HTTP/1.1 "), len("HTTP/1.1 200"))


async def read_start(request: Request, size: int) -> tuple[bytes, AsyncIterator[bytes]]:
    """So many bytes of the body, and the rest of it. Raises ApiFailure 400 if it is shorter."""
    chunks, start = request.chunks(), b""
    try:
        while len(start) < size:
            start += await anext(chunks)
    except BodyCut, StopAsyncIteration:
        raise bad_request(text.egress.malformed()) from None

    async def rest() -> AsyncIterator[bytes]:
        if start[size:]:
            yield start[size:]
        async for chunk in chunks:
            yield chunk

    return start[:size], rest()


class RelayedCall(Transfer):
    """`body` is that of the pod's request."""

    def __init__(self, options: TransferOptions, body: AsyncIterator[bytes]) -> None:
        super().__init__(options)
        self._body = body
        self._parts: asyncio.Queue[bytes] = asyncio.Queue(1)

    async def _next_part(self) -> bytes:
        return await anext(self._body, b"")

    async def _take(self, data: bytes) -> None:
        await self._parts.put(data)

    async def begin(
        self, dialing: Coroutine[Any, Any, tuple[int, bytes]]
    ) -> tuple[int, AsyncIterator[bytes] | bytes]:
        """Returns the status with the response as the pod reads it, or an error of the pod ABI with its cause."""
        task = asyncio.create_task(dialing)
        task.add_done_callback(lambda _: self._parts.shutdown())
        try:
            head = await self._parts.get()
        except asyncio.QueueShutDown:
            return task.result()
        except asyncio.CancelledError:
            task.cancel()
            raise
        return int(head[_STATUS]), self._response(head, task)

    async def _response(self, head: bytes, task: asyncio.Task[tuple[int, bytes]]) -> AsyncIterator[bytes]:
        try:
            yield head
            while True:
                yield await self._parts.get()
        except asyncio.QueueShutDown:
            if task.result()[0] < 0:
                raise ConnectionAbortedError from None  # the board must not take the body for a whole one
        finally:
            task.cancel()
