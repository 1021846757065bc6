"""Lets a burst of requests share the connections to a board without PSRAM, where a handshake takes much heap."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from aiohttp.connector import Connection

from kube32.api.nodes.small_records import IdleLimit, _wants_small_records
from kube32.contract import CONSTANTS

# The busy connections may be streams, so the wait must end.
_WAIT_S = 0.5


class Reuse(IdleLimit):
    """Also counts the connections to one kubelet that are in use or being opened."""

    def __init__(self) -> None:
        super().__init__()
        self._is_small = False
        self._busy = 0
        self._freed = asyncio.Event()

    @asynccontextmanager
    async def turn(self) -> AsyncIterator[None]:
        """Take or open a connection within this, and then pass it to `watch`."""
        if self._is_crowded():
            await self._wait()
        self._busy += 1
        try:
            yield
        finally:
            self._free()

    def watch(self, connection: Connection) -> None:
        """Call this for each connection that a request takes."""
        super().watch(connection)
        if connection.transport is not None:
            self._is_small = _wants_small_records(connection.transport.get_extra_info("ssl_object"))
        self._busy += 1
        connection.add_callback(self._free)

    def _is_crowded(self) -> bool:
        has_idle = any(protocol.is_connected() for protocol in self._idle)
        return self._is_small and self._busy >= CONSTANTS.tls_idle_connections and not has_idle

    async def _wait(self) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(_WAIT_S):
                while self._is_crowded():
                    self._freed.clear()
                    await self._freed.wait()

    def _free(self) -> None:
        self._busy -= 1
        self._freed.set()
