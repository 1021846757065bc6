"""Reads the lines of JSON that watches stream."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator

import orjson

from kube32.client.transport import ClientResponse
from kube32.model.objects import Obj


async def _next(chunks: AsyncIterator[bytes], idle_s: float | None) -> bytes | None:
    async with asyncio.timeout(idle_s):
        return await anext(chunks, None)


async def json_lines(response: ClientResponse, idle_s: float | None = None) -> AsyncGenerator[Obj, None]:
    """Yields each line of the body, parsed. Raises TimeoutError if nothing arrives for `idle_s` seconds.

    A line that is cut off at the end of the body is dropped: the next watch brings it again.
    """
    pending = bytearray()
    chunks = response.chunks()
    while (chunk := await _next(chunks, idle_s)) is not None:
        searched = len(pending)
        pending += chunk
        start = 0
        while (end := pending.find(b"\n", max(start, searched))) >= 0:
            line = bytes(pending[start:end])
            start = end + 1
            if line.strip():
                yield orjson.loads(line)
        del pending[:start]
