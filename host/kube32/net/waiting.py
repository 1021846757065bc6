"""Requests that wait while a pod is frozen or moves: bounded in time, number and size.

Of those that wait for the same pods, one *scout* tries every `proxy_hold_retry_ms`. Each request that gets through lets
two others go. So a pod that runs again is not flooded, and nodes that are busy with the move are not asked in vain.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Hashable
from dataclasses import dataclass, field
from typing import Generic, TypeVar

from kube32.contract import Limits

Answer = TypeVar("Answer")
_FOLLOWERS = 2


class RoomFull(Exception):
    """Too many or too large requests wait for these pods, or `in_all`."""

    def __init__(self, *, in_all: bool) -> None:
        super().__init__()
        self.in_all = in_all


@dataclass(frozen=True, slots=True)
class Try(Generic[Answer]):
    """How a try went: with an answer, or without. `soon`: it is worth another one."""

    answer: Answer | None = None
    soon: bool = False


# Makes one try. It is told whether requests wait, or have just waited, for these pods: then a busy pod is worth waiting
# for, since it is they who keep it busy.
Attempt = Callable[[bool], Awaitable[Try[Answer]]]


@dataclass(slots=True)
class _Line:
    """Those who wait for the same pods, and those who have waited and are not answered yet."""

    requests: int = 0
    bytes: int = 0
    has_scout: bool = False
    # True makes a waiting request the scout, False lets it go.
    waiting: deque[asyncio.Future[bool]] = field(default_factory=deque)

    @property
    def is_closed(self) -> bool:
        return self.has_scout or bool(self.waiting)

    async def turn(self, end: float) -> bool:
        """Returns True to the scout, False to others when they may go. Raises TimeoutError at `end`."""
        if not self.has_scout:
            self.has_scout = True
            return True
        news: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self.waiting.append(news)
        try:
            async with asyncio.timeout_at(end):
                return await news
        except BaseException:
            if news.done() and not news.cancelled():
                # It was its turn just now: somebody else takes it.
                self.let_go(1, scout=news.result())
            raise

    def let_go(self, count: int, *, scout: bool = False) -> None:
        """Lets the next ones go, or makes the next one the scout."""
        while count and self.waiting:
            news = self.waiting.popleft()
            if not news.done():
                news.set_result(scout)
                count -= 1
        if scout:
            self.has_scout = not count


class WaitingRoom:
    """The waiting requests of one server.

    `waiting` is how many wait now, or have waited and are not answered yet; `total` how many since its start.
    """

    def __init__(self) -> None:
        self.waiting = 0
        self.total = 0
        self._bytes = 0
        self._lines: dict[Hashable, _Line] = {}

    async def ask(
        self,
        pods: Hashable,
        size: int,
        attempt: Attempt[Answer],
        limits: Limits,
        until: float | None = None,
    ) -> Try[Answer]:
        """Tries until there is an answer, or none is to be expected soon. `size` is that of the request's body.

        It gives up after `proxy_hold_ms`, or at `until`, a time of the event loop. The time of the first try does not
        count: it may have stood in a busy pod's queue. Raises RoomFull, and what `attempt` raises.
        """
        line = self._lines.get(pods)
        if line is None or not line.is_closed:
            first = await attempt(line is not None)
            if first.answer is not None or not first.soon:
                return first
        line = self._enter(pods, size, limits)
        end = asyncio.get_running_loop().time() + limits.proxy_hold_ms / 1000
        try:
            return await _wait(
                line, attempt, end if until is None else min(end, until), limits.proxy_hold_retry_ms / 1000
            )
        finally:
            self._leave(pods, line, size)

    def _enter(self, pods: Hashable, size: int, limits: Limits) -> _Line:
        """Raises RoomFull. The line of one Service is shorter than the room, so that others have a place in it."""
        line = self._lines.get(pods) or _Line()
        if line.requests >= limits.proxy_held_requests or line.bytes + size > limits.proxy_held_bytes:
            raise RoomFull(in_all=False)
        if (
            self.waiting >= limits.proxy_held_requests_in_all
            or self._bytes + size > limits.proxy_held_bytes_in_all
        ):
            raise RoomFull(in_all=True)
        self._lines[pods] = line
        line.requests += 1
        line.bytes += size
        self.waiting += 1
        self._bytes += size
        self.total += 1
        return line

    def _leave(self, pods: Hashable, line: _Line, size: int) -> None:
        line.requests -= 1
        line.bytes -= size
        self.waiting -= 1
        self._bytes -= size
        if not line.requests:
            del self._lines[pods]


async def _wait(line: _Line, attempt: Attempt[Answer], end: float, retry_s: float) -> Try[Answer]:
    loop = asyncio.get_running_loop()
    while loop.time() < end:
        try:
            is_scout = await line.turn(end)
        except TimeoutError:
            break
        found = await _go(line, attempt, retry_s, is_scout=is_scout)
        if found.answer is not None or not found.soon:
            return found
    return Try(soon=True)


async def _go(line: _Line, attempt: Attempt[Answer], retry_s: float, *, is_scout: bool) -> Try[Answer]:
    """Makes a try. Others follow when it got through, which a long silence means too."""
    through = False

    def got_through() -> None:
        nonlocal through
        if not through:
            through = True
            line.let_go(_FOLLOWERS)
            if is_scout:
                line.let_go(1, scout=True)

    timer = None
    try:
        if is_scout:
            await asyncio.sleep(retry_s)
        timer = asyncio.get_running_loop().call_later(retry_s, got_through)
        found = await attempt(True)
        if found.answer is not None:
            got_through()
        elif not found.soon:
            line.let_go(len(line.waiting))
        return found
    finally:
        if timer is not None:
            timer.cancel()
        if is_scout and not through:
            line.let_go(1, scout=True)
