"""The other node in a live migration away from here: its agent, asked with patience."""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress

from kairon.kinds.tables import words
from kairon.node.departures import Departure, Stays
from kairon.peer.client import Peer, PeerRefused
from kairon.peer.journal import Session
from kube32.client.api import ApiError
from kube32.client.objects import Obj
from kube32.client.tasks import Backoff

_LOG = logging.getLogger(__name__)
_PREPARE_S = 60.0
_LOADED_S = 10.0
_WATCH_MS = 5000
# How long the result of `watch_load` is waited for, and how long it is valid.
_WATCHED_S = 1.0
_HEARTBEAT_S = 10.0
# As long as a target waits for a source that says nothing.
_FORGET_S = 300.0
_RETRY_FIRST_S = 0.2
_RETRY_MAX_S = 10.0


class Target:
    """One migration's. `find` gives its agent's address, by the Node."""

    def __init__(self, find: Callable[[], Awaitable[Peer]]) -> None:
        self._find = find
        self._peer: Peer | None = None
        # When it last answered.
        self.heard_at = 0.0

    async def peer(self) -> Peer:
        """Its agent. Raises ApiError or ConnectionError if nobody knows where that is."""
        if self._peer is None:
            self._peer = await self._find()
        return self._peer

    async def close(self) -> None:
        """Ends the connection."""
        if self._peer is not None:
            await self._peer.close()

    async def prepare(self, session: Session, check: Callable[[], None]) -> Obj:
        """Has it made ready for the guest. `check` is called before each try, and may raise Stays, as this does."""
        loop = asyncio.get_running_loop()
        end, pauses = loop.time() + _PREPARE_S, Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while True:
            check()
            try:
                return await (await self.peer()).prepare(session)
            except PeerRefused as refused:
                raise Stays("failed", words("why_refused", target=session.targetNode, why=refused)) from None
            except (OSError, TimeoutError) as error:
                if loop.time() > end:
                    why = words("why_silent", target=session.targetNode, why=error or type(error).__name__)
                    raise Stays("failed", why) from None
            await pauses.wait()

    async def remind(self, entry: Departure) -> None:
        """Tells it for ever that the migration goes on, and notes when it answers."""
        while True:
            try:
                await (await self.peer()).heartbeat(entry.id)
                self.heard_at = asyncio.get_running_loop().time()
            except PeerRefused as refused:
                self.heard_at = asyncio.get_running_loop().time()
                _LOG.warning("target node %s rejected the migration heartbeat: %s", entry.target, refused)
            except (ApiError, OSError, TimeoutError) as error:
                why = str(error) or type(error).__name__
                _LOG.warning("%s", words("why_silent", target=entry.target, why=why))
            await asyncio.sleep(_HEARTBEAT_S)

    async def watch_load(self, entry: Departure) -> float | None:
        """Returns the time at which the target reported the guest as loaded, or None on any other outcome.

        It runs during the transfer, so that the request is not part of the downtime.
        """
        loop = asyncio.get_running_loop()
        with suppress(ApiError, PeerRefused, OSError, TimeoutError):
            while True:
                earliest = loop.time() + _RETRY_FIRST_S
                found = await (await self.peer()).diagnosis(entry.id, _WATCH_MS)
                if (status := found["destinationRuntimeStatus"]) != "receiving":
                    return loop.time() if status == "paused" else None
                await asyncio.sleep(earliest - loop.time())
        return None

    async def loaded(self, entry: Departure, watch: asyncio.Task[float | None] | None = None) -> None:
        """Returns once the target has loaded the guest; the source's `completed` means only "sent". Raises Stays.

        `watch` runs `watch_load`.
        """
        loop = asyncio.get_running_loop()
        end, why = loop.time() + _LOADED_S, ""
        if watch is not None:
            with suppress(TimeoutError):
                async with asyncio.timeout(_WATCHED_S):
                    if (at := await watch) is not None and loop.time() - at < _WATCHED_S:
                        return
        while (left := end - loop.time()) > 0:
            try:
                async with asyncio.timeout(left):
                    found = await (await self.peer()).diagnosis(entry.id, max(100, int(left * 500)))
                if found["destinationRuntimeStatus"] == "paused":
                    return
                why = found["destinationRuntimeStatus"] or "gone"
                if why != "receiving":
                    break
            except (PeerRefused, OSError, TimeoutError) as error:
                # The last question may have had no time: then the answer before it tells more.
                why = str(error) or why or "no response"
                await asyncio.sleep(min(_RETRY_FIRST_S, max(0, end - loop.time())))
        raise Stays("failed", words("why_not_loaded", target=entry.target, why=why))

    async def forget(self, entry: Departure, patience_s: float = _FORGET_S) -> None:
        """Has it forget the guest, which is here again. One that stays silent does that by itself."""
        loop = asyncio.get_running_loop()
        end, pauses = loop.time() + patience_s, Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while loop.time() < end:
            try:
                await (await self.peer()).abort(entry.id)
                return
            except PeerRefused as refused:
                _LOG.error("node %s refused to abort migration %s: %s", entry.target, entry.id, refused)
                return
            except ApiError, OSError, TimeoutError:
                await pauses.wait()
