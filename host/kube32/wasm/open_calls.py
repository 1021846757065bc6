"""The calls of k32_http_open: the buffers between a pod's thread and the tasks that make them.

It agrees with firmware/src/kubelet/open_call.cpp and run_calls.cpp.
"""

import asyncio
import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from http import HTTPStatus

from kube32.contract import ABI
from kube32.net.transfer import Transfer, TransferOptions

_AGAIN, _INVAL, _IO = (ABI.errors[f"K32_ERR_{name}"] for name in ("AGAIN", "INVAL", "IO"))
_RESET = ABI.errors["K32_ERR_CONNRESET"]
_BUFFER_BYTES = 16 << 10


def _settle(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


class OpenCall(Transfer):
    """`on_news` is called on any thread when the call has advanced after K32_ERR_AGAIN."""

    def __init__(self, url: str, options: TransferOptions, on_news: Callable[[OpenCall], None]) -> None:
        super().__init__(options)
        self.url = url
        self.began_s = time.monotonic()
        self.delays_freeze = True
        self.is_stalled = False
        self.cause = ""
        self._on_news = on_news
        self._lock = threading.Lock()
        self._buffer = bytearray()  # of the request's body, and then of the response
        self._unsent = options.body_bytes
        self._has_response = False
        self._result = 0  # while the task runs
        self._task: Future[tuple[int, bytes]] | None = None
        self._pod_acted: asyncio.Future[None] | None = None

    # --- the pod's side, with the results of the host functions ---

    def start(self, task: Future[tuple[int, bytes]]) -> None:
        """`task` gives the status, or an error with its cause."""
        self._task = task
        task.add_done_callback(self._end)

    def send(self, data: bytes) -> int:
        """A server may respond before it has the whole body. The rest is then dropped."""
        with self._lock:
            if self._unsent is not None and len(data) > self._unsent:
                return _INVAL
            if self._result < 0 and not self._has_response:
                return self._result
            count = len(data) if self._has_response else self._fill(data)
            if data and not count:
                return self._stall()
            if self._unsent is not None:
                self._unsent -= count
            elif not data:
                self._unsent = 0
            self._wake_task()
            return count

    def receive(self, capacity: int) -> bytes | int:
        """The pod gets what has arrived before it gets an error."""
        with self._lock:
            if self._has_response and self._buffer:
                self._wake_task()
                return self._drain(capacity)
            if self._result:
                self.delays_freeze = False  # the pod has the whole outcome
                return min(self._result, 0)
            return _INVAL if self._unsent != 0 and not self._has_response else self._stall()

    @property
    def has_error_status(self) -> bool:
        """Whether it has ended with a status of 400 or above."""
        return self._result >= HTTPStatus.BAD_REQUEST

    def abort(self) -> None:
        """Any thread."""
        if self._task is not None:
            self._task.cancel()

    def _stall(self) -> int:
        self.is_stalled = True
        return _AGAIN

    def _fill(self, data: bytes | memoryview) -> int:
        taken = data[: _BUFFER_BYTES - len(self._buffer)]
        self._buffer += taken
        return len(taken)

    def _drain(self, capacity: int) -> bytes:
        data = bytes(self._buffer[:capacity])
        del self._buffer[:capacity]
        return data

    def _wake_task(self) -> None:
        acted, self._pod_acted = self._pod_acted, None
        if acted is not None:
            with suppress(RuntimeError):  # the loop is closed
                acted.get_loop().call_soon_threadsafe(_settle, acted)

    # --- the task's side ---

    def _advance(self) -> None:
        with self._lock:
            was_stalled, self.is_stalled = self.is_stalled, False
        if was_stalled:
            self._on_news(self)

    def _end(self, task: Future[tuple[int, bytes]]) -> None:
        if task.cancelled():
            result, cause = _RESET, b""
        elif error := task.exception():
            result, cause = _IO, repr(error).encode()
        else:
            result, cause = task.result()
        with self._lock:
            self._result, self.cause = result, cause.decode()
        self._advance()

    async def _next_part(self) -> bytes:
        while True:
            with self._lock:
                if self._has_response:
                    raise asyncio.CancelledError  # an end would pass for that of the body
                if self._buffer or self._unsent == 0:
                    part, has_more = self._drain(_BUFFER_BYTES), self._unsent != 0
                    break
                acted = self._pod_acted = asyncio.get_running_loop().create_future()
            await acted
        if has_more:
            self._advance()
        return part

    async def _take(self, data: bytes) -> None:
        rest = memoryview(data)
        while rest:
            acted = asyncio.get_running_loop().create_future()
            with self._lock:
                if not self._has_response:
                    self._has_response = True
                    self._buffer.clear()
                    self._wake_task()
                rest = rest[self._fill(rest) :]
                self._pod_acted = acted if rest else None
            self._advance()
            if rest:
                await acted


class OpenCalls:
    """Those of one container. The pod's thread changes `by_id`, and the methods are for any thread.

    The kubelet sets `on_news`, which asks for an early tick, and `is_freezing`, during which a new call should wait.
    """

    def __init__(self) -> None:
        self.by_id: dict[int, OpenCall] = {}
        # The response that k32_http_call waits for.
        self.blocking: Future[tuple[int, bytes]] | None = None
        self.on_news: Callable[[], None] = lambda: None
        self.is_freezing: Callable[[], bool] = lambda: False

    def awaited_since_s(self) -> float:
        """The monotonic time at which the oldest call began that a freeze waits for, or infinity.

        k32_http_call always counts as slow, because no request can start before it returns anyway.
        """
        if self.blocking is not None:
            return -math.inf
        return min((call.began_s for call in self._awaited()), default=math.inf)

    def end_awaited(self) -> None:
        """Makes the calls that a freeze waits for fail as after a lost connection."""
        if (blocking := self.blocking) is not None:
            blocking.cancel()
        for call in self._awaited():
            call.abort()

    def _awaited(self) -> list[OpenCall]:
        return [call for call in list(self.by_id.values()) if call.delays_freeze]

    def end_streams(self) -> bool:
        """Makes them fail. Returns whether there is any."""
        streams = [call for call in list(self.by_id.values()) if not call.delays_freeze]
        for call in streams:
            call.abort()
        return bool(streams)

    def close_all(self) -> None:
        """When the container ends."""
        while self.by_id:
            self.by_id.popitem()[1].abort()
