"""Keeps a command from acting late: it is abandoned unless the cluster has confirmed it soon after its click."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.page.format import COMMAND_MS

RESULT_S = 3.0
"""For how long the response to a successful command waits for the state that it has caused."""

_LATE = "The command reached kube32-cli ui too late, so nothing was changed."
_UNCONFIRMED = "The cluster did not confirm the command, and will not carry it out later."


def now_ms() -> int:
    """The clock that ui/page/clock.js follows. Unlike a monotonic one, it also counts while the computer sleeps."""
    return int(time.time() * 1000)


@asynccontextmanager
async def in_time(clicked_ms: int) -> AsyncIterator[None]:
    """Raises ApiError when the time is over. Cancelling a request resets its connection, so the cluster drops it."""
    age_ms = abs(now_ms() - clicked_ms)
    if age_ms >= COMMAND_MS:
        raise ApiError(HTTPStatus.REQUEST_TIMEOUT, "Timeout", _LATE)
    try:
        async with asyncio.timeout((COMMAND_MS - age_ms) / 1000):
            yield
    except TimeoutError:
        raise ApiError(HTTPStatus.GATEWAY_TIMEOUT, "Timeout", _UNCONFIRMED) from None
