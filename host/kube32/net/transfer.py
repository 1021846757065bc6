"""The caller's end of a call of k32_http_open: it gives the request's body, and takes the response in parts."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass

from kube32.contract import ABI, NAMES

_HEAD_BYTES = ABI.limits["open_response_bytes"]
_STATUS_LINE_BYTES = 128


@dataclass(frozen=True, slots=True)
class TransferOptions:
    """`body_bytes` is None if unknown. `roots` replace the public ones and the cluster's.

    With `stays_outside`, the call follows a redirect, and must not reach the cluster. With `is_stream`, it counts as
    a stream for a board's slots from its start.
    """

    body_bytes: int | None
    roots: bytes = b""
    verifies: bool = True
    stays_outside: bool = False
    is_stream: bool = False


class Transfer(ABC):
    """Its methods run on the event loop."""

    def __init__(self, options: TransferOptions) -> None:
        self.options = options
        self._deadline: asyncio.Timeout | None = None
        self._timeout_s = 0.0

    @abstractmethod
    async def _next_part(self) -> bytes:
        """Of the request's body. It is empty at the end."""

    @abstractmethod
    async def _take(self, data: bytes) -> None:
        """Returns when the caller has the data, or a buffer does."""

    @asynccontextmanager
    async def limited(self, timeout_s: float) -> AsyncIterator[None]:
        """Raises TimeoutError if the server is silent for that long. Waits for the caller do not count."""
        self._timeout_s = timeout_s
        try:
            async with asyncio.timeout(timeout_s) as self._deadline:
                yield
        finally:
            self._deadline = None

    @contextmanager
    def _waiting_for_caller(self) -> Iterator[None]:
        self._reschedule(None)
        yield
        self._reschedule(asyncio.get_running_loop().time() + self._timeout_s)

    def _reschedule(self, when: float | None) -> None:
        if self._deadline is not None and not self._deadline.expired():
            self._deadline.reschedule(when)

    async def body(self) -> AsyncIterator[bytes]:
        """Yields the request's body."""
        while True:
            with self._waiting_for_caller():
                part = await self._next_part()
            if not part:
                return
            yield part

    async def write(self, data: bytes) -> None:
        """Passes the response's head, and then each part of its body."""
        with self._waiting_for_caller():
            await self._take(data)


def head_of(status: int, reason: bytes, headers: Iterable[tuple[bytes, bytes]]) -> bytes:
    """The head that a pod reads. A further header counts those that do not fit."""
    head = (b"HTTP/1.1 %d %s" % (status, reason))[:_STATUS_LINE_BYTES] + b"\r\n"
    omitted = 0
    for header in headers:
        line = b"%s: %s\r\n" % header
        if len(head) + len(line) <= _HEAD_BYTES:
            head += line
        else:
            omitted += 1
    if omitted:
        head += f"{NAMES.header_omitted}: {omitted}\r\n".encode()
    return head + b"\r\n"
