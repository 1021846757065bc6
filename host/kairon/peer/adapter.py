"""The client of a node's migration adapter, on its Unix socket."""

from http import HTTPStatus
from pathlib import Path
from typing import Any

import aiohttp

from kube32.client.http import error_line

Json = dict[str, Any]
_ANSWER_S = 60


class AdapterFault(Exception):
    """The adapter refused or failed. str() is its reason."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status

    @property
    def unsupported(self) -> bool:
        """It cannot do it, now or later."""
        return self.status in (HTTPStatus.NOT_IMPLEMENTED, HTTPStatus.UNPROCESSABLE_ENTITY)


class Adapter:
    """All calls raise AdapterFault, or OSError or TimeoutError if it does not answer."""

    def __init__(self, socket: Path) -> None:
        self._socket = socket
        self._session: aiohttp.ClientSession | None = None

    async def _call(self, method: str, path: str, body: Json | None = None, **query: int) -> Json:
        if self._session is None:
            connector = aiohttp.UnixConnector(str(self._socket), limit=0)
            timeout = aiohttp.ClientTimeout(total=_ANSWER_S)
            self._session = aiohttp.ClientSession(connector=connector, timeout=timeout)
        url = f"http://adapter/v1/{path}"
        try:
            async with self._session.request(method, url, json=body, params=query) as response:
                answer = await response.json(content_type=None)
                if response.status >= HTTPStatus.BAD_REQUEST:
                    raise AdapterFault(response.status, str((answer or {}).get("error") or response.status))
                return dict(answer or {})
        except aiohttp.ClientError as error:
            raise ConnectionError(
                f"the migration adapter (kairon-runtime) at {self._socket} is not responding: {error_line(error)}"
            ) from error

    # The target's.

    async def prepare(self, session: Json) -> Json:
        """Makes a machine that waits for the guest; where to send it, or why not."""
        return await self._call("POST", "destination/prepare", {"session": session})

    async def arrival(self, session: str, wait_ms: int = 0) -> Json:
        """Whether the guest has come. With `wait_ms` not before, or then."""
        return await self._call("GET", f"destination/{session}", wait_ms=wait_ms)

    async def commit(self, session: str) -> None:
        """Lets the guest run here."""
        await self._call("POST", f"destination/{session}/commit")

    async def abort(self, session: str, force: bool = False) -> None:
        """Ends the machine that waits; with `force` also one that runs."""
        await self._call("POST", f"destination/{session}/abort", {"force": force} if force else None)

    # The source's.

    async def offer(self, runtime: str) -> Json:
        """What the target has to know of a machine."""
        return await self._call("POST", f"source/{runtime}/offer")

    async def start(self, session: Json, runtime: str, endpoint: str, options: Json) -> Json:
        """Begins to send the guest."""
        body = {"session": session, "runtimeID": runtime, "endpoint": endpoint, "options": options}
        return await self._call("POST", "source/start", body)

    async def progress(self, session: str, transfer: str, wait_ms: int = 0) -> Json:
        """How far it is."""
        return await self._call("GET", f"source/{session}/{transfer}", wait_ms=wait_ms)

    async def stop(self, session: str, transfer: str, from_disk: bool = False) -> None:
        """The guest stays here, or runs here again: from its memory, or from its disk."""
        await self._call(
            "POST", f"source/{session}/{transfer}/abort", {"fromDisk": True} if from_disk else None
        )

    async def close(self) -> None:
        """Closes the connections."""
        if self._session is not None:
            await self._session.close()
